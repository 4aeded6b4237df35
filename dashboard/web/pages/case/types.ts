// The responses of GET /v1/cases/{id} and of its lists.
import type { CaseMoney, CaseRow, Money } from '../../ui/cases/types.js'
import type { EvidenceEvent } from '../../ui/evidence.js'

export interface Page<T> {
  items: T[]
  total: number
  next?: string
}

export interface Link {
  entity: string
  last4?: string
  members?: number
  why?: string
}

export interface Order {
  id: string
  member: string
  state: string
  placed?: string
  total?: Money
  declines?: number
}

export interface Member {
  entity: string
  opened?: string
  established?: boolean
  taken_over?: boolean
  orders: number
  newest_order?: Order
  at_risk: CaseMoney
  /** Indexes into the case's `shared.items`. */
  uses: number[]
}

export interface Alert {
  id: string
  title: string
  reason: string
  entity: string
  severity: string
  status: string
  started: string
}

export interface Condition {
  text: string
  observed?: string
  threshold?: string
  events?: EvidenceEvent[]
  events_total?: number
}

export interface Reason {
  alert: Alert
  alerts: number
  evidence?: { first: Condition[]; latest?: Condition[]; triggers?: EvidenceEvent[] }
}

export interface Day {
  day: string
  accounts: number
  orders: number
  declined: number
  shipped: number
}

export interface Change {
  what: string
  time: string
  title?: string
  author?: string
  reason?: string
  undone?: boolean
}

export interface Detail {
  case: CaseRow
  shipped: CaseMoney
  reasons: Reason[]
  against: string[]
  shared: Page<Link>
  ignored: Page<Link>
  block: Page<Link>
  spared: Page<Link>
  members: Page<Member>
  orders: Page<Order>
  alerts: Page<Alert>
  days: Day[]
  history: Change[]
  meta: { partial?: boolean }
}
