// The servers reuse the buffer of a lent body, but never before its client has all of it.

import assert from 'node:assert/strict'
import { connect as connectHttp2 } from 'node:http2'
import { connect } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import { connect as connectTls } from 'node:tls'
import { lendBytes } from '../../base/buffer-pool.ts'
import { silentLog } from '../../base/io/log.ts'
import { createTestCertificate } from '../../base/io/testing-certificate.ts'
import { createMeter } from '../../base/meter.ts'
import type { Handler } from '../semantics/message.ts'
import { serveHttp } from './server.ts'
import { address, get, last } from './testing-server.ts'

/** Together, the bodies exceed the kernel's buffers. */
const numbers = Array.from({ length: 90 }, (_, i) => i)
const sizeOf = (number: number): number => [900, 30_000, 250_000][number % 3]!
const certificate = createTestCertificate('welcome.inxt')

for (const isSecure of [false, true])
  test(`waiting responses keep their bytes ${isSecure ? 'with' : 'without'} TLS`, async t => {
    const used: ArrayBufferLike[] = []
    const ingress: Handler = ({ target }) => {
      const number = Number(target.slice(1))
      const body = lendBytes(sizeOf(number)).fill(number)
      used.push(body.buffer)
      return { status: 200, fields: [['Content-Length', `${body.length}`]], body, sizeBytes: body.length }
    }
    const secure = isSecure && { secure: { certificates: { find: () => certificate } } }
    const server = await serveHttp({
      address,
      port: 0,
      ingress,
      log: silentLog,
      meter: createMeter(),
      ...secure,
    })
    t.after(() => server.close(0))
    const options = {
      host: address,
      port: server.port,
      servername: 'welcome.inxt',
      rejectUnauthorized: false,
    }
    const check = (number: number, body: Buffer): void =>
      assert.ok(body.equals(Buffer.alloc(sizeOf(number), number)), `body ${number}`)

    const paused = isSecure ? connectTls(options) : connect(options)
    paused.write(numbers.map(i => (i === numbers.at(-1) ? get(`/${i}`, last) : get(`/${i}`))).join(''))
    const session = connectHttp2(`${isSecure ? 'https' : 'http'}://${address}:${server.port}`, options)
    const read = async (i: number) => check(i, await buffer(session.request({ ':path': `/${i}` })))
    await Promise.all(numbers.map(i => read(100 + i)))
    for (let i = 0; i < 30; i++) await read(200 + i)
    session.close()
    assert.ok(new Set(used.slice(-30)).size < 15, 'buffers are reused')

    let rest = await buffer(paused)
    for (const i of numbers) {
      rest = rest.subarray(rest.indexOf('\r\n\r\n') + 4)
      check(i, rest.subarray(0, sizeOf(i)))
    }
  })
