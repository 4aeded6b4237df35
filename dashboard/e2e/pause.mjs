import { setTimeout } from 'node:timers/promises'

/** Pauses between two polls. Pauses grow with the wait, so that polling leaves the CPU to the work it waits for. */
export const pause = began => setTimeout(Math.min(30 + (Date.now() - began) / 10, 300))
