// The backups of one owner at an edge of its host. Each is a file of age, whose name is its label.

import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import * as fs from 'node:fs/promises'
import { join } from 'node:path'
import { sizeText } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { isSystemError, makeFolder, renameWhole, unlessMissing, unwritten } from '../../../base/io/file.ts'
import { spareBytes } from '../../../content/io/disk-space.ts'
import { dayOf } from '../../usage/api/usage.ts'
import { type BackupLabel, partnerLimits } from '../api.ts'
import { labelText, newestFirst } from '../backups/backup-label.ts'

export const backupsFolder = 'partner-backups'

const nameOf = (label: BackupLabel): string => `${labelText(label)}-${label.mac}.age`
const namePattern = /^(\d+)-(\d+)-(\d+)-([0-9a-f]{64})-([0-9a-f]{64})\.age$/

export async function sha256Of(file: string): Promise<string> {
  const hash = createHash('sha256')
  for await (const part of createReadStream(file)) hash.update(part)
  return hash.digest('hex')
}

/** Returns the part of a backup that begins at `offset`, in base64. */
export async function partOf(file: string, offset: number): Promise<string> {
  await using handle = await fs.open(file)
  const { buffer, bytesRead } = await handle.read(Buffer.alloc(partnerLimits.partBytes), { position: offset })
  return buffer.toString('base64', 0, bytesRead)
}

export class StoredBackups {
  readonly #folder: string

  constructor(data: string, partnership: string) {
    this.#folder = join(data, backupsFolder, partnership)
  }

  /** Returns the newest first, and leaves out a file that has lost its end. */
  async list(): Promise<BackupLabel[]> {
    const labels: BackupLabel[] = []
    for (const name of (await fs.readdir(this.#folder).catch(unlessMissing)) ?? []) {
      const [, number, createdAt, bytes, sha256 = '', mac = ''] = namePattern.exec(name) ?? []
      const stats = await fs.stat(join(this.#folder, name)).catch(unlessMissing)
      if (stats?.size === Number(bytes))
        labels.push({ number: Number(number), createdAt: Number(createdAt), bytes: stats.size, sha256, mac })
    }
    return labels.sort(newestFirst).slice(0, partnerLimits.backupsMax)
  }

  /** Fault content/missing. */
  read(label: BackupLabel, offset: number): Promise<string> {
    return partOf(join(this.#folder, nameOf(label)), offset).catch(cause => {
      throw new Fault('content/missing', 'this edge cannot read that backup', { cause })
    })
  }

  /**
   * Adds a part. `roomBytes` is what zones and sites leave of the quota. Calls must not overlap. Faults: store/full,
   * content/mismatch, state/unwritten.
   */
  async write(label: BackupLabel, offset: number, part: Uint8Array, roomBytes: number): Promise<void> {
    const file = join(this.#folder, nameOf(label))
    const draft = `${file}.part`
    try {
      if (offset === 0) await this.#prune(roomBytes)
      await this.#requireRoom(label, offset, roomBytes)
      await using handle = await fs.open(draft, 'a', 0o600)
      if ((await handle.stat()).size !== offset || offset + part.length > label.bytes)
        throw new Fault('content/mismatch', 'the part does not continue the present upload')
      await handle.writeFile(part)
      if (offset + part.length < label.bytes) return
      await handle.sync()
      if ((await sha256Of(draft)) !== label.sha256)
        throw new Fault('content/mismatch', 'the backup does not match its hash')
      await renameWhole(draft, file)
      await this.#prune(roomBytes)
    } catch (error) {
      await fs.rm(draft, { force: true }).catch(() => {})
      throw isSystemError(error) ? unwritten('the backup', error) : error
    }
  }

  remove(): Promise<void> {
    return fs.rm(this.#folder, { recursive: true, force: true })
  }

  async #requireRoom({ bytes }: BackupLabel, offset: number, roomBytes: number): Promise<void> {
    const hint = 'Ask the team of the partner for more space.'
    const size = `the backup has ${sizeText(bytes)}`
    if (bytes > roomBytes)
      throw new Fault('store/full', `${size}, and the quota has room for ${sizeText(roomBytes)}`, { hint })
    // A backup may take half of the free space, because the host's own data come first.
    if (2 * bytes > offset + (await spareBytes(this.#folder)))
      throw new Fault('store/full', `${size}, and the host needs its disk for itself`, { hint })
  }

  /** Always keeps the newest backup. The one before it and the last of each earlier day stay if they fit. */
  async #prune(roomBytes: number): Promise<void> {
    await makeFolder(this.#folder, 0o700)
    const wanted = (await this.list()).filter(
      (label, i, all) => i < 2 || dayOf(label.createdAt) !== dayOf(all[i - 1]!.createdAt),
    )
    let bytes = 0
    const kept = wanted.filter((label, i) => (bytes += label.bytes) <= roomBytes || i === 0).map(nameOf)
    for (const name of await fs.readdir(this.#folder))
      if (!kept.includes(name)) await fs.rm(join(this.#folder, name), { force: true })
  }
}
