import { signal } from '@preact/signals'

/** The time at which the user paused live updates, or 0. */
export const paused = signal(0)
