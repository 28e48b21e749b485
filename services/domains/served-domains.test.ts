import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ClaimEntry, noSite } from '../../registry-contract/names/domain-claims.ts'
import type { ConfirmedClaim } from '../../resolver/delegation/claim-monitor.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { defaultTtls } from '../../resolver/zone/suffix-zone.ts'
import { createUnavailableZone } from '../../resolver/zone/zone.ts'
import { createServedDomains } from './served-domains.ts'

const delegation = { kind: 'delegated', hosts: [], ttlS: 60, ds: [] } as const

function setUp() {
  const served = createServedDomains({
    registry: { labelOf: site => (site === noSite ? undefined : site) },
    names: { site: () => undefined, serial: () => 1 },
    ttls: defaultTtls,
  })
  const add = (name: string, site = noSite): ConfirmedClaim<ClaimEntry> => {
    const claim = { domain: '0x', name, owner: '0xme', site, token: '', isAdded: true } as const
    const after = { claim, delegation, clearAt: 0 }
    served.change([{ domain: name, before: undefined, after }])
    return after
  }
  return { served, add }
}

test('only a host with a SITE record gets a site and a certificate in an added domain', () => {
  const { served, add } = setUp()
  add('example.com')
  served.setSites('example.com', new Map([[parseName('app.example.com'), 'app']]))
  const hosts = ['example.com', 'www.example.com', 'app.example.com']
  assert.deepEqual(hosts.map(served.announces), [false, false, true])
  assert.deepEqual(hosts.map(served.labelOf), [undefined, undefined, 'app'])
})

test('the hosts of an added subdomain stay with the parent until it has a zone', () => {
  const { served, add } = setUp()
  const host = 'app.example.com'
  add('example.com')
  served.setSites('example.com', new Map([[parseName(host), 'app']]))
  add(host)
  const state = () => [served.labelOf(host), served.announces(host), served.sitesByDomain().has(host)]
  assert.deepEqual(state(), ['app', true, false])
  let changes = 0
  served.onLabelsChange(() => changes++)
  served.setSites(host, new Map())
  assert.deepEqual([state(), changes], [[undefined, false, true], 1])
})

test('news from the parent of one domain concern no other', () => {
  const { served, add } = setUp()
  const before = add('example.com', 'shop')
  const heard: string[] = []
  served.onChange(() => heard.push('all'))
  served.onDelegationChange(domain => heard.push(domain))
  const own = [] as const
  const zones = served.zones(own)
  const after = { ...before, delegation: { ...delegation, ttlS: 300 } }
  served.change([{ domain: 'example.com', before, after }])
  assert.notEqual(served.zones(own)[0], zones[0])
  served.change([{ domain: 'example.com', before: after, after: undefined }])
  assert.deepEqual(heard, ['example.com', 'all'])
})

test('a DS record is called wrong only when the edge has the zone', () => {
  const { served, add } = setUp()
  const domain = 'example.com'
  const securityFor = (site: string) => {
    const confirmed = { ...add(domain, site), delegation: { ...delegation, ds: [new Uint8Array(36)] } }
    return served.securityOf({ domain, confirmed, result: undefined, resultKind: undefined, checkedAt: 0 })
  }
  assert.deepEqual([noSite, 'shop'].map(securityFor), ['unclear', 'bogus'])
  served.readSyncFrom(() => true)
  assert.deepEqual([noSite, 'shop'].map(securityFor), ['unclear', 'unclear'])
  served.readSyncFrom(() => false)
  served.zones([createUnavailableZone(parseName(domain))])
  assert.deepEqual([noSite, 'shop'].map(securityFor), ['unclear', 'unclear'])
})

test('only the hosts that lead to the edges are ordered ahead', () => {
  const { served, add } = setUp()
  const domain = 'example.com'
  const before = add(domain, 'shop')
  assert.deepEqual(served.delegatedHostsOf(domain), [domain, `www.${domain}`])
  // The domain itself has the address of another server.
  served.setSites(domain, new Map(['app', 'www'].map(name => [parseName(`${name}.${domain}`), 'shop'])))
  assert.deepEqual(served.delegatedHostsOf(domain), [`www.${domain}`, `app.${domain}`])
  const after = {
    ...before,
    delegation: { ...delegation, pending: { kind: 'elsewhere', hosts: [] } },
  } as const
  served.change([{ domain, before, after }])
  assert.deepEqual([served.delegatedHostsOf(domain), served.delegatedHostsOf('example.org')], [[], []])
})
