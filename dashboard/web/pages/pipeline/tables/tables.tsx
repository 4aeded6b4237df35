import { h } from '../../../html.js'

export function Tables() {
  return <div class="head" />
}
