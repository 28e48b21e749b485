// Finds the sites that keep answering with server errors. Only sites with recent errors take memory and time.

import type { TargetHealth } from '../../base/api/health.ts'
import { causesErrors } from '../../base/text/target-text.ts'

interface Suspect {
  requests: number
  errors: number
  /** Time of the first error since the site was last healthy. */
  readonly firstAt: number
  lastAt: number
  isFailing: boolean
}

/** A verdict needs this many errors, or this many good answers. */
const answersMin = 5
const failingShare = 0.2
/** Longer than the errors of a restarting application last. */
const lastingMs = 60_000
/** A site without visitors gets no good answers either, so it counts as failing only this long after an error. */
const recentMs = 3 * 60_000
/** The errors of rare visitors add up within this time. */
const forgetMs = 15 * 60_000
const suspectsMax = 10_000

/** A broken preview or earlier version is no fault of the live site. `host` is as the client wrote it. */
export function isForVisitors(host: string, suffix: string): boolean {
  const name = host.toLowerCase().replace(/\.?(:\d*)?$/, '')
  return !name.endsWith(`.ipfs.${suffix}`)
}

export class FailingSites {
  readonly #suspects = new Map<string, Suspect>()
  #explained = new Set<string>()

  /** Adds the totals of a few seconds. */
  add(site: string, requests: number, errors: number, now: number): void {
    let suspect = this.#suspects.get(site)
    if (suspect === undefined) {
      if (errors === 0 || this.#suspects.size >= suspectsMax) return
      suspect = { requests: 0, errors: 0, firstAt: now, lastAt: now, isFailing: false }
      this.#suspects.set(site, suspect)
    }
    suspect.requests += requests
    suspect.errors += errors
    if (errors > 0) suspect.lastAt = now
  }

  /** Drops the errors of the sites for which a failure of a target has ended. Returns whether one has. */
  followTargets(targets: readonly TargetHealth[], failingOnlyHere: readonly TargetHealth[]): boolean {
    const causes = [
      ...targets.filter(one => one.state === 'failing' && causesErrors(one)),
      ...failingOnlyHere.filter(({ kind }) => kind === 'origin'),
    ]
    const explained = new Set(causes.flatMap(({ site }) => site ?? []))
    const recovered = this.#explained.difference(explained)
    this.#explained = explained
    for (const site of recovered) this.#suspects.delete(site)
    return recovered.size > 0
  }

  /** Judges the answers since the last verdict about each site. */
  list(now: number): string[] {
    const failing: string[] = []
    for (const [site, suspect] of this.#suspects) {
      const { requests, errors, firstAt, lastAt } = suspect
      const isBad = errors >= failingShare * requests
      if (now - lastAt > forgetMs || (!isBad && requests - errors >= answersMin)) {
        this.#suspects.delete(site)
        continue
      }
      if (isBad && errors >= answersMin && lastAt - firstAt >= lastingMs)
        Object.assign(suspect, { requests: 0, errors: 0, isFailing: true })
      if (suspect.isFailing && now - lastAt <= recentMs) failing.push(site)
    }
    return failing
  }
}
