import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import * as v from 'valibot'
import { Fault } from '../../../../base/fault.ts'
import { silentLog } from '../../../../base/io/log.ts'
import { connectToSocket, createRuntimeClient } from './client.ts'
import { defineOperations, handle } from './operation.ts'
import { serveOperations } from './server.ts'

const nothing = v.strictObject({})
const trial = defineOperations('trial', {
  repeat: { request: v.strictObject({ text: v.string() }), response: v.string() },
  echo: { request: nothing, response: v.number() },
  failLate: { request: nothing },
  crash: { request: nothing },
  fill: { request: nothing },
  wait: { request: nothing },
})

async function open(t: TestContext) {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-runtime-'))
  const path = join(folder, 'socket')
  const ended = Promise.withResolvers<string>()
  const handlers = handle(trial, {
    repeat: ({ text }) => text,
    async echo(_, { input, send }) {
      let bytes = 0
      try {
        for await (const part of input) bytes += await send(part).then(() => part.length)
      } catch (error) {
        ended.resolve('broken')
        throw error
      }
      return bytes
    },
    async failLate(_, { send }) {
      await send(Buffer.from('half'))
      throw new Fault('store/full', 'no room', { hint: 'Make some.' })
    },
    fill: () => Promise.reject(Object.assign(new Error('/a/private/path'), { code: 'ENOSPC' })),
    crash: () => assert.fail('/a/private/path'),
    async wait(_, { send, signal }) {
      await Promise.all([once(signal, 'abort'), send(Buffer.from('waiting'))])
      ended.resolve('aborted')
    },
  })
  const find = async (name: string) => handlers.find(({ operation }) => operation.name === name)
  const server = await serveOperations(path, find, silentLog)
  t.after(() => server.close().then(() => rm(folder, { recursive: true })))
  return { server, ended: ended.promise, runtime: createRuntimeClient(() => connectToSocket(path)) }
}

test('requests, answers and streams may be longer than a frame', async t => {
  const { runtime } = await open(t)
  const text = 'ä'.repeat(1_000_000)
  assert.ok((await runtime.call(trial.repeat, { text })) === text)
  const bytes = randomBytes(5_000_000)
  assert.ok((await buffer(runtime.read(trial.echo, {}, { input: [bytes] }))).equals(bytes))
})

test('a request outside the table or its schema is refused', async t => {
  const { runtime } = await open(t)
  await assert.rejects(runtime.call(trial.repeat, { text: '', path: '/' } as never), {
    code: 'bytes/malformed',
  })
  await assert.rejects(
    runtime.call({ name: 'constructor', request: nothing }, {}),
    /no operation constructor/,
  )
  await assert.rejects(runtime.call(trial.repeat, { text: 'x'.repeat(17_000_000) }), Fault)
  assert.equal(await runtime.call(trial.repeat, { text: 'next' }), 'next')
})

test('a Fault arrives whole, also after output and with unread input; a bug stays in the log', async t => {
  const { runtime } = await open(t)
  const fault = { code: 'store/full', message: 'no room', hint: 'Make some.' }
  await assert.rejects(buffer(runtime.read(trial.failLate, {}, { input: [Buffer.alloc(5_000_000)] })), fault)
  await assert.rejects(runtime.call(trial.crash, {}), /had an error, and has logged it/)
  await assert.rejects(runtime.call(trial.fill, {}), { message: 'the disk of the machine has no space left' })
})

test('input that breaks off is not taken for whole', async t => {
  const { runtime, ended } = await open(t)
  const echoed = Promise.withResolvers()
  async function* input() {
    yield Buffer.from('half')
    await echoed.promise
    throw new Error('the source failed')
  }
  await assert.rejects(
    runtime.call(trial.echo, {}, { input: input(), onOutput: echoed.resolve }),
    /source failed/,
  )
  assert.equal(await ended, 'broken')
})

test('an operation learns that its caller has gone', async t => {
  const { runtime, ended } = await open(t)
  const output = runtime.read(trial.wait, {})
  await once(output, 'data')
  output.destroy()
  assert.equal(await ended, 'aborted')
})

test('an operation aborted by a stopping runtime fails', async t => {
  const { runtime, server } = await open(t)
  await assert.rejects(runtime.call(trial.wait, {}, { onOutput: () => void server.close() }), {
    code: 'net/unreachable',
  })
})
