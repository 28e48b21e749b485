// The application with PostgreSQL on three machines, as its owner and a client use it.

import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { delay } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import { type AppResponse, hostingApi } from '../../features/containers/api.ts'
import { inxtPath, ran, until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { composeOf } from './postgres-image.ts'

export interface Row {
  readonly number: number
  readonly confirmedAt: number
  readonly tookMs: number
}

export const deadlineMs = 300_000
const pauseMs = 1000

export class Shop implements AsyncDisposable {
  /** Rows that were confirmed to the client. */
  readonly rows: Row[] = []
  readonly #folder: string
  readonly #edges: readonly NetworkEdge[]
  readonly #stopped = new AbortController()
  #clients: Promise<void>[] = []
  #number = 0

  constructor(folder: string, edges: readonly NetworkEdge[]) {
    this.#folder = folder
    this.#edges = edges
  }

  /** Returns the words of `inxt app …`. */
  words(command: string, ...words: readonly string[]): string[] {
    return [process.execPath, inxtPath, 'app', command, '--data', this.#folder, ...words]
  }

  /** `options` are the fields of `x-inxt`, and `variables` those of the owner's shell. */
  async deploy(options: string, ...variables: readonly string[]): ReturnType<typeof ran> {
    const file = join(this.#folder, 'compose.yaml')
    await writeFile(file, composeOf(options))
    const words = this.words('deploy', file, 'shop', '--edges', 'all', '--timeout', '300')
    return ran('env', [...variables, ...words])
  }

  async exec(service: string, script: string): Promise<void> {
    const words = this.words('exec', 'shop', '-i', '--service', service, '--', 'sh', '-c', script)
    const { code, stderr } = await ran('sh', ['-c', '"$@" < /dev/null', 'sh', ...words], {
      timeoutMs: 3_600_000,
    })
    assert.equal(code, 0, stderr)
  }

  /** Adds rows at every edge, so that the client also reaches a machine that is cut off. */
  startClient(): void {
    const { signal } = this.#stopped
    this.#clients = this.#edges.map(async edge => {
      for (; !signal.aborted; await delay(pauseMs, signal)) {
        const [number, askedAt] = [++this.#number, performance.now()]
        const page = await fetchSite(edge, 'shop.inxt', `/cgi-bin/add?${number}`).catch(() => undefined)
        const confirmedAt = performance.now()
        if (`${page?.body}` === `${number}\n`)
          this.rows.push({ number, confirmedAt, tookMs: confirmedAt - askedAt })
      }
    })
  }

  async untilConfirmed(count: number): Promise<void> {
    const end = this.rows.length + count
    await until(
      `${count} more rows are confirmed`,
      deadlineMs,
      async () => this.rows.length >= end || undefined,
    )
  }

  /** Returns the confirmed rows that the database lacks. */
  async lostRows(): Promise<Row[]> {
    const rows = [...this.rows]
    const stored = await until('the rows are read', deadlineMs, async () => {
      const { body } = await fetchSite(await this.writer(), 'shop.inxt', '/cgi-bin/rows')
      return /^(-?\d+\n)+$/.test(`${body}`) ? new Set(`${body}`.split('\n').map(Number)) : undefined
    })
    return rows.filter(({ number }) => !stored.has(number))
  }

  /** Returns the date at which PostgreSQL was started. */
  async databaseStart(): Promise<string> {
    const { body } = await fetchSite(await this.writer(), 'shop.inxt', '/cgi-bin/start')
    assert.match(`${body}`, /^\d{4}-/)
    return `${body}`
  }

  stateAt(edge: NetworkEdge): Promise<AppResponse | undefined> {
    return callEdge(edge, hostingApi.instance, { params: { name: 'shop' } }).catch(() => undefined)
  }

  /** Waits until a machine runs the application, other than `former`. */
  writer(former?: NetworkEdge): Promise<NetworkEdge> {
    return until('a machine runs the application', deadlineMs, async () => {
      const states = await Promise.all(this.#edges.map(edge => this.stateAt(edge)))
      const running = this.#edges.filter((_, i) => states[i]?.state === 'running')
      return running.length === 1 && running[0] !== former ? running[0] : undefined
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort()
    await Promise.all(this.#clients)
  }
}
