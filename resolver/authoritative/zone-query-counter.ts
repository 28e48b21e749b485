// Counts the queries for each zone by type, response code and name, for its owner. It never sees a client's address.

import { rcodes, rcodeText, types, typeText } from '../wire/codes.ts'
import { labelsOf, type Name } from '../wire/name.ts'
import type { ZoneResult } from '../zone/lookup-result.ts'
import { NameTally, type TalliedName, TallySpace } from './name-tally.ts'
import { isOwnCheck } from './own-checks.ts'
import type { Query } from './read-query.ts'
import { limitKeyOf } from './response-rate-limit.ts'

export interface ZoneReport {
  readonly apex: Name
  readonly answers: readonly { readonly type: string; readonly code: string; readonly queries: number }[]
  readonly missing: number
  /** Queries of edges and commands, which are in no other figure. */
  readonly checks: number
  readonly names: readonly TalliedName[]
  readonly missingNames: readonly TalliedName[]
}

/** Stands for the response code of a query that the rate limit stopped. No answer of ours has this code. */
export const limitedCode = 255
/** Text of `limitedCode` in reports. */
const rateLimited = 'RATE-LIMITED'

/** Clients ask for other types, such as AAAA, HTTPS, CAA and DS, whether or not a name ever had them. */
const expectedTypes: ReadonlySet<number> = new Set([types.MX, types.TXT, types.SRV, types.PTR, types.TLSA])
const otherType = 0

export class ZoneQueryCounter {
  readonly #seed: number
  readonly #space = new TallySpace()
  #zones = new Map<Name, ZoneCounts>()

  /** `seed` is random, so that clients cannot choose names with the same hash. */
  constructor(seed: number) {
    this.#seed = seed
  }

  /** `name` is the name of the question in lower case. */
  count(query: Query, name: Name, apex: Name, kind: ZoneResult['kind'], rcode: number): void {
    const zone = this.#zones.get(apex) ?? this.#addZone(apex)
    if (isOwnCheck(query)) {
      zone.checks++
      return
    }
    const { type } = query.question
    // Compact denial sends most clients NOERROR for a missing name (RFC 9824 §3.1).
    zone.addAnswer(type, kind === 'nxdomain' && rcode === rcodes.NOERROR ? rcodes.NXDOMAIN : rcode)
    if (kind === 'nxdomain' || (kind === 'nodata' && isExpected(name, type))) {
      zone.missing++
      zone.missingNames.add(name, type, kind === 'nodata')
    } else zone.names.add(name, 0, true)
  }

  /** Starts counting afresh. The reports are built one at a time, as the caller reads them. */
  take(): Iterable<ZoneReport> {
    const zones = this.#zones
    this.#zones = new Map()
    this.#space.entries = 0
    return reportsOf(zones.values())
  }

  #addZone(apex: Name): ZoneCounts {
    const zone = new ZoneCounts(apex, this.#space, limitKeyOf(this.#seed, apex))
    this.#zones.set(apex, zone)
    return zone
  }
}

function* reportsOf(zones: Iterable<ZoneCounts>): Generator<ZoneReport> {
  for (const zone of zones) yield zone.report()
}

/** Whether a query for a type that a name lacks points to a forgotten record. */
function isExpected(name: Name, type: number): boolean {
  if (type !== types.A) return expectedTypes.has(type)
  // Resolvers that minimize names first ask for an address (RFC 9156 §2.1), even of `s1._domainkey`, which is no host.
  return !labelsOf(name).some(label => label.startsWith('_')) && !name.endsWith('\x04arpa')
}

export function shownType(type: number): string {
  const text = typeText(type)
  return text.startsWith('TYPE') ? 'OTHER' : text
}

class ZoneCounts {
  readonly names: NameTally
  readonly missingNames: NameTally
  missing = 0
  checks = 0
  readonly #apex: Name
  /** Keyed by `256 * type + rcode`. */
  readonly #answers = new Map<number, { queries: number }>()

  constructor(apex: Name, space: TallySpace, seed: number) {
    this.#apex = apex
    this.names = new NameTally(space, seed, apex)
    this.missingNames = new NameTally(space, seed, apex)
  }

  /** Types without a mnemonic share one count, because there are 65,000 of them. */
  addAnswer(type: number, rcode: number): void {
    const known = this.#answers.get(256 * type + rcode)
    if (known !== undefined) known.queries++
    else if (type !== otherType && shownType(type) === 'OTHER') this.addAnswer(otherType, rcode)
    else this.#answers.set(256 * type + rcode, { queries: 1 })
  }

  report(): ZoneReport {
    const answers = Array.from(this.#answers, ([key, { queries }]) => {
      const rcode = key % 256
      const code = rcode === limitedCode ? rateLimited : rcodeText(rcode)
      return { type: shownType(key >> 8), code, queries }
    })
    const { missing, checks, names, missingNames } = this
    return {
      apex: this.#apex,
      answers,
      missing,
      checks,
      names: names.names(),
      missingNames: missingNames.names(),
    }
  }
}
