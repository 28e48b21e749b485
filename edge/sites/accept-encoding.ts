// Content negotiation for codings (RFC 9110 §12.5.3), and the media types that are worth compressing.
//
// At equal weight Brotli precedes Zstandard and gzip: a variant is made once and sent often, so size counts more than
// compression time.
//
// `negotiator` does not know `x-gzip` (§8.4.1.3), and accepts invalid weights.

import { memoized } from '../semantics/memoized.ts'

/** At equal weight, an earlier coding is preferred. */
export const codings = ['br', 'zstd', 'gzip'] as const
export type Coding = (typeof codings)[number]

const offered = [...codings, 'identity'] as const

/** Longer lists are not legitimate. */
const membersMax = 32

/**
 * Accepted codings, best first; 'identity' is the uncompressed file. Empty if the client accepts none of them.
 * Invalid members are ignored. Never throws.
 */
export function acceptedCodings(accept: string | undefined): readonly (Coding | 'identity')[] {
  return parseAccepted(accept ?? '')
}

const parseAccepted = memoized(accept => {
  const weights = new Map<string, number>()
  for (const member of accept.split(',', membersMax)) {
    const match =
      /^[ \t]*([!#$%&'*+.^_`|~\w-]+)[ \t]*(?:;[ \t]*q=(0(?:\.\d{0,3})?|1(?:\.0{0,3})?)[ \t]*)?$/i.exec(member)
    if (match === null) continue
    const name = match[1]!.toLowerCase()
    weights.set(name === 'x-gzip' ? 'gzip' : name, Number(match[2] ?? 1))
  }
  const rest = weights.get('*')
  // The uncompressed file is acceptable unless refused, with the lowest weight.
  const weightOf = (coding: string): number =>
    weights.get(coding) ?? rest ?? (coding === 'identity' ? Number.MIN_VALUE : 0)
  return offered.filter(coding => weightOf(coding) > 0).sort((a, b) => weightOf(b) - weightOf(a))
})

const compressible = [
  /^text\//,
  /[/+](?:json|xml|javascript|wasm|manifest\+json)$/,
  /^application\/(?:vnd\.apple\.mpegurl|vnd\.ms-fontobject|x-subrip|toml|rtf|sql)$/,
  /^image\/(?:svg\+xml|bmp|x-icon)$/,
  /^font\/(?:ttf|otf)$/,
]

/** A file that fits into one packet gains nothing. */
const sizeBytesMin = 1024

/** Images, videos and archives are already compressed. */
export function isCompressible(mediaType: string, sizeBytes: number): boolean {
  if (sizeBytes < sizeBytesMin) return false
  const type = mediaType.split(';', 1)[0]!.trim().toLowerCase()
  return compressible.some(pattern => pattern.test(type))
}
