// Operations of a member with named sites, whom edges show the domain above its own but not that domain's records.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { newestMethod } from '../../registry-contract/built-in/newest-transactions.ts'
import { type TeamEvents, teamMethod } from '../../registry-contract/io/read-team.ts'
import { sampleHosts } from '../checks/choose-hosts.ts'
import { domainsOf } from '../domains/domain-overview.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { findLateKeys } from './late-keys.ts'
import type { ListedMember } from './members.ts'
import { planRemoval } from './remove-member.ts'

const [ada, gus] = [`0x${'a'.repeat(40)}`, `0x${'b'.repeat(40)}`]
const team: TeamEvents = {
  from: 0,
  hash: undefined,
  ownDomains: [],
  events: [
    { kind: 'joined', account: ada, name: 'ada', block: 0 },
    { kind: 'changed', change: { kind: 'founded', administrators: [ada] }, by: ada, block: 0 },
    { kind: 'joined', account: gus, name: 'gus', block: 1 },
    { kind: 'changed', change: { kind: 'domainsAdded', domains: ['corp.test'] }, by: ada, block: 2 },
    { kind: 'removed', account: gus, by: gus, block: 3 },
  ],
}

async function request(method: string) {
  assert.ok([teamMethod, newestMethod].includes(method), `unexpected request ${method}`)
  return { result: method === teamMethod ? team : [] }
}
const addresses = { builtIn: {}, suffix: 'cdn.test', contracts: { NameRegistry: { address: ada } } }
const chain = { rpc: { request }, addresses, edges: [] } as unknown as OpenChain

test('a member who leaves is not told that the edges fail to answer for a domain of another site', async () => {
  const member = { account: gus, name: 'gus', sites: [] } as unknown as ListedMember
  const plan = await planRemoval(chain, member)
  assert.deepEqual(plan.unreadDomains, [])
  await findLateKeys(chain, plan, text => assert.fail(text))
})

test('a check of the network leaves out the domains of other sites', async () => {
  assert.deepEqual(await sampleHosts(chain, []), { sites: [], domains: [], domainCount: 0 })
})

test('an empty list of domains says that it may be incomplete', async () => {
  assert.deepEqual(await domainsOf(chain, gus), { domains: [], released: [], isPartial: true, warnings: [] })
})
