// Applies the limit of an application's volumes to the size of their files (docs/decisions/0080).
//
// A quota of btrfs also counts the overwritten parts of extents, of which a database has many. So the quota is larger
// than the limit, and refuses all writes while the measured files exceed the limit.

import type { DiskUse } from '../../../base/api/hosting.ts'
import { runTool } from '../io/run-tool.ts'
import { bytesIn } from './container-layers.ts'
import { btrfs } from './volume-files.ts'

/** With this factor, every file can be overwritten while its first extents stay. */
const quotaFactor = 2
/** Pause after counting the files, as a multiple of the time that it took. */
const pauseFactor = { nearLimit: 20, otherwise: 500 }
const nearShare = 0.75

export function setQuota(subvolume: string, bytes: number | 'none'): Promise<string> {
  return btrfs('qgroup', 'limit', `${bytes}`, subvolume)
}

/** The methods fail with Fault app/failed. */
export class VolumeQuota {
  readonly #subvolume: string
  #quotaBytes = 0
  #files: { readonly bytes: number; readonly at: number; readonly tookMs: number } | undefined

  constructor(subvolume: string) {
    this.#subvolume = subvolume
  }

  /** Forgets the measurements, for a subvolume with new content or a new limit. */
  reset(bytesMax: number): Promise<void> {
    this.#files = undefined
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
    const chargedBytes = Number(/^0\/\d+\s+(\d+)/m.exec(shown)?.[1] ?? 0)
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

  async #countFiles(pause: number): Promise<number> {
    const at = performance.now()
    if (this.#files === undefined || at >= this.#files.at + pause * this.#files.tookMs)
      this.#files = { bytes: await bytesIn([this.#subvolume]), at, tookMs: performance.now() - at }
    return this.#files.bytes
  }
}
