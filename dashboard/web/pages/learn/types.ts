// The responses of /v1/learning.
import type { Kind } from '../../ui/learning.js'
import type { Figures } from '../../ui/ledger/accuracy.js'
import type { Share } from '../../ui/ledger/types.js'

export interface Period {
  orders: number
  frauds: number
  fraudsters: number
}

/** What the results of both kinds of job have in common. `yaml` is empty if nothing is offered. */
export interface Result {
  verdict: string
  summary: string
  split: Record<'train_from' | 'train_to' | 'test_from' | 'test_to', string>
  training: Period
  test: Period
  warnings: string[] | null
  yaml: string
}

export interface Suggestions extends Result {
  rules: { id: string; title: string; reason: string; when: string; test: Figures; fraudsters: number }[] | null
  dropped: { title: string; when: string; why: string }[] | null
  together?: Figures
  current?: Figures
  with_current?: Figures
}

type Quality = Omit<Share, 'of'>

export interface Training extends Result {
  name?: string
  rule?: string
  measured?: {
    average_precision: Quality
    auc: Quality
    fraud_rate: number
    threshold: number
    figures: Figures
    current: Figures
    with_current: Figures
    inputs: { words: string; value: string; importance: number }[] | null
  }
}

export interface Job {
  id: string
  kind: Kind
  state: 'running' | 'done' | 'cancelled' | 'failed'
  started: string
  step: string
  done: number
  total: number
  problem?: string
  suggestions?: Suggestions
  training?: Training
}
