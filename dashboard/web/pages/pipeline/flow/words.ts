// How the parts of Flow put numbers and states into words.
import { short } from '../../../format.js'

export const brief = (n: number) => Object.values(short(n)).join('')

/** The pill for each state of a node, partition or instance: its tone, word and icon. */
export const STATES: Record<string, string[]> = {
  ok: ['good', 'Keeping up', 'check'],
  moving: ['info', 'Moving', 'refresh'],
  behind: ['warn', 'Behind', 'clock'],
  stuck: ['bad', 'Stuck', 'warn'],
  lost: ['bad', 'Lost', 'off'],
}

/** Joins ascending numbers into ranges, such as "p0–3, p7". */
export function ranges(numbers: number[]) {
  const runs: [first: number, last: number][] = []
  for (const n of numbers) {
    const run = runs.at(-1)
    if (run?.[1] === n - 1) run[1] = n
    else runs.push([n, n])
  }
  return runs.map(([first, last]) => (first === last ? `p${first}` : `p${first}–${last}`)).join(', ')
}
