// The tab Suggestions and models. It joins two pages' parts, which can't import each other.
import { html } from '../html.js'
import { useLive } from '../api.js'
import { Learn } from '../pages/learn/learn.js'
import { Models } from '../pages/rules/models.js'
import { hasRole } from '../session.js'

/** Only analysts may see the searches, but every role may see the models. */
export function Suggestions() {
  const models = html`<${Models} of=${useLive('/v1/rules').data?.models} />`
  if (hasRole('analyst')) return html`<${Learn}>${models}<//>`
  return html`<main class="main" id="main" tabindex="-1"><div class="head"><h1>Suggestions and models</h1>
    <p>Suggesting rules and training a model require the analyst role</p></div>${models}</main>`
}
