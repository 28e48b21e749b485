// Answers an UPDATE or a NOTIFY, whose response is an rcode. The request needs a TSIG, and the response gets one.

import { rcodes, types } from '../wire/codes.ts'
import { optionCodes, optRecord } from '../wire/edns.ts'
import { flagBits, opcodeBits, opcodeOf, readHeader } from '../wire/header.ts'
import { encodeMessage } from '../wire/message.ts'
import { readName } from '../wire/name.ts'
import { readQuestion } from '../wire/question.ts'
import { malformed, Reader } from '../wire/reader.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { errorResponse, readSigned, signMessage, type TsigKey, tsigBytes, verify } from './tsig.ts'

export interface Outcome {
  readonly rcode: number
  /** A sender that uses EDNS gets this text as an Extended DNS Error (RFC 8914). */
  readonly why?: string
}

const udpBytes = { min: 512, max: 1232 }
/** The OPT record, the head of its option, and the code of the error. */
const extendedErrorBytes = 17

/** `act` receives the message without its TSIG. Fault bytes/malformed. */
export async function answerSigned(
  packet: Uint8Array,
  { keys, date }: { readonly keys: readonly TsigKey[]; readonly date: () => number },
  act: (body: Uint8Array, key: TsigKey) => Promise<Outcome>,
): Promise<Uint8Array> {
  const reader = new Reader(packet)
  const { id, flags, questionCount } = readHeader(reader)
  if (questionCount !== 1) throw malformed('the message must name one zone')
  const questions = [readQuestion(reader)]
  const reply = (rcode: number, additionals: readonly ResourceRecord[] = []): Uint8Array =>
    encodeMessage({
      id,
      flags: flagBits.QR | opcodeBits(opcodeOf(flags)) | (flags & flagBits.AA) | rcode,
      questions,
      answers: [],
      authorities: [],
      additionals,
    })
  const signed = readSigned(packet)
  if (signed === undefined) return reply(rcodes.REFUSED)
  const nowS = (): number => Math.floor(date() / 1000)
  const result = verify(signed, keys, nowS())
  if (result.kind === 'bad') return errorResponse(reply(rcodes.NOTAUTH), signed.tsig, result, nowS())
  // The server may use the memory of the packet again while the action runs.
  const prior = Uint8Array.from(signed.tsig.mac)
  const { rcode, why } = await act(signed.body, result.key)
  const room =
    (ednsBytesOf(signed.body) ?? 0) - reply(rcode).length - tsigBytes(result.key) - extendedErrorBytes
  const additionals = why !== undefined && room > 0 ? [extendedError(why, room)] : []
  return signMessage(reply(rcode, additionals), result.key, { timeS: nowS(), prior }).packet
}

/** Returns the size that a response may have, or undefined if the message has no OPT record. */
function ednsBytesOf(body: Uint8Array): number | undefined {
  const reader = new Reader(body)
  const { answerCount, authorityCount, additionalCount } = readHeader(reader)
  readQuestion(reader)
  for (let left = answerCount + authorityCount + additionalCount; left > 0; left--) {
    readName(reader)
    const type = reader.u16()
    const classCode = reader.u16()
    const _ttlS = reader.u32()
    const length = reader.u16()
    if (type === types.OPT) return Math.min(udpBytes.max, Math.max(udpBytes.min, classCode))
    reader.at += length
  }
  return undefined
}

/** The error has the code 0, "Other". */
function extendedError(why: string, textBytesMax: number): ResourceRecord {
  const bytes = Buffer.alloc(2 + textBytesMax)
  const end = 2 + bytes.write(why, 2)
  const options = [{ code: optionCodes.extendedError, bytes: bytes.subarray(0, end) }]
  return optRecord({ udpBytesMax: udpBytes.max, version: 0, dnssecOk: false, rcodeHigh: 0, options })
}
