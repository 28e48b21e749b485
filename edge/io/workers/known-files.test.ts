import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { createMeter } from '../../../base/meter.ts'
import { createIngress } from '../../ingress.ts'
import { fieldValue } from '../../semantics/message.ts'
import { anyRequests, sent } from '../../transcripts/testing-requests.ts'
import { content, createTestIngress, request } from '../../transcripts/testing-sites.ts'
import { linkTo } from './testing-link.ts'

const inMemory = (cid: string) =>
  ({
    'cid-letters': Buffer.from('abcdefghijklmnopqrstuvwxyz'),
    'cid-style': Buffer.from('body { margin: 0 }'),
  })[cid]

test('a thread asks once a second for a host, and at once after a change', async () => {
  const site = { root: 'cid-root', sequence: 1 }
  const usual = { suffixes: ['inxt'], ownHosts: [], routes: {}, meter: createMeter() } as const
  const link = linkTo(
    createIngress({ ...usual, content: { ...content, inMemory }, sites: { find: () => site } }),
  )
  /** Returns how many of six requests for two files reached the main thread. */
  const asked = async (receivedAt: number): Promise<number> => {
    const before = link.answeredAlone.length
    for (let i = 0; i < 6; i++) {
      const target = `${i % 2 === 0 ? '/letters.txt' : '/style.css'}?visitor=${i}`
      const { fields } = await link.handler({ ...request({ target }), receivedAt })
      assert.equal(fieldValue(fields, 'x-inxt-site'), `welcome;sequence=${site.sequence}`)
    }
    return 6 - (link.answeredAlone.length - before)
  }
  assert.deepEqual([await asked(1000), await asked(1999), await asked(2000)], [2, 0, 1])
  link.changed()
  assert.equal(await asked(2000), 1, 'a change of another site leaves the files')
  site.sequence++
  link.changed()
  assert.equal(await asked(2000), 2)
})

test('a thread answers as the main thread does', async () => {
  const ingress = createTestIngress(createMeter(), { ...content, inMemory })
  const link = linkTo(ingress)
  const property = fc.asyncProperty(anyRequests, async all => {
    for (const one of all) assert.deepEqual(await sent(link.handler(one)), await sent(ingress(one)))
  })
  await fc.assert(property, { numRuns: 50, seed: 1 })
  const statuses = new Set(link.answeredAlone.map(({ status }) => status))
  assert.deepEqual(statuses, new Set([200, 304]))
})
