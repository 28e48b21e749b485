// Paces the requests that an edge sends without credentials, to learn whether an asset is public.
//
// Origins ban clients that are refused too often: fail2ban by default after five times in ten minutes. So these
// requests go one at a time, and each refusal closes a part of the site for them. They skip the shield, where the
// refusals of all edges would add up.

import type { Notes } from '../../base/io/threads/notes.ts'
import type { Share } from '../../base/limits/fair-share.ts'
import { dayMs } from '../../base/time-units.ts'
import type { FallbackOptions } from './stale-fallback.ts'

export interface StrangerOptions extends Pick<FallbackOptions, 'now' | 'after' | 'hints'> {
  /** Has the count for the whole origin, because visitors can displace hints. */
  readonly health: Notes
  /** Admits one request of all threads. */
  readonly probing: Share
}

export interface Probe {
  /** The origin's status, or 0 if it was not asked. */
  readonly status: number
  /** Resolves when the body is stored. */
  readonly arrived?: Promise<void>
}

/** For the whole origin, a top folder, and the file's own folder. The time counts from the last refusal. */
const limits = [
  { refusalsMax: 4, ms: 600_000 },
  { refusalsMax: 2, ms: 3_600_000 },
  { refusalsMax: 1, ms: dayMs },
]
const notAsked: Probe = { status: 0 }
const waitingMax = 256
const pollMs = 20
const folderCharactersMax = 100

export class StrangerRequests {
  readonly #options: StrangerOptions
  readonly #waiting = new Set<string>()
  #last: Promise<unknown> = Promise.resolve()

  constructor(options: StrangerOptions) {
    this.#options = options
  }

  /** Calls `ask` in its turn, unless the target is closed or already waits. */
  async send(target: string, ask: () => Promise<Probe>): Promise<Probe> {
    const waiting = this.#waiting
    if (waiting.has(target) || waiting.size >= waitingMax || this.#isClosed(target)) return notAsked
    waiting.add(target)
    const probe = this.#last.then(() => this.#sendAlone(target, ask)).finally(() => waiting.delete(target))
    this.#last = probe.catch(() => {})
    return probe
  }

  async #sendAlone(target: string, ask: () => Promise<Probe>): Promise<Probe> {
    const { probing, after } = this.#options
    while (!probing.acquire(1)) await new Promise<void>(resolve => after(pollMs, resolve))
    try {
      const probe = this.#isClosed(target) ? notAsked : await ask()
      const { status } = probe
      // A redirect usually leads to the form for signing in.
      if (status > 300 && status < 500 && status !== 304) this.#noteRefusal(target)
      return probe
    } finally {
      probing.release(1)
    }
  }

  #isClosed(target: string): boolean {
    return this.#countsOf(target).some(({ refusals, refusalsMax }) => refusals >= refusalsMax)
  }

  #noteRefusal(target: string): void {
    for (const { notes, name, refusals, ms } of this.#countsOf(target)) {
      notes.set(name, refusals + 1)
      notes.set(`${name} until`, this.#options.now() + ms)
    }
  }

  #countsOf(target: string) {
    const { health, hints, now } = this.#options
    const segments = target.split('?', 1)[0]!.split('/').slice(1)
    // A file directly in a top folder closes only itself.
    const lengths = [0, 1, Math.max(2, segments.length - 1)]
    return limits.map((limit, depth) => {
      const folder = segments.slice(0, lengths[depth]).join('/')
      const name = `refused ${depth} ${folder.slice(0, folderCharactersMax)}`
      const notes = depth === 0 ? health : hints
      return { ...limit, notes, name, refusals: notes.get(`${name} until`) > now() ? notes.get(name) : 0 }
    })
  }
}
