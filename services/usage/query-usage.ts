// Stores the DNS queries for each claim in a store of usage.
//
// The units are `total queries`, `total missing`, `total checks`, `type MX`, `code NXDOMAIN` and `name NAME`. A missing
// name has `nxdomain MX NAME`, and a missing record `nodata MX NAME`.

import { hash } from 'node:crypto'
import type { Work } from '../../base/work-in-steps.ts'
import type { TalliedName } from '../../resolver/authoritative/name-tally.ts'
import { shownType, type ZoneReport } from '../../resolver/authoritative/zone-query-counter.ts'
import { labelsOf, type Name } from '../../resolver/wire/name.ts'
import { nameCharsMax } from './api/queries.ts'
import { dayOf, type UsageLog } from './api/usage.ts'
import { FrequentKeys, type KeyRules, type KeySpace } from './frequent-keys.ts'

/** The first names need one query only, because the few queries of a quiet zone are spread over the edges. */
const rules: KeyRules = {
  requestsMin: 1,
  namesPerDoubling: 32,
  unnamedMax: 500,
  sharedMax: 100_000,
  crowded: { namesPerDoubling: 4, unnamedMax: 16 },
}

/** The owner under which the queries for the suffix are stored. */
export const wholeTeam = ''

/** Returns the key in the store. A hash is shorter, and the key is repeated in every row. */
export function keyOfClaim({ name, owner }: { readonly name: string; readonly owner: string }): string {
  return hash('sha256', `${name} ${owner}`).slice(0, 24)
}

interface ClaimNames {
  readonly asked: FrequentKeys
  readonly missing: FrequentKeys
  hasNews: boolean
}

export class QueryUsage {
  readonly #usage: Pick<UsageLog, 'add'>
  readonly #now: () => number
  readonly #space: KeySpace = { rules, keys: 0 }
  readonly #claims = new Map<string, ClaimNames>()
  #day: string

  constructor(usage: Pick<UsageLog, 'add' | 'onCollectInSteps'>, now: () => number) {
    this.#usage = usage
    this.#now = now
    this.#day = dayOf(now())
    usage.onCollectInSteps(() => this.#report())
  }

  /** `key` is the result of `keyOfClaim`. */
  add(key: string, report: ZoneReport): void {
    for (const { type, code, queries } of report.answers)
      for (const unit of ['total queries', `type ${type}`, `code ${code}`]) this.#store(key, unit, queries)
    this.#store(key, 'total missing', report.missing)
    this.#store(key, 'total checks', report.checks)
    if (report.answers.length === 0) return
    const names = this.#namesOf(key)
    names.hasNews = true
    for (const one of report.names) countName(names.asked, 'name', one)
    for (const one of report.missingNames)
      countName(names.missing, `${one.exists ? 'nodata' : 'nxdomain'} ${shownType(one.type)}`, one)
  }

  #store(site: string, unit: string, amount: number): void {
    if (amount > 0) this.#usage.add({ service: 'traffic', site, unit, amount })
  }

  #namesOf(key: string): ClaimNames {
    let names = this.#claims.get(key)
    if (names === undefined) {
      names = { asked: new FrequentKeys(this.#space), missing: new FrequentKeys(this.#space), hasNews: false }
      this.#claims.set(key, names)
    }
    return names
  }

  *#report(): Work<void> {
    const today = dayOf(this.#now())
    const isNewDay = today !== this.#day
    this.#day = today
    for (const [key, names] of [...this.#claims]) {
      if (!names.hasNews && !isNewDay) continue
      names.hasNews = false
      for (const list of [names.asked, names.missing]) {
        list.report((unit, { requests }) => this.#store(key, unit, requests))
        if (isNewDay) list.clear()
      }
      if (isNewDay) this.#claims.delete(key)
      yield
    }
  }
}

function countName(list: FrequentKeys, kind: string, { name, queries, isRepeated }: TalliedName): void {
  const text = plainText(name)
  if (text.length > nameCharsMax) return
  const count = list.add(`${kind} ${text}`, queries)
  if (count !== undefined) count.isPreferred ||= isRepeated
}

/**
 * Writes all but the octets of usual names as `\DDD` (RFC 1035 §5.1). Nothing in the result has a meaning for a
 * terminal or a web page, and it cannot begin a formula in a spreadsheet.
 */
function plainText(name: Name): string {
  const escaped = (octet: string): string => `\\${String(octet.charCodeAt(0)).padStart(3, '0')}`
  return labelsOf(name)
    .map(label => label.replace(/^[/-]|[^a-z0-9_*/-]/g, escaped))
    .join('.')
}
