import { h } from '../../../html.js'

export function WindowedMetrics() {
  return <div class="head" />
}
