// The registered names as a Bloom filter in shared memory, by which a worker refuses invented ones alone.
//
// With 100,000 names, one invented name in 100,000 passes; with a million, one in fifty. Such a name costs one question
// to the main thread. One thread adds names, and none is removed.

import { seededHash } from '../../base/seeded-hash.ts'

const filterBytes = 1024 * 1024
const bitsPerName = 4

export class NameFilter {
  readonly memory: SharedArrayBuffer
  readonly #bytes: Uint8Array

  constructor(memory = new SharedArrayBuffer(filterBytes)) {
    this.memory = memory
    this.#bytes = new Uint8Array(memory)
  }

  add(name: string): void {
    for (let round = 0; round < bitsPerName; round++) {
      const bit = bitOf(name, round)
      Atomics.or(this.#bytes, bit >>> 3, 1 << (bit & 7))
    }
  }

  mayHave(name: string): boolean {
    for (let round = 0; round < bitsPerName; round++) {
      const bit = bitOf(name, round)
      if ((Atomics.load(this.#bytes, bit >>> 3) & (1 << (bit & 7))) === 0) return false
    }
    return true
  }
}

const bitOf = (name: string, round: number): number =>
  seededHash(name, Math.imul(round + 1, 0x9e3779b9)) & (8 * filterBytes - 1)
