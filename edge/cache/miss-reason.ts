// Says why the cache could not answer a GET by itself, for the statistics of a site.

import { memoized } from '../semantics/memoized.ts'
import { type Field, fieldValue, hasField } from '../semantics/message.ts'
import { controlOf } from './cdn-cache-control.ts'
import { credentialsOf } from './credentials.ts'
import { freshnessOf, noHeuristic } from './response-age.ts'
import { forbidsStoring, isOffered } from './storable.ts'

export type MissReason =
  'private' | 'sets-cookie' | 'bypass' | 'status' | 'no-lifetime' | 'cookie' | 'header' | 'not-yet'

interface Response {
  readonly status: number
  readonly fields: readonly Field[]
}

/** The last member of Cache-Status is that of this edge. */
const wayOf = memoized(all => {
  const own = all.slice(all.lastIndexOf(',') + 1)
  return own.includes('fwd=bypass') ? 'bypass' : own.includes('; stored') ? 'stored' : 'passed'
})

/** Returns the first obstacle. For a credential, its name follows after a space, unless that might be a value. */
export function missReasonOf(
  request: readonly Field[],
  response: Response,
  hasRuleLifetime = false,
): MissReason | `${MissReason} ${string}` {
  const { status, fields } = response
  if (forbidsStoring(controlOf(fields))) return 'private'
  if (hasField(fields, 'set-cookie')) return 'sets-cookie'
  const freshness = freshnessOf(response, { requestedAt: 0, receivedAt: 0 }, noHeuristic)
  const hasLifetime = (hasRuleLifetime && status < 300) || isOffered({ status, fields, freshness }, {})
  if (!hasLifetime) return status < 300 || status === 304 ? 'no-lifetime' : 'status'
  const way = wayOf(fieldValue(fields, 'cache-status') ?? '')
  const [credential] = way === 'stored' ? [] : credentialsOf(request)
  if (credential === undefined) return way === 'bypass' ? 'bypass' : 'not-yet'
  const { kind, name, value } = credential
  return name !== value && /^[\w.-]{1,64}$/.test(name) ? `${kind} ${name}` : kind
}
