// The answer to "Why did it change?" on a chart. It loads when somebody asks.
import { useState } from 'preact/hooks'
import { h } from '../../html.js'
import { whereParam } from './view.js'
import type { View } from './view.js'
import { Why } from './why.js'

export type Narrow = (changes: { where: string[] }) => void

/** Explains the change as it was when the user asked. That takes many scans, so it doesn't follow the watermark. */
export function Explanation({ view, params, narrow }: { view: View; params: URLSearchParams; narrow: Narrow }) {
  const [asked] = useState(params)
  const onSlice = (field: string, value: string) =>
    narrow({
      where: whereParam([...view.where.filter(([label]) => label !== field), ...(view.ignored ?? []), [field, value]]),
    })
  return <Why figure={view.metric.name} params={asked} onSlice={onSlice} />
}
