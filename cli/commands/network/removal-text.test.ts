import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KnownSecrets } from '../../../client/team/known-secrets.ts'
import { needsConsent } from '../../../client/team/removal-requests.ts'
import type { RemovalPlan } from '../../../client/team/remove-member.ts'
import { servicesBy } from '../../../features/discovery/client/signed-services.ts'
import { recordText } from '../../../features/discovery/service/record-text.ts'
import {
  owner,
  signedRegistration,
  stranger,
} from '../../../features/discovery/service/testing-registrations.ts'
import { removalLines } from './removal-text.ts'

const plan: RemovalPlan = {
  member: { name: 'ben', role: 'publisher' } as RemovalPlan['member'],
  keys: [],
  deployKeys: [],
  dnsKeys: [],
  limitedKeys: [],
  accounts: [],
  linkedDevices: [],
  signedDomains: [],
  unreadDomains: [],
  expiringZones: [],
  liveVersions: [],
  followedKeys: [],
  sites: [],
  writableSites: [],
}
const removal = { ...plan, services: [], unreadSites: [] }

test('a removal names a zone file and a service that would end, and asks even if the keys are kept', () => {
  assert.equal(needsConsent(removal, {}), false)
  for (const [ending, line] of [
    [{ expiringZones: [{ name: 'corp.example', endsAtS: 2e9 }] }, /ben signed .*corp\.example.* 2033-05-1/],
    [{ services: ['"demo" of lab.mysite'] }, /services end.*"demo" of lab\.mysite/],
    [{ unreadDomains: ['corp.example'] }, /records of corp\.example/],
    [{ unreadSites: ['shop'] }, /services of shop/],
  ] as const) {
    assert.match(removalLines({ ...removal, ...ending }, {}).join('\n'), line)
    assert.equal(needsConsent({ ...removal, ...ending }, { keepsKeys: true }), true)
  }
})

test('the removal of an edge asks if it may end keys that could not be listed', () => {
  const edge = { ...removal, member: { ...plan.member, role: 'edge' as const } }
  assert.equal(needsConsent(edge, {}), false)
  assert.equal(needsConsent({ ...edge, unreadDomains: ['corp.example'] }, {}), true)
})

test('a removal says that previews and earlier versions go offline, even if the keys are kept', () => {
  for (const keepsKeys of [false, true])
    assert.match(
      removalLines(removal, { keepsKeys }).join('\n'),
      /Previews and earlier versions that ben .* offline/,
    )
})

test('a removal lists the secrets that stay valid, and how to replace each', () => {
  const textWith = (knownSecrets: KnownSecrets) => {
    const known = { ...removal, knownSecrets }
    return removalLines(known, {}).slice(removalLines(removal, {}).length).join('\n')
  }
  const none = { secrets: [], signedDomains: [], recoveryKeys: [], unread: [] }
  assert.equal(textWith(none), '')
  for (const [some, text] of [
    [{ signedDomains: ['corp.example'] }, /DNSSEC keys of corp\.example.*--roll ksk/],
    [{ recoveryKeys: [{ id: 'one', name: 'cdn.example.net' }] }, /cdn\.example\.net.*key one --replace/],
    [{ unread: ['shop'] }, /No edge has listed the secrets or keys of shop/],
    [{ recoveryKeys: undefined }, /unknown whether ben has a recovery key/],
    [{ secrets: [{ site: 'shop', key: 'TOKEN' }] }, /shop \(TOKEN\).*inxt secret set/],
  ] as const)
    assert.match(textWith({ ...none, ...some }), text)
})

test('only services admitted by the removed member stop', async () => {
  const records = [await signedRegistration(), await signedRegistration({ name: 'other' }, { by: stranger })]
  assert.deepEqual(servicesBy([owner.address], records.map(recordText)), ['"demo" of lab.mysite'])
})
