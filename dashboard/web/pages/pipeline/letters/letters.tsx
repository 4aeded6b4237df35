import { h } from '../../../html.js'

export function DeadLetters() {
  return <div class="head" />
}
