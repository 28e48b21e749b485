// A whole message as text, in the order of `dig`, for tests to compare.

import { toHex } from '../../base/bytes.ts'
import { classText, rcodeText, typeText } from './codes.ts'
import { type Edns, ednsOf, optionCodes } from './edns.ts'
import { flagBits, opcodeOf } from './header.ts'
import { type Message, rcodeOf } from './message.ts'
import { nameText } from './name.ts'
import { recordText } from './presentation.ts'
import { quoted } from './zone-file-words.ts'

/** Lines: status and flags, EDNS if present, then each section that is not empty under its title. */
export function messageText(message: Message): string {
  const edns = ednsOf(message.additionals)
  const words = Object.entries(flagBits).filter(([, bit]) => (message.flags & bit) !== 0)
  const opcode = opcodeOf(message.flags)
  const status = [
    rcodeText(rcodeOf(message)),
    ...(opcode === 0 ? [] : [`opcode=${opcode}`]),
    ...words.map(([word]) => word.toLowerCase()),
  ]
  const lines = [status.join(' ')]
  if (edns !== undefined && edns !== 'faulty') lines.push(ednsText(edns))
  const section = (title: string, texts: string[]): void => {
    if (texts.length > 0) lines.push(`${title}:`, ...texts)
  }
  section(
    'question',
    message.questions.map(({ name, type, class: code }) => {
      return `${nameText(name)} ${classText(code)} ${typeText(type)}`
    }),
  )
  section('answer', message.answers.map(recordText))
  section('authority', message.authorities.map(recordText))
  // OPT is shown above unless it is invalid.
  const shown = edns === 'faulty' ? undefined : 'options'
  section('additional', message.additionals.filter(({ data }) => data.kind !== shown).map(recordText))
  return lines.join('\n')
}

function ednsText(edns: Edns): string {
  const words = [`edns version=${edns.version} udp=${edns.udpBytesMax}`]
  if (edns.dnssecOk) words.push('do')
  if (edns.compactOk === true) words.push('co')
  for (const { code, bytes } of edns.options) {
    if (code !== optionCodes.extendedError || bytes.length < 2) words.push(`option=${code}:${toHex(bytes)}`)
    else words.push(`error=${(bytes[0]! << 8) | bytes[1]!} ${quoted(bytes.subarray(2))}`)
  }
  return words.join(' ')
}
