// Knows whether all that can refer to blocks is loaded (docs/design/content.md). Until it is, no root is released and
// no block is deleted. A backup runs in another process, so an empty file tells it to take every block.

import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isSystemError } from '../../base/io/file.ts'

export interface ReferenceHolder {
  isLoaded(): boolean
  /** Returns roots that stay pinned without a name, because their holder may need them again. */
  dormantRoots?(): Iterable<string>
}

const markIn = (data: string): string => join(data, 'blocks', 'keep-all')

export const hasUnknownReferences = (data: string): boolean => existsSync(markIn(data))

export class ReferenceHolders {
  readonly #data: string
  readonly #holders: ReferenceHolder[] = []
  #areAllAdded = false
  #isMarked: boolean

  constructor(data: string) {
    this.#data = data
    this.#isMarked = hasUnknownReferences(data)
  }

  add(holder: ReferenceHolder): void {
    this.#holders.push(holder)
  }

  /** Call it when every part of the edge is open. */
  allAdded(): void {
    this.#areAllAdded = true
    this.updateMark()
  }

  areLoaded(): boolean {
    return this.#areAllAdded && this.#holders.every(holder => holder.isLoaded())
  }

  dormantRoots(): Set<string> {
    return new Set(this.#holders.flatMap(holder => [...(holder.dormantRoots?.() ?? [])]))
  }

  /** During a start, the mark of the previous run stays. If the disk refuses, the next call tries again. */
  updateMark(): void {
    const isDue = !this.areLoaded()
    if (!this.#areAllAdded || isDue === this.#isMarked) return
    try {
      if (isDue) writeFileSync(markIn(this.#data), '')
      else rmSync(markIn(this.#data), { force: true })
      this.#isMarked = isDue
    } catch (error) {
      if (!isSystemError(error)) throw error
    }
  }
}
