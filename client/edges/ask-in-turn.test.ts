import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SentFault } from '../../base/api/response.ts'
import { Fault } from '../../base/fault.ts'
import { askInTurn } from './ask-in-turn.ts'

test('the error of an edge that answered outweighs the silence of the others', async () => {
  const [silent, later] = ['a', 'b'].map(edge => new Fault('net/unreachable', `${edge} is silent`))
  const failed = new Fault('edge/failed', 'the disk is broken')
  const fail = (error: Fault | undefined) => Promise.reject(error)
  await assert.rejects(askInTurn([silent, failed, later], fail), failed)
  const alone = new SentFault('net/unreachable', '192.0.2.1', 'it needs 2 edges', 503, {})
  await assert.rejects(askInTurn([silent, alone, later], fail), alone)
  await assert.rejects(askInTurn([silent, later], fail), later!)
})
