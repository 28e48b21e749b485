// Finds the sites that keep answering with server errors. Only sites with recent errors take memory and time.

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
/** A site without readers gets no good answers either. */
const forgetMs = 15 * 60_000
const suspectsMax = 10_000

/** A broken preview or earlier version is no fault of the live site. `host` is as the client wrote it. */
export function isForReaders(host: string, suffix: string): boolean {
  const name = host.toLowerCase().replace(/\.?(:\d*)?$/, '')
  return !name.endsWith(`.ipfs.${suffix}`)
}

export class FailingSites {
  readonly #suspects = new Map<string, Suspect>()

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

  /** Drops the errors of a site, when their cause has ended. */
  forget(site: string): void {
    this.#suspects.delete(site)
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
      if (suspect.isFailing) failing.push(site)
    }
    return failing
  }
}
