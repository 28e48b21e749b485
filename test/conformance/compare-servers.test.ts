// Our responses beside those of NSD, Knot, BIND and PowerDNS. Every difference needs a documented reason.

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { type NormalizedResponse, queryAll, questions, unexplainedDifferences } from './compare-servers.ts'
import { type Lab, openLab, peerAddresses, startPeers } from './lab.ts'
import { subjectAddresses } from './lab-zones.ts'
import { labMissing } from './tools.ts'

describe('compared with other servers', { skip: labMissing() }, () => {
  const stack = new AsyncDisposableStack()
  let lab: Lab
  let ours: readonly NormalizedResponse[]
  before(async () => {
    lab = await openLab(stack)
    await startPeers(lab)
    ours = await queryAll(lab.namespace, subjectAddresses[0])
  })
  after(() => stack.disposeAsync())

  test('some 300 queries are sent', () => assert.ok(questions.length >= 300, `${questions.length}`))
  for (const [peer, address] of Object.entries(peerAddresses)) {
    test(`every difference from ${peer} has a reason`, async () => {
      const unexplained = unexplainedDifferences(peer, ours, await queryAll(lab.namespace, address))
      assert.equal(unexplained.length, 0, unexplained.join('\n'))
    })
  }
})
