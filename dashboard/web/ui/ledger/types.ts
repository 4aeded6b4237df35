// The responses of GET /v1/ledger and GET /v1/report.
import type { CaseMoney, Money } from '../cases/types.js'

/** A number of orders and their value. */
export type Sum = CaseMoney

/** A proportion of `of` orders with its 95% interval, from 0 to 1. */
export interface Share {
  value: number
  low: number
  high: number
  of: number
}

export interface Day {
  date: string
  stopped: Sum
  flagged: Sum
  missed: Sum
}

/** The figures of one rule, or of all. */
export interface Account {
  matched: number
  fraud: number
  stopped: Sum
  flagged: Sum
  failed: Sum
  missed: Sum
  good: Sum
  blocked: Sum
  pending: Sum
  good_customers: number
  good_share?: Share
  precision?: Share
  estimate?: { amount: Money; low: Money; high: Money; orders: number; held_out: number }
  days: Day[] | null
}

export interface RuleAccount extends Account {
  id: string
  title: string
  state: string
  only: Sum
  advice: { action: string; text: string; why: string }
}

export interface Ledger {
  from: string
  to: string
  as_of: string
  time_zone: string
  maturity: { text: string }
  orders: { total: number; fraud: number; good: number; pending: number }
  all: Account
  unjudged: Sum
  rules: RuleAccount[]
  notes: { kind: string; text: string }[]
}

export interface Report {
  week: string
  previous: string
  next: string
  complete: boolean
  ledger: Ledger
  before?: Account
  decisions: { alerts: number; decided: number; median_seconds?: number }
  highlights: { title: string; text: string }[]
}
