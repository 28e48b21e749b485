// Stores confirmed domains as JSON, so that an edge serves its domains at once after a start instead of refusing
// queries while it looks them up. Claims are on chain, so only the owner of a claim is stored.

import * as v from 'valibot'
import { fromHex, toHex } from '../../base/bytes.ts'
import { withoutFault } from '../../base/fault.ts'
import { nameText, parseName } from '../wire/name.ts'
import type { ConfirmedClaim, SavedDelegation } from './claim-monitor.ts'

const version = 1
const stored = v.object({
  version: v.literal(version),
  domains: v.array(
    v.object({
      domain: v.string(),
      owner: v.string(),
      clearAt: v.number(),
      ttlS: v.number(),
      ds: v.optional(v.array(v.pipe(v.string(), v.regex(/^([0-9a-f]{2})*$/)))),
      hosts: v.array(v.object({ name: v.string(), addresses: v.array(v.string()) })),
      isWithoutToken: v.optional(v.boolean()),
      pending: v.optional(
        v.object({
          kind: v.picklist(['elsewhere', 'undelegated', 'unclear']),
          hosts: v.array(v.string()),
          isLost: v.optional(v.literal(true)),
        }),
      ),
    }),
  ),
})

export function confirmedText(confirmed: Iterable<ConfirmedClaim>): string {
  const domains = Array.from(
    confirmed,
    ({ claim, delegation: { hosts, ttlS, ds, owner, pending }, clearAt }) => ({
      domain: claim.name,
      owner: claim.owner,
      clearAt,
      ttlS,
      ds: ds?.map(toHex),
      hosts: hosts.map(({ name, addresses }) => ({ name: nameText(name), addresses })),
      ...(owner !== undefined && { isWithoutToken: true }),
      pending,
    }),
  )
  return `${JSON.stringify({ version, domains }, null, 1)}\n`
}

/** Reads the same format from JSON, and returns undefined for any other. */
export function parseConfirmed(json: unknown): readonly SavedDelegation[] | undefined {
  if (!v.is(stored, json)) return undefined
  try {
    return json.domains.map(({ domain, owner, clearAt, ttlS, isWithoutToken, pending, ...saved }) => {
      const hosts = saved.hosts.map(({ name, addresses }) => ({ name: parseName(name), addresses }))
      const ds = saved.ds?.map(text => fromHex(text)!)
      const optional = { ...(isWithoutToken && { owner }), ...(pending && { pending }) }
      return { domain, owner, clearAt, delegation: { kind: 'delegated', hosts, ttlS, ds, ...optional } }
    })
  } catch (error) {
    return withoutFault(error)
  }
}
