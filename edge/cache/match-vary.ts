// Selects the stored variant that matches a request (RFC 9111 §4.1).
//
// Two requests match if the fields named by Vary are equivalent: lists are compared without spaces, and Accept fields
// by preference. This saves memory and requests to the origin.

import { memoized } from '../semantics/memoized.ts'
import { type Field, fieldLines, fieldValue, hasField } from '../semantics/message.ts'
import { cookiesIn, isAnalyticsCookie } from './credentials.ts'

/** Returns sorted names in lower case, or '*' if no other request ever matches. */
export function varyNames(fields: readonly Field[]): readonly string[] | '*' {
  const names = (fieldValue(fields, 'vary') ?? '')
    .split(',')
    .map(name => name.trim().toLowerCase())
    .filter(name => name !== '')
  return names.includes('*') ? '*' : [...new Set(names)].sort()
}

/** Adds Vary to a compressed response that lacks it, as nginx's do by default. Other clients may not decode it. */
export function withVaryByCoding(fields: Field[]): Field[] {
  if (!hasField(fields, 'content-encoding')) return fields
  const names = varyNames(fields)
  return names === '*' || names.includes('accept-encoding')
    ? fields
    : [...fields, ['Vary', 'Accept-Encoding']]
}

/** The normalised values of these request fields; equal texts are equivalent. */
export function variantOf(names: readonly string[], request: readonly Field[]): string {
  if (names.length === 0) return ''
  return names.map(name => `${name}:${normalised(name, fieldValue(request, name))}`).join('\n')
}

/** Whether a response for `variant` also answers this request. */
export function matchesVariant(
  response: readonly Field[],
  variant: string,
  names: readonly string[],
  request: readonly Field[],
): boolean {
  if (variantOf(names, request) === variant) return true
  if (!names.includes('accept-language')) return false
  const others = names.filter(name => name !== 'accept-language')
  const rest = variant.split('\n').filter(line => !line.startsWith('accept-language:'))
  return variantOf(others, request) === rest.join('\n') && hasPreferredLanguage(response, request)
}

/** A response in the language that the client prefers is what the origin would choose again. */
function hasPreferredLanguage(response: readonly Field[], request: readonly Field[]): boolean {
  const languages = fieldLines(response, 'content-language')
  const accepted = fieldValue(request, 'accept-language') ?? ''
  const favourites = accepted.length > normalisedCharactersMax ? [] : preferences(accepted)
  if (languages.length !== 1 || favourites.length === 0) return false
  const [first, second] = favourites
  const clear = second === undefined || second.quality < first!.quality
  return clear && first!.what === languages[0]!.trim().toLowerCase()
}

/** Longer values are compared literally, because thousands of members would take milliseconds for each variant. */
const normalisedCharactersMax = 2048

function normalised(name: string, value: string | undefined): string {
  if (value === undefined) return '-'
  if (name === 'cookie') {
    const read = cookiesIn(value).filter(cookie => !isAnalyticsCookie(cookie))
    return read.length === 0 ? '-' : `=${read.join('; ')}`
  }
  if (value.length > normalisedCharactersMax) return `~${value}`
  return /^accept(-language|-encoding|-charset)?$/.test(name)
    ? byPreference(value)
    : `=${members(value).join(',')}`
}

const byPreference = memoized(
  value =>
    `=${preferences(value)
      .map(({ what, quality }) => `${what};q=${quality}`)
      .join(',')}`,
)

interface Preference {
  readonly what: string
  readonly quality: number
}

/** Ordered by weight, then alphabetically (RFC 9110 §12.4.2). */
function preferences(value: string): Preference[] {
  return members(value)
    .map(member => {
      const weight = member.lastIndexOf(';')
      const quality =
        weight === -1 ? undefined : /^[ \t]*q=([01](?:\.\d{0,3})?)$/i.exec(member.slice(weight + 1))
      const what = quality ? member.slice(0, weight) : member
      return { what: what.toLowerCase().replace(/[ \t]+/g, ''), quality: Number(quality?.[1] ?? 1) }
    })
    .sort((a, b) => b.quality - a.quality || (a.what < b.what ? -1 : 1))
}

/** Members of a comma-separated list, trimmed, without empty ones; quoted strings stay whole. */
function members(value: string): string[] {
  const parts = value.match(/(?:[^",]|"(?:[^"\\]|\\.)*"?)+/g) ?? []
  return parts.map(part => part.trim()).filter(part => part !== '')
}
