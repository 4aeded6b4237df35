import { h } from '../../../html.js'

export function Events() {
  return <div class="head" />
}
