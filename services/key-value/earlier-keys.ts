// The keys of a site while it has an edge of release 42b76520, which knows no leader. They stay in
// replicated-values.ts until the founder of the store reads them. Delete this file with the support for that release.

import type { Duplex } from 'node:stream'
import { runRequest } from './embedded/embedded-engine.ts'
import { type EmbeddedOptions, embeddedServer } from './embedded/serve-commands.ts'
import { inParts, recordOf } from './embedded/value-records.ts'
import type { StoreLogs } from './leader/store-log.ts'
import type { KeyRequest, KeyResult } from './leader/store-messages.ts'
import type { Reply } from './redis-protocol.ts'
import type { ReplicatedValues } from './replicated-values.ts'

interface Use {
  readonly connect: () => Duplex
  readonly clients: Set<Duplex>
  readonly running: Set<Promise<unknown>>
}

export class EarlierKeys {
  readonly #values: ReplicatedValues
  readonly #logs: StoreLogs
  readonly #options: EmbeddedOptions
  readonly #uses = new Map<string, Use>()

  constructor(values: ReplicatedValues, logs: StoreLogs, options: EmbeddedOptions) {
    this.#values = values
    this.#logs = logs
    this.#options = options
  }

  /** Returns undefined once this edge knows of a store. Faults: net/unreachable, store/full. */
  run(site: string, request: KeyRequest): Promise<KeyResult> | undefined {
    if (this.#logs.of(site).pointer !== undefined) return undefined
    return track(this.#useOf(site), runRequest({ values: this.#values, site }, request))
  }

  /** Returns undefined once this edge knows of a store. */
  connect(site: string): Duplex | undefined {
    if (this.#logs.of(site).pointer !== undefined) return undefined
    const { connect, clients } = this.#useOf(site)
    const client = connect()
    clients.add(client)
    return client.once('close', () => clients.delete(client))
  }

  async stop(site: string): Promise<void> {
    const use = this.#uses.get(site)
    await Promise.allSettled(use?.running ?? [])
    for (const client of use?.clients ?? []) client.destroy()
    await Promise.allSettled(use?.running ?? [])
    this.#uses.delete(site)
  }

  read(site: string): Promise<Uint8Array[]> {
    const values = this.#values
    async function* records(): AsyncGenerator<Reply> {
      for await (const [key, value] of values.all(site)) yield recordOf(key, value)
    }
    return inParts(records())
  }

  #useOf(site: string): Use {
    const inOneStep = (command: () => Promise<Reply>): Promise<Reply> => track(use, command())
    const use: Use = this.#uses.get(site) ?? {
      connect: embeddedServer(this.#options, { values: this.#values, site, inOneStep }),
      clients: new Set(),
      running: new Set(),
    }
    this.#uses.set(site, use)
    return use
  }
}

function track<Result>({ running }: Use, promise: Promise<Result>): Promise<Result> {
  running.add(promise)
  return promise.finally(() => running.delete(promise))
}
