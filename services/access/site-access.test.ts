import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { Team } from '../../registry-contract/names/team.ts'
import {
  allScopes,
  formatScopes,
  generationKey,
  scopesKey,
} from '../../registry-contract/signed/access-rules.ts'
import { SiteAccess } from './site-access.ts'

function createWorld(restored: ReturnType<SiteAccess['known']> = []) {
  const texts = new Map<string, string>()
  const state = { publishers: ['owner', 'key'] as [string, string], isDown: false, reads: 0, height: 1 }
  const answer = async (text: string): Promise<string> => {
    if (state.isDown) throw new Fault('chain/unreachable', 'no endpoint answers')
    return text
  }
  const access = new SiteAccess({
    restored,
    network: '1:0x',
    height: () => state.height,
    nameOf: () => ({ owner: state.publishers[0], delegate: state.publishers[1] }),
    team: () => new Team(),
    date: Date.now,
    records: {
      read(_, key) {
        state.reads++
        return answer(texts.get(key) ?? '')
      },
      version: () => answer([...texts].join()),
    },
  })
  const scopesOf = async (account: string): Promise<string[]> => {
    const actions = allScopes.map(scope => (scope === 'secrets' ? 'secretNames' : scope))
    const checks = await Promise.allSettled(actions.map(action => access.require(account, action, 'shop')))
    return allScopes.filter((_, i) => checks[i]!.status === 'fulfilled')
  }
  return { texts, state, access, scopesOf }
}

test('a deploy key has the scopes of its record, and all of them without a record', async () => {
  const { texts, state, access, scopesOf } = createWorld()
  assert.deepEqual([await scopesOf('owner'), await scopesOf('stranger'), state.reads], [allScopes, [], 0])
  assert.deepEqual(await scopesOf('key'), allScopes)
  const mayUseValues = await access.require('key', 'values', 'shop')
  for (const scopes of [[], ['logs', 'command']] as const) {
    texts.set(scopesKey('key'), formatScopes(scopes))
    await access.refresh()
    assert.deepEqual([await scopesOf('key'), mayUseValues()], [scopes, false])
  }
  const mayReadLogs = await access.require('key', 'logs', 'shop')
  state.publishers = ['owner', 'next key']
  assert.equal(mayReadLogs(), false)
})

test('a deploy key with the scope secrets may choose trusted edges, but change no secret', async () => {
  const { texts, access } = createWorld()
  texts.set(scopesKey('key'), formatScopes(['logs']))
  await assert.rejects(access.require('key', 'trust', 'shop'), /lacks the scope "secrets"/)
  texts.set(scopesKey('key'), formatScopes(['secrets']))
  await access.refresh()
  assert.ok((await access.require('key', 'trust', 'shop'))())
  await assert.rejects(access.require('key', 'secrets', 'shop'), /cannot change the secrets/)
})

test('only a private network takes an upload for a free name, and only from those who may register it', async () => {
  const team = new Team()
  for (const account of ['ada', 'bob'])
    team.apply({ block: 0, kind: 'joined', account, name: account, isEdge: false, invitation: undefined })
  team.apply({ block: 0, kind: 'changed', by: 'ada', change: { kind: 'founded', administrators: ['ada'] } })
  const records = { read: async () => '', version: async () => '' }
  const options = { network: '1:0x', nameOf: () => undefined, team: () => team, date: Date.now, records }
  const ask = (key: string, isPrivate = true, isUpload = true) =>
    new SiteAccess({ ...options, isPrivate }).require(key, 'publish', 'new', { isUpload })
  for (const key of ['ada', 'bob']) assert.ok((await ask(key))())
  for (const refused of [() => ask('stranger'), () => ask('ada', false), () => ask('ada', true, false)])
    await assert.rejects(refused, { code: 'name/invalid' })
})

test('a revocation ends earlier passwords, also in open connections', async () => {
  const { texts, state, access } = createWorld()
  const [first, second] = [await access.watchGeneration('shop', 0), await access.watchGeneration('shop', 1)]
  assert.equal(first(), true)
  texts.set(generationKey, '1')
  await access.refresh()
  assert.deepEqual([first(), second()], [false, true])
  const { reads } = state
  await access.refresh()
  assert.equal(state.reads, reads, 'nothing is read while no record changes')
})

test('without the chain, known rules stay and unknown ones permit nothing', async () => {
  const { state, access } = createWorld()
  const isValid = await access.watchGeneration('shop', 0)
  state.isDown = true
  await assert.rejects(access.refresh(), { code: 'chain/unreachable' })
  assert.equal(isValid(), true)
  await assert.rejects(access.require('key', 'logs', 'shop'), /cannot read the access rules of shop/)
})

test('a block is confirmed only when its rules are in force', async () => {
  const { texts, state, access } = createWorld()
  assert.equal(access.height, 1)
  const mayReadLogs = await access.require('key', 'logs', 'shop')
  await access.refresh()
  texts.set(scopesKey('key'), formatScopes([]))
  state.height = 2
  assert.deepEqual([access.height, mayReadLogs()], [1, true])
  await access.refresh()
  assert.deepEqual([access.height, mayReadLogs()], [2, false])
})

test('after a restart, earlier rules apply only until the chain answers', async () => {
  const earlier = createWorld()
  await earlier.access.watchGeneration('shop', 0)
  const restart = () => {
    const world = createWorld(earlier.access.known())
    world.texts.set(generationKey, '1')
    return world
  }
  assert.equal((await restart().access.watchGeneration('shop', 0))(), false)
  const { state, access } = restart()
  state.isDown = true
  const isValid = await access.watchGeneration('shop', 0)
  assert.equal(isValid(), true)
  state.isDown = false
  await access.refresh()
  assert.equal(isValid(), false)
})
