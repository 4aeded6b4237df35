// The Connections page connects a provider, or imports a shop's exports.
import { useEffect, useState } from 'preact/hooks'
import { h } from '../../html.js'
import { Icon } from '../../icons.js'
import { DropZone, useDrop } from './drop.js'
import { Skeleton, State } from '../../parts.js'
import { route, set } from '../../router.js'
import { catalogue } from '../../store.js'
import { lazy } from '../../ui/lazy.js'
import { useSettings } from '../../ui/settings/settings.js'

const Providers = lazy(() => import('./providers.js').then(m => m.Providers))
const DemoProviders = lazy(() => import('./providers.js').then(m => m.DemoProviders))
const Imports = lazy(() => import('./imports.js').then(m => m.Imports))

export function Connect() {
  const [files, setFiles] = useState<File[]>([])
  const id = route.value.params.get('import') ?? ''
  const isImporting = files.length > 0 || id !== ''
  const [loaded, setLoaded] = useState<typeof import('./import.js') | null>(null)
  const [failed, setFailed] = useState(false)
  useEffect(() => {
    if (isImporting) import('./import.js').then(setLoaded, () => setFailed(true))
  }, [isImporting])
  const show = (id: string) => {
    set({ import: id })
    setFiles([])
  }
  if (!isImporting) return <Sources onFiles={setFiles} />
  return (
    <main class="main" id="main" tabIndex={-1}>
      <div class="head">
        <h1>Import your history</h1>
      </div>
      {loaded ? (
        <loaded.Import files={files} id={id} onChange={show} />
      ) : failed ? (
        <State icon="warn" title="Couldn’t load this page">
          Reload it, and choose the files again.
        </State>
      ) : (
        <Skeleton height={200} says="Loading" />
      )}
    </main>
  )
}

function Sources({ onFiles }: { onFiles: (files: File[]) => void }) {
  const settings = useSettings()
  const isDemo = catalogue.value?.overview.demo
  const lacksZone = settings.now && !settings.now.setup.shop && !settings.now.read_only && !isDemo
  const isDragging = useDrop(onFiles)
  return (
    <main class="main" id="main" tabIndex={-1}>
      <div class="head">
        <h1>Connections</h1>
      </div>
      {isDemo ? <DemoProviders /> : <Providers settings={settings} />}
      {lacksZone && (
        <div class="strip warn panel" role="status">
          <Icon name="clock" size="14" />
          <span>
            The shop has no time zone yet, so its days and your files’ times are in UTC.{' '}
            <a class="link" href="/settings">
              Choose one before you import files
            </a>
          </span>
        </div>
      )}
      <DropZone isDragging={isDragging} onFiles={onFiles} />
      {!isDemo && <Imports />}
      <p class="connect-own">
        Have your own system?{' '}
        <a class="link" href="/connect/kafka">
          Read its events from Kafka
        </a>
        , or send them to{' '}
        <a class="link" href="/query-api">
          the API
        </a>
        .
      </p>
    </main>
  )
}
