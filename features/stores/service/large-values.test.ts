// Large values on a server with 512 MiB, of which 67 MiB are never given to values.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { settingsFrom } from '../../../config/merge-settings.ts'
import { ProcessMemory } from '../../../services/process-memory.ts'
import { TestClock } from '../../../services/testing-clock.ts'
import { smallValueBytesMax, withLargeValues } from './large-values.ts'

const mib = 1024 * 1024
const value = new Uint8Array(16 * mib)

/** Reading the value takes `readMib` of the free memory. */
function serverWith(freeMib: number, readMib = 0, totalMib = 512, storeMib = totalMib / 16) {
  const clock = new TestClock()
  const memory = new ProcessMemory(clock, () => ({
    totalBytes: totalMib * mib,
    freeBytes: server.freeMib * mib,
  }))
  const run = withLargeValues(
    async (_space, request) => {
      if (request.kind === 'get' && request.bytesMax === smallValueBytesMax)
        return { largeBytes: value.length }
      server.freeMib -= readMib
      return { found: { value, metadata: undefined } }
    },
    { memory, clock, settings: { ...settingsFrom([]), 'functions.storeBytesMax': storeMib * mib } },
  )
  const outcomes: string[] = []
  const read = (space = 'site'): void =>
    void run(space, { kind: 'get', key: 'a' }).then(
      () => outcomes.push('read'),
      ({ message }: Error) => outcomes.push(message),
    )
  const server = { freeMib, clock, outcomes, read, run }
  return server
}

const refused = "this server's 512 MB of memory are in use"

test('a value that fits the edge, but not its reader, is refused until memory is free', async () => {
  const server = serverWith(120, 48)
  server.read()
  await server.clock.pass(6000)
  server.freeMib = 200
  server.read()
  await server.clock.pass(100)
  assert.deepEqual(server.outcomes, [refused, 'read'])
})

test('no other read gets the memory of a reader, and those that wait are refused together', async () => {
  const server = serverWith(120)
  server.read()
  await server.clock.pass(100)
  for (const space of ['site', 'site', 'site', 'other']) server.read(space)
  await server.clock.pass(500)
  assert.deepEqual(server.outcomes, ['read'])
  server.freeMib -= 48
  await server.clock.pass(6000)
  assert.deepEqual(server.outcomes, ['read', refused, refused, refused, refused])
})

test('with enough memory, no read waits for a reader', async () => {
  const server = serverWith(300)
  for (let i = 0; i < 10; i++) server.read()
  await server.clock.pass(100)
  assert.deepEqual(server.outcomes, Array(10).fill('read'))
})

test('an empty small server stores no value that it could not read when it is full', async () => {
  const put = (bytes: number, totalMib: number) =>
    serverWith(400, 0, totalMib).run('site', { kind: 'put', key: 'a', value: value.subarray(0, bytes) })
  await assert.rejects(put(4 * mib + 1, 512), { code: 'store/full', message: /at most 4(\.0)? MiB/ })
  await put(4 * mib, 512)
  await put(16 * mib, 768)
})

test('a small server with the limits of a large one stores a large value', async () => {
  await serverWith(400, 0, 512, 64).run('site', { kind: 'put', key: 'a', value })
})
