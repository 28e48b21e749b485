import assert from 'node:assert/strict'
import { request } from 'node:http'
import type { Socket } from 'node:net'
import { duplexPair } from 'node:stream'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { InvalidResponse } from './parse-response-head.ts'
import { ResponseParser } from './response-parser.ts'
import { ambiguousResponses, sloppyResponses } from './testing-responses.ts'

interface Read {
  readonly interims: readonly number[]
  readonly status: number
  readonly fields: readonly string[]
  readonly body: string
  readonly trailers: readonly string[]
}

/** Undefined for a response that is invalid, or incomplete at the end of the connection. */
function parse(method: string, text: string, cuts: readonly number[] = []) {
  const input = Buffer.from(text, 'latin1')
  const interims: number[] = []
  let body = ''
  const parser = new ResponseParser(method, {
    interim: status => interims.push(status),
    data(bytes) {
      body += bytes.toString('latin1')
    },
  })
  const ends = [...new Set([...cuts.map(cut => cut % (input.length + 1)), input.length])].sort(
    (a, b) => a - b,
  )
  try {
    for (const [i, end] of ends.entries()) parser.receive(input.subarray(ends[i - 1] ?? 0, end))
  } catch (error) {
    if (error instanceof InvalidResponse) return undefined
    throw error
  }
  parser.end()
  if (!parser.isComplete) return undefined
  const { status, fields } = parser.head!
  const read: Read = { interims, status, fields: fields.flat(), body, trailers: parser.trailers.flat() }
  const { isSloppy, leavesConnectionClean: isClean } = parser
  return { read, rest: parser.rest.toString('latin1'), isClean, isSloppy }
}

function readByNode(method: string, text: string): Promise<Read | undefined> {
  const [near, far] = duplexPair()
  return new Promise<Read | undefined>(resolve => {
    const interims: number[] = []
    let body = ''
    request({ method, createConnection: () => near as Socket }, response => {
      const { statusCode, rawHeaders: fields } = response
      response.on('data', (bytes: Buffer) => {
        body += bytes.toString('latin1')
      })
      response.on('end', () =>
        resolve({ interims, status: statusCode!, fields, body, trailers: response.rawTrailers }),
      )
      response.on('error', () => resolve(undefined))
    })
      .on('information', ({ statusCode }) => statusCode > 100 && interims.push(statusCode))
      .on('error', () => resolve(undefined))
      .end()
    far.once('data', () => far.end(text, 'latin1'))
  }).finally(() => near.destroy())
}

const lines = (from: readonly string[]) =>
  fc.array(fc.constantFrom(...from), { maxLength: 3 }).map(all => all.map(line => `${line}\r\n`).join(''))
const content = fc
  .array(fc.constantFrom('a', '\r\n', '0\r\n\r\n', '\xff', 'HTTP/1.1 200 OK\r\n\r\n'), {
    minLength: 1,
    maxLength: 4,
  })
  .map(parts => parts.join(''))
const chunk = fc
  .tuple(fc.constantFrom('', '0000000000'), fc.constantFrom('', ';a', ';a="b c"'), content)
  .map(([zeros, extension, text]) => `${zeros}${text.length.toString(16)}${extension}\r\n${text}\r\n`)
const framed = fc.oneof(
  fc.constant(['Content-Length: 0\r\n', '']),
  content.map(text => [`content-LENGTH:\t${text.length}\r\n`, text]),
  content.map(text => ['', text]),
  fc
    .tuple(fc.array(chunk, { maxLength: 3 }), lines(['X-Sum: 7', 'Y:']))
    .map(([chunks, trailers]) => [
      'Transfer-Encoding: Chunked\r\n',
      `${chunks.join('')}0\r\n${trailers}\r\n`,
    ]),
)
const valid = fc
  .record({
    method: fc.constantFrom('GET', 'GET', 'POST', 'HEAD'),
    interims: lines(['HTTP/1.1 100 Continue\r\n', 'HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n']),
    start: fc.constantFrom(
      '1.1 200 OK',
      '1.1 200',
      '1.0 404 Not Found',
      '1.1 204 ',
      '1.1 304 \xe4',
      '1.1 999 ?',
    ),
    fields: lines([
      'A: b',
      'a:',
      'B:  c: d \t',
      'C: \xa0\xff\xa0',
      'Connection: close',
      'Connection: keep-alive',
    ]),
    framed,
  })
  .map(({ method, interims, start, fields, framed: [framing, body] }) => {
    const hasNone = method === 'HEAD' || /204|304/.test(start)
    return { method, text: `${interims}HTTP/${start}\r\n${fields}${framing}\r\n${hasNone ? '' : body}` }
  })

