import assert from 'node:assert/strict'
import { test } from 'node:test'
import { protocolPhrases } from './protocol-phrases.ts'

test('the phrases are those of release 0.6.0', () => {
  assert.deepEqual(Object.values(protocolPhrases), [
    'this edge has no service',
    'confirms no change until it has heard from',
    'was changed later, at',
    'asked for a pause until',
    'DNS does not lead to the edges',
    'this machine runs no applications',
    'too few of the machines that keep its volumes answer',
    'it has no public address, or that of an edge',
    'its port is not allowed',
    'on this server',
    'clocks wrong',
  ])
})
