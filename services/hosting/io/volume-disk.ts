// The volumes of one application on this machine, and their copies: subvolumes of a btrfs file system in a file.
//
//   disk/live/<volume>   the files of the programs, limited by a quota group
//   disk/copies/<id>     read-only snapshots of `live`
//   disk/drafts/<id>     archives that are being unpacked, and snapshots that are being exported
//   disk/backups/<id>    snapshots that `inxt edge backup` is reading
//
// A snapshot is atomic across all volumes, as a power failure is, and needs no pause of the programs. `btrfs send`
// reads only the blocks that differ between two snapshots, so the time of a copy does not grow with the volume.

import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { closeSync, existsSync, fsyncSync, mkdirSync, openSync, renameSync, writeFileSync } from 'node:fs'
import { lstat, mkdir, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import * as v from 'valibot'
import { Fault } from '../../../base/fault.ts'
import { makeFolder, readJson, writeWhole } from '../../../base/io/file.ts'
import { type Infer, parse, wholeNumber } from '../../../base/schema.ts'
import type { Vote } from '../../lease.ts'
import { type Copy, type CopyStore, copy } from '../volume-replica.ts'
import { type MountedDisk, mountDisk } from './loop-disk.ts'
import { endOf, lastWords, runTool } from './run-tool.ts'

const state = v.object({
  version: v.literal(2),
  copies: v.array(copy),
  /** btrfs made the newest copy from `live` in the transaction with this number. It is absent for a fetched copy. */
  generation: v.optional(wholeNumber),
})
const vote = v.object({ version: v.literal(1), epoch: wholeNumber, candidate: v.optional(v.string()) })

/** The stream of `btrfs send` for a copy. It ends with an error unless it is complete. */
export interface CopyStream {
  readonly copy: Copy
  readonly parts: AsyncIterable<Uint8Array>
}

export interface DiskOptions {
  readonly folder: string
  readonly bytesMax: number
  /** Asks a machine for what its newest copy has beyond those with these ids. Fault net/unreachable. */
  readonly request: (peer: string, ids: readonly string[]) => Promise<CopyStream & Disposable>
}

export type Draft = { readonly folder: string } & AsyncDisposable

export const copiesFile = 'copies.json'
export const diskFile = 'disk.img'
/** Old copies and drafts share the disk with the volumes, and btrfs needs some room of its own. */
export const diskBytesOf = (bytesMax: number): number => 3 * bytesMax + 256 * 1024 ** 2
/** A machine has this long to report a copy that it has fetched. */
const reportMs = 5000

export class VolumeDisk implements CopyStore {
  vote: Vote
  readonly #options: DiskOptions
  readonly #live: string
  #state: Infer<typeof state>
  #mounted: Promise<MountedDisk> | undefined
  /** These copies are being sent, or are the base of one that is. */
  readonly #sent = new Set<readonly (string | undefined)[]>()
  #incoming: Disposable | undefined
  #isClosed = false

  /** Fault state/broken. */
  static async open(options: DiskOptions): Promise<VolumeDisk> {
    const stored = (await readJson(join(options.folder, 'vote.json'))) ?? { version: 1, epoch: 0 }
    const lastVote = parse(vote, stored, 'state/broken', 'vote.json')
    return new VolumeDisk(options, await readDiskState(options.folder), lastVote)
  }

  private constructor(options: DiskOptions, stored: Infer<typeof state>, vote: Vote) {
    this.#options = options
    this.#state = stored
    this.vote = vote
    this.#live = this.#path('live')
  }

  get copies(): readonly Copy[] {
    return this.#state.copies
  }

  get isOwn(): boolean {
    return this.#state.generation !== undefined
  }

  saveVote({ epoch, candidate }: Vote): boolean {
    const { folder } = this.#options
    try {
      mkdirSync(folder, { recursive: true, mode: 0o700 })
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

  /** Returns the folder of a volume. `fill` creates a missing one at the path that it gets. Fault app/failed. */
  async volume(name: string, fill: (folder: string) => Promise<void>): Promise<string> {
    await this.#mount()
    const [folder, draft] = [join(this.#live, name), join(this.#live, `.${name}`)]
    if (!(await readdir(this.#live)).includes(name)) {
      await runTool('rm', '-rf', draft)
      await fill(draft)
      renameSync(draft, folder)
    }
    return checked(folder)
  }

  async restore(): Promise<void> {
    await this.#mount()
    await discard(this.#live)
    const head = this.copies.at(-1)
    if (head === undefined) await btrfs('subvolume', 'create', this.#live)
    else await btrfs('subvolume', 'snapshot', await this.#pathOf(head.id), this.#live)
    await this.#limit(this.#live)
  }

  async hasChanged(): Promise<boolean> {
    const { run } = await this.#mount()
    // This writes everything to the disk, finds no file, and prints the transaction of the last change.
    const output = await run('btrfs', 'subvolume', 'find-new', this.#live, `${Number.MAX_SAFE_INTEGER}`)
    return !(Number(/marker was (\d+)/.exec(output)?.[1]) <= this.#state.generation!)
  }

  async add(about: Omit<Copy, 'id'>): Promise<void> {
    const { run } = await this.#mount()
    const id = newId()
    await run('btrfs', 'subvolume', 'snapshot', '-r', this.#live, this.#path('copies', id))
    const shown = await run('btrfs', 'subvolume', 'show', this.#path('copies', id))
    const generation = Number(/Gen at creation:\s*(\d+)/.exec(shown)?.[1] ?? 0)
    await this.#save({ copies: [...this.copies, { ...about, id }], generation })
  }

  async fetch(peer: string, isWanted: (copy: Copy) => boolean): Promise<void> {
    const { run } = await this.#mount()
    const ids = this.copies.map(({ id }) => id)
    using stream = await this.#options.request(peer, ids)
    if (this.#isClosed || !isWanted(stream.copy) || ids.includes(stream.copy.id)) return
    this.#incoming = stream
    try {
      // Another machine chooses the paths in the stream, so the program sees the copies only.
      const child = spawn('btrfs', ['--quiet', 'receive', '--chroot', this.#path('copies')])
      const [sent, received] = await Promise.allSettled([
        pipeline(stream.parts, child.stdin),
        endOf(child, btrfsFailure),
      ])
      if (sent.status === 'rejected' && sent.reason instanceof Fault) throw sent.reason
      if (received.status === 'rejected') throw received.reason
      if (sent.status === 'rejected') throw new Fault('net/unreachable', 'the copy has broken off')
      await run('sync', '--file-system', await this.#pathOf(stream.copy.id))
      if (isWanted(stream.copy)) await this.#save({ copies: [...this.copies, stream.copy] })
    } finally {
      this.#incoming = undefined
      await this.#sweep()
    }
  }

  /** Passes the newest copy to `send`, without what one of the copies with these ids has. Fault content/missing. */
  async read(ids: readonly string[], send: (stream: CopyStream) => Promise<void>): Promise<void> {
    const copy = this.copies.at(-1)
    if (copy === undefined || this.#incoming !== undefined)
      throw new Fault('content/missing', 'this machine has no copy to send now')
    const base = this.copies.findLast(({ id }) => id !== copy.id && ids.includes(id))
    const used = [copy.id, base?.id]
    this.#sent.add(used)
    try {
      await this.#mount()
      const parent = base === undefined ? [] : ['-p', await this.#pathOf(base.id)]
      const child = spawn('btrfs', ['--quiet', 'send', ...parent, await this.#pathOf(copy.id)])
      const ended = endOf(child, btrfsFailure)
      ended.catch(() => {})
      // Without a listener, Node.js drops the unread output of a program that has ended.
      const output = child.stdout.on('readable', () => {})
      const parts = (async function* () {
        yield* output
        await ended
      })()
      await send({ copy, parts }).finally(() => {
        child.kill()
        output.destroy()
      })
    } finally {
      setTimeout(() => this.#sent.delete(used), reportMs).unref()
    }
  }

  async remove(ids: readonly string[]): Promise<void> {
    const { run } = await this.#mount()
    const sent = [...this.#sent].flat()
    const copies = this.copies.filter(({ id }) => !ids.includes(id) || sent.includes(id))
    if (copies.length === this.copies.length) return
    // From here on, `read` must not choose one of them.
    this.#state = { ...this.#state, copies }
    await this.#save(this.#state)
    await this.#sweep()
    // Linux before 6.11 keeps the quota group of a deleted subvolume.
    await run('btrfs', 'qgroup', 'clear-stale', this.#path()).catch(() => {})
  }

  /** Returns an empty folder with the limit of the volumes, or without one. */
  async draft({ isLimited }: { readonly isLimited: boolean }): Promise<Draft> {
    const draft = await this.#draft('create')
    if (isLimited) await this.#limit(draft.folder)
    return draft
  }

  /** Returns a snapshot of the volumes as they are now. */
  snapshot(): Promise<Draft> {
    return this.#draft('snapshot', '-r', this.#live)
  }

  /** Replaces volumes by the folders of a draft, and adds a copy. No program may run. */
  async replace({ folder }: Draft, about: Omit<Copy, 'id'>): Promise<void> {
    const wasOwn = this.isOwn
    // After a failure or a crash, the volumes are restored from the newest copy.
    await this.#save({ copies: this.copies })
    if (!wasOwn) await this.restore()
    await this.#limit(this.#live, 'none')
    for (const name of await readdir(folder)) {
      await runTool('rm', '-rf', join(this.#live, name))
      await runTool('cp', '--archive', '--reflink=auto', join(folder, name), this.#live)
    }
    await this.#limit(this.#live)
    await this.add(about)
  }

  /** Ends a copy that is arriving. */
  interrupt(): void {
    this.#isClosed = true
    this.#incoming?.[Symbol.dispose]()
  }

  async close(): Promise<void> {
    const mounted = this.#mounted
    this.#mounted = Promise.reject(new Fault('app/failed', 'the volumes are closed'))
    this.#mounted.catch(() => {})
    await (await mounted?.catch(() => undefined))?.[Symbol.asyncDispose]()
  }

  /** A machine that only waits to become a member needs no disk. */
  #mount(): Promise<MountedDisk> {
    return (this.#mounted ??= this.#prepare())
  }

  async #prepare(): Promise<MountedDisk> {
    const { folder, bytesMax } = this.#options
    let disk: MountedDisk | undefined
    try {
      await makeFolder(folder, 0o700)
      disk = await mountDisk('btrfs', join(folder, diskFile), diskBytesOf(bytesMax), this.#path())
      await btrfs('filesystem', 'resize', 'max', this.#path())
      await btrfs('quota', 'enable', this.#path())
      for (const name of ['copies', 'drafts']) await mkdir(this.#path(name), { recursive: true })
      for (const name of await readdir(this.#path('drafts'))) await discard(this.#path('drafts', name))
      await this.#sweep()
      if (existsSync(this.#live)) await this.#limit(this.#live)
      return disk
    } catch (error) {
      await disk?.[Symbol.asyncDispose]()
      if (!this.#isClosed) this.#mounted = undefined
      throw error
    }
  }

  async #draft(...how: readonly string[]): Promise<Draft> {
    await this.#mount()
    const folder = this.#path('drafts', newId())
    await btrfs('subvolume', ...how, folder)
    return { folder, [Symbol.asyncDispose]: () => discard(folder) }
  }

  /** Deletes what belongs to no copy. */
  async #sweep(): Promise<void> {
    const names = await readdir(this.#path('copies'))
    const unused = names.filter(name => !this.copies.some(({ id }) => id === name))
    await discard(...unused.map(name => this.#path('copies', name)))
  }

  #limit(subvolume: string, limit = `${this.#options.bytesMax}`): Promise<string> {
    return btrfs('qgroup', 'limit', limit, subvolume)
  }

  async #save(next: Omit<Infer<typeof state>, 'version'>): Promise<void> {
    const stored = { ...next, version: 2 } as const
    await writeWhole(join(this.#options.folder, copiesFile), JSON.stringify(stored))
    this.#state = stored
  }

  #path(...names: readonly string[]): string {
    return join(this.#options.folder, 'disk', ...names)
  }

  #pathOf(id: string): Promise<string> {
    return checked(this.#path('copies', id))
  }
}

/** Fault state/broken. */
export async function readDiskState(folder: string): Promise<Infer<typeof state>> {
  const stored = (await readJson(join(folder, copiesFile))) ?? { version: 2, copies: [] }
  return parse(state, stored, 'state/broken', copiesFile)
}

/** A link that another machine put in place of a folder would lead to the files of this machine. Fault app/failed. */
export async function checked(folder: string): Promise<string> {
  if (await isFolder(folder)) return folder
  throw new Fault('app/failed', 'the copy of the volumes is damaged: a folder is missing')
}

function isFolder(path: string): Promise<boolean> {
  return lstat(path).then(
    found => found.isDirectory(),
    () => false,
  )
}

/** Deletes subvolumes at once, and anything else file by file. */
export async function discard(...paths: readonly string[]): Promise<void> {
  if (paths.length === 0) return
  const folders: string[] = []
  for (const path of paths) if (await isFolder(path)) folders.push(path)
  try {
    if (folders.length > 0) await btrfs('subvolume', 'delete', ...folders)
    if (folders.length === paths.length) return
  } catch {
    // A subvolume that contains another one cannot be deleted at once.
  }
  await runTool('rm', '-rf', ...paths)
}

export function btrfs(...words: readonly string[]): Promise<string> {
  return runTool('btrfs', '--quiet', ...words)
}

export function btrfsFailure(text: string): string {
  return `btrfs: ${lastWords(text)}`
}

export function newId(): string {
  return randomBytes(8).toString('hex')
}
