import assert from 'node:assert/strict'
import { test } from 'node:test'
import { domainHash } from '../../registry-contract/names/domain-claims.ts'
import { hasEverHeld } from '../../registry-contract/names/domain-rights.ts'
import { isPreviewKey, may } from '../../registry-contract/names/rights.ts'
import { Team, type TeamEvent } from '../../registry-contract/names/team.ts'
import type { TeamChange } from '../../registry-contract/names/team-change.ts'
import { type DomainKey, viewOfKeys } from '../access/caller-view.ts'
import { eventsInView, withoutMembers } from './visible-events.ts'

const changed = (change: TeamChange, by: string): TeamEvent => ({ kind: 'changed', change, by, block: 1 })
const viewOf = (events: TeamEvent[], ...keys: (string | DomainKey)[]) =>
  viewOfKeys(new Team(events), keys, () => ['deployer'])

function eventsForPreviews(events: TeamEvent[], key: string, signers: string[]): TeamEvent[] {
  const view = viewOf(events, key)!
  return withoutMembers(eventsInView(events, view), view, () => signers)
}

const [ada, gus] = [`0x${'a'.repeat(40)}`, `0x${'b'.repeat(40)}`]
const [shopNode, secretNode] = [`0x${'1'.repeat(64)}`, `0x${'5ec2e7'.padEnd(64, '0')}`]

function claimed(name: string, site: string): TeamEvent {
  return { kind: 'claimed', name, site, claim: { domain: domainHash(name)!, owner: ada, by: ada }, block: 1 }
}

function key(account: string, sites: 'all' | string[], by: string, domains: string[] = []): TeamEvent {
  return changed({ kind: 'key', account, name: account, sites, domains, scopes: ['dns'] }, by)
}

const twoSites: TeamEvent[] = [
  { kind: 'joined', account: ada, name: 'ada', block: 0 },
  changed({ kind: 'founded', administrators: [ada] }, ada),
  changed({ kind: 'invited', key: 'for gus', role: 'publisher', sites: ['shop'] }, ada),
  changed({ kind: 'invited', key: 'for both', role: 'viewer', sites: ['shop', 'secret'] }, ada),
  { kind: 'opened', key: 'for an edge', by: ada, block: 1 },
  { kind: 'joined', account: gus, name: 'gus', invitation: 'for gus', block: 1 },
  { kind: 'acquired', site: shopNode, label: 'shop', account: ada, block: 1 },
  { kind: 'acquired', site: secretNode, label: 'secret', account: ada, block: 1 },
  claimed('shop.corp.test', shopNode),
  claimed('corp.test', secretNode),
  claimed('secret.test', secretNode),
  changed({ kind: 'domainsAdded', domains: ['secret.test', 'corp.test'] }, ada),
  key('secret-key', ['secret'], ada),
  changed({ kind: 'revoked', account: 'secret-key' }, ada),
  key('shared', ['shop', 'secret'], ada),
  key('general', 'all', ada),
  key('greedy', [], gus, ['corp.test']),
  { kind: 'delegated', site: shopNode, account: 'deployer', by: ada, block: 1 },
  changed({ kind: 'deviceLinkCreated', key: 'link', member: gus }, gus),
]

test('each kind of key sees its own sites and domains, and at most those of its sponsor', () => {
  const seenBy = (...keys: (string | DomainKey)[]): string => {
    const view = viewOf(twoSites, ...keys)
    return view === undefined ? 'everything' : [...view.sites, ...view.domains].join(' ')
  }
  for (const one of [gus, 'for gus', 'link', 'deployer'])
    assert.equal(seenBy(one), 'shop shop.corp.test', one)
  for (const one of [ada, 'general', 'for an edge']) assert.equal(seenBy(gus, one), 'everything', one)
  assert.equal(seenBy('greedy'), '')
  assert.equal(seenBy({ id: '', owner: ada, domain: 'corp.test' }), 'corp.test')
})

