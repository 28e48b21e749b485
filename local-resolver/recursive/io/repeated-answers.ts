// The table of native/repeated-answers.h, from which the sockets of the local resolver answer by themselves.
//
// The add-on notes each answer by the numbers of its entry and its client. Numbers are used again, so the notes are
// read before each change of the table.

import type { Log } from '../../../base/io/log.ts'
import type { ClientAddress } from '../../../resolver/authoritative/read-query.ts'
import { type NativeTable, type NativeUdp, nativeUdp } from '../../../resolver/io/native-udp.ts'
import type { Aging, RepeatedAnswers } from '../encoded-answer-cache.ts'
import type { Outcome } from '../query-outcome.ts'

/** `at` is the system time of the answer. */
type OnSent = (outcome: Outcome, client: string, at: number) => void

/** Sizes as in native/repeated-answers.h. */
const clientsMax = 1024
const sentMax = 256
const numbersPerNote = 3
/** Time after which a client is checked again, because its address may have passed to another device. */
const admittedMs = 1000

/** Returns undefined without the add-on. `size` is a power of two; each answer takes 700 octets once it is stored. */
export function createRepeatedTable(log: Log, size: number, onSent: OnSent): RepeatedTable | undefined {
  const addOn = nativeUdp(log)
  return addOn && new RepeatedTable(addOn, size, onSent)
}

export class RepeatedTable implements RepeatedAnswers {
  readonly native: NativeTable
  readonly #addOn: NativeUdp
  readonly #onSent: OnSent
  readonly #outcomes: Outcome[]
  readonly #clients = new Array<string>(clientsMax)
  readonly #notes = new Float64Array(sentMax * numbersPerNote)

  constructor(addOn: NativeUdp, size: number, onSent: OnSent) {
    this.native = addOn.createTable(size)
    this.#addOn = addOn
    this.#onSent = onSent
    this.#outcomes = new Array<Outcome>(size)
  }

  set(
    packet: Uint8Array,
    answer: Uint8Array,
    { ttlsAt, ageMs, lifeMs }: Aging,
    { group, outcome }: { readonly group: number; readonly outcome: Outcome },
  ): void {
    this.reportSent()
    const entry = this.#addOn.set(this.native, packet, answer, Uint16Array.from(ttlsAt), ageMs, lifeMs, group)
    if (entry >= 0) this.#outcomes[entry] = outcome
  }

  admit({ address, octets }: ClientAddress, group: number, lifeMs = admittedMs): void {
    if (octets === undefined) return
    this.reportSent()
    this.#clients[this.#addOn.admit(this.native, octets, group, lifeMs)] = address
  }

  clear(): void {
    this.#addOn.clear(this.native)
  }

  /** Passes the answers since the last call to `onSent`. */
  reportSent(): void {
    const notes = this.#notes
    const end = numbersPerNote * this.#addOn.takeSent(this.native, notes)
    for (let i = 0; i < end; i += numbersPerNote)
      this.#onSent(this.#outcomes[notes[i + 1]!]!, this.#clients[notes[i + 2]!]!, notes[i]!)
  }
}
