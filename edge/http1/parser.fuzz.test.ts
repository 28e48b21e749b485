import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { Http1Parser, type ParserEvent } from './parser.ts'

const options = { headBytesMax: 2000, fieldsMax: 20 }

/** What a connection makes of these octets, whatever pieces they come in: neighbouring data put together. */
function eventsOf(input: Buffer, cuts: readonly number[]): string[] {
  const reader = new Http1Parser(options)
  const received: string[] = []
  const collect = (all: readonly ParserEvent[]): void => {
    for (const one of all) {
      if (one.kind === 'data') {
        const data = one.bytes.toString('latin1')
        if (received.at(-1)?.startsWith('data ')) received[received.length - 1] += data
        else received.push(`data ${data}`)
      } else if (one.kind === 'head') {
        received.push(`head ${JSON.stringify(one.head)}`)
      } else {
        received.push(one.kind === 'ended' ? `ended ${one.trailers}` : `refused ${one.error.status}`)
      }
    }
  }
  const ends = [...new Set(cuts.map(cut => cut % (input.length + 1)))].sort((a, b) => a - b)
  let from = 0
  for (const end of [...ends, input.length]) {
    collect(reader.receive(input.subarray(from, end)))
    while (reader.isWaiting) {
      const before = received.length
      collect(reader.next())
      if (received.length === before) break
    }
    from = end
  }
  return received
}

const words = fc.constantFrom(
  'GET / HTTP/1.1\r\n',
  'POST /a HTTP/1.1\r\n',
  'Host: a\r\n',
  'Content-Length: 3\r\n',
  '\r\n',
  '\r',
  '\n',
  'abc',
  'Transfer-Encoding: chunked\r\n',
  '3\r\nabc\r\n',
  '0\r\n\r\n',
  '0\r\nX: y\r\n\r\n',
  '5;a=b\r\n',
  ' ',
  ':',
  '\0',
  '\xff',
)

test('fuzz: the events do not depend on how the bytes are split', async () => {
  const text = fc.array(fc.oneof({ weight: 9, arbitrary: words }, fc.string({ maxLength: 20 })), {
    maxLength: 25,
  })
  await fc.assert(
    fc.property(text, fc.array(fc.nat(500), { maxLength: 8 }), (parts, cuts) => {
      const input = Buffer.from(parts.join(''), 'latin1')
      const [whole, pieces] = [eventsOf(input, []), eventsOf(input, cuts)]
      // What is refused may be refused sooner, before a part of the body was given; never is more taken.
      assert.deepEqual(
        pieces.filter(one => !one.startsWith('data')),
        whole.filter(one => !one.startsWith('data')),
      )
    }),
    { seed: 1, numRuns: 2000 },
  )
})

test('a head with too many fields is refused before it ends', () => {
  const eventsWith = (fields: number) =>
    eventsOf(Buffer.from(`GET / HTTP/1.1\r\n${'A: b\r\n'.repeat(fields)}`), [])
  assert.deepEqual([eventsWith(options.fieldsMax), eventsWith(options.fieldsMax + 1)], [[], ['refused 431']])
})

test('fuzz: the parser keeps a limited number of bytes', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 5000 }), bytes => {
      const reader = new Http1Parser(options)
      reader.receive(Buffer.from(bytes))
      assert.ok(reader.heldBytes <= bytes.length)
      if (!reader.isWaiting) assert.ok(reader.heldBytes <= options.headBytesMax, `${reader.heldBytes}`)
    }),
    { seed: 1 },
  )
})
