// Writes the entries and links of a zone in binary form (binary-zone.ts).

import { Fault } from '../../base/fault.ts'
import type { Name } from '../wire/name.ts'
import { dataOctets } from '../wire/rdata.ts'
import type { Rrset } from './rrset.ts'

/** Offset of the first entry; 0 marks an empty slot. */
export const firstAt = 1

const chunkBytes = 1024 * 1024
const octetsMax = 2 ** 32 - 1

/** A buffer that grows in chunks, so that its content is copied only once, at the end. */
export class ZoneBuffer {
  private readonly chunks: Uint8Array[] = []
  private chunk: Buffer = Buffer.alloc(chunkBytes)
  private at = firstAt
  private closedBytes = 0

  /** The current length, which is the offset of the next item. */
  get end(): number {
    return this.closedBytes + this.at
  }

  entry(name: Name, cutBytes: number, sets: readonly Rrset[]): number {
    const startAt = this.end
    this.room(4 + name.length)
    this.number(name.length, 1)
    this.text(name)
    this.number(cutBytes, 1)
    this.number(sets.length, 2)
    for (const set of sets) this.set(name, set)
    return startAt
  }

  link(key: string, entryAt: number): number {
    const startAt = this.end
    this.room(6 + key.length)
    this.number(entryAt, 4)
    this.number(key.length, 2)
    this.text(key)
    return startAt
  }

  /** Returns the content in shared memory. Throws Fault `bytes/too-large`. */
  sealed(): Uint8Array {
    if (this.end > octetsMax) throw new Fault('bytes/too-large', `a zone of ${this.end} octets`)
    this.close(0)
    const all = new Uint8Array(new SharedArrayBuffer(this.closedBytes))
    let at = 0
    for (const chunk of this.chunks) {
      all.set(chunk, at)
      at += chunk.length
    }
    return all
  }

  private set(owner: Name, { name, type, ttlS, data, signatures }: Rrset): void {
    const spelled = name === owner ? '' : name
    const all = [...data, ...signatures].map(dataOctets)
    const bytes = all.reduce((sum, { length }) => sum + 2 + length, 5 + spelled.length)
    this.room(10 + bytes)
    this.number(type, 2)
    this.number(ttlS, 4)
    this.number(bytes, 4)
    this.number(spelled === '' ? 0 : 1, 1)
    this.text(spelled)
    this.number(data.length, 4)
    for (const octets of all) {
      this.number(octets.length, 2)
      this.chunk.set(octets, this.at)
      this.at += octets.length
    }
  }

  /** Starts a new chunk unless `bytes` fit into the current one. */
  private room(bytes: number): void {
    if (this.at + bytes > this.chunk.length) this.close(Math.max(chunkBytes, bytes))
  }

  private close(nextBytes: number): void {
    this.chunks.push(this.chunk.subarray(0, this.at))
    this.closedBytes += this.at
    this.chunk = Buffer.allocUnsafe(nextBytes)
    this.at = 0
  }

  private number(value: number, bytes: number): void {
    this.at = this.chunk.writeUIntBE(value, this.at, bytes)
  }

  private text(text: string): void {
    this.at += this.chunk.write(text, this.at, 'latin1')
  }
}
