// Visitors that load a page again and again, as browsers behind a caching resolver do, and check what they get.
//
// A visitor asks the name servers in random order until one gives addresses, keeps them for their TTL, and tries the
// next address only if a connection cannot be opened. A page is two files. Each must belong to a published version, and
// to the newest one.

import { delay } from '../../../base/io/clock.ts'
import { realRandom } from '../../../base/io/secure-random.ts'
import { shuffle } from '../../../base/random.ts'
import { loadPage, NoConnection, type Page, resolveAt } from '../../harness/visitor.ts'
import { edgeMachines, type Lab, spareMachine } from './lab.ts'

export interface Counts {
  pages: number
  /** Pages that an edge refused because it could not fetch the newest version. */
  missing: number
  /** Pages that were in flight at an edge when it was killed, or that were requested while no edge ran. */
  killed: number
  readonly failures: string[]
}

export type Answer = Omit<Page, 'body'> & { readonly body: string }

const pauseMs = 500
const connectMs = 3000
const responseMs = 10_000
/** Time for the connections of a killed process to close. */
const killMs = 1000

export const siteFiles = (version: number): Record<string, string> => ({
  'index.html': `version ${version}\n`,
  'data.txt': `version ${version}\n`.repeat(40_000),
})

/** Resolves to undefined if no connection can be opened. */
export async function request(address: string, host: string, path: string): Promise<Answer | undefined> {
  try {
    const page = await loadPage({ address, host, path, connectMs, signal: AbortSignal.timeout(responseMs) })
    return { ...page, body: `${page.body}` }
  } catch (error) {
    if (error instanceof NoConnection) return undefined
    throw error
  }
}

export class SteadyVisitors implements AsyncDisposable {
  /** No response may be older than this version. */
  newest = 0
  /** Whether the event keeps the newest version from an edge. */
  mayLackVersion = false
  counts: Counts = { pages: 0, missing: 0, killed: 0, failures: [] }
  readonly #lab: Lab
  readonly #host: string
  readonly #stopped = new AbortController()
  readonly #loops: readonly Promise<void>[]

  constructor(lab: Lab, host: string, readers: number) {
    this.#lab = lab
    this.#host = host
    this.#loops = Array.from({ length: readers }, () => this.#read())
  }

  /** Returns the counts since the last call. */
  take(): Counts {
    const { counts } = this
    this.counts = { pages: 0, missing: 0, killed: 0, failures: [] }
    return counts
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort()
    await Promise.all(this.#loops)
  }

  async #read(): Promise<void> {
    let cached = { addresses: [] as string[], untilAt: 0 }
    for (const { signal } = this.#stopped; !signal.aborted; await delay(pauseMs, signal)) {
      const wasDown = this.#lab.running().length === 0
      if (performance.now() >= cached.untilAt) cached = await this.#resolve()
      const outcome = await this.#loadPage(shuffle(realRandom, cached.addresses))
      const isDown = wasDown || this.#lab.running().length === 0
      this.counts.pages++
      if (outcome === 'missing' || outcome === 'killed') this.counts[outcome]++
      else if (outcome === 'unreachable' && isDown) this.counts.killed++
      else if (outcome !== 'good') this.counts.failures.push(outcome)
    }
  }

  async #resolve(): Promise<{ addresses: string[]; untilAt: number }> {
    for (const machine of shuffle(realRandom, [...edgeMachines, spareMachine])) {
      const { addresses, ttlS } = await resolveAt(this.#lab.bed.address(machine), this.#host)
      if (addresses.length > 0) return { addresses, untilAt: performance.now() + 1000 * ttlS }
    }
    return { addresses: [], untilAt: 0 }
  }

  /** Returns 'good', 'missing', 'killed', 'unreachable', or what was wrong. */
  async #loadPage(addresses: readonly string[]): Promise<string> {
    for (const file of Object.keys(siteFiles(0))) {
      const found = await this.#loadFile(addresses, file)
      if (found !== 'good') return found
    }
    return 'good'
  }

  async #loadFile(addresses: readonly string[], file: string): Promise<string> {
    for (const address of addresses) {
      const [startedAt, newest] = [performance.now(), this.newest]
      try {
        const answer = await request(address, this.#host, file === 'index.html' ? '/' : `/${file}`)
        if (answer === undefined) continue
        if (this.mayLackVersion && answer.headers['x-inxt-error'] === 'content/missing') return 'missing'
        if (answer.status !== 200) return `${address} answered ${answer.status} for ${file}`
        const version = Number(/\d+/.exec(answer.body.slice(0, 20)))
        if (answer.body !== siteFiles(version)[file]) return `${address} sent wrong bytes for ${file}`
        return version >= newest ? 'good' : `${address} sent version ${version} instead of ${newest}`
      } catch (error) {
        const wasKilled = this.#lab.kills.some(
          kill => kill.address === address && kill.at > startedAt - killMs,
        )
        return wasKilled ? 'killed' : `${address} did not send ${file}: ${error}`
      }
    }
    return 'unreachable'
  }
}
