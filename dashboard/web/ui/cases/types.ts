// The responses of GET /v1/cases.

export interface Money {
  amount: string
  currency: string
  exponent: number
}

/** The value of some orders in the base currency. */
export interface CaseMoney extends Money {
  /** There are orders, but `amount` includes none of them. */
  unknown?: boolean
  orders: number
  orders_left_out?: number
  unconverted?: Money[]
}

export interface CaseRow {
  id: string
  revision: string
  sentence: string
  severity: string
  status: string
  reopened?: boolean
  verdict?: { what: string; time: string; author?: string; reason?: string }
  snoozed_until?: string
  assignee?: string
  started: string
  last: string
  newest_alert: string
  entity: string
  rules: string[]
  counts: { alerts: number; members: number; orders: number; declines: number; shared: Record<string, number> }
  at_risk: CaseMoney
  stoppable: CaseMoney
}

export interface CaseList {
  cases: CaseRow[]
  total: number
  at_risk: CaseMoney
  stoppable: CaseMoney
  counts: { open: number; snoozed: number; assigned: Record<string, number> }
  meta: { watermark: string; partial?: boolean }
}

export const isDecided = (status: string) => ['confirmed', 'false_positive', 'closed'].includes(status)
