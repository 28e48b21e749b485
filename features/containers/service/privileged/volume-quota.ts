// Applies the limit of an application's volumes to the size of their files (docs/design/containers.md).
//
// A quota of btrfs also counts the overwritten parts of extents, of which a database has many. So the quota is larger
// than the limit, and refuses all writes while the measured files exceed the limit.

import { readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { withoutFault } from '../../../../base/fault.ts'
import type { DiskUse } from '../../api.ts'
import { runTool } from '../io/run-tool.ts'
import { bytesIn } from './container-layers.ts'
import { btrfs } from './volume-files.ts'

/** With this factor, every file can be overwritten while its first extents stay. */
const quotaFactor = 2
/** Pause after counting the files, as a multiple of the time that it took. */
const pauseFactor = { atLimit: 3, nearLimit: 20, otherwise: 500 }
const nearShare = 0.75

interface FileCount {
  readonly bytes: number
  /** The kernel's counters before the count. */
  readonly writtenBytes: number
  readonly at: number
  readonly tookMs: number
}

export function setQuota(subvolume: string, bytes: number | 'none'): Promise<string> {
  return btrfs('qgroup', 'limit', `${bytes}`, subvolume)
}

/** The methods fail with Fault app/failed. */
export class VolumeQuota {
  readonly #subvolume: string
  #quotaBytes = 0
  #files: FileCount | undefined
  /** Folder of the quota group in sysfs. */
  #counters: string | undefined

  constructor(subvolume: string) {
    this.#subvolume = subvolume
  }

  /** Forgets the measurements, for a subvolume with new content or a new limit. */
  reset(bytesMax: number): Promise<void> {
    this.#files = undefined
    this.#counters = undefined
    this.#quotaBytes = 0
    return this.set(quotaFactor * bytesMax)
  }

  async set(quotaBytes: number): Promise<void> {
    if (quotaBytes !== this.#quotaBytes) await setQuota(this.#subvolume, quotaBytes)
    this.#quotaBytes = quotaBytes
  }

  /** Returns the use, and the quota that follows from it. The machine has room for `growthBytes` more. */
  async measure(bytesMax: number, growthBytes: number): Promise<DiskUse & { quotaBytes: number }> {
    const shown = await runTool('btrfs', 'qgroup', 'show', '--raw', '-f', this.#subvolume)
    const [, group = 0, chargedBytes = 0] = /^0\/(\d+)\s+(\d+)/m.exec(shown)?.map(Number) ?? []
    this.#counters ??= await findCounters(dirname(this.#subvolume), group).catch(withoutFault)
    if (this.mayExceed(bytesMax)) this.#files = undefined
    const isNear = Math.max(chargedBytes, this.#files?.bytes ?? 0) >= nearShare * bytesMax
    const fileBytes = await this.#countFiles(isNear ? pauseFactor.nearLimit : pauseFactor.otherwise)
    // A volume that runs into its quota must look full, whatever its files take.
    const usedBytes = Math.max(fileBytes, Math.ceil(chargedBytes / quotaFactor))
    const allowedBytes = fileBytes > bytesMax ? bytesMax : quotaFactor * bytesMax
    return {
      usedBytes,
      bytesMax: Math.min(bytesMax, usedBytes + growthBytes),
      quotaBytes: Math.max(1, Math.min(allowedBytes, chargedBytes + growthBytes)),
    }
  }

  /** Whether enough was written to pass the limit, and another count is due. Starts no program. */
  mayExceed(bytesMax: number): boolean {
    if (this.#files === undefined) return false
    const { bytes, writtenBytes, at, tookMs } = this.#files
    if (bytes > bytesMax || performance.now() < at + pauseFactor.atLimit * tookMs) return false
    return bytes + this.#writtenBytes() - writtenBytes > bytesMax
  }

  /** Includes data that is still in the page cache. */
  #writtenBytes(): number {
    const read = (name: string): number => Number(readFileSync(`${this.#counters}/${name}`, 'utf8'))
    try {
      return this.#counters === undefined ? 0 : read('referenced') + read('rsv_data')
    } catch {
      // Linux before 5.9 has no such files, and only the periodic check applies the limit.
      return 0
    }
  }

  async #countFiles(pause: number): Promise<number> {
    const at = performance.now()
    const writtenBytes = this.#writtenBytes()
    if (this.#files === undefined || at >= this.#files.at + pause * this.#files.tookMs)
      this.#files = {
        bytes: await bytesIn([this.#subvolume]),
        writtenBytes,
        at,
        tookMs: performance.now() - at,
      }
    return this.#files.bytes
  }
}

async function findCounters(disk: string, group: number): Promise<string> {
  const uuid = /uuid: (\S+)/.exec(await runTool('btrfs', 'filesystem', 'show', '--mounted', disk))?.[1]
  return `/sys/fs/btrfs/${uuid}/qgroups/0_${group}`
}
