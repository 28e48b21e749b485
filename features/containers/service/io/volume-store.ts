// The volumes of one application as the edge sees them. The hosting runtime has their disk, and the edge its vote.

import { closeSync, existsSync, fsyncSync, openSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import * as v from 'valibot'
import { Fault, isFault } from '../../../../base/fault.ts'
import { makeFolder, readJson } from '../../../../base/io/file.ts'
import { parse, wholeNumber } from '../../../../base/schema.ts'
import type { Vote } from '../../../../services/lease.ts'
import type { Copy } from '../../../../services/volume-copy.ts'
import type { Runtime } from '../privileged/client.ts'
import { copiesFile, type DiskState } from '../privileged/volume-files.ts'
import { volumeOperations as operations } from '../privileged/volume-operations.ts'
import type { CopyStore } from '../volume-replica.ts'

const vote = v.object({ version: v.literal(1), epoch: wholeNumber, candidate: v.optional(v.string()) })

/** The stream of `btrfs send` for a copy. It ends with an error unless it is complete. */
export interface CopyStream {
  readonly copy: Copy
  readonly parts: AsyncIterable<Uint8Array>
}

export interface StoreOptions {
  readonly runtime: Runtime
  readonly tenure: string
  /** The edge's folder in which the vote is stored. */
  readonly folder: string
  readonly bytesMax: number
  /** Asks a machine for what its newest copy has beyond those with these ids. Fault net/unreachable. */
  readonly request: (peer: string, ids: readonly string[]) => Promise<CopyStream & Disposable>
}

/** Volumes beside those of the programs. */
export interface Draft extends AsyncDisposable {
  /** Returns a tar archive. */
  export(volume: string): Readable
  /** Further fault: bytes/malformed. */
  import(volume: string, archive: AsyncIterable<Uint8Array>): Promise<void>
  /** Takes a volume from Podman's store, for podman-volumes.ts. */
  importEarlier(volume: string): Promise<void>
  /** Replaces the volumes that the draft has, or `only` one, and adds a copy. No program may run. */
  apply(about: Omit<Copy, 'id'>, only?: string): Promise<void>
}

/** Time allowed for a machine to report a copy that it has fetched. */
const reportMs = 5000

/** Methods throw Fault app/failed, or net/unreachable if the runtime is down. */
export class VolumeStore implements CopyStore {
  vote: Vote
  readonly #options: StoreOptions
  #state: DiskState
  /** Set after a failed call, which may have changed the state on disk. */
  #isStale = false
  /** Copies being sent, and their bases. */
  readonly #sent = new Set<readonly (string | undefined)[]>()
  #incoming: Disposable | undefined
  #isInterrupted = false

  /** Further fault: state/broken. */
  static async open(options: StoreOptions): Promise<VolumeStore> {
    const { runtime, tenure, folder, bytesMax } = options
    await makeFolder(folder, 0o700)
    const stored = (await readJson(join(folder, 'vote.json'))) ?? { version: 1, epoch: 0 }
    const state = await again(() => runtime.call(operations.open, { tenure, bytesMax }))
    if (state.copies.length === 0 && existsSync(join(folder, copiesFile)))
      throw new Fault(
        'app/failed',
        'its volumes are still in the folder of the edge: run `sudo inxt edge join --hosting` on the server',
      )
    return new VolumeStore(options, state, parse(vote, stored, 'state/broken', 'vote.json'))
  }

  private constructor(options: StoreOptions, state: DiskState, vote: Vote) {
    this.#options = options
    this.#state = state
    this.vote = vote
  }

  get copies(): readonly Copy[] {
    return this.#state.copies
  }

  get isOwn(): boolean {
    return this.#state.isOwn
  }

  /** Unlike `writeWhole`, this blocks: the election must handle no other message before its vote is on the disk. */
  saveVote({ epoch, candidate }: Vote): boolean {
    const { folder } = this.#options
    try {
      writeFileSync(join(folder, 'vote.new'), JSON.stringify({ version: 1, epoch, candidate }), {
        flush: true,
      })
      renameSync(join(folder, 'vote.new'), join(folder, 'vote.json'))
      const handle = openSync(folder, 'r')
      fsyncSync(handle)
      closeSync(handle)
    } catch {
      return false
    }
    this.vote = { epoch, candidate }
    return true
  }

  async restore(): Promise<void> {
    const { runtime, tenure, bytesMax } = this.#options
    await this.#refresh()
    await again(() => runtime.call(operations.restore, { tenure, bytesMax }))
  }

  async hasChanged(): Promise<boolean> {
    const { runtime, tenure } = this.#options
    await this.#refresh()
    return this.isOwn && again(() => runtime.call(operations.hasChanged, { tenure }))
  }

  add(about: Omit<Copy, 'id'>): Promise<void> {
    const { runtime, tenure } = this.#options
    return this.#change(() => again(() => runtime.call(operations.add, { tenure, about })))
  }

  async fetch(peer: string, isWanted: (copy: Copy) => boolean): Promise<void> {
    const { runtime, tenure, bytesMax, request } = this.#options
    await this.#refresh()
    const ids = this.copies.map(({ id }) => id)
    using stream = await request(peer, ids)
    const { copy, parts: input } = stream
    if (this.#isInterrupted || !isWanted(copy) || ids.includes(copy.id)) return
    this.#incoming = stream
    try {
      await runtime.call(operations.receive, { tenure, bytesMax, id: copy.id }, { input })
    } finally {
      this.#incoming = undefined
    }
    if (isWanted(copy)) await this.#change(() => runtime.call(operations.keep, { tenure, copy }))
  }

  /** Passes the newest copy to `send`, without what one of the copies with these ids has. Fault content/missing. */
  async read(ids: readonly string[], send: (stream: CopyStream) => Promise<void>): Promise<void> {
    const { runtime, tenure } = this.#options
    const copy = this.copies.at(-1)
    if (copy === undefined) throw new Fault('content/missing', 'this machine has no copy to send now')
    const base = this.copies.findLast(({ id }) => id !== copy.id && ids.includes(id))?.id
    const used = [copy.id, base]
    this.#sent.add(used)
    const parts = runtime.read(operations.send, { tenure, id: copy.id, base }).on('error', () => {})
    try {
      await send({ copy, parts })
    } finally {
      parts.destroy()
      setTimeout(() => this.#sent.delete(used), reportMs).unref()
    }
  }

  async remove(unused: readonly string[]): Promise<void> {
    const { runtime, tenure } = this.#options
    const sent = [...this.#sent].flat()
    const ids = unused.filter(id => !sent.includes(id))
    if (ids.length === 0) return
    // From here on, `read` must not choose one of them.
    this.#state = { ...this.#state, copies: this.copies.filter(({ id }) => !ids.includes(id)) }
    await this.#change(() => runtime.call(operations.remove, { tenure, ids }))
  }

  /** Returns an empty draft with the limit of the volumes, or without one. */
  async draft({ isLimited }: { readonly isLimited: boolean }): Promise<Draft> {
    const { runtime, tenure, bytesMax } = this.#options
    return this.#draftOf(await runtime.call(operations.draft, { tenure, bytesMax, isLimited }))
  }

  /** Returns a draft with the volumes as they are now. */
  async snapshot(): Promise<Draft> {
    const { runtime, tenure } = this.#options
    return this.#draftOf(await runtime.call(operations.snapshot, { tenure }))
  }

  /** Aborts an incoming copy. */
  interrupt(): void {
    this.#isInterrupted = true
    this.#incoming?.[Symbol.dispose]()
  }

  #draftOf(draft: string): Draft {
    const { runtime, tenure, bytesMax } = this.#options
    return {
      export: volume => runtime.read(operations.export, { tenure, draft, volume }),
      import: (volume, input) => runtime.call(operations.import, { tenure, draft, volume }, { input }),
      importEarlier: volume => runtime.call(operations.importEarlier, { tenure, draft, volume }),
      apply: (about, only) =>
        this.#change(() =>
          again(() => runtime.call(operations.replace, { tenure, bytesMax, draft, about, only })),
        ),
      [Symbol.asyncDispose]: () => again(() => runtime.call(operations.discard, { tenure, draft })),
    }
  }

  async #change(call: () => Promise<DiskState>): Promise<void> {
    try {
      this.#state = await call()
      this.#isStale = false
    } catch (error) {
      this.#isStale = true
      await this.#refresh().catch(() => {})
      throw error
    }
  }

  async #refresh(): Promise<void> {
    const { runtime, tenure } = this.#options
    if (!this.#isStale) return
    this.#state = await runtime.call(operations.state, { tenure })
    this.#isStale = false
  }
}

/** A restart of the runtime breaks its calls off. */
function again<T>(call: () => Promise<T>): Promise<T> {
  return call().catch(error => (isFault(error, 'net/unreachable') ? call() : Promise.reject(error)))
}
