// A reference of the HTTP API, from the server's own OpenAPI document.
import { useState } from 'preact/hooks'
import { useAsk } from '../../api.js'
import { at } from '../../base.js'
import { h } from '../../html.js'
import { Asked, Panel, State } from '../../parts.js'
import { sentence } from '../../say.js'
import { SearchField } from '../../ui/search.js'
import { session } from '../../session.js'

interface Operation {
  method: string
  path: string
  summary?: string
  description?: string
  tags?: string[]
  parameters?: { name: string; in: string; description?: string; required?: boolean }[]
}

export function Api() {
  const spec = useAsk('/openapi.json')
  const [search, setSearch] = useState('')
  const paths: Record<string, Record<string, Operation>> = spec.data?.paths ?? {}
  const found = Object.entries(paths)
    .flatMap(([path, methods]) => Object.entries(methods).map(([m, o]) => ({ ...o, path, method: m.toUpperCase() })))
    .filter(o => `${o.path} ${o.summary}`.toLowerCase().includes(search.trim().toLowerCase()))
  const tagOf = (o: Operation) => o.tags?.[0] ?? 'other'
  return (
    <main class="main" id="main" tabIndex={-1}>
      <div class="head wrap">
        <h1>API</h1>
        <p>Everything on these pages is also available to your programs.</p>
        <span class="sp" />
        <a class="btn s" href="/pipeline/metrics">
          Windowed metrics
        </a>
        <SearchField
          small
          label="Find an endpoint"
          placeholder="Find an endpoint"
          value={search}
          onSearch={setSearch}
        />
        <a class="btn s" href="/openapi.json" download>
          Download OpenAPI
        </a>
      </div>
      <Asked of={spec}>
        {found.length === 0 && <State icon="search" title="No endpoint matches" />}
        <div class="grid">
          {[...new Set(found.map(tagOf))].map(tag => (
            <Panel key={tag} id={'p-' + tag.replaceAll(' ', '-')} title={sentence(tag)} span={12}>
              {found.map(o => tagOf(o) === tag && <Endpoint key={o.method + o.path} {...o} />)}
            </Panel>
          ))}
        </div>
      </Asked>
    </main>
  )
}

function Endpoint({ method, path, summary, description, parameters = [] }: Operation) {
  const token = session.value?.required ? ' -H "Authorization: Bearer $TOKEN"' : ''
  return (
    <details class="api-endpoint">
      <summary>
        <code>
          <b class="b">{method}</b> {path}
        </code>{' '}
        <span class="muted">{summary}</span>
      </summary>
      {description && <p>{description}</p>}
      {parameters.map(p => (
        <p>
          <code>{p.name}</code> <span class="sm muted">{p.in + (p.required ? ', required' : '')}</span> {p.description}
        </p>
      ))}
      {method === 'GET' && <code class="block secret">{`curl${token} '${location.origin}${at(path)}'`}</code>}
    </details>
  )
}
