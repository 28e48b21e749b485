// A response in the cache, and the requests that it can answer (RFC 9111 §4.1).

import { type Field, hasField, type PreparedFields } from '../semantics/message.ts'
import { hasCredentials, variantField } from './credentials.ts'
import { matchesVariant, varyNames } from './match-vary.ts'
import type { Freshness } from './response-age.ts'
import { hasStatedLifetime } from './storable.ts'
import type { StoredBody } from './store/stored-body.ts'

export interface Head {
  readonly status: number
  /** Content-Length is left out, because it follows from the body. */
  readonly fields: readonly Field[]
  readonly freshness: Freshness
  /** Fields named by Vary, and their normalised values in the request. */
  readonly names: readonly string[]
  readonly variant: string
  /** Whether the origin has marked the response as public. */
  readonly isPublic: boolean
  /** The path and query that the visitor requested, which a purge compares. */
  readonly publicTarget?: string | undefined
}

/** What a response to a client is built from. The body may consist of slices, or be of unknown length. */
export interface Readable extends Head {
  readonly body: Pick<StoredBody, 'read' | 'singleChunk' | 'wholeBytes'>
  readonly sizeBytes: number | undefined
  /** A number that no other body has. */
  readonly bodyId: number | undefined
  readonly prepared?: PreparedFields | undefined
}

export interface Stored extends Readable {
  readonly key: string
  /** A number that changes with the head. */
  readonly version: number
  readonly body: StoredBody
}

/** A request with credentials gets only public responses with a stated lifetime: its own may be personal. */
export function matches(stored: Head, request: readonly Field[]): boolean {
  const isForAll = stored.isPublic && hasStatedLifetime(stored.freshness)
  if (!isForAll && hasCredentials(request, stored.names)) return false
  return matchesVariant(stored.fields, stored.variant, stored.names, request)
}

export function variantNames(fields: readonly Field[], request: readonly Field[]): readonly string[] {
  const varied = varyNames(fields)
  const names = varied === '*' ? [] : varied
  return hasField(request, variantField) ? [...names, variantField] : names
}
