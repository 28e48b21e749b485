// Reads the messages of a transfer from a primary: the whole zone (RFC 5936) or its changes (RFC 1995).

import { concatBytes } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import type { Work } from '../../base/work-in-steps.ts'
import { classes, rcodes, rcodeText, types } from '../wire/codes.ts'
import { decodeMessage, encodeMessage } from '../wire/message.ts'
import { foldCase, type Name, nameText } from '../wire/name.ts'
import { canonicalData } from '../wire/rdata.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { isLaterSerial } from '../zone/serial.ts'
import { serialOf } from './axfr-messages.ts'
import { readSigned, signMessage, type TsigKey, verify } from './tsig.ts'

export interface TransferRequest {
  readonly apex: Name
  readonly key?: TsigKey | undefined
  /** Records that the caller already has, which allow an incremental transfer. */
  readonly known?: readonly ResourceRecord[] | undefined
}

/** The changes of a domain cannot hold a larger zone. */
const bytesMax = 8 * 1024 * 1024
/** Maximum consecutive messages without a TSIG (RFC 8945 §5.3.1). */
const unsignedMax = 99

export class IncomingTransfer {
  readonly query: Uint8Array
  readonly #request: TransferRequest
  readonly #id: number
  readonly #known: ResourceRecord | undefined
  readonly #records: ResourceRecord[] = []
  #prior: Uint8Array | undefined
  #unsigned: Uint8Array[] = []
  #hasVerified = false
  #bytes = 0

  constructor(request: TransferRequest, id: number, nowS: number) {
    const { apex, key, known } = request
    this.#request = request
    this.#id = id
    this.#known = known?.find(({ type }) => type === types.SOA)
    const query = encodeMessage({
      id,
      flags: 0,
      questions: [{ name: apex, type: this.#known ? types.IXFR : types.AXFR, class: classes.IN }],
      answers: [],
      authorities: this.#known ? [this.#known] : [],
      additionals: [],
    })
    const signed = key && signMessage(query, key, { timeS: nowS })
    this.query = signed?.packet ?? query
    this.#prior = signed?.mac
  }

  /** Returns all records of the zone once the last message has arrived. Faults: access/denied, bytes/*. */
  *receive(packet: Uint8Array, nowS: number): Work<readonly ResourceRecord[] | undefined> {
    const { id, flags, answers } = decodeMessage(packet)
    const zone = nameText(this.#request.apex)
    if ((flags & 0xf) !== rcodes.NOERROR)
      throw new Fault(
        'access/denied',
        `the transfer of ${zone} was answered with ${rcodeText(flags & 0xf)}`,
        {
          meaning: 'The server does not transfer this zone to this address or key.',
          hint: 'Allow the transfer at that server.',
        },
      )
    if ((this.#bytes += packet.length) > bytesMax)
      throw new Fault('bytes/too-large', `the transfer of ${zone} has more than ${bytesMax} octets`)
    this.#verify(packet, nowS)
    for (const record of answers) this.#records.push(record)
    const [first] = this.#records
    if (id !== this.#id || first?.type !== types.SOA || foldCase(first.name) !== this.#request.apex)
      throw new Fault('bytes/malformed', `the transfer of ${zone} does not begin with its SOA`)
    const records = yield* this.#completed(first)
    if (records !== undefined && this.#unsigned.length > 0) throw unsigned()
    return records
  }

  #verify(packet: Uint8Array, nowS: number): void {
    const { key } = this.#request
    if (key === undefined) return
    const signed = readSigned(packet)
    if (signed === undefined) {
      if (!this.#hasVerified || this.#unsigned.push(packet) > unsignedMax) throw unsigned()
      return
    }
    const body = concatBytes([...this.#unsigned, signed.body])
    const options = { prior: this.#prior!, continues: this.#hasVerified }
    if (verify({ tsig: signed.tsig, body }, [key], nowS, options).kind !== 'good') throw unsigned()
    this.#prior = signed.tsig.mac
    this.#unsigned = []
    this.#hasVerified = true
  }

  *#completed(soa: ResourceRecord): Work<readonly ResourceRecord[] | undefined> {
    const records = this.#records
    const serial = serialOf(soa)
    const isLatest = (record: ResourceRecord): boolean =>
      record.type === types.SOA && serialOf(record) === serial
    const known = this.#known && this.#request.known
    if (known && !isLaterSerial(serial, serialOf(this.#known!))) return known
    if (records.length < 2 || !isLatest(records.at(-1)!)) return undefined
    if (!known || records[1]!.type !== types.SOA || isLatest(records[1]!)) return records.slice(0, -1)
    // The latest SOA opens the answer, begins the last additions, and closes the answer.
    return records.filter(isLatest).length < 3 ? undefined : yield* withChanges(known, records.slice(1, -1))
  }
}

function unsigned(): Fault {
  return new Fault('access/denied', 'the transfer is not signed with the key', {
    hint: 'Compare the key and the clock of the server.',
  })
}

/** Applies `changes`, in which each SOA switches between removed and added records (RFC 1995 §4). */
function* withChanges(
  known: readonly ResourceRecord[],
  changes: readonly ResourceRecord[],
): Work<ResourceRecord[]> {
  const keyOf = ({ name, type, data }: ResourceRecord): string =>
    `${foldCase(name)} ${type} ${type === types.SOA ? '' : Buffer.from(canonicalData(data, type)).toString('latin1')}`
  const records = new Map<string, ResourceRecord>()
  for (const record of known) {
    records.set(keyOf(record), record)
    yield
  }
  let isAdding = true
  for (const record of changes) {
    if (record.type === types.SOA) isAdding = !isAdding
    if (isAdding) records.set(keyOf(record), record)
    else if (!records.delete(keyOf(record)))
      throw new Fault('bytes/malformed', `the changes remove an unknown record of ${nameText(record.name)}`)
    yield
  }
  return [...records.values()]
}
