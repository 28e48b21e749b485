// What an edge may request to find out whether a visitor's failed request is its own fault.
//
// Checks go to other operators' edges and run the owner's code. They therefore repeat only GET and HEAD, and carry no
// header field of the visitor, and nothing of the URL that may be a credential: a check would use up a one-time link.

import * as v from 'valibot'
import type { Infer } from '../../base/schema.ts'
import { isAction } from '../../base/smoke-test-paths.ts'

export const targetLengthMax = 1024

export const pathCheckSchema = v.object({
  label: v.pipe(v.string(), v.maxLength(63)),
  host: v.pipe(v.string(), v.regex(/^[a-z0-9.-]{1,253}$/)),
  target: v.pipe(v.string(), v.maxLength(targetLengthMax), v.regex(/^\/[\x21\x22\x24-\x7e]*$/)),
  /** `page` requests the target. `origin` only tests whether the origin of the target answers. */
  kind: v.picklist(['page', 'origin']),
})
export type PathCheck = Infer<typeof pathCheckSchema>

/** A request that got a server error, or has waited long for its response. */
export interface VisitorFailure {
  readonly label: string
  readonly host: string
  readonly method: string
  readonly target: string
  readonly hasCredentials: boolean
  /** The visitor's network. */
  readonly client: string
  /** The origin that was tried: '' if one may have been, and undefined if none was. */
  readonly origin: string | undefined
}

const secretName = /token|key|secret|pass|pwd|auth|sig|code|session|sid|jwt|otp|nonce|ticket|mail/i
const looksRandom = (text: string): boolean => /[\w+=%-]{20}/.test(text) && /\d|[A-Z]/.test(text)

const mailDomain = /(@|%40)[a-z][\w-]*\.[a-z]/i
const word = /^(?:[a-z]*(?:[A-Z][a-z]{2,})*|[A-Z]{1,5})\d{0,4}$/

/** Titles and long names consist of words. */
const isPrivateSegment = (segment: string): boolean =>
  mailDomain.test(segment) ||
  (looksRandom(segment) && !segment.split(/%[\da-f]{2}|[-_.+]/i).every(part => word.test(part)))

const pathOf = (target: string): string => target.split('?', 1)[0]!

const replacePrivateSegments = (path: string, replace: (segment: string) => string): string =>
  path.replace(/[^/]+/g, segment => (isPrivateSegment(segment) ? replace(segment) : segment))

/** Keeps the form of an ID, so that the same route handles it. */
const withZeros = (segment: string): string => segment.replace(/%[\da-f]{2}|[\da-z]/gi, '0')

function mayBeSecret(query: string): boolean {
  return [...new URLSearchParams(query)].some(
    ([name, value]) =>
      secretName.test(name) || looksRandom(name) || looksRandom(value) || mailDomain.test(value),
  )
}

/** Returns the checks by a key. Checks with the same key are equivalent. */
export function checksFor(failure: VisitorFailure): Map<string, PathCheck> {
  const { label, host, method, target, hasCredentials, origin } = failure
  const query = target.slice(pathOf(target).length)
  const path = replacePrivateSegments(pathOf(target), withZeros)
  const checks = new Map<string, PathCheck>()
  const add = (kind: PathCheck['kind'], checked: string, key = checked): void => {
    const check = { label, host, kind, target: checked }
    if (v.is(pathCheckSchema, check)) checks.set(`${host} ${kind} ${key}`, check)
  }
  if (origin !== undefined) add('origin', path, origin || path.split('/', 2)[1])
  // Edges reach an application alike for all paths, and a repeated request could write to its volumes.
  if (origin?.startsWith('app:')) return checks
  if ((method !== 'GET' && method !== 'HEAD') || isAction(path)) {
    // A function also runs for a GET of its path.
    if (origin === undefined && !isAction(path)) add('page', path)
    add('page', '/')
    return checks
  }
  add('page', path)
  if (query !== '' && !hasCredentials && !mayBeSecret(query)) add('page', path + query, `${path}?`)
  return checks
}

const shownLengthMax = 80

/** Returns the path for logs and reports, without its query and without segments that may be tokens. */
export function shownPath({ target }: PathCheck): string {
  const path = replacePrivateSegments(pathOf(target), () => '*')
  return path.length > shownLengthMax ? `${path.slice(0, shownLengthMax)}...` : path
}
