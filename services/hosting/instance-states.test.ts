import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after, test } from 'node:test'
import type { AppResponse } from '../../base/api/hosting.ts'
import { realClock } from '../../base/io/clock.ts'
import type { Peers } from '../host.ts'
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
  const peers = { members: () => members, self: 'self' } as unknown as Peers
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
