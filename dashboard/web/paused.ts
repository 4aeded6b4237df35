import { signal } from '@preact/signals'

/** Whether the user has paused live updates. It has its own module because both api.js and store.js need it. */
export const paused = signal(false)
