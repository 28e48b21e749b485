// Collects the use of limits and the refusals that they cause. The edge reports them as the problem `limit`.

import { sizeText } from '../bytes.ts'

export interface Limit {
  /** Name of the setting, or a noun phrase such as `the limit of previews`. Public, so it names no site. */
  readonly name: string
  /** Label or domain, if each site has this limit for itself. */
  readonly site?: string | undefined
  /** What to do. Default: raise the setting. */
  readonly hint?: string | undefined
}

export interface LimitUse extends Limit {
  readonly used: number
  readonly max: number
  readonly unit?: 'bytes'
}

export interface LimitReports {
  /** Registers a cheap function that returns the current use of some limits. Called every few seconds. */
  watch(uses: () => Iterable<LimitUse>): void
  /** Records requests that a limit has refused. Cheap enough for every request. */
  refused(limit: Limit, count?: number): void
}

export interface LimitFinding {
  /** The limit's name, followed by the site and the word `refusals`, each in parentheses if it applies. */
  readonly subject: string
  readonly cause: string
  readonly hint: string
  readonly isUrgent: boolean
}

/** For processes without an operator to notify, such as `inxt dev`. */
export const noLimitReports: LimitReports = { watch() {}, refused() {} }

/** Hysteresis: a warning clears at a lower share than triggers it, so that it does not flap. */
const warningShare = { begin: 0.8, end: 0.75 }
/** Longer than a problem must last before a notification is sent. */
export const refusalMemoryMs = 10 * 60_000
const subjectsMax = 1000

const subjectOf = ({ name, site }: Limit): string => (site === undefined ? name : `${name} (${site})`)
export const limitOfSubject = (subject: string): string => subject.split(' (')[0]!

export class LimitMonitor implements LimitReports {
  readonly #now: () => number
  readonly #watched: (() => Iterable<LimitUse>)[] = []
  readonly #refusals = new Map<string, { limit: Limit; count: number; at: number }>()
  #high = new Map<string, LimitUse>()

  constructor(now: () => number) {
    this.#now = now
  }

  watch(uses: () => Iterable<LimitUse>): void {
    this.#watched.push(uses)
  }

  refused(limit: Limit, count = 1): void {
    const subject = subjectOf(limit)
    const known = this.#refusals.get(subject)
    if (known === undefined && limit.site !== undefined && this.#refusals.size >= subjectsMax) return
    this.#refusals.set(subject, { limit, count: (known?.count ?? 0) + count, at: this.#now() })
  }

  /** Returns the limits that are nearly used up or have recently refused requests. */
  findings({ withSites }: { readonly withSites: boolean }): LimitFinding[] {
    this.#measure()
    for (const [subject, { at }] of this.#refusals)
      if (this.#now() - at >= refusalMemoryMs) this.#refusals.delete(subject)
    return [...new Set([...this.#refusals.keys(), ...this.#high.keys()])].flatMap(subject => {
      const use = this.#high.get(subject)
      const refusal = this.#refusals.get(subject)
      const { name, site, hint } = refusal?.limit ?? use!
      if (site !== undefined && !withSites) return []
      const facts = [use && useText(use), refusal && refusalText(refusal.count)].filter(Boolean)
      return {
        // Only a new subject causes another notification, and refusals usually follow a warning.
        subject: refusal ? `${subject} (refusals)` : subject,
        isUrgent: refusal !== undefined,
        cause: `${name}${site === undefined ? '' : ` for ${site}`} ${facts.join(' and ')}`,
        hint: hint ?? `Raise ${name} on this server. docs/reference/limits.md explains each limit.`,
      }
    })
  }

  #measure(): void {
    const high = new Map<string, LimitUse>()
    for (const uses of this.#watched)
      for (const use of uses()) {
        const subject = subjectOf(use)
        const share = this.#high.has(subject) ? warningShare.end : warningShare.begin
        const isHighest = use.used > (high.get(subject)?.used ?? 0)
        if (use.max > 0 && use.used >= share * use.max && isHighest) high.set(subject, use)
      }
    this.#high = high
  }
}

function useText({ used, max, unit }: LimitUse): string {
  const text = unit === 'bytes' ? sizeText : String
  return `is ${Math.floor((100 * used) / max)} % used (${text(used)} of ${text(max)})`
}

const refusalText = (count: number): string =>
  `has refused ${count === 1 ? 'a request' : `${count} requests`}`
