// The one policy for damaged files (docs/design/operation.md). A damaged file is renamed and kept.
//
// A rebuildable file then starts empty. An irreplaceable one also gets a mark (damage-marks.ts), and whatever depends
// on it is refused until another edge, a backup or the operator's consent resolves the mark.

import { existsSync, linkSync, renameSync, rmSync } from 'node:fs'
import { relative, resolve, sep } from 'node:path'
import { boundedCache } from '../cache-bound.ts'
import { Fault, withoutFault } from '../fault.ts'
import { dayMs } from '../time-units.ts'
import { realClock } from './clock.ts'
import { type Damage, markNameOf, marksIn, readMarks, removeMark, writeMark } from './damage-marks.ts'
import { isSystemError, statIfPossible, syncFolder, unwritten } from './file.ts'
import { isInInventory, removeFromInventory } from './file-inventory.ts'
import type { Log } from './log.ts'
import { createYield } from './yield.ts'

/** A `mirrored` file is irreplaceable, small and unknown to other edges, so it is written twice. */
export type FileClass = 'rebuildable' | 'irreplaceable' | 'mirrored'

type Verify = (isDeleted: boolean) => Promise<void>

interface Watched {
  readonly verify: Verify
  version?: string
  verifiedAt?: number
}

export const repairHint =
  'Other edges repair it automatically if they have a copy. Otherwise run `sudo inxt edge repair` on this server.'

export const deletedText = 'it was deleted'

/** A file that keeps changing is verified at this average rate: 500 MB about every three hours. */
const verifiedBytesPerMs = 50
const repairedMax = 50

/** Has the code that makes clients of all releases try another edge. */
export class DamageFault extends Fault {
  constructor(what: string) {
    super('net/unreachable', what, {
      meaning: 'The data is unavailable until the damage is repaired. Nothing was deleted.',
      hint: repairHint.replace('this server', 'that server'),
    })
  }
}

/**
 * Renames a file, with its write-ahead log if it has one, and returns the new path. Without `isUnique`, it replaces
 * the copy of earlier damage. With `staysInPlace`, the file keeps its first name too, so that a crash before its
 * replacement leaves no gap. Faults: store/full, state/unwritten.
 */
export function keepAside(path: string, isUnique: boolean, staysInPlace = false): string {
  const kept = `${path}${isUnique ? `.${Date.now()}` : ''}.damaged`
  for (const end of ['', '-wal']) {
    try {
      rmSync(kept + end, { force: true })
      if (staysInPlace) linkSync(path + end, kept + end)
      else renameSync(path + end, kept + end)
    } catch (cause) {
      if (!isSystemError(cause) || cause.code !== 'ENOENT') throw unwritten(kept, cause)
    }
  }
  return kept
}

/** Paths are absolute, or begin in the data folder. */
export class DamagedFiles {
  readonly #folder: string
  readonly log: Pick<Log, 'warn'>
  readonly #classOf: (file: string) => FileClass
  readonly #hasPeers: () => boolean
  #marks = new Map<string, Damage>()
  /** Marks that could not be written to disk yet. */
  readonly #unsaved = new Map<string, Damage>()
  readonly #repairedAt = boundedCache<string, number>(repairedMax)
  readonly #watched = new Map<string, Watched>()

  /** `hasPeers` tells whether other edges may have a copy of the data. */
  constructor(
    folder: string,
    log: Pick<Log, 'warn'>,
    classOf: (file: string) => FileClass,
    hasPeers = (): boolean => false,
  ) {
    this.#folder = folder
    this.log = log
    this.#classOf = classOf
    this.#hasPeers = hasPeers
  }

  /** Returns the policy for files that are all rebuildable. */
  static ofCaches(log: Pick<Log, 'warn'>): DamagedFiles {
    return new DamagedFiles('.', log, () => 'rebuildable')
  }

  /** Reads the marks, which `inxt edge repair` removes from outside. Fault config/unreadable. */
  refresh(): this {
    this.#saveMarks()
    this.#marks = new Map([...readMarks(this.#folder), ...this.#unsaved])
    return this
  }

  classOf(path: string): FileClass {
    return this.#classOf(this.#nameOf(path))
  }

