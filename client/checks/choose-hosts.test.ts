import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { OpenChain } from '../wallet/chain-access.ts'
import { claimWithHosts, targetsOf } from './choose-hosts.ts'

test('the hosts of a domain come from its SITE records, and every site gets a visit', async () => {
  const domain = 'shop.example'
  const setOf = (name: string, data: string) => ({ name, type: 'SITE', entries: [{ ttlS: 60, data }] })
  const many = Array.from({ length: 20 }, (_, i) => setOf(`h${i}`, 'first'))
  const sets = [setOf('*.tenants', 'wild'), ...many, setOf('last', 'second')]
  const claimed = { claim: { name: domain } as never, label: undefined }
  const claims = [await claimWithHosts({} as OpenChain, claimed, sets)]
  const targets = targetsOf({ domain, claims })
  assert.equal(targets.length, 8)
  assert.deepEqual(
    targets.slice(0, 4).map(({ host, site }) => `${host} ${site ?? 'if at an edge'}`),
    [`${domain} if at an edge`, `www.${domain} if at an edge`, `h0.${domain} first`, `last.${domain} second`],
  )
  assert.deepEqual(targetsOf({ domain, claims }, `a.tenants.${domain}`), [{ host: `a.tenants.${domain}` }])
})
