// Confirms a claim by a TXT record with its token, for a domain whose name servers are elsewhere. The edges then answer
// for it before its name servers change, or serve a single host that points to them by a CNAME.

import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import { confirmationHost, type NameServer } from '../../registry-contract/names/name-servers.ts'
import type { RecordResolver } from '../../resolver/changes/io/resolve-records.ts'
import { evaluateClaims } from '../../resolver/delegation/evaluate-claims.ts'
import type { LookupResult } from '../../resolver/delegation/iterative-lookup.ts'
import { types } from '../../resolver/wire/codes.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { domainCharsMax } from './claimed-domains.ts'

export interface TextConfirmation {
  readonly resolver: Pick<RecordResolver, 'resolve'>
  readonly claims: readonly ClaimEntry[]
  readonly isServed: boolean
  readonly isEdge: (address: string) => boolean
  /** Returns the name servers that the claimant is told to enter at the registrar. */
  readonly serversOf: (claim: ClaimEntry) => readonly NameServer[]
}

const serversTtlS = 3600

/** Returns the parent's `finding`, or the delegation that it would have after a move to the confirmed claimants. */
export async function withTextConfirmation(
  domain: string,
  finding: LookupResult,
  { resolver, claims, isServed, isEdge, serversOf }: TextConfirmation,
): Promise<LookupResult> {
  const { kind } = evaluateClaims(claims, finding)
  if ((kind !== 'elsewhere' && kind !== 'undelegated') || domain.length > domainCharsMax) return finding
  const found = await resolver.resolve(parseName(confirmationHost(domain)), types.TXT)
  if (found === undefined)
    return isServed ? { kind: 'unclear', why: `no server answers for ${confirmationHost(domain)}` } : finding
  // The claimant writes the zone that edges serve, so their answer would confirm the claim for ever.
  if (isEdge(found.server)) return finding
  const texts = found.records.map(({ data }) =>
    data.kind === 'text' ? Buffer.concat(data.strings).toString() : '',
  )
  const servers = claims.filter(({ token }) => texts.includes(token)).flatMap(serversOf)
  if (servers.length === 0) return finding
  const hosts = servers.map(({ host, addresses }) => ({ name: parseName(host), addresses }))
  return { kind: 'delegated', hosts, ttlS: serversTtlS, ds: finding.kind === 'delegated' ? finding.ds : [] }
}
