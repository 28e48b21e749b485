import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Draft } from '../changes/draft.ts'
import { date, logWith } from '../changes/testing-changes.ts'
import { signMessage } from '../transfer/tsig.ts'
import { classes, opcodes, parseType, rcodes, types } from '../wire/codes.ts'
import { opcodeBits } from '../wire/header.ts'
import { encodeMessage } from '../wire/message.ts'
import { parseName } from '../wire/name.ts'
import type { ResourceRecord } from '../wire/record.ts'
import { absoluteName } from '../wire/zone-file-words.ts'
import { answerUpdate } from './dynamic-update.ts'

const key = { name: parseName('tool'), algorithm: parseName('hmac-sha256'), secret: Buffer.alloc(32, 7) }
const log = await logWith('blog SITE blog', 'lb ALIAS lb.example.', 'lb A 192.0.2.1', 'own A 192.0.2.1')
const { apex } = log

/** A line is that of nsupdate, without a TTL. */
function recordOf(line: string): ResourceRecord {
  const [verb, name, type, address] = line.split(' ')
  return {
    name: absoluteName(name!, apex),
    type: type === undefined ? types.ANY : parseType(type)!,
    class: verb === 'add' ? classes.IN : address === undefined ? classes.ANY : classes.NONE,
    ttlS: 0,
    data: { kind: 'address', bytes: Uint8Array.from(address?.split('.') ?? [], Number) },
  }
}

for (const [lines, rcode] of [
  ['delete blog A', 'REFUSED'],
  ['delete blog A 192.0.2.53', 'REFUSED'],
  ['delete blog HTTPS', 'REFUSED'],
  ['delete lb A', 'REFUSED'],
  ['delete lb A 203.0.113.1', 'REFUSED'],
  ['delete www AAAA', 'REFUSED'],
  ['delete www', 'REFUSED'],
  ['delete @ NS', 'REFUSED'],
  ['delete blog', 'NOERROR'],
  ['delete blog TXT', 'NOERROR'],
  ['delete lb A 192.0.2.1', 'NOERROR'],
  ['delete own A', 'NOERROR'],
  ['delete missing A', 'NOERROR'],
  ['delete www A, delete www AAAA, add www A 192.0.2.1', 'NOERROR'],
] as const) {
  test(`"${lines}" gets ${rcode}`, async () => {
    const message = encodeMessage({
      id: 1,
      flags: opcodeBits(opcodes.UPDATE),
      questions: [{ name: apex, type: types.SOA, class: classes.IN }],
      answers: [],
      authorities: lines.split(', ').map(recordOf),
      additionals: [],
    })
    const answer = await answerUpdate(signMessage(message, key, { timeS: date / 1000 }).packet, {
      apex,
      keys: [key],
      date: () => date,
      change: async (_, edit) => edit(new Draft(log)),
      onRefused() {},
    })
    assert.equal(answer[3]! & 0xf, rcodes[rcode])
  })
}
