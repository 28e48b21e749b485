import assert from 'node:assert/strict'
import { test } from 'node:test'
import { noSite } from '../../registry-contract/names/domain-claims.ts'
import { removeImpliedRecords } from '../../resolver/changes/implied-records.ts'
import { adding, edited, logWith } from '../../resolver/changes/testing-changes.ts'
import { dnsChangesOf } from './domain-history.ts'

test('the history of a zone without a site says nothing of implied records', async () => {
  const log = await edited(await logWith(), draft => {
    adding('mail A 192.0.2.1')(draft)
    removeImpliedRecords(draft)
  })
  const lastFor = (site: string) => dnsChangesOf(log, { site }, 1)[0]!.difference
  assert.deepEqual(lastFor(noSite), ['+ mail 60 A 192.0.2.1'])
  assert.ok(lastFor('0x1').includes('- www SITE ; implied'))
})
