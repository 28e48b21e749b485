import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { Fault } from '../../fault.ts'
import { topic } from './link.ts'
import { linkPair } from './testing-link.ts'
import { ThreadGroup } from './thread-group.ts'

const note = topic<number>('note')
const double = topic<number, number>('double')

test('keeps messages in order until their topic has a handler', async t => {
  const { main, thread } = linkPair(t)
  const sent = Array.from({ length: 100 }, (_, i) => i)
  for (const number of sent) main.send(note, number)
  thread.handle(double, number => 2 * number)
  assert.equal(await main.call(double, 4), 8)
  const received: number[] = []
  thread.handle(note, number => void received.push(number))
  assert.deepEqual(received, sent)
})

test('a Fault keeps its class and its texts', async t => {
  const { main, thread } = linkPair(t)
  const fault = new Fault('store/full', 'what', { meaning: 'meaning', hint: 'hint' })
  main.handle(note, () => Promise.reject(fault))
  assert.deepEqual(await thread.call(note, 1).catch(error => error), fault)
})

test('the handler learns that its caller has given up', async t => {
  const { main, thread } = linkPair(t)
  const controller = new AbortController()
  const aborted = Promise.withResolvers<Error>()
  main.handle(note, async (_, { signal }) => {
    controller.abort(new Error('left'))
    await once(signal, 'abort')
    aborted.resolve(signal.reason)
  })
  await assert.rejects(thread.call(note, 1, controller), /left/)
  assert.equal((await aborted.promise).message, 'left')
})

test('a broadcast waits for every thread that still runs', async t => {
  const [quick, ending] = [linkPair(t), linkPair(t)]
  const group = new ThreadGroup()
  for (const { main } of [quick, ending]) group.add(main)
  quick.thread.handle(double, number => 2 * number)
  const answers = group.broadcast(double, 2)
  const settled = group.settled().then(() => 'settled')
  assert.equal(await Promise.race([settled, quick.main.call(double, 3)]), 6)
  ending.close()
  assert.deepEqual([await answers, await settled, group.links.size], [[4], 'settled', 1])
  await assert.rejects(ending.main.call(double, 1), { code: 'net/unreachable' })
})

test('a value that cannot be cloned fails only its own call', async t => {
  const { main, thread } = linkPair(t)
  const echo = topic<unknown, unknown>('echo')
  thread.handle(echo, value => (value === 'function' ? () => {} : value))
  const bytes = Uint8Array.of(1, 2)
  const answers = await Promise.all([
    main.call(echo, bytes, { transfer: [bytes.buffer] }),
    ...[() => {}, 'function', 3].map(value => main.call(echo, value).catch(error => error.name)),
  ])
  assert.deepEqual(answers, [Uint8Array.of(1, 2), 'DataCloneError', 'DataCloneError', 3])
})
