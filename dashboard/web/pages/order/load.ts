// Loads an order and what belongs to it, and keeps them current.
import { useEffect, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { useAsk } from '../../api.js'
import { changes } from '../../ui/cases/decide.js'

const SETTLING_MS = 1000

export const orderPath = (id: string) => '/v1/orders/' + encodeURIComponent(id)

/** Polls a path. It also reloads after a decision, and once more when its labels and status have reached the order. */
export function useCurrent(path: string | null) {
  const decided = changes.value
  const [settled, setSettled] = useState(decided)
  useEffect(() => {
    const timer = setTimeout(() => setSettled(decided), SETTLING_MS)
    return () => clearTimeout(timer)
  }, [decided])
  return useAsk(path, { every: 5000, version: decided + settled })
}

/** Loads the newest answers about an order, oldest first. `more` is set if it has older ones too. */
export function useAnswers(id: string): { list: api.AssessmentRecord[]; more: boolean } {
  const { data } = useAsk(orderPath(id) + '/assessments', { every: 5000 })
  return { list: [...(data?.assessments ?? [])].reverse(), more: !!data?.next }
}

/** Loads the decisions on an order, newest first. */
export const useDecisions = (of: api.Order | null): api.PastOrderDecision[] =>
  useCurrent(of && orderPath(of.order_id) + '/decisions').data?.decisions ?? []
