// Decides whether Home opens on today or, in a small shop, on the past 30 days.
import { useRef } from 'preact/hooks'
import type * as api from 'weir/api'
import { query, useLive } from '../../api.js'
import * as f from '../../format.js'
import { figureOf } from '../../range.js'
import { catalogue, ordersAt } from '../../store.js'
import { type Day, iso } from './figures.js'

export const DAYS = 30
const KEY = 'weir-shop-size'

/** Reports whether weir has all orders of the past 30 days. */
export const hasDays = (day: Day) => !!figureOf('orders') && ordersAt().stored <= f.startOfDay(day.start, 1 - DAYS)

/** Returns the start of the past 30 days, or of the shop's first day if that is later. */
export const startOfDays = (day: Day) => Math.max(f.startOfDay(day.start, 1 - DAYS), f.startOfDay(ordersAt().first))

/** Judges a shop by its median day, so one sale changes nothing. From 80 to 120 orders, it stays what it was. */
export function sizeOf(ordersByDay: number[], was?: string | null) {
  const counts = ordersByDay.filter(Boolean).sort((a, b) => a - b)
  const limit = was === 'small' ? 120 : was === 'large' ? 80 : 100
  return (counts[counts.length >> 1] ?? 0) < limit ? 'small' : 'large'
}

function remembered(ordersByDay: number[]) {
  try {
    const size = sizeOf(ordersByDay, localStorage.getItem(KEY))
    localStorage.setItem(KEY, size)
    return size
  } catch {
    return sizeOf(ordersByDay) // the browser refuses to store anything
  }
}

/** Reports whether the shop is small, or returns null until that is known. Only days that are over count. */
export function useIsSmall(day: Day | null) {
  const known = useRef<boolean | null>(null)
  // A shop's first day may have begun a minute before midnight, so it takes one more.
  const range = day &&
    ordersAt().first < f.startOfDay(day.start, -1) && { from: iso(f.startOfDay(day.start, -DAYS)), to: iso(day.start) }
  const search = query({ source: 'auto', window: 'day', tz: f.zone(), ...range })
  const { data, error, loading } = useLive(range ? '/v1/metrics/orders?' + search : null, {
    interval: 5000,
    minor: true,
  })
  if (data) known.current = remembered(data.series[0]?.points.map((p: api.Point) => p.count) ?? []) === 'small'
  if (!range) return false
  // The demo shows today while its older weeks load.
  return known.current ?? (error || (loading && catalogue.value.overview.demo) ? false : null)
}