  /** Returns the unresolved damage of one file, or of all. */
  list(path?: string): Damage[] {
    if (this.#marks.size === 0) return []
    const name = path === undefined ? undefined : this.#nameOf(path)
    return [...this.#marks.values()].filter(({ file }) => file === (name ?? file))
  }

  has(...paths: string[]): boolean {
    return paths.some(path => this.list(path).length > 0)
  }

  /** Throws a `DamageFault` that names `data`, such as "the records of example.org". */
  requireIntact(path: string, data: string): void {
    if (this.has(path)) throw new DamageFault(`${data} cannot be used: ${this.#nameOf(path)} is damaged`)
  }

  /** Returns the files that were rebuilt or repaired in the last day. */
  repaired(): string[] {
    return [...this.#repairedAt]
      .reverse()
      .flatMap(([file, at]) => (realClock.now() < at + dayMs && !this.has(file) ? file : []))
  }

  /** Marks a file or a part of it as lost, and leaves the file in place. */
  mark(path: string, what: string, part = ''): void {
    const damage = { file: this.#nameOf(path), part, what, hadPeers: this.#hasPeers() }
    const name = markNameOf(damage)
    if (this.#marks.get(name)?.part === part) return
    this.log.warn({ file: damage.file, part, what }, 'irreplaceable data is damaged')
    this.#marks.set(name, damage)
    this.#unsaved.set(name, damage)
    this.#saveMarks()
  }

  /**
   * Makes room for a new file. `lost` describes each lost part, and is empty if the caller has all the data. Faults
   * for an irreplaceable file: store/full, state/unwritten.
   */
  async setAside(
    path: string,
    what: string,
    lost: ReadonlyMap<string, string> = new Map([['', what]]),
    { isReplacedAtOnce = false } = {},
  ): Promise<void> {
    const isLost = this.classOf(path) !== 'rebuildable' && lost.size > 0
    if (isLost) {
      for (const [part, text] of lost) this.mark(path, text, part)
      // Without a mark on the disk, the next start would take the missing file for a new one.
      const saved = [...readMarks(this.#folder).values()].filter(({ file }) => file === this.#nameOf(path))
      if (![...lost.keys()].every(wanted => saved.some(({ part }) => part === '' || part === wanted)))
        throw new Fault(
          'state/unwritten',
          `${path} is damaged (${what}), and this could not be recorded on disk`,
        )
      await syncFolder(marksIn(this.#folder))
      // From here on, the mark stands for the file.
      if (!isReplacedAtOnce) removeFromInventory(this.#folder, this.#nameOf(path))
    } else this.noteRepaired(path)
    try {
      const keptAs = keepAside(resolve(this.#folder, path), isLost, isReplacedAtOnce)
      if (what !== deletedText) this.log.warn({ file: path, what, keptAs }, 'a damaged file was set aside')
    } catch (error) {
      // An edge must also start on an unwritable disk.
      if (isLost) throw error
      this.log.warn({ file: path, what }, 'a damaged file is ignored')
    }
  }

  /** Deletes a file that is no longer needed, without a later report of its loss. Fault state/unwritten. */
  remove(path: string): void {
    removeFromInventory(this.#folder, this.#nameOf(path))
    try {
      rmSync(resolve(this.#folder, path), { force: true })
    } catch (cause) {
      throw unwritten(path, cause)
    }
  }

  /** Clears a mark once the data is back on disk. Without `part`, clears all marks of the file. */
  resolve(path: string, part?: string): void {
    for (const [name, damage] of this.#marks) {
      if (damage.file !== this.#nameOf(path) || damage.part !== (part ?? damage.part)) continue
      try {
        removeMark(this.#folder, name)
      } catch (error) {
        withoutFault(error)
        continue
      }
      this.#marks.delete(name)
      this.#unsaved.delete(name)
      this.noteRepaired(path)
      this.log.warn({ file: damage.file, part: damage.part }, 'damaged data was repaired')
    }
  }

  noteRepaired(path: string): void {
    this.#repairedAt.set(this.#nameOf(path), realClock.now())
  }

  /** Registers `verify` with `scrub`; it must handle any damage that it finds. Returns a function to unregister. */
  watch(path: string, verify: Verify): () => void {
    this.#watched.set(path, { verify })
    return () => void this.#watched.delete(path)
  }

  /** Verifies the watched files that have changed or were deleted, and each of them daily. */
  async scrub(): Promise<void> {
    const pause = createYield(1)
    for (const [path, watched] of this.#watched) {
      await pause()
      if (!this.#watched.has(path)) continue
      const stats = statIfPossible(resolve(this.#folder, path))
      if (stats === undefined) {
        if (this.#isDeleted(path)) await watched.verify(true).catch(withoutFault)
        continue
      }
      const version = `${stats.ctimeMs} ${stats.size}`
      const pauseMs = version === watched.version ? dayMs : Math.min(dayMs, stats.size / verifiedBytesPerMs)
      if (realClock.now() < (watched.verifiedAt ?? -dayMs) + pauseMs) continue
      Object.assign(watched, { version, verifiedAt: realClock.now() })
      await watched.verify(false).catch(withoutFault)
    }
  }

  #isDeleted(path: string): boolean {
    return isInInventory(this.#folder, this.#nameOf(path)) && !existsSync(resolve(this.#folder, path))
  }

  #saveMarks(): void {
    try {
      for (const [name, damage] of this.#unsaved) {
        writeMark(this.#folder, damage)
        this.#unsaved.delete(name)
      }
    } catch (error) {
      withoutFault(error)
    }
  }

  #nameOf(path: string): string {
    return relative(this.#folder, resolve(this.#folder, path)).replaceAll(sep, '/')
  }
}
