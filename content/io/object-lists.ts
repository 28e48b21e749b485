// The pinned objects of all sites. A folder has one list of roots for each space.

import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault, isFault } from '../../base/fault.ts'
import type { DamagedFiles } from '../../base/io/damaged-files.ts'
import { checkState } from '../../base/io/state-file.ts'
import { PinnedObjects } from '../replication/pinned-objects.ts'
import type { BlockStore } from '../store/block-store.ts'
import { createPinnedRootsFile, parseRoots } from './pinned-roots-file.ts'

export class ObjectLists {
  readonly #folder: string
  readonly #store: BlockStore
  readonly #damage: DamagedFiles
  readonly #spaces = new Map<string, PinnedObjects>()
  #findUnshared = (): readonly string[] => this.spaces()

  constructor(folder: string, store: BlockStore, damage: DamagedFiles) {
    this.#folder = folder
    this.#store = store
    this.#damage = damage
  }

  /** Fault config/unreadable. */
  async restore(): Promise<void> {
    for (const space of await spacesIn(this.#folder)) await this.of(space).restore()
  }

  spaces(): string[] {
    return [...this.#spaces.keys()]
  }

  /** A space is two words without dots. */
  of(space: string): PinnedObjects {
    if (!this.#spaces.has(space)) {
      const file = createPinnedRootsFile(pathOf(this.#folder, space), this.#damage)
      this.#spaces.set(space, new PinnedObjects(space, this.#store, file))
    }
    return this.#spaces.get(space)!
  }

  areComplete(): boolean {
    return [...this.#spaces.values()].every(pins => pins.areComplete())
  }

  /** Returns the spaces whose objects could be lost with this edge. */
  unshared(): readonly string[] {
    return this.#findUnshared()
  }

  findUnsharedBy(find: () => readonly string[]): void {
    this.#findUnshared = find
  }

  /** Returns the spaces that have lost the block. */
  blockLost(owners: readonly string[]): string[] {
    return [...this.#spaces].flatMap(([space, pins]) => (pins.blockLost(owners) ? space : []))
  }

  /** Fault state/unwritten. */
  async remove(space: string): Promise<void> {
    const pins = this.of(space)
    await Promise.all(pins.roots().map(root => pins.release(root)))
    this.#spaces.delete(space)
    await rm(pathOf(this.#folder, space), { force: true })
  }
}

/** Returns the roots of each space that has any. Fault config/unreadable. */
export async function readObjectLists(folder: string): Promise<Map<string, readonly string[]>> {
  const lists = new Map<string, readonly string[]>()
  for (const space of await spacesIn(folder)) {
    const list = await checkState(pathOf(folder, space), parseRoots)
    if (!isFault(list) && list?.state.length) lists.set(space, list.state)
  }
  return lists
}

async function spacesIn(folder: string): Promise<string[]> {
  const names = await readdir(folder).catch((cause: NodeJS.ErrnoException) => {
    if (cause.code === 'ENOENT') return []
    throw new Fault('config/unreadable', `the folder ${folder}: ${cause.message}`, { cause })
  })
  return names.flatMap(name => (name.endsWith('.json') ? name.slice(0, -5).replace('.', ' ') : []))
}

const pathOf = (folder: string, space: string): string => join(folder, `${space.replace(' ', '.')}.json`)
