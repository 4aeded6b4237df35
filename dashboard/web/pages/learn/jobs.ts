// Starts the jobs that learn from outcomes.
import { ask } from '../../api.js'

export type Kind = 'suggest' | 'train'

export const JOBS: Record<Kind, { path: string; button: string }> = {
  suggest: { path: '/v1/rules/suggest', button: 'Suggest rules' },
  train: { path: '/v1/models/train', button: 'Train a model' },
}

export const startJob = (kind: Kind, periods = {}) => ask(JOBS[kind].path, { method: 'POST', body: periods })
