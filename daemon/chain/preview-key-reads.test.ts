import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { isPreviewKey, may } from '../../registry-contract/names/rights.ts'
import { Team, type TeamEvent } from '../../registry-contract/names/team.ts'
import type { TeamChange } from '../../registry-contract/names/team-change.ts'
import { eventsForKeys, isWithoutMembers } from './preview-key-reads.ts'

test('a key for previews gets the events that prove its rights, and no name or other member', () => {
  const changed = (change: TeamChange, by: string): TeamEvent => ({ kind: 'changed', change, by, block: 1 })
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
  const shown = eventsForKeys(events, ['ci'], () => ['signer'])
  assert.doesNotMatch(JSON.stringify(shown), /Founder|Maker|Signer|olleague|office|deploy/)
  const [team, shop] = [new Team(shown), { label: 'shop', owner: 'maker' }]
  assert.ok(may(team, 'ci', 'publish-previews', shop, 0) && may(team, 'signer', 'publish', shop, 0))
})

test('a key for previews learns the rights of the device that created it, and no name or other device', () => {
  const changed = (change: TeamChange, by: string): TeamEvent => ({ kind: 'changed', change, by, block: 1 })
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
  const shown = eventsForKeys(events, ['ci'], () => [])
  assert.doesNotMatch(JSON.stringify(shown), /Maker|Phone|ablet/)
  assert.ok(may(new Team(shown), 'ci', 'publish-previews', { label: 'shop', owner: 'maker' }, 0))
})

test('a key for previews reads neither the contract of the members nor whole blocks', () => {
  const addresses = { builtIn: { members: '0xaa' } } as Addresses
  const rows: [string, unknown, boolean][] = [
    ['eth_call', { to: '0xbb' }, true],
    ['eth_call', { to: '0xAA' }, false],
    ['eth_getLogs', { address: ['0xbb'] }, true],
    ['eth_getLogs', { address: ['0xbb', '0xaa'] }, false],
    ['eth_getLogs', { address: [] }, false],
    ['eth_getLogs', {}, false],
    ['eth_getProof', '0xaa', false],
    ['eth_getBlockByHash', '0x01', false],
    ['inxt_newestTransactions', {}, false],
  ]
  for (const [method, first, expected] of rows)
    assert.equal(isWithoutMembers({ id: 1, method, params: [first] }, addresses), expected, method)
})
