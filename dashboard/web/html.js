import { Fragment, h as create } from 'preact'
import htm from 'htm'
import { at } from './base.js'
import { isolated } from './bidi.js'

/** What TSX files and html make elements with. Links name pages by their path on this server: /orders/o-1. */
export const h = (type, props, ...children) =>
  create(type, type === 'a' && props?.href?.startsWith('/') ? { ...props, href: at(props.href) } : props,
    ...typeof type === 'string' ? children.map(child => isolated(type, child)) : children)

export const html = htm.bind(h)
export { Fragment }
