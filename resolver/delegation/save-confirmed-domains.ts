// Stores confirmed domains as JSON, so that an edge serves its domains at once after a start instead of refusing
// queries while it looks them up. Claims are on chain, so only the owner of a claim is stored.

import { fromHex, toHex } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { nameText, parseName } from '../wire/name.ts'
import type { ConfirmedClaim, SavedDelegation } from './claim-monitor.ts'
import type { Delegation } from './evaluate-claims.ts'

const version = 1

export function confirmedText(confirmed: Iterable<ConfirmedClaim>): string {
  const domains = Array.from(confirmed, ({ claim, delegation: { hosts, ttlS, ds }, clearAt }) => ({
    domain: claim.name,
    owner: claim.owner,
    clearAt,
    ttlS,
    ds: ds?.map(toHex),
    hosts: hosts.map(({ name, addresses }) => ({ name: nameText(name), addresses })),
  }))
  return `${JSON.stringify({ version, domains }, null, 1)}\n`
}

/** Reads the same format from JSON, and returns undefined for any other. */
export function parseConfirmed(json: unknown): readonly SavedDelegation[] | undefined {
  const { version: written, domains } = (json ?? {}) as { version?: unknown; domains?: unknown }
  if (written !== version || !Array.isArray(domains)) return undefined
  const all = domains.map(parseOne)
  return all.every(one => one !== undefined) ? all : undefined
}

function parseOne(json: unknown): SavedDelegation | undefined {
  const { domain, owner, clearAt, ttlS, ds, hosts } = (json ?? {}) as Record<string, unknown>
  if (typeof domain !== 'string' || typeof owner !== 'string') return undefined
  if (typeof clearAt !== 'number' || typeof ttlS !== 'number') return undefined
  const all = listOf(hosts, parseHost)
  const rdata =
    ds === undefined ? undefined : listOf(ds, one => (typeof one === 'string' ? fromHex(one) : undefined))
  if (all === undefined || (ds !== undefined && rdata === undefined)) return undefined
  return { domain, owner, clearAt, delegation: { kind: 'delegated', hosts: all, ttlS, ds: rdata } }
}

function listOf<T>(json: unknown, parse: (one: unknown) => T | undefined): T[] | undefined {
  const all = Array.isArray(json) ? json.map(parse) : [undefined]
  return all.every(one => one !== undefined) ? all : undefined
}

function parseHost(json: unknown): Delegation['hosts'][number] | undefined {
  const { name, addresses } = (json ?? {}) as Record<string, unknown>
  const texts = listOf(addresses, one => (typeof one === 'string' ? one : undefined))
  if (typeof name !== 'string' || texts === undefined) return undefined
  try {
    return { name: parseName(name), addresses: texts }
  } catch (error) {
    if (isFault(error, 'name/invalid')) return undefined
    throw error
  }
}