test('a member of one site gets its rights and the claim above its domain, and nothing of another site', () => {
  const shown = eventsInView(twoSites, viewOf(twoSites, gus)!)
  assert.doesNotMatch(JSON.stringify(shown), /secret|5ec2e7/)
  const team = new Team(shown, ['shop.corp.test'])
  assert.ok(may(team, gus, 'publish', { label: 'shop', owner: ada }, 0))
  assert.deepEqual(
    team.claims().map(({ name, site, isAdded }) => [name, team.labelOf(site), isAdded]),
    [
      ['corp.test', undefined, true],
      ['shop.corp.test', 'shop', undefined],
    ],
  )
  assert.equal(team.readableClaims().length, 1)
})

test('a domain that has moved keeps the signers of its records, and hides its former site', () => {
  const events = [...twoSites, key('former', ['secret'], ada), claimed('corp.test', shopNode)]
  const team = new Team(eventsInView(events, viewOf(events, gus)!))
  assert.ok(hasEverHeld(team, 'former', team.claims()[0]!))
  assert.deepEqual([team.labels(), team.people.key('former')!.sites], [['shop'], []])
})

test('the claim of a top-level domain does not list the domains below it', () => {
  const events = [...twoSites, claimed('test', shopNode)]
  assert.doesNotMatch(JSON.stringify(eventsInView(events, viewOf(events, gus)!)), /secret/)
})

test('a key for previews gets the events that prove its rights, and no name or other member', () => {
  const key = { kind: 'key' as const, sites: ['shop'], domains: [] }
  const events: TeamEvent[] = [
    { kind: 'joined', account: 'founder', name: 'Founder', block: 0 },
    changed({ kind: 'founded', administrators: ['founder'] }, 'founder'),
    changed({ kind: 'invited', key: 'invitation', role: 'publisher', sites: [] }, 'founder'),
    { kind: 'joined', account: 'maker', name: 'Maker', invitation: 'invitation', block: 1 },
    { kind: 'joined', account: 'colleague', name: 'Colleague', block: 1 },
    { kind: 'joined', account: 'signer', name: 'Signer', block: 1 },
    { kind: 'acquired', site: 'node1', label: 'shop', account: 'maker', block: 1 },
    { kind: 'acquired', site: 'node2', label: 'office', account: 'colleague', block: 1 },
    changed({ ...key, account: 'ci', name: 'ci', scopes: ['publish-previews'] }, 'maker'),
    changed({ ...key, account: 'deploy', name: 'deploy', scopes: ['publish', 'previews'] }, 'maker'),
  ]
  const roster = new Team(events).people
  assert.deepEqual(
    ['ci', 'deploy', 'maker'].map(account => isPreviewKey(roster, account)),
    [true, false, false],
  )
  const shown = eventsForPreviews(events, 'ci', ['signer'])
  assert.doesNotMatch(JSON.stringify(shown), /Founder|Maker|Signer|olleague|office|deploy/)
  const [team, shop] = [new Team(shown), { label: 'shop', owner: 'maker' }]
  assert.ok(may(team, 'ci', 'publish-previews', shop, 0) && may(team, 'signer', 'publish', shop, 0))
})

test('a key for previews learns the rights of the device that created it, and no name or other device', () => {
  const link = (account: string, name: string): TeamEvent[] => [
    changed({ kind: 'deviceLinkCreated', key: `link of ${account}`, member: 'maker' }, 'maker'),
    changed({ kind: 'deviceAdded', account, key: `link of ${account}`, name, signature: '' }, account),
  ]
  const key = { kind: 'key' as const, account: 'ci', name: 'ci', sites: ['shop'], domains: [] }
  const events: TeamEvent[] = [
    { kind: 'joined', account: 'maker', name: 'Maker', block: 0 },
    changed({ kind: 'founded', administrators: ['maker'] }, 'maker'),
    ...link('phone', 'Phone'),
    ...link('tablet', 'Tablet'),
    changed({ ...key, scopes: ['publish-previews'] }, 'phone'),
  ]
  const shown = eventsForPreviews(events, 'ci', [])
  assert.doesNotMatch(JSON.stringify(shown), /Maker|Phone|ablet/)
  assert.ok(may(new Team(shown), 'ci', 'publish-previews', { label: 'shop', owner: 'maker' }, 0))
})
