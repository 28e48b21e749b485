// The file that answers a path of a site version, with the header fields of each of its codings.
//
// A version never changes, so all of this is computed once and kept (site-versions.ts). A name may point at other
// content after every block of the chain, so clients revalidate responses; the ETag contains the CID, so that costs a
// 304. `max-age=0, must-revalidate` is used because some caches treat `no-cache` as `no-store`.

import { assert } from '../../base/fault.ts'
import type { Site } from '../dependencies.ts'
import { detachedString } from '../semantics/detached-string.ts'
import { tagOf } from '../semantics/entity-tag.ts'
import { areValid, isValidValue } from '../semantics/header-validation.ts'
import { memoized } from '../semantics/memoized.ts'
import { type Field, nothingDerived, type Representation } from '../semantics/message.ts'
import { formatPath } from '../semantics/request-target.ts'
import { type Coding, isCompressible } from './accept-encoding.ts'
import { immutable, isHashed, revalidate } from './file-cache-control.ts'
import type { FoundFile } from './find-file.ts'
import type { FieldChanges } from './headers.ts'
import type { Variant } from './variant-store.ts'

/** A version of a site under one name. */
export interface FileAddress {
  readonly site: Site
  /** The decoded path that was requested. A rule may have mapped it to another file. */
  readonly segments: readonly string[]
  readonly changes: FieldChanges | undefined
  readonly securityFields: readonly Field[]
}

export class SiteFile {
  readonly site: Site
  /** The decoded path of the file in the site. */
  readonly segments: readonly string[]
  /** Whether the file was requested by its path, and has no clean URL. */
  readonly hasOneName: boolean
  readonly cid: string
  readonly sizeBytes: number
  readonly isCompressible: boolean
  /** Whether the site declares the file as precompressed, so that it is always sent unchanged. */
  readonly isEncoded: boolean
  /** The uncompressed file, for a response that depends on nothing but its URL. */
  readonly plain: Representation
  #negotiated: Partial<Record<Coding | 'identity', Representation>> | undefined

  constructor(found: FoundFile, { site, segments, changes, securityFields }: FileAddress) {
    const { cid, sizeBytes, status } = found
    const { label, sequence } = site
    // The root of a version with private files has a suffix.
    const root = site.root.split('~', 1)[0]!
    const mediaType = changes?.set.find(isContentType)?.[1] ?? found.mediaType
    const isByPath =
      found.segments.length === segments.length && found.segments.every((one, i) => one === segments[i])
    // Only the URL that contains the hash may be cached for long, not a URL that a rule maps to it.
    const isLasting = status === 200 && isByPath && isHashed(segments)
    const path = formatPath(found.segments, false)
    const tag = tagOf(cid)
    const own: Field[] = [
      isLasting ? lastingField : revalidateField,
      ['X-Ipfs-Path', `/ipfs/${root}${detachedString(path)}`],
      ['X-Ipfs-Roots', root === cid ? root : `${root},${cid}`],
      siteField(`${label};sequence=${sequence}`),
      ...(status === 200 ? [['ETag', tag] as const, rangesField] : []),
      typeField(mediaType),
    ]
    // `concat` reserves no spare places.
    const fields = changes === undefined ? own.concat(securityFields) : changed(own, securityFields, changes)
    this.site = site
    this.segments = found.segments.map(detachedString)
    this.hasOneName = isByPath && !segments.at(-1)?.endsWith('.html')
    this.cid = cid
    this.sizeBytes = sizeBytes
    this.isCompressible = isCompressible(mediaType, sizeBytes)
    this.isEncoded = changes?.without.has('content-encoding') === true
    this.plain = {
      cid,
      status,
      coding: 'identity',
      tag,
      sizeBytes,
      mediaType,
      isNegotiated: false,
      fields,
      derived: nothingDerived(),
    }
  }

  /** The result of a choice by Accept-Encoding. Every coding but `identity` has a variant. */
  negotiated(coding: Coding | 'identity', variant?: Pick<Variant, 'tag' | 'sizeBytes'>): Representation {
    const { plain } = this
    const tag = variant?.tag ?? plain.tag
    const before = this.#negotiated?.[coding]
    // A variant may have been evicted and made again with other bytes.
    if (before?.tag === tag) return before
    const fields = plain.fields.map((field): Field => (field[0] === 'ETag' ? ['ETag', tag] : field))
    fields.push(varyField)
    if (coding !== 'identity') fields.push(['Content-Encoding', coding])
    const sizeBytes = variant?.sizeBytes ?? plain.sizeBytes
    const made = { ...plain, coding, tag, sizeBytes, isNegotiated: true, fields, derived: nothingDerived() }
    return ((this.#negotiated ??= {})[coding] = made)
  }
}

function changed(own: readonly Field[], security: readonly Field[], { set, without }: FieldChanges): Field[] {
  assert(areValid(set), 'the rules of a site allow valid header fields only')
  const isKept = ([name]: Field): boolean => !without.has(name.toLowerCase())
  return own.filter(isKept).concat(set, security.filter(isKept))
}

const siteField = memoized((value): Field => ['X-Inxt-Site', value])
const typeField = memoized((value): Field => {
  assert(isValidValue(value), 'a media type is a valid field value')
  return ['Content-Type', value]
})
const lastingField: Field = ['Cache-Control', immutable]
const revalidateField: Field = ['Cache-Control', revalidate]
const rangesField: Field = ['Accept-Ranges', 'bytes']
const varyField: Field = ['Vary', 'Accept-Encoding']

function isContentType([name]: Field): boolean {
  return name.toLowerCase() === 'content-type'
}

/** An estimate of the memory of a representation or of a file with its codings. */
export function memoryBytesOf({ fields }: Representation): number {
  return fields.reduce((sum, [, value]) => sum + 2 * value.length, 1200)
}
