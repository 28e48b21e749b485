import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BodyReader, ResponseHeads } from './response-reader.ts'

const heads = new ResponseHeads()

/** Status and body of a response that arrives in pieces of this size. */
function read(text: string, pieceBytes: number, method = 'GET'): string {
  const all = Buffer.from(text, 'latin1')
  let received = Buffer.alloc(0)
  let status = 0
  let reader: BodyReader | undefined
  let body = ''
  const take = (bytes: Buffer): boolean => {
    const parts = reader!.read(bytes)
    if (parts !== 'invalid') body += Buffer.concat(parts).toString('latin1')
    return parts !== 'invalid'
  }
  for (let at = 0; at < all.length; at += pieceBytes) {
    const piece = all.subarray(at, at + pieceBytes)
    if (reader !== undefined) {
      if (!take(piece)) return 'invalid'
      continue
    }
    received = Buffer.concat([received, piece])
    const head = heads.parse(received, method)
    if (head === 'invalid') return head
    if (head === 'incomplete') continue
    status = head.status
    reader = new BodyReader(head.framing)
    if (!take(received.subarray(head.end))) return 'invalid'
  }
  return `${status} ${body}${reader?.hasEnded ? '' : reader?.endsWithConnection ? ' …' : ' cut'}`
}

test('bodies of every framing, in pieces of any size, and what is no HTTP', () => {
  const chunked = 'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n'
  const rows: readonly (readonly [text: string, expected: string, method?: string])[] = [
    ['HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello', '200 hello'],
    ['HTTP/1.1 200 OK\r\ncontent-length: 5\r\n\r\nhell', '200 hell cut'],
    ['HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello!', 'invalid'],
    ['HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n', '200 ', 'HEAD'],
    ['HTTP/1.1 304 Not Modified\r\nContent-Length: 5\r\n\r\n', '304 '],
    ['HTTP/1.1 200 OK\r\nServer: x\r\n\r\nto the end', '200 to the end …'],
    [`${chunked}3\r\nabc\r\nA;x=1\r\n0123456789\r\n0\r\n\r\n`, '200 abc0123456789'],
    [`${chunked}3\r\n\r\n\n\r\n0\r\nTrailer: x\r\n\r\n`, '200 \r\n\n'],
    [`${chunked}0\r\n\r\n`, '200 '],
    [`${chunked}3\r\nabc\r\n`, '200 abc cut'],
    [`${chunked}3\r\nabcd\r\n0\r\n\r\n`, 'invalid'],
    [`${chunked}x\r\n`, 'invalid'],
    [`${chunked}${'0'.repeat(2000)}`, 'invalid'],
    ['HTTP/1.1 200 OK\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n', 'invalid'],
    ['HTTP/1.1 200 OK\r\nContent-Length: 5\r\nContent-Length: 5\r\n\r\n', 'invalid'],
    ['HTTP/1.1 200 OK\r\nContent-Length: -5\r\n\r\n', 'invalid'],
    ['HTTP/1.1 200 OK\r\nno field\r\n\r\n', 'invalid'],
    ['SSH-2.0\r\n\r\n', 'invalid'],
    ['x'.repeat(70_000), 'invalid'],
  ]
  for (const [text, expected, method] of rows) {
    const sizes = text.length > 10_000 ? [text.length] : [text.length, 1, 2, 7]
    for (const size of sizes)
      assert.equal(read(text, size, method), expected, `${text.slice(0, 99)} by ${size}`)
  }
})

test('equal headers are the same object, and no more than some are kept', () => {
  const parse = (length: number, method = 'GET') =>
    heads.parse(Buffer.from(`HTTP/1.1 200 OK\r\nContent-Length: ${length}\r\n\r\n`), method)
  const first = parse(1)
  assert.notEqual(parse(2), first)
  assert.equal(parse(1), first)
  assert.notDeepEqual(parse(1, 'HEAD'), first)
  for (let i = 0; i < 200; i++) parse(i)
  assert.notEqual(parse(1), first)
  assert.deepEqual(parse(1), first)
})
