import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Addresses } from '../deployment/contract-addresses.ts'
import { domainHash } from '../names/domain-claims.ts'
import { eventsAboutDomain } from '../names/events-about-domain.ts'
import { Team, type TeamEvent } from '../names/team.ts'
import { readTeam, type TeamEvents } from './read-team.ts'

const ada = `0x${'a'.repeat(40)}`
const addresses = { builtIn: {}, contracts: {} } as Addresses
const nodeOf = (label: string): string => `0x${Buffer.from(label).toString('hex').padEnd(64, '0')}`
const site = (label: string): TeamEvent => ({
  kind: 'acquired',
  site: nodeOf(label),
  label,
  account: ada,
  block: 1,
})

/** Returns a reader whose edge gives these answers in turn, and the hashes that it has named as known. */
function edgeWith(...answers: TeamEvents[]) {
  const known: unknown[] = []
  const request = async (_: string, params: readonly unknown[]) => {
    known.push(params[1])
    return { result: answers.shift() }
  }
  const rpc = { request, call: () => assert.fail('no call is needed') }
  return { known, labels: async (domain?: string) => (await readTeam(rpc, addresses, [], domain))!.labels() }
}

test('a team is downloaded once, and again if its blocks were replaced', async () => {
  const { known, labels } = edgeWith(
    { from: 0, hash: 'first', events: [site('a')] },
    { from: 2, hash: 'first', events: [] },
    { from: 2, hash: 'second', events: [site('b')] },
    { from: 0, hash: 'other', events: [site('c')] },
  )
  for (const expected of [['a'], ['a'], ['a', 'b'], ['c']]) assert.deepEqual(await labels(), expected)
  assert.deepEqual(known, [null, 'first', 'first', 'second'])
})

test('the part for a domain or for a limited member is never taken for the whole team', async () => {
  const part = { from: 0, hash: 'first', events: [] }
  const { known, labels } = edgeWith(part, { ...part, ownDomains: [] }, part)
  await labels('shop.example')
  await labels()
  await labels()
  assert.deepEqual(known, [null, null, null])
})

test('the part for a domain has its claim, those above and below it, and their sites', () => {
  const claimOf = (name: string) => ({ domain: domainHash(name)!, owner: ada, by: ada })
  const list = (kind: 'domainsAdded' | 'domainsRemoved', ...domains: string[]): TeamEvent => ({
    kind: 'changed',
    change: { kind, domains },
    by: ada,
    block: 2,
  })
  const events: TeamEvent[] = [
    { kind: 'joined', account: ada, name: 'ada', block: 0 },
    { kind: 'changed', change: { kind: 'founded', administrators: [ada] }, by: ada, block: 0 },
    ...['old', 'shop', 'other'].map(site),
    list('domainsAdded', 'corp.example', 'a.shop.corp.example', 'b.shop.corp.example', 'myshop.corp.example'),
    list('domainsRemoved', 'b.shop.corp.example'),
    {
      kind: 'claimed',
      name: 'shop.corp.example',
      site: nodeOf('old'),
      claim: claimOf('shop.corp.example'),
      block: 3,
    },
    { kind: 'moved', site: nodeOf('shop'), claim: claimOf('shop.corp.example'), block: 4 },
    {
      kind: 'claimed',
      name: 'other.example',
      site: nodeOf('other'),
      claim: claimOf('other.example'),
      block: 5,
    },
  ]
  const [whole, part] = [new Team(events), new Team(eventsAboutDomain(events, 'shop.corp.example'))]
  const related = ['a.shop.corp.example', 'corp.example', 'shop.corp.example']
  assert.deepEqual(
    part.claims(),
    related.map(name => whole.claims().find(claim => claim.name === name)),
  )
  assert.deepEqual(part.labels(), ['old', 'shop'])
  assert.deepEqual(part.rosterOf()!.members(), whole.rosterOf()!.members())
})
