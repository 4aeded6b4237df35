import { h } from '../../../html.js'

export function Flow() {
  return <div class="head" />
}
