// The volumes of one application on this machine, and their copies: subvolumes of a btrfs file system in a file.
//
//   disk/live/<volume>   the files of the programs, limited by a quota group
//   disk/copies/<id>     read-only snapshots of `live`
//   disk/drafts/<id>     archives that are being unpacked, and snapshots that are being exported
//   disk/backups/<id>    snapshots that `inxt edge backup` is reading
//
// A snapshot is atomic across all volumes, as a power failure is, and needs no pause of the programs. `btrfs send`
// reads only the blocks that differ between two snapshots, so the time of a copy does not grow with the volume.
//
// A stream that is being received can put a link in place of any copy. So nothing opens a copy meanwhile.

import { existsSync } from 'node:fs'
import { mkdir, readdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { createKeyedMutex } from '../../../../base/concurrency/keyed-mutex.ts'
import { Fault } from '../../../../base/fault.ts'
import { makeFolder } from '../../../../base/io/file.ts'
import { Shell } from '../../../../base/io/shell.ts'
import type { Copy } from '../../../../services/volume-copy.ts'
import type { DiskUse } from '../../api.ts'
import { growDisk, growthBytesMax, isMounted, mountDisk, unmount } from '../io/loop-disk.ts'
import { lastWords, runTool } from '../io/run-tool.ts'
import {
  btrfs,
  checked,
  type DiskState,
  damaged,
  discard,
  diskBytesOf,
  diskFile,
  newId,
  readDiskState,
  receiveSubvolume,
  sendSubvolume,
  writeDiskState,
} from './volume-files.ts'
import { setQuota, VolumeQuota } from './volume-quota.ts'

type About = Omit<Copy, 'id'>

const watchMs = 100

/** The methods fail with Fault app/failed. The disk stays mounted when the process ends. */
export class VolumeDisk {
  readonly #folder: string
  readonly #live: string
  readonly #quota: VolumeQuota
  /** Locks: the empty key guards copies and volumes; `fit` and each draft have their own keys. */
  readonly #inTurn = createKeyedMutex()
  readonly #shell = new Shell(
    (output, program) => new Fault('app/failed', `${program}: ${lastWords(output) || 'it failed'}`),
  )
  /** Send processes that may not have opened their copies yet. */
  readonly #startingSends = new Set<Promise<void>>()
  #isReceiving = false
  #watch: NodeJS.Timeout | undefined
  /** A copy's id, and the btrfs transaction that created it. */
  #created: { readonly id: string; readonly generation: Promise<number> } | undefined

  constructor(folder: string) {
    this.#folder = folder
    this.#live = this.#path('live')
    this.#quota = new VolumeQuota(this.#live)
  }

  /** Further fault: state/broken. */
  state(): Promise<DiskState> {
    return this.#inTurn('', () => readDiskState(this.#folder))
  }

  async open(bytesMax: number): Promise<DiskState> {
    // A machine that only waits to become a member needs no disk.
    if (!existsSync(join(this.#folder, diskFile))) return this.state()
    const [state, drafts] = await this.#use(bytesMax, async state => {
      await growDisk(join(this.#folder, diskFile), diskBytesOf(bytesMax))
      await this.#prepare()
      await this.#sweep(state)
      if (existsSync(this.#live)) await this.#quota.reset(bytesMax)
      return [state, await readdir(this.#path('drafts'))] as const
    })
    for (const draft of drafts) await this.discard(draft)
    return state
  }

  close(): Promise<void> {
    return this.#inTurn('', () => this.#unmount())
  }

  delete(): Promise<void> {
    return this.#inTurn('', async () => {
      await this.#unmount()
      await rm(this.#folder, { recursive: true, force: true })
    })
  }

  /** Returns the folder of a volume. `fill` creates a missing one at the path that it gets. */
  volume(name: string, fill: (folder: string) => Promise<void>): Promise<string> {
    return this.#use(undefined, async () => {
      const folder = join(this.#live, name)
      const draft = join(this.#live, `.${name}`)
      if (!(await readdir(await checked(this.#live))).includes(name)) {
        await runTool('rm', '-rf', draft)
        await fill(draft)
        // Otherwise a power cut could leave the volume with empty files.
        await runTool('sync', '--file-system', this.#live)
        await rename(draft, folder)
      }
      return checked(folder)
    })
  }

  restore(bytesMax: number): Promise<void> {
    return this.#use(bytesMax, state => this.#restore(state, bytesMax))
  }

  /** Applies the limit now, and again when the files may have passed it. Copies do not wait for the count of files. */
  fit(bytesMax: number): Promise<DiskUse> {
    return this.#inTurn('fit', async () => {
      clearInterval(this.#watch)
      await checked(this.#live)
      const { quotaBytes, ...use } = await this.#quota.measure(bytesMax, await growthBytesMax(this.#folder))
      await this.#inTurn('', async () => {
        await this.#quota.set(quotaBytes)
        if (!isMounted(this.#path())) return
        this.#watch = setInterval(() => {
          // After a failure, the edge's next call starts the watch again.
          if (this.#quota.mayExceed(bytesMax)) this.fit(bytesMax).catch(() => {})
        }, watchMs).unref()
      })
      return use
    })
  }

  hasChanged(): Promise<boolean> {
    return this.#use(undefined, async ({ copies, isOwn }) => {
      if (!isOwn) return true
      const [output, generation] = await Promise.all([
        // This writes everything to the disk, finds no file, and prints the transaction of the last change.
        this.#shell.run('btrfs', 'subvolume', 'find-new', this.#live, `${Number.MAX_SAFE_INTEGER}`),
        this.#generationOf(copies.at(-1)!),
      ])
      return !(Number(/marker was (\d+)/.exec(output)?.[1]) <= generation)
    })
  }

  add(about: About): Promise<DiskState> {
    return this.#use(undefined, state => this.#add(state, about))
  }

  remove(ids: readonly string[]): Promise<DiskState> {
    return this.#use(undefined, async ({ copies, isOwn }) => {
      const kept = copies.filter(copy => !ids.includes(copy.id) || copy === copies.at(-1))
      const state = await this.#save({ copies: kept, isOwn })
      await this.#sweep(state)
      // Linux before 6.11 keeps the quota group of a deleted subvolume.
      btrfs('qgroup', 'clear-stale', this.#path()).catch(() => {})
      return state
    })
  }

  /** Further fault: content/missing. */
  async send(id: string, base: string | undefined, send: (part: Uint8Array) => Promise<void>): Promise<void> {
    if (!isMounted(this.#path())) await this.#use(undefined, async () => {})
    if (this.#isReceiving) throw new Fault('content/missing', 'this machine has no copy to send now')
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#startingSends.add(promise)
    try {
      const parent = base === undefined ? [] : ['-p', await this.#pathOf(base)]
      await sendSubvolume([...parent, await this.#pathOf(id)], async parts => {
        for await (const part of parts) {
          resolve()
          await send(part)
        }
      })
    } finally {
      resolve()
      this.#startingSends.delete(promise)
    }
  }

  receive(id: string, parts: AsyncIterable<Uint8Array>, bytesMax: number): Promise<void> {
    return this.#use(bytesMax, async state => {
      await this.#sweep(state)
      this.#isReceiving = true
      try {
        await Promise.all([...this.#startingSends, this.#created?.generation])
        await receiveSubvolume(this.#path('copies'), whileRoomIn(this.#folder, parts))
        await this.#shell.run('sync', '--file-system', await this.#pathOf(id))
      } catch (error) {
        await this.#sweep(state)
        throw error
      } finally {
        this.#isReceiving = false
      }
    })
  }

  keep(copy: Copy): Promise<DiskState> {
    return this.#use(undefined, async ({ copies }) => {
      await this.#pathOf(copy.id)
      return this.#save({ copies: [...copies.filter(({ id }) => id !== copy.id), copy], isOwn: false })
    })
  }

  draft(bytesMax: number, isLimited: boolean): Promise<string> {
    return this.#use(bytesMax, async () => {
      const draft = newId()
      await btrfs('subvolume', 'create', this.#path('drafts', draft))
      if (isLimited) await setQuota(this.#path('drafts', draft), bytesMax)
      return draft
    })
  }

  snapshot(): Promise<string> {
    return this.#use(undefined, async () => {
      const draft = newId()
      await btrfs('subvolume', 'snapshot', '-r', this.#live, this.#path('drafts', draft))
      return draft
    })
  }

  /** Nothing else uses the draft meanwhile. Root must not copy files while an archive puts links in their place. */
  withDraft<T>(draft: string, action: (folder: string) => Promise<T>): Promise<T> {
    return this.#inTurn(draft, async () => action(await checked(this.#path('drafts', draft))))
  }

  discard(draft: string): Promise<void> {
    return this.#inTurn(draft, () => discard(this.#path('drafts', draft)))
  }

  /** No program may run. */
  replace(draft: string, about: About, bytesMax: number, only?: string): Promise<DiskState> {
    return this.withDraft(draft, folder =>
      this.#use(bytesMax, async state => {
        // After a failure or a crash, the volumes are restored from the newest copy.
        await this.#save({ ...state, isOwn: false })
        if (!state.isOwn) await this.#restore(state, bytesMax)
        await setQuota(this.#live, 'none')
        for (const name of await readdir(folder)) {
          if (only !== undefined && name !== only) continue
          await runTool('rm', '-rf', join(this.#live, name))
          await runTool('cp', '--archive', '--reflink=auto', join(folder, name), this.#live)
        }
        await this.#quota.reset(bytesMax)
        return this.#add(state, about)
      }),
    )
  }

  /** Mounts the disk for an action. With `bytesMax`, it makes a missing one. */
  #use<T>(bytesMax: number | undefined, action: (state: DiskState) => Promise<T>): Promise<T> {
    return this.#inTurn('', async () => {
      const state = await readDiskState(this.#folder)
      if (!isMounted(this.#path())) {
        const file = join(this.#folder, diskFile)
        if ((bytesMax === undefined || state.copies.length > 0) && !existsSync(file))
          throw new Fault('app/failed', 'the disk of the volumes is not on this machine')
        await makeFolder(this.#folder, 0o700)
        const disk = await mountDisk('btrfs', file, diskBytesOf(bytesMax ?? 0), this.#path())
        await this.#prepare().catch(async error => {
          await disk[Symbol.asyncDispose]()
          throw error
        })
      }
      return action(state)
    })
  }

  async #unmount(): Promise<void> {
    clearInterval(this.#watch)
    await this.#created?.generation
    await this.#shell.close()
    await unmount(this.#path())
  }

  async #prepare(): Promise<void> {
    await btrfs('filesystem', 'resize', 'max', this.#path())
    await btrfs('quota', 'enable', this.#path())
    for (const name of ['copies', 'drafts']) await mkdir(this.#path(name), { recursive: true })
  }

  async #restore({ copies }: DiskState, bytesMax: number): Promise<void> {
    const head = copies.at(-1)
    const source = head && (await this.#pathOf(head.id))
    // A container that is started again would follow a link in place of its volume.
    const entries = source === undefined ? [] : await readdir(source, { withFileTypes: true })
    if (!entries.every(entry => entry.isDirectory())) throw damaged()
    await discard(this.#live)
    if (source === undefined) await btrfs('subvolume', 'create', this.#live)
    else await btrfs('subvolume', 'snapshot', source, this.#live)
    await this.#quota.reset(bytesMax)
  }

  async #add({ copies }: DiskState, about: About): Promise<DiskState> {
    const head = copies.at(-1)
    // An edge repeats a call whose answer it has not got. Two copies must not have one position.
    const index = head?.epoch === about.epoch ? Math.max(about.index, head.index + 1) : about.index
    const copy = { ...about, index, id: newId() }
    await this.#shell.run('btrfs', 'subvolume', 'snapshot', '-r', this.#live, this.#path('copies', copy.id))
    // The next check for changes then need not wait for it.
    void this.#generationOf(copy)
    return this.#save({ copies: [...copies, copy], isOwn: true })
  }

  /** After a failure it is 0, which makes the volumes count as changed. */
  #generationOf({ id }: Copy): Promise<number> {
    if (this.#created?.id !== id) {
      const generation = this.#pathOf(id)
        .then(path => this.#shell.run('btrfs', 'subvolume', 'show', path))
        .then(shown => Number(/Gen at creation:\s*(\d+)/.exec(shown)?.[1] ?? 0))
      this.#created = { id, generation: generation.catch(() => 0) }
    }
    return this.#created.generation
  }

  /** Deletes what belongs to no copy. */
  async #sweep({ copies }: DiskState): Promise<void> {
    const names = await readdir(this.#path('copies'))
    const unused = names.filter(name => !copies.some(({ id }) => id === name))
    await discard(...unused.map(name => this.#path('copies', name)))
  }

  async #save(state: DiskState): Promise<DiskState> {
    await writeDiskState(this.#folder, state)
    return state
  }

  #path(...names: readonly string[]): string {
    return join(this.#folder, 'disk', ...names)
  }

  #pathOf(id: string): Promise<string> {
    return checked(this.#path('copies', id))
  }
}

/** A copy that fills the machine's disk would cause I/O errors in the volumes of all applications. */
async function* whileRoomIn(folder: string, parts: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  let allowedBytes = 0
  for await (const part of parts) {
    if (allowedBytes < part.length) allowedBytes = await growthBytesMax(folder)
    allowedBytes -= part.length
    if (allowedBytes < 0)
      throw new Fault('app/failed', 'the disk of the machine has no space left for a copy')
    yield part
  }
}
