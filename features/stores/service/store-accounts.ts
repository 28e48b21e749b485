// Applies the storage quota to the stores with a leader. Their engines hold all values in memory, and know their size
// better than the log does, which also has overwritten and deleted values.

import { Fault, withoutFault } from '../../../base/fault.ts'
import type { Host } from '../../../services/host.ts'
import {
  logBytesPerValueByte,
  type QuotaHost,
  StorageQuota,
} from '../../../services/key-value/storage-quota.ts'
import type { StoreLogs } from '../../../services/key-value/store-log.ts'

/** The limits of one store, as its engine sees them. */
export interface StoreAccount {
  /** Limit of this store alone. */
  readonly bytesMax: number
  /** Whether much was deleted since the last call of `compacted`. */
  readonly hasShrunk: boolean
  compacted(): void
  setUsed(bytes: number): void
  /** Returns the size that the store may have now. Below `bytesMax` while the disk or memory of the edge is short. */
  allowedBytes(): number
  /** Reports a write beyond `allowedBytes`, and returns its error. */
  refuse(): Fault
}

export type AccountHost = QuotaHost & { readonly memory: Pick<Host['memory'], 'isCritical' | 'refuse'> }

/** A store may grow to this size however short memory is. */
const smallStoreBytes = 4 * 1024 * 1024
const shrunkShare = 0.75
const shrunkBytesMin = 256 * 1024

export class StoreAccounts {
  readonly quota: StorageQuota
  /** Returns the size of the databases of a space, if this edge has files of them. */
  databaseBytesOf = (_space: string): number | undefined => undefined
  readonly #host: AccountHost
  readonly #logs: StoreLogs
  /** Sizes that engines reported. Each is valid until the next election. */
  readonly #measured = new Map<string, { readonly epoch: number | undefined; bytes: number }>()

  constructor(host: AccountHost, logs: StoreLogs) {
    this.#host = host
    this.#logs = logs
    this.quota = new StorageQuota(host, {
      spaces: () => logs.spaces(),
      bytesOf: space => this.#measuredBytes(space) ?? this.#estimatedBytes(space),
    })
    host.limits.watch(() =>
      [...this.#measured.keys()]
        .filter(space => this.#measuredBytes(space) !== undefined)
        .map(space => this.quota.ownUse(space)),
    )
  }

  open(space: string): StoreAccount {
    const { quota } = this
    const { settings, memory } = this.#host
    const bytesMax = settings['functions.storeBytesMax']
    const used = { epoch: this.#epochOf(space), bytes: 0 }
    let peakBytes = 0
    const diskBytes = (): number => Math.max(0, used.bytes + quota.sharedRoom(space))
    const memoryBytes = (): number => (memory.isCritical ? smallStoreBytes : Infinity)
    return {
      bytesMax,
      get hasShrunk() {
        return used.bytes < shrunkShare * peakBytes - shrunkBytesMin
      },
      compacted() {
        peakBytes = used.bytes
      },
      setUsed: bytes => {
        used.bytes = bytes
        peakBytes = Math.max(peakBytes, bytes)
        this.#measured.set(space, used)
        quota.count(space)
      },
      allowedBytes: () => Math.min(bytesMax, diskBytes(), memoryBytes()),
      refuse() {
        if (memoryBytes() >= Math.min(bytesMax, diskBytes()))
          return diskBytes() < bytesMax ? quota.refuseShared(space) : quota.refuseOwn(space)
        const { message, hint } = memory.refuse()
        return new Fault('store/full', message, { hint })
      },
    }
  }

  /** An unreadable log counts as nothing, so that it does not stop the writes of other sites. */
  logBytes(space: string): number {
    try {
      const log = this.#logs.of(space)
      return log.state === undefined ? 0 : log.bytes
    } catch (error) {
      return withoutFault(error) ?? 0
    }
  }

  /** Restore points count only when they outgrow the room that the file leaves for a log. */
  #estimatedBytes(space: string): number {
    const databaseBytes = this.databaseBytesOf(space)
    const logBytes = this.logBytes(space)
    return databaseBytes === undefined
      ? logBytes
      : Math.max(databaseBytes, Math.ceil(logBytes / logBytesPerValueByte))
  }

  #epochOf(space: string): number | undefined {
    return this.#logs.of(space).state?.vote.epoch
  }

  #measuredBytes(space: string): number | undefined {
    if (this.#measured.get(space)?.epoch !== this.#epochOf(space)) this.#measured.delete(space)
    return this.#measured.get(space)?.bytes
  }
}

/** An account that shares no limit and reports to nobody, for self-tests and simulations. */
export function fixedAccount(bytesMax: number): StoreAccount {
  return {
    bytesMax,
    hasShrunk: false,
    compacted() {},
    setUsed() {},
    allowedBytes: () => bytesMax,
    refuse: () => new Fault('store/full', `the store would exceed ${bytesMax} bytes`),
  }
}
