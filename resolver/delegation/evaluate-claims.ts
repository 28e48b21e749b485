// Evaluates a delegation: which claim to the domain it confirms, and whether its DS matches the served zone.
//
// A claim is confirmed if one host name in the parent's NS set contains the claim's token as a label; only the holder
// of the domain can enter that. Other hosts may stand beside it, such as a secondary server elsewhere.
// claim-monitor.ts decides what follows from the result.

import { createHash } from 'node:crypto'
import { concatBytes, equalBytes } from '../../base/bytes.ts'
import { keyTag } from '../dnssec/dnskey.ts'
import { foldCase, isWithin, labelsOf, type Name, nameOctets } from '../wire/name.ts'
import type { LookupResult } from './iterative-lookup.ts'
import type { Host } from './read-reply.ts'

export interface Claim {
  /** The domain in lower case, without a trailing dot. */
  readonly name: string
  readonly owner: string
  /** Node of the site that the domain serves. */
  readonly site: string
  /** 32 lower-case hexadecimal digits. */
  readonly token: string
  /** Whether a team has added the domain, which is then served whatever its parent says. */
  readonly isAdded?: true | undefined
}

/** What the parent says of a domain that is served before resolvers ask the edges for it. */
export interface Pending {
  readonly kind: 'elsewhere' | 'undelegated' | 'unclear'
  /** The name servers at the parent, without a dot at the end. */
  readonly hosts: readonly string[]
  /** Whether the domain is added, and was delegated to the edges before. */
  readonly isLost?: true | undefined
}

export type Delegation = Extract<LookupResult, { kind: 'delegated' }> & {
  /** The owner whose claim is confirmed by other means than a token in `hosts`. */
  readonly owner?: string | undefined
  /** If set, `hosts` are the name servers that the owner has yet to enter. */
  readonly pending?: Pending | undefined
}

export type Finding = Exclude<LookupResult, { kind: 'delegated' }> | Delegation

export type ClaimResult<C extends Claim = Claim> =
  | { readonly kind: 'served'; readonly claim: C; readonly delegation: Delegation }
  /** The NS set has tokens of several claimants, so none is confirmed. */
  | { readonly kind: 'contested'; readonly claims: readonly C[]; readonly delegation: Delegation }
  /** The domain is delegated, but not to a claimant. */
  | { readonly kind: 'elsewhere'; readonly delegation: Delegation }
  | { readonly kind: 'undelegated' }
  | { readonly kind: 'unclear'; readonly why: string }

export function evaluateClaims<C extends Claim>(claims: readonly C[], finding: Finding): ClaimResult<C> {
  if (finding.kind !== 'delegated') return finding
  const labels = new Set(finding.hosts.flatMap(({ name }) => labelsOf(name)))
  const proven = claims.filter(({ token, owner }) =>
    finding.owner === undefined ? labels.has(token) : owner === finding.owner,
  )
  const [claim] = proven
  if (claim === undefined) return { kind: 'elsewhere', delegation: finding }
  if (proven.length > 1) return { kind: 'contested', claims: proven, delegation: finding }
  return { kind: 'served', claim, delegation: finding }
}

/**
 * A zone is `unsigned` without DS and keys, and `secure` if a DS of the parent matches a key. An `island` is signed
 * without DS, so nobody validates it. In a `bogus` zone no DS matches a key, so validators reject it.
 */
export type Security = 'unsigned' | 'secure' | 'island' | 'bogus' | 'unclear'

/** `ds` and `keys` are RDATA; `keys` is empty for an unsigned zone. */
export function securityOf(domain: Name, ds: Delegation['ds'], keys: readonly Uint8Array[]): Security {
  if (ds === undefined) return 'unclear'
  if (ds.length === 0) return keys.length === 0 ? 'unsigned' : 'island'
  return ds.some(one => keys.some(key => matchesKey(domain, one, key))) ? 'secure' : 'bogus'
}

/**
 * Returns the keys that sign the DNSKEY set, or all if no signature is known. During a move, the set also has the keys
 * of the other provider, whose DS records do not validate it. `signatures` are RDATA too (RFC 4034 §3.1).
 */
export function signingKeys(keys: readonly Uint8Array[], signatures: readonly Uint8Array[]): Uint8Array[] {
  const tags = signatures.map(data => ((data[16] ?? 0) << 8) | (data[17] ?? 0))
  return keys.filter(key => tags.length === 0 || tags.includes(keyTag(key)))
}

/** Digest types of RFC 4034, RFC 4509 and RFC 6605. */
const hashes = new Map([
  [1, 'sha1'],
  [2, 'sha256'],
  [4, 'sha384'],
])

/** Compares tag, algorithm, and the digest of owner and key (RFC 4034 §5.1.4). */
function matchesKey(domain: Name, ds: Uint8Array, key: Uint8Array): boolean {
  const hash = hashes.get(ds[3] ?? 0)
  if (hash === undefined || key.length < 4) return false
  const tag = keyTag(key)
  if (ds[0] !== tag >> 8 || ds[1] !== (tag & 0xff) || ds[2] !== key[3]) return false
  const digest = createHash(hash)
    .update(concatBytes([nameOctets(foldCase(domain)), key]))
    .digest()
  return equalBytes(ds.subarray(4), digest)
}

/** Returns the first host below the domain without an address at the parent. Resolvers cannot reach it. */
export function hostWithoutGlue(domain: Name, { hosts }: Delegation): Host | undefined {
  return hosts.find(({ name, addresses }) => isWithin(name, domain) && addresses.length === 0)
}
