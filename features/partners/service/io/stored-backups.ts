// The backups and the state of one owner at an edge of its host. Each is an encrypted file, whose name is its label.

import type { Stats } from 'node:fs'
import * as fs from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { sizeText } from '../../../../base/bytes.ts'
import { Fault } from '../../../../base/fault.ts'
import { isSystemError, makeFolder, renameWhole, unlessMissing, unwritten } from '../../../../base/io/file.ts'
import { spareBytes } from '../../../../content/io/disk-space.ts'
import { type BackupLabel, partnerLimits } from '../../../../services/partners/api.ts'
import { labelText, newestFirst } from '../../../../services/partners/backups/backup-label.ts'
import { backupsFolder, partOf, sha256Of } from '../../../../services/partners/io/backup-files.ts'
import { dayOf } from '../../../../services/usage/api/usage.ts'

interface Part {
  readonly label: BackupLabel
  readonly offset: number
  readonly part: Uint8Array
}

const nameOf = (label: BackupLabel): string => `${labelText(label)}-${label.mac}.age`
const namePattern = /^(\d+)-(\d+)-(\d+)-([0-9a-f]{64})-([0-9a-f]{64})\.age$/

/** Returns the labelled files of a folder. */
async function filesIn(folder: string): Promise<{ label: BackupLabel; stats: Stats }[]> {
  const files = []
  for (const name of (await fs.readdir(folder).catch(unlessMissing)) ?? []) {
    const [, number, createdAt, bytes, sha256, mac = ''] = namePattern.exec(name) ?? []
    const stats = await fs.stat(join(folder, name)).catch(unlessMissing)
    if (stats === undefined || sha256 === undefined) continue
    const label = { number: Number(number), createdAt: Number(createdAt), bytes: Number(bytes), sha256, mac }
    files.push({ label, stats })
  }
  return files
}

/** Adds a part to `draft`. If that completes it, it becomes `file`, and the result is true. */
async function addPart(draft: string, file: string, { label, offset, part }: Part): Promise<boolean> {
  await using handle = await fs.open(draft, 'a', 0o600)
  if ((await handle.stat()).size !== offset || offset + part.length > label.bytes)
    throw new Fault('content/mismatch', 'the part does not continue the present upload')
  await handle.writeFile(part)
  if (offset + part.length < label.bytes) return false
  await handle.sync()
  if ((await sha256Of(draft)) !== label.sha256)
    throw new Fault('content/mismatch', 'the upload does not match its hash')
  await renameWhole(draft, file)
  return true
}

async function keepOnly(folder: string, kept: readonly BackupLabel[]): Promise<void> {
  for (const name of await fs.readdir(folder))
    if (!kept.map(nameOf).includes(name)) await fs.rm(join(folder, name), { force: true })
}

export class StoredBackups {
  readonly #folder: string
  readonly #stateFolder: string

  constructor(data: string, partnership: string) {
    this.#folder = join(data, backupsFolder, partnership)
    this.#stateFolder = `${this.#folder}.state`
  }

  /** Returns the newest first, and leaves out a file that has lost its end. */
  async list(): Promise<BackupLabel[]> {
    const files = await filesIn(this.#folder)
    const labels = files.flatMap(({ label, stats }) => (stats.size === label.bytes ? label : []))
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
      await this.#requireRoom(label, offset, roomBytes, 'the backup')
      if (await addPart(draft, file, { label, offset, part })) await this.#prune(roomBytes)
    } catch (error) {
      await fs.rm(draft, { force: true }).catch(() => {})
      throw isSystemError(error) ? unwritten('the backup', error) : error
    }
  }

  /** A crash may leave two files, or bytes after the end of one. */
  async state(): Promise<BackupLabel | undefined> {
    const whole = (await filesIn(this.#stateFolder)).filter(({ label, stats }) => stats.size >= label.bytes)
    return whole.sort((a, b) => b.stats.mtimeMs - a.stats.mtimeMs)[0]?.label
  }

  /** Takes no label, because the owner may append while a test restore reads. Fault content/missing. */
  async readState(offset: number): Promise<string> {
    const label = await this.state()
    return partOf(join(this.#stateFolder, label ? nameOf(label) : 'none'), offset).catch(cause => {
      throw new Fault('content/missing', 'this edge cannot read the state', { cause })
    })
  }

  /** Like `write`. The last state stays whole until the file has its new name. */
  async writeState(sent: Part, appends: boolean, roomBytes: number): Promise<void> {
    const { label, offset, part } = sent
    const folder = this.#stateFolder
    const upload = join(this.#stateFolder, 'upload.part')
    try {
      await makeFolder(folder, 0o700)
      await this.#requireRoom(label, offset, roomBytes, 'the state')
      const last = appends ? await this.state() : undefined
      if (appends && (last?.bytes !== offset || offset + part.length !== label.bytes))
        throw new Fault('content/mismatch', 'the part does not continue the present state')
      const draft = last ? join(folder, nameOf(last)) : upload
      if (last) await fs.truncate(draft, offset)
      else if (offset === 0) await fs.rm(draft, { force: true })
      if (await addPart(draft, join(folder, nameOf(label)), sent)) await keepOnly(folder, [label])
    } catch (error) {
      await fs.rm(upload, { force: true }).catch(() => {})
      throw isSystemError(error) ? unwritten('the state', error) : error
    }
  }

  async remove(): Promise<void> {
    for (const folder of [this.#folder, this.#stateFolder])
      await fs.rm(folder, { recursive: true, force: true })
  }

  async #requireRoom({ bytes }: BackupLabel, offset: number, roomBytes: number, what: string): Promise<void> {
    const hint = 'Ask the team of the partner for more space.'
    const size = `${what} has ${sizeText(bytes)}`
    if (bytes > roomBytes)
      throw new Fault('store/full', `${size}, and the quota has room for ${sizeText(roomBytes)}`, { hint })
    // A backup may take half of the free space, because the host's own data come first.
    if (2 * bytes > offset + (await spareBytes(dirname(this.#folder))))
      throw new Fault('store/full', `${size}, and the partner is short of disk space`, { hint })
  }

  /** Always keeps the newest backup. The one before it and the last of each earlier day stay if they fit. */
  async #prune(roomBytes: number): Promise<void> {
    await makeFolder(this.#folder, 0o700)
    const wanted = (await this.list()).filter(
      (label, i, all) => i < 2 || dayOf(label.createdAt) !== dayOf(all[i - 1]!.createdAt),
    )
    let bytes = 0
    const kept = wanted.filter((label, i) => (bytes += label.bytes) <= roomBytes || i === 0)
    await keepOnly(this.#folder, kept)
  }
}
