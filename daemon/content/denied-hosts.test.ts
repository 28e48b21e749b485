import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runToEnd } from '../../base/work-in-steps.ts'
import { DenyList } from '../../content/deny/deny-list.ts'
import { noSite } from '../../registry-contract/names/domain-claims.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { DenyListEnforcer } from '../../services/content/enforce-deny-list.ts'
import { createServedDomains } from '../../services/domains/served-domains.ts'

const root = 'bafybeihrw75yfhdx5qsqgesdnxejtjybscwuclpusvxkuttep6h7pkgmze'
const host = 'blog.example.com'

/** The site `shop` belongs to Ann, and Bob is in her team. `owner` has the zone of example.com. */
async function edgeWith(rules: string, owner = 'ann') {
  const name = { label: 'shop', owner: 'ann' }
  const registry = { claims: () => [], names: () => [name], labelOf: () => undefined }
  const network = {
    follower: { registry },
    name: () => name,
    rootOf: () => root,
    named: { referencesTo: () => 1 },
    team: () => ({ rosterOf: (account: string) => (account === 'stranger' ? undefined : 'team') }),
    onChain() {},
  }
  const enforcer = new DenyListEnforcer({ settings: { 'edge.suffix': 'inxt' } } as never, network as never)
  const domains = createServedDomains({ registry } as never)
  domains.change([
    { domain: 'example.com', after: { claim: { owner, site: noSite }, delegation: {} } } as never,
  ])
  enforcer.followHosts(domains)
  const showAt = (at: string) => domains.setSites('example.com', new Map([[parseName(at), 'shop']]))
  showAt(host)
  const list = new DenyList()
  runToEnd(list.add(rules, 'test.deny'))
  await enforcer.apply(list)
  const { denied } = enforcer
  const refuses = (at: string): boolean =>
    denied.sites().has('shop') ||
    denied.refusesRequest('shop', root, ['v.txt']) ||
    denied.refusesHost('shop', at, ['v.txt'])
  return { enforcer, denied, showAt, refuses }
}

for (const rule of [host, `/ipns/${host}/v.txt`]) {
  for (const owner of ['ann', 'bob'])
    test(`${rule} follows the SITE records of ${owner}`, async t => {
      const { enforcer, denied, showAt, refuses } = await edgeWith(rule, owner)
      const dropResponses = t.mock.fn()
      enforcer.onChange(dropResponses)
      assert.ok(enforcer.hasDeniedHost('shop') || denied.hasPartOf('shop'))
      showAt('other.example.com')
      assert.equal(refuses('shop.inxt'), false)
      showAt(host)
      assert.deepEqual(
        [refuses(host), refuses('shop.inxt'), dropResponses.mock.callCount()],
        [true, rule !== host, 2],
      )
      assert.equal(denied.sites().size, 0, 'a record must not delete a site')
    })

  for (const [owner, record] of [
    ['stranger', host],
    ['ann', '*.example.com'],
  ] as const)
    test(`${rule} affects only that host if ${owner} has the record ${record}`, async () => {
      const { denied, showAt, refuses } = await edgeWith(rule, owner)
      showAt(record)
      assert.deepEqual([refuses(host), refuses('shop.inxt'), denied.hasPartOf('shop')], [true, false, false])
    })
}

test('an exception for a site overrides the rule for its host', async () => {
  const { refuses } = await edgeWith(`${host}\n!shop.inxt`)
  assert.equal(refuses(host), false)
})
