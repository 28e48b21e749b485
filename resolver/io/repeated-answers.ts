// The table of native/repeated-answers.h, from which the sockets of the local resolver answer by themselves.

import type { Log } from '../../base/io/log.ts'
import type { Aging, RepeatedAnswers } from '../recursive/encoded-answer-cache.ts'
import { type NativeTable, type NativeUdp, nativeUdp } from './native-udp.ts'

/** Returns undefined without the add-on. `size` is a power of two; each answer takes 700 octets once it is stored. */
export function createRepeatedTable(
  log: Log,
  size: number,
  onSent: (count: number) => void,
): RepeatedTable | undefined {
  const addOn = nativeUdp(log)
  return addOn && new RepeatedTable(addOn, size, onSent)
}

export class RepeatedTable implements RepeatedAnswers {
  readonly native: NativeTable
  readonly #addOn: NativeUdp
  readonly #onSent: (count: number) => void

  constructor(addOn: NativeUdp, size: number, onSent: (count: number) => void) {
    this.native = addOn.createTable(size)
    this.#addOn = addOn
    this.#onSent = onSent
  }

  set(packet: Uint8Array, answer: Uint8Array, { ttlsAt, ageMs, lifeMs }: Aging): void {
    this.#addOn.set(this.native, packet, answer, Uint16Array.from(ttlsAt), ageMs, lifeMs)
  }

  clear(): void {
    this.#addOn.clear(this.native)
  }

  /** Reports what was sent. Sockets call it every tenth of a second while they repeat answers. */
  countSent(): void {
    const count = this.#addOn.takeSent(this.native)
    if (count > 0) this.#onSent(count)
  }
}
