import assert from 'node:assert/strict'
import { test } from 'node:test'
import { teamMethod } from '../../registry-contract/io/read-team.ts'
import { keepHeadAnswers } from './head-answers.ts'

test('the newest block and the team are read once for each head, and all else each time', async () => {
  let [head, reads] = ['a', 0]
  const request = keepHeadAnswers(
    async () => ({ result: ++reads }),
    () => head,
  )
  const block = () => request('eth_getBlockByNumber', ['latest', false])
  const team = (known: string) => request(teamMethod, ['pending', known])
  const call = () => request('eth_call', [{}, 'latest'])
  const found = [await block(), await team('x'), await block(), await team('x'), await team('y')]
  found.push(await call(), await call())
  head = 'b'
  found.push(await block(), await team('y'))
  assert.deepEqual(
    found,
    [1, 2, 1, 2, 3, 4, 5, 6, 7].map(result => ({ result })),
  )
})

test('an answer is not kept if the head has changed meanwhile', async () => {
  let [head, reads] = ['a', 0]
  const request = keepHeadAnswers(
    async () => ({ result: ++reads }),
    () => head,
  )
  const first = request('eth_getBlockByNumber', ['latest'])
  head = 'b'
  await first
  head = 'a'
  assert.deepEqual(await request('eth_getBlockByNumber', ['latest']), { result: 2 })
})
