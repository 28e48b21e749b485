import assert from 'node:assert/strict'
import { test } from 'node:test'
import { lostMachinesHint, machineRows, summaryOf } from './status.ts'

const peer = '12D3KooWS5bEcfFVPtGzbXEW9vtVJNDQB98DN8MmyM2awJ3XczDc'
const silent = { peer, edge: '192.0.2.1', state: 'silent', rttMs: null, root: '', why: '' } as const
const waiting = {
  ...silent,
  edge: '192.0.2.2',
  state: 'refused',
  lacksMajority: true,
} as const

test('a removed server is told apart from one that does not answer', () => {
  assert.deepEqual(machineRows({ machines: [silent, { ...silent, edge: peer }] }), [
    ['192.0.2.1', 'silent', 'unknown', ''],
    ['...wJ3XczDc', 'gone', '', 'the server is no longer in the network'],
  ])
})

test('dropping machines is offered only while the application waits for silent ones', () => {
  const hint = lostMachinesHint('pg', { machines: [silent, waiting] })
  assert.match(hint!.join(' '), /permanently lost.*inxt app deploy FILE pg --drop-silent-machines/)
  const running = { ...silent, state: 'running' } as const
  for (const machines of [
    [waiting],
    [silent, waiting, running],
    [silent, { ...waiting, lacksMajority: false }],
  ])
    assert.equal(lostMachinesHint('pg', { machines }), undefined)
})

test('the summary says when a machine has fallen back to a previous version', () => {
  const summaryWith = (root: string) =>
    summaryOf({ root: 'new', count: 1, machines: [{ ...silent, state: 'running', root }] })
  assert.equal(summaryWith('new'), '1 of 1 machine runs it')
  assert.equal(summaryWith('old'), '1 of 1 machine runs it, 1 with a previous version')
})
