import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../../base/fault.ts'
import { encodeRecord } from '../../../overlay/records/record.ts'
import { foldCase, parseName } from '../../../resolver/wire/name.ts'
import { owner, signedRegistration, stranger } from '../service/testing-registrations.ts'
import { createSiteServices } from './site-services.ts'

const site = foldCase(parseName('mysite.inxt'))
const type = parseName('_http._tcp.lab.mysite.inxt')

test('only services that the proven owner admitted are answered', async () => {
  let records = [
    await signedRegistration({ name: 'demo' }),
    await signedRegistration({ name: 'forged' }, { by: stranger }),
  ]
  let clock = 10_000
  const services = createSiteServices({
    request: async () => {
      if (records.length === 0) throw new Fault('net/unreachable', 'no edge answers')
      return records.map(encodeRecord)
    },
    now: () => clock,
    wallNow: () => 1000,
  })
  const found = (): number => {
    const set = services.service('mysite', site, type)?.rrset(12)
    return set !== undefined && 'data' in set ? set.data.length : 0
  }
  await services.load('mysite', [owner.address])
  assert.equal(found(), 1)
  records = []
  clock += 2000
  await services.load('mysite', [owner.address])
  assert.equal(found(), 1, 'earlier services stay while no edge answers')
  clock += 100_000
  await assert.rejects(services.load('mysite', [owner.address]), { code: 'chain/unreachable' })
})
