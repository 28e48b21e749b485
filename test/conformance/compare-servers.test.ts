// Our responses beside those of NSD, Knot, BIND and PowerDNS. Every difference needs a documented reason.

import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { projectRoot } from '../harness/processes.ts'
import { type Comparison, compare, type NormalizedResponse, queryAll, questions } from './compare-servers.ts'
import { type Lab, openLab, peerAddresses, startPeers } from './lab.ts'
import { subjectAddresses } from './lab-zones.ts'
import { pageText } from './page-text.ts'
import { labMissing } from './tools.ts'

describe('compared with other servers', { skip: labMissing() }, () => {
  const stack = new AsyncDisposableStack()
  let lab: Lab
  let ours: readonly NormalizedResponse[]
  const comparisons = new Map<string, Comparison>()
  before(async () => {
    lab = await openLab(stack)
    await startPeers(lab)
    ours = await queryAll(lab.namespace, subjectAddresses[0])
  })
  after(() => stack.disposeAsync())

  test('some 300 queries are sent', () => assert.ok(questions.length >= 300, `${questions.length}`))
  for (const [peer, address] of Object.entries(peerAddresses)) {
    test(`every difference from ${peer} has a reason`, async () => {
      const comparison = compare(peer, ours, await queryAll(lab.namespace, address))
      comparisons.set(peer, comparison)
      const { unexplained } = comparison
      assert.equal(unexplained.length, 0, unexplained.join('\n'))
    })
  }
  test('docs/internals/conformance.md shows these results (INXT_WRITE=conformance writes it)', () => {
    const page = join(projectRoot, 'docs', 'internals', 'conformance.md')
    const text = pageText(comparisons)
    if (process.env['INXT_WRITE'] === 'conformance') writeFileSync(page, text)
    assert.equal(readFileSync(page, 'utf8'), text)
  })
})
