// Where the user drops or chooses the files to import.
import { useEffect, useState } from 'preact/hooks'
import { h } from '../../html.js'
import { Icon } from '../../icons.js'
import { catalogue } from '../../store.js'

type OnFiles = (files: File[]) => void

const isDemo = () => !!catalogue.value?.overview.demo

/** Accepts files that are dropped anywhere in the window. Returns whether files are being dragged over it. */
export function useDrop(onFiles: OnFiles) {
  const [isDragging, setDragging] = useState(false)
  useEffect(() => {
    const listening = new AbortController()
    const handle = (e: DragEvent) => {
      const isOurs = !!e.dataTransfer?.types.includes('Files')
      setDragging(isOurs && e.type === 'dragover')
      if (!isOurs) return
      e.preventDefault() // or the browser would open the file
      if (e.type === 'drop' && !isDemo()) onFiles([...e.dataTransfer!.files])
    }
    for (const type of ['dragover', 'dragleave', 'drop'] as const) addEventListener(type, handle, listening)
    return () => listening.abort()
  }, [])
  return isDragging
}

export function DropZone({ isDragging, onFiles }: { isDragging: boolean; onFiles: OnFiles }) {
  return (
    <section class={'panel connect-drop' + (isDragging ? ' over' : '')} aria-labelledby="p-drop">
      <Icon name="table" size="20" />
      {isDemo() ? (
        <div>
          <h2 id="p-drop">The demo can’t import your exports</h2>
          <p class="muted">
            They would be mixed with its invented orders. Stop it, run <code>weir up --generate 0 --data my-shop</code>,
            and drop your files here.
          </p>
        </div>
      ) : (
        <div>
          <h2 id="p-drop">Drop your exports here</h2>
          <p class="muted">
            CSV, Excel or JSON files from Shopify, WooCommerce, Stripe, PayPal, Adyen, Square, Amazon, eBay, Etsy,
            Shopee, Mercado Libre or your own system. Drop related files together. You’ll see what weir understood
            before anything is imported.
          </p>
        </div>
      )}
      {!isDemo() && (
        <label class="btn pri">
          Choose files
          <input class="sr" type="file" multiple onChange={e => onFiles([...(e.currentTarget.files ?? [])])} />
        </label>
      )}
    </section>
  )
}
