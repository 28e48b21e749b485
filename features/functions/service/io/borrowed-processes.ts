// A worker's access to the processes of functions: with a pass if it can, or else through the main thread.

import type { Fault } from '../../../../base/fault.ts'
import { realClock } from '../../../../base/io/clock.ts'
import type { SharedCounts } from '../../../../base/io/threads/joint-counts.ts'
import type { Epoch } from '../../../../base/io/threads/leased-answers.ts'
import type { Link } from '../../../../base/io/threads/link.ts'
import { networkOf } from '../../../../base/ip-address.ts'
import type { Settings } from '../../../../config/all-settings.ts'
import type { FunctionVersion } from '../../../../edge/dependencies.ts'
import type { OriginClient } from '../../../../edge/io/origin/origin-client.ts'
import { Pass } from '../process-gate.ts'
import type { Lease } from '../process-supervisor.ts'
import { openProcessClient } from './function-requests.ts'
import { type Grant, toMain } from './function-topics.ts'

interface Borrowed {
  readonly client: OriginClient
  readonly pass: Pass
  readonly failure: () => Promise<Fault>
}

export class BorrowedProcesses {
  readonly #link: Link
  readonly #epoch: Epoch
  readonly #counts: SharedCounts
  readonly #settings: Settings
  readonly #byId = new Map<number, Borrowed>()
  /** A process stands for a version only while its owner and secrets are known to be current. */
  readonly #byVersion = new Map<string, { running: Borrowed; epoch: number; expiresAt: number }>()
  #lastRequestId = 0

  constructor(link: Link, epoch: Epoch, counts: SharedCounts, settings: Settings) {
    this.#link = link
    this.#epoch = epoch
    this.#counts = counts
    this.#settings = settings
  }

  /** Faults: function/*. */
  acquire(site: FunctionVersion, client: string): Lease<Borrowed> | Promise<Lease<Borrowed>> {
    const known = this.#byVersion.get(keyOf(site))
    if (known?.epoch === Atomics.load(this.#epoch, 0) && realClock.now() < known.expiresAt) {
      const { running } = known
      const entry = running.pass.enter(networkOf(client, 32))
      if (entry !== undefined)
        return { running, failure: running.failure, answered: entry.answered, release: entry.release }
    }
    return this.#ask(site, client)
  }

  async close(): Promise<void> {
    await Promise.all([...this.#byId.values()].map(({ client }) => client.close()))
  }

  async #ask({ label, root, isPreview }: FunctionVersion, client: string): Promise<Lease<Borrowed>> {
    const link = this.#link
    const id = ++this.#lastRequestId
    const site = { label, root, isPreview }
    const epoch = Atomics.load(this.#epoch, 0)
    const askedAt = realClock.now()
    const { value: grant, validMs } = await link.call(toMain.acquire, { id, site, client })
    const running = this.#byId.get(grant.processId) ?? this.#borrow(grant, id)
    this.#byVersion.set(keyOf(site), { running, epoch, expiresAt: askedAt + validMs })
    return {
      running,
      failure: running.failure,
      answered: () => link.send(toMain.answered, id),
      release: () => link.send(toMain.release, id),
    }
  }

  #borrow({ processId, origin, pass }: Grant, requestId: number): Borrowed {
    const ended = this.#link.call(toMain.watch, requestId).catch((cause: Fault) => cause)
    const borrowed = {
      client: openProcessClient(origin, this.#settings),
      pass: new Pass(this.#counts, pass, () => this.#link.send(toMain.notify, processId)),
      failure: () => ended,
    }
    this.#byId.set(processId, borrowed)
    void ended.then(() => {
      this.#byId.delete(processId)
      for (const [key, { running }] of this.#byVersion) if (running === borrowed) this.#byVersion.delete(key)
      return borrowed.client.close()
    })
    return borrowed
  }
}

const keyOf = ({ label, root, isPreview }: FunctionVersion): string =>
  `${label} ${root} ${isPreview === true}`
