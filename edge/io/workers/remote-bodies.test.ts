import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { Fault } from '../../../base/fault.ts'
import type { FileRun } from '../../../base/file-part.ts'
import { collect } from '../../semantics/body.ts'
import { RemoteBodies } from './remote-bodies.ts'

function connected() {
  const to = (other: () => RemoteBodies) =>
    new RemoteBodies((message, transfer = []) => {
      const copy = structuredClone(message, { transfer: [...transfer] })
      queueMicrotask(() => other().receive(copy))
    })
  const source: RemoteBodies = to(() => target)
  const target: RemoteBodies = to(() => source)
  return { source, target, reader: target.read(1, 4096).stream[Symbol.asyncIterator]() }
}

async function* endless(made: Uint8Array[] = []): AsyncGenerator<Uint8Array> {
  for (;;) yield made[made.push(new Uint8Array(1024)) - 1]!
}

for (const ownsChunks of [false, true])
  test(`a source is one window ahead, and its chunks are ${ownsChunks ? 'moved' : 'copied'}`, async () => {
    const { source, reader } = connected()
    const made: Uint8Array[] = []
    source.offer(1, endless(made), { ownsChunks })
    assert.equal((await reader.next()).value.length, 1024)
    await nextTurn()
    assert.deepEqual(
      made.map(({ length }) => length),
      Array(4).fill(ownsChunks ? 0 : 1024),
    )
  })

test('a source of files goes on only when it knows how much was sent', async () => {
  const { source, reader } = connected()
  async function* files() {
    const run: FileRun = { parts: [], length: 100, sentBytes: 0 }
    yield run
    yield new Uint8Array(run.length - run.sentBytes)
  }
  source.offer(1, files())
  const { value } = await reader.next()
  await nextTurn()
  value.sentBytes = 70
  assert.equal((await reader.next()).value.length, 30)
})

for (const cause of ['request', 'thread'])
  test(`a body never looks complete after its ${cause} has ended`, async () => {
    const { source, target, reader } = connected()
    source.offer(1, endless())
    await reader.next()
    if (cause === 'request') source.withdraw(1)
    else target.fail(new Fault('net/unreachable', 'ended'))
    await assert.rejects(collect({ [Symbol.asyncIterator]: () => reader }, 1024 * 1024), {
      code: 'net/unreachable',
    })
  })
