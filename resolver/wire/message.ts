// A complete message (RFC 1035 §4.1): header, question, answer, authority, additional.
//
// Decoding is strict: counts, lengths and pointers must agree, and nothing may follow the last record. A malformed
// query is answered with FORMERR. Only the replies of other servers are read with more tolerance.

import { Fault, isFault } from '../../base/fault.ts'
import { ednsOf } from './edns.ts'
import { readHeader, writeHeader } from './header.ts'
import { type Question, readQuestion, writeQuestion } from './question.ts'
import { malformed, Reader } from './reader.ts'
import { type ResourceRecord, readRecord, writeRecord } from './record.ts'
import { messageBytesMax, Writer } from './writer.ts'

export interface Message {
  readonly id: number
  /** Including the opcode and the low four bits of the rcode. */
  readonly flags: number
  readonly questions: readonly Question[]
  readonly answers: readonly ResourceRecord[]
  readonly authorities: readonly ResourceRecord[]
  readonly additionals: readonly ResourceRecord[]
}

/** Throws only Fault `bytes/malformed`. */
export function decodeMessage(bytes: Uint8Array): Message {
  const reader = new Reader(bytes)
  const message = readMessage(reader, false)
  if (reader.left > 0) throw malformed(`${reader.left} octets after the last record`)
  return message
}

/** Like `decodeMessage`, but the message ends at a faulty additional record, and octets may follow it. */
export function decodeReply(bytes: Uint8Array): Message {
  return readMessage(new Reader(bytes), true)
}

function readMessage(reader: Reader, isTolerant: boolean): Message {
  const header = readHeader(reader)
  const questions = many(reader, header.questionCount, readQuestion)
  const answers = many(reader, header.answerCount, readRecord)
  const authorities = many(reader, header.authorityCount, readRecord)
  const additionals: ResourceRecord[] = []
  try {
    for (let i = 0; i < header.additionalCount; i++) additionals.push(readRecord(reader))
  } catch (error) {
    if (!isTolerant || !isFault(error, 'bytes/malformed')) throw error
  }
  return { id: header.id, flags: header.flags, questions, answers, authorities, additionals }
}

/** Reads `count` items. The count comes from the sender, so no memory is allocated for it in advance. */
function many<T>(reader: Reader, count: number, read: (reader: Reader) => T): T[] {
  const items: T[] = []
  for (let i = 0; i < count; i++) items.push(read(reader))
  return items
}

/**
 * Writes `message` into at most `bytesMax` octets. Returns false if it does not fit; the writer then holds a part.
 */
export function writeMessage(writer: Writer, message: Message, bytesMax: number): boolean {
  writer.reset(bytesMax)
  writeHeader(writer, {
    id: message.id,
    flags: message.flags,
    questionCount: message.questions.length,
    answerCount: message.answers.length,
    authorityCount: message.authorities.length,
    additionalCount: message.additionals.length,
  })
  for (let i = 0; i < message.questions.length; i++) writeQuestion(writer, message.questions[i]!)
  writeRecords(writer, message.answers)
  writeRecords(writer, message.authorities)
  writeRecords(writer, message.additionals)
  return !writer.overflowed
}

/** Avoids `for … of`, which would allocate an iterator because the arrays have different V8 element kinds. */
function writeRecords(writer: Writer, records: readonly ResourceRecord[]): void {
  for (let i = 0; i < records.length; i++) writeRecord(writer, records[i]!)
}

/** One buffer for all messages, because encoding is synchronous. */
const writer = new Writer()

/** Throws Fault `bytes/too-large` above 65,535 octets. */
export function encodeMessage(message: Message): Uint8Array {
  if (writeMessage(writer, message, messageBytesMax)) return writer.copy()
  throw new Fault('bytes/too-large', `a DNS message of more than ${messageBytesMax} octets`)
}

/** Returns the full response code of 12 bits: four from the header, eight from EDNS. */
export function rcodeOf(message: Message): number {
  const edns = ednsOf(message.additionals)
  const high = edns === undefined || edns === 'faulty' ? 0 : edns.rcodeHigh
  return (high << 4) | (message.flags & 0xf)
}
