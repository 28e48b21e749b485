import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after, test } from 'node:test'
import { Fault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import type { Peer, Peers } from '../../../services/host.ts'
import { TestClock } from '../../../services/testing-clock.ts'
import type { AppResponse } from '../api.ts'
import { createInstanceStates } from './instance-states.ts'

const questions: string[] = []
const running: AppResponse = { state: 'running', root: 'r', why: '' }
const server = createServer((request, response) => {
  questions.push(request.url!)
  response.end(JSON.stringify(running))
}).listen(0, '127.0.0.1')
after(() => server.close())

test('machines that are alive are asked, each once a second, and this one is not', async () => {
  if (!server.listening) await once(server, 'listening')
  const at = { address: '127.0.0.1', httpPort: (server.address() as AddressInfo).port }
  const members = [
    { peer: 'self', ...at },
    { peer: 'b', ...at },
  ]
  const peers = { members: () => members, registered: () => [], self: 'self' } as unknown as Peers
  const states = createInstanceStates({ peers, clock: realClock }, () => ({ ...running, state: 'none' }))
  await states.refresh('app', ['self', 'b', 'left'])
  assert.deepEqual(questions, ['/inxt/apps/app'])
  const stateOf = (peer: string) => states.stateOf('app', peer)
  assert.deepEqual([stateOf('self'), stateOf('b'), stateOf('left')], ['none', 'running', undefined])
  states.failed('app', 'b')
  assert.equal(stateOf('b'), undefined)
  members.push({ peer: 'left', ...at })
  await states.refresh('app', ['left'])
  assert.equal(stateOf('left'), 'running')
  members.pop()
  assert.equal(stateOf('left'), undefined)
})

test('a machine that shuts down counts until it misses a question', async () => {
  const clock = new TestClock()
  const edge = { peer: 'leaving' } as Peer
  const peers = { members: () => [], registered: () => [edge], self: 'self' } as unknown as Peers
  let [isUp, asked] = [true, 0]
  const states = createInstanceStates(
    { peers, clock },
    () => running,
    async () => {
      asked++
      if (isUp) return running
      throw new Fault('net/unreachable', 'no answer')
    },
  )
  const seen = []
  for (isUp of [true, false, true]) {
    await states.refresh('app', ['leaving'])
    seen.push(states.stateOf('app', 'leaving'))
    await clock.pass(1000, 1000)
  }
  assert.deepEqual([seen, asked], [['running', undefined, undefined], 2])
})

test('callers that catch up share one new question, whose answer a late one does not replace', async () => {
  const clock = new TestClock()
  const peers = { members: () => [{ peer: 'b' }], self: 'self' } as unknown as Peers
  const replies: ((answer: AppResponse) => void)[] = []
  const states = createInstanceStates(
    { peers, clock },
    () => running,
    () => new Promise(resolve => replies.push(resolve)),
  )
  const earlier = states.refresh('app', ['b'])
  const callers = Array.from({ length: 100 }, () => states.catchUp('app', ['b']))
  await clock.pass(100, 10)
  assert.equal(replies.length, 2)
  replies[1]!({ ...running, state: 'stopped' })
  await Promise.all(callers)
  replies[0]!(running)
  await earlier
  assert.equal(states.stateOf('app', 'b'), 'stopped')
})
