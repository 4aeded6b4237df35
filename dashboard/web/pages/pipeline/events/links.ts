// Addresses of an event's path and of a row, and the words for them.
import type * as api from 'weir/api'
import { query } from '../../../api.js'

/** Names an event in the address: topic/partition/offset, and the part of a record that has several events. */
export const eventKey = ({ topic, partition, offset, part }: api.EventPosition & { part?: number }) =>
  [topic, partition, offset, ...(part ? [part] : [])].join('/')

export const rowLink = (table: string, key: string) => '/pipeline/tables?' + query({ table, key })

export const positionText = ({ topic, partition, offset }: api.EventPosition) =>
  `${topic} · partition ${partition} · offset ${offset}`
