// Decides which stored responses a purge removes.
//
// Removing too much costs a request to the origin, and removing too little shows an old page. So hosts, schemes, the
// encoding of a path, repeated and final slashes, and the order of parameters make no difference.

import { fieldValue } from '../semantics/message.ts'
import { decodeOctets } from '../semantics/request-target.ts'
import type { Purge } from './purge-request.ts'
import type { Head } from './stored-response.ts'

/** The parts of a stored response that a purge compares. */
export interface PurgeNames {
  readonly publicTarget: string
  readonly tags: string
}

export function purgeNamesOf({ fields, publicTarget = '' }: Head): PurgeNames {
  const tags = `${fieldValue(fields, 'cache-tag') ?? ''},${fieldValue(fields, 'surrogate-key') ?? ''}`
  return { publicTarget, tags }
}

export type PurgeMatcher = 'all' | ((names: PurgeNames) => boolean)

export function purgeMatcher({ all, urls = [], prefixes = [], tags = [] }: Purge): PurgeMatcher {
  if (all) return 'all'
  const byPath = Map.groupBy(urls.map(partsOf), ({ path }) => withoutSlash(path))
  const starts = prefixes.map(prefix => textOf(partsOf(prefix)))
  const wanted = new Set(tags.map(tag => octetsOf(tag).toLowerCase()))
  return stored => {
    if (wanted.size > 0 && tagsOf(stored).some(tag => wanted.has(tag))) return true
    if (byPath.size + starts.length === 0) return false
    const own = partsOf(stored.publicTarget)
    const text = textOf(own)
    const same = byPath.get(withoutSlash(own.path)) ?? []
    return (
      starts.some(start => text.startsWith(start)) || same.some(url => haveSameQuery(url.query, own.query))
    )
  }
}

/** Cloudflare separates the values of Cache-Tag by commas, and Fastly those of Surrogate-Key by spaces. */
function tagsOf({ tags }: PurgeNames): string[] {
  return tags.toLowerCase().split(/[ \t,]+/)
}

interface UrlParts {
  readonly path: string
  readonly query: readonly string[]
}

const octetsOf = (text: string): string => Buffer.from(text).toString('latin1')
const withoutSlash = (path: string): string => path.replace(/\/$/, '')
const textOf = ({ path, query }: UrlParts): string => (query.length > 0 ? `${path}?${query.join('&')}` : path)

function partsOf(url: string): UrlParts {
  const [, path, query = ''] = /^(?:https?:\/\/[^/?#]*)?([^?#]*)(?:\?([^#]*))?/is.exec(octetsOf(url))!
  const parameters = query.split('&').filter(parameter => parameter !== '')
  return {
    path: `/${decodeOctets(path!)}`.replace(/\/+/g, '/'),
    query: parameters.map(parameter => decodeOctets(parameter.replaceAll('+', ' '))),
  }
}

/** A cache rule may have dropped parameters, and a URL without any stands for all. */
function haveSameQuery(a: readonly string[], b: readonly string[]): boolean {
  return a.every(one => b.includes(one)) || b.every(one => a.includes(one))
}
