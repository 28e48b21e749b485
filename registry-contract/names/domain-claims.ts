// Claims to domains, in little memory: anybody who pays the gas can add up to 200,000 claims that no delegation
// confirms, and an edge stores all of them, since a delegation may confirm any of them later.
//
// A claim is one string with name, owner and site. Its hash and its token are computed when they are read, which
// takes some microseconds at a look-up. The index uses 30 bits of the key, with a list where two claims share them.
// Objects of five strings with a key of 106 digits took 690 bytes for each of 200,000 claims; this takes 175 with
// names of 20 letters (domain-claims.test.ts checks the limit). Rejected: flat rows as for names, which take half of
// that, because code that watches claims compares entries by identity.

import { keccak_256 } from '@noble/hashes/sha3.js'
import { fromHex, toHex, utf8 } from '../../base/bytes.ts'
import { claimSpelling, isDomainName } from './domain-spelling.ts'

/** The `site` of a domain that a team has added without one. No name has this node. */
export const noSite = `0x${'0'.repeat(64)}`

export interface ClaimEntry {
  /** keccak256 of the domain in wire format. */
  readonly domain: string
  /** The domain as text, without a trailing dot. */
  readonly name: string
  readonly owner: string
  /** Node of the site that the domain serves, or `noSite`. */
  readonly site: string
  /** 32 hexadecimal digits, used as a label in the host names of the owner's name servers. */
  readonly token: string
  /** Whether the team of a private network has added the domain, which then needs no token. */
  readonly isAdded?: true | undefined
  /** Only for an inherited claim (team.ts). `owner` remains the account that made the claim. */
  readonly holders?: readonly string[] | undefined
}

/** Length of the zero byte, the owner and the site after the name. */
const tailLength = 1 + 20 + 32

/** A claim of a valid domain (`domainHash`). Fields are getters of the prototype, as those of NameEntry are. */
export class Claim implements ClaimEntry {
  readonly #text: string

  /** Owner and site are 0x and hexadecimal digits. */
  constructor({ name, owner, site }: Pick<ClaimEntry, 'name' | 'owner' | 'site'>) {
    this.#text = Buffer.from(`${toHex(utf8(name))}00${owner.slice(2)}${site.slice(2)}`, 'hex').toString(
      'latin1',
    )
  }

  /** Sorts by name, then by owner. No character of a name sorts before the zero byte after it. */
  static order(a: Claim, b: Claim): number {
    return a.#text < b.#text ? -1 : a.#text > b.#text ? 1 : 0
  }

  get name(): string {
    return this.#text.slice(0, -tailLength)
  }

  get owner(): string {
    return this.#hex(1 - tailLength, -32)
  }

  get site(): string {
    return this.#hex(-32)
  }

  get domain(): string {
    return domainHash(this.name)!
  }

  get token(): string {
    return tokenOf(this.domain, this.owner)
  }

  /** Returns the stored fields. The name is spelled as on chain. */
  toJSON(): Pick<ClaimEntry, 'name' | 'owner' | 'site'> {
    const { name, owner, site } = this
    return { name: claimSpelling(name), owner, site }
  }

  #hex(from: number, to?: number): string {
    return `0x${Buffer.from(this.#text.slice(from, to), 'latin1').toString('hex')}`
  }
}

/** The index that `Entries` uses for claims: a Map by `claimKey` that does not store the keys. */
export class ClaimIndex {
  readonly #buckets = new Map<number, Claim | readonly Claim[]>()
  size = 0

  get(key: string): Claim | undefined {
    return this.#bucket(key).find(claim => keyOf(claim) === key)
  }

  set(key: string, claim: Claim): void {
    const others = this.#bucket(key).filter(one => keyOf(one) !== key)
    this.size -= this.#bucket(key).length - others.length
    this.#put(key, [...others, claim])
    this.size++
  }

  delete(key: string): void {
    const all = this.#bucket(key)
    const others = all.filter(one => keyOf(one) !== key)
    this.size -= all.length - others.length
    this.#put(key, others)
  }

  *values(): Iterable<Claim> {
    for (const bucket of this.#buckets.values()) {
      if (bucket instanceof Claim) yield bucket
      else yield* bucket
    }
  }

  #bucket(key: string): readonly Claim[] {
    const bucket = this.#buckets.get(shortOf(key))
    if (bucket === undefined) return []
    return bucket instanceof Claim ? [bucket] : bucket
  }

  #put(key: string, claims: readonly Claim[]): void {
    const [only] = claims
    if (only === undefined) this.#buckets.delete(shortOf(key))
    else this.#buckets.set(shortOf(key), claims.length === 1 ? only : claims)
  }
}

/** Key of a claim: the domain's hash and its owner, both as 0x and digits. */
export function claimKey(domain: string, owner: string): string {
  return domain + owner.slice(2)
}

function keyOf({ domain, owner }: Claim): string {
  return claimKey(domain, owner)
}

/** 30 bits of the domain's hash and of the owner: V8 stores such a number without an object. */
function shortOf(key: string): number {
  return (Number.parseInt(key.slice(2, 10), 16) ^ Number.parseInt(key.slice(-8), 16)) & 0x3fff_ffff
}

/** keccak256 of a domain's spelling in wire format (RFC 1035 section 3.1); undefined if `name` is no domain. */
export function domainHash(name: string): string | undefined {
  if (!isDomainName(name)) return undefined
  const labels = claimSpelling(name).split('.')
  const wire = `${labels.map(label => String.fromCharCode(label.length) + label).join('')}\0`
  return `0x${toHex(keccak_256(utf8(wire)))}`
}

/** Returns the first 16 bytes of keccak256(domain ‖ owner) without 0x, like `tokenOf` of DomainClaims.sol. */
export function tokenOf(domain: string, owner: string): string {
  return toHex(keccak_256(fromHex(domain + owner.slice(2))!).subarray(0, 16))
}
