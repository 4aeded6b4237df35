// Loads an order and what belongs to it, and keeps them current.
import type * as api from 'weir/api'
import { useLive } from '../../api.js'
import { changes } from '../../ui/cases/decide.js'

export const orderPath = (id: string) => '/v1/orders/' + encodeURIComponent(id)

/** Follows a path, and reloads it after each decision. */
export const useCurrent = (path: string | null) => useLive(path, { version: changes.value })

/** Loads the newest answers about an order, oldest first. `more` is set if it has older ones too. */
export function useAnswers(id: string): { list: api.AssessmentRecord[]; more: boolean } {
  const { data } = useLive(orderPath(id) + '/assessments')
  return { list: [...(data?.assessments ?? [])].reverse(), more: !!data?.next }
}

/** Loads the decisions on an order, newest first. */
export const useDecisions = (of: api.Order | null): api.PastOrderDecision[] =>
  useCurrent(of && orderPath(of.order_id) + '/decisions').data?.decisions ?? []