const marks = ['', '\r', '\n', '\r\n', ' ', '\t', ':', ';', ',', '\0', '\x7f', '0', '1', 'f', '-', '+']
const framings = ['\r\nContent-Length: 1', '\r\nTransfer-Encoding: chunked', '\r\nTransfer-Encoding: x']
const junk = fc.constantFrom(...marks, ...framings)
/** Half of the changes are at the end of a line, where they decide about framing. */
const damaged = fc
  .tuple(
    valid,
    fc.array(fc.tuple(fc.nat(999), fc.boolean(), fc.nat(2), junk), { minLength: 1, maxLength: 2 }),
  )
  .map(([{ method, text }, changes]) => {
    for (const [place, isAtEnd, removed, added] of changes) {
      const from = place % (text.length + 1)
      const at = isAtEnd ? Math.max(from, text.indexOf('\r', from)) : from
      text = text.slice(0, at) + added + text.slice(at + removed)
    }
    return { method, text }
  })
const cuts = fc.array(fc.nat(999), { maxLength: 8 })
const seed = 52

test('fuzz: a valid response is read as node:http reads it', async () => {
  await fc.assert(
    fc.property(valid, cuts, async ({ method, text }, at) => {
      const ours = parse(method, text, at)
      assert.equal(ours?.rest, '')
      assert.ok(!ours.isSloppy)
      assert.deepEqual(ours.read, await readByNode(method, text))
    }),
    { seed, numRuns: 300 },
  )
})

test('fuzz: a damaged response is refused, ends its connection, or ends where it ends for node:http', async () => {
  const counts = { refused: 0, compared: 0 }
  await fc.assert(
    fc.property(damaged, cuts, async ({ method, text }, at) => {
      const ours = parse(method, text, at)
      if (ours === undefined) counts.refused++
      if (ours === undefined || ours.read.status === 101) return
      if (ours.isSloppy) return assert.ok(!ours.isClean)
      // node:http takes a tab after these values for a part of them, against RFC 9110 §5.5.
      if (/(length|encoding):.*\t *\r/i.test(text)) return
      // The edge drops trailers about framing, while node:http keeps some and refuses others.
      if (/\n0+\r\n.*(length|encoding):/is.test(text)) return
      counts.compared++
      assert.deepEqual(ours.read, await readByNode(method, text.slice(0, text.length - ours.rest.length)))
    }),
    { seed, numRuns: 1500 },
  )
  assert.ok(counts.refused > 300 && counts.compared > 300, JSON.stringify(counts))
})

test('fuzz: the result does not depend on how the bytes are split', async () => {
  await fc.assert(
    fc.property(fc.oneof(valid, damaged), ({ method, text }) => {
      const whole = parse(method, text)
      assert.deepEqual(parse(method, text, [...Array(text.length).keys()]), whole)
    }),
    { seed, numRuns: 500 },
  )
})

test('fuzz: a connection is not used again after further bytes, or after too few', async () => {
  await fc.assert(
    fc.property(valid, content, cuts, fc.nat(999), ({ method, text }, more, at, kept) => {
      assert.equal(parse(method, text + more, at)?.isClean, false)
      assert.ok(!parse(method, text.slice(0, kept % text.length), at)?.isClean)
    }),
    { seed, numRuns: 500 },
  )
})

test('a head that never ends is refused', () => {
  const parser = new ResponseParser('GET', { interim() {}, data() {} })
  parser.receive(Buffer.from('HTTP/1.1 200 OK\r\n'))
  assert.throws(() => {
    for (let i = 0; i < 90; i++) parser.receive(Buffer.from(`A: ${'b'.repeat(1000)}\r\n`))
  }, /too long/)
})

test('a compressing transfer coding is refused', () => {
  const response = (codings: string): string =>
    `HTTP/1.1 200 OK\r\nTransfer-Encoding: ${codings}\r\n\r\n1\r\na\r\n0\r\n\r\n`
  assert.equal(parse('GET', response('chunked'))?.read.body, 'a')
  for (const coding of ['gzip', 'deflate', 'compress', 'br', 'zstd'])
    assert.equal(parse('GET', response(`${coding}, chunked`)), undefined, coding)
})

test('a sloppy response is accepted if its length is beyond doubt, and ends its connection', () => {
  for (const [what, text] of Object.entries(sloppyResponses))
    for (const at of [[], [...Array(text.length).keys()]]) {
      const { read, rest, isClean } = parse('GET', text, at) ?? assert.fail(what)
      assert.deepEqual([read.status, read.body, rest, isClean], [200, 'a\r\n\r\nb', '', false], what)
    }
  for (const [what, text] of Object.entries(ambiguousResponses))
    assert.equal(parse('GET', text), undefined, what)
})
