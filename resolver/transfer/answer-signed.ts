// Answers an UPDATE or a NOTIFY, whose response is an rcode. The request needs a TSIG, and the response gets one.

import { rcodes } from '../wire/codes.ts'
import { flagBits, opcodeBits, opcodeOf, readHeader } from '../wire/header.ts'
import { encodeMessage } from '../wire/message.ts'
import { readQuestion } from '../wire/question.ts'
import { malformed, Reader } from '../wire/reader.ts'
import { errorResponse, readSigned, signMessage, type TsigKey, verify } from './tsig.ts'

/** `act` receives the message without its TSIG, and returns the rcode. Fault bytes/malformed. */
export async function answerSigned(
  packet: Uint8Array,
  { keys, date }: { readonly keys: readonly TsigKey[]; readonly date: () => number },
  act: (body: Uint8Array, key: TsigKey) => Promise<number>,
): Promise<Uint8Array> {
  const reader = new Reader(packet)
  const { id, flags, questionCount } = readHeader(reader)
  if (questionCount !== 1) throw malformed('the message must name one zone')
  const questions = [readQuestion(reader)]
  const reply = (rcode: number): Uint8Array =>
    encodeMessage({
      id,
      flags: flagBits.QR | opcodeBits(opcodeOf(flags)) | (flags & flagBits.AA) | rcode,
      questions,
      answers: [],
      authorities: [],
      additionals: [],
    })
  const signed = readSigned(packet)
  if (signed === undefined) return reply(rcodes.REFUSED)
  const nowS = (): number => Math.floor(date() / 1000)
  const result = verify(signed, keys, nowS())
  if (result.kind === 'bad') return errorResponse(reply(rcodes.NOTAUTH), signed.tsig, result, nowS())
  // The server may use the memory of the packet again while the action runs.
  const prior = Uint8Array.from(signed.tsig.mac)
  const rcode = await act(signed.body, result.key)
  return signMessage(reply(rcode), result.key, { timeS: nowS(), prior }).packet
}
