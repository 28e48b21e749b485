import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { test } from 'node:test'
import { peerApi } from '../../base/api/peers.ts'
import { fromHex } from '../../base/bytes.ts'
import {
  offerKey,
  proofField,
  proofHeaders,
  proofsMax,
  proofText,
  viewAsField,
  withdrawKeys,
} from '../../base/io/key-proofs.ts'
import { keyText, processKey } from '../../base/io/pinned/key-certificate.ts'
import type { Route } from '../../edge/dependencies.ts'
import { peerIdOf } from '../../overlay/peer-id.ts'
import { Team } from '../../registry-contract/names/team.ts'
import type { TeamChange } from '../../registry-contract/names/team-change.ts'
import { signerOfText, signText } from '../../registry-contract/signed/signed-text.ts'
import { keyAuthor } from '../../resolver/changes/change-key.ts'
import { type Caller, KeyCheck } from '../../services/access/key-check.ts'
import { domainApi } from '../../services/domains/api/domains.ts'
import { healthApi } from '../../services/health/api/health.ts'
import { TeamPrivacy, type TeamPrivacyOptions } from '../../services/privacy/team-privacy.ts'

const holder = keyText(processKey())
const text = proofText(holder)
let count = 0

function newKey() {
  const proof = signText(`0x${`${++count}`.padStart(64, '0')}`, text)
  return { proof, account: signerOfText(text, proof)! }
}

function callerWith(...proofs: string[]): Caller {
  return { client: '192.0.2.1', peer: peerIdOf(fromHex(holder)!), fields: [[proofField, proofs.join(',')]] }
}

function setUp() {
  const [team, ada] = [new Team(), newKey()]
  const roster = team.people
  const state = { now: 0, open: [] as string[], catchUp() {} }
  const change = (one: TeamChange) =>
    roster.apply({ kind: 'changed', change: one, by: ada.account, block: 1 })
  roster.apply({ kind: 'joined', account: ada.account, name: 'ada', block: 1 })
  change({ kind: 'founded', administrators: [ada.account] })
  const keys = new KeyCheck({
    roster: () => roster,
    team: () => team,
    isEdge: peer => peer === 'edge',
    delegatesOf: () => state.open,
    isOpenInvitation: async key => state.open.includes(key),
    refusalOfDomainKey: ({ id }) => (state.open.includes(id) ? undefined : 'revoked'),
    catchUp: async () => state.catchUp(),
    countSignature() {},
    now: () => state.now,
  })
  const outcome = async (...proofs: string[]) =>
    (await keys.refusalOf(callerWith(...proofs)))?.what ?? 'reads'
  return { roster, ada, state, change, keys, outcome }
}

test('each kind of key reads until it ends, and is then told why', async () => {
  const { roster, ada, state, change, outcome } = setUp()
  const [key, deployKey, invitation] = [newKey(), newKey(), newKey()]
  const { account: by } = ada
  change({
    kind: 'key',
    account: key.account,
    name: 'ci',
    sites: [],
    domains: [],
    scopes: ['purge'],
    untilAt: 5,
  })
  roster.apply({ kind: 'delegated', label: 'shop', account: deployKey.account, by, block: 1 })
  roster.apply({ kind: 'opened', key: invitation.account, by, block: 1 })
  state.open = [deployKey.account, invitation.account]
  for (const { proof } of [ada, key, deployKey, invitation]) assert.equal(await outcome(proof), 'reads')
  Object.assign(state, { now: 5, open: [] })
  assert.match(await outcome(key.proof), /the key ci expired/)
  assert.match(await outcome(deployKey.proof), /the deploy key of shop was revoked/)
  assert.match(await outcome(newKey().proof, invitation.proof), /is used up/)
  assert.equal(await outcome(invitation.proof, ada.proof), 'reads')
  state.open = [deployKey.account, invitation.account]
  roster.apply({ kind: 'removed', account: by, block: 2 })
  for (const { proof } of [ada, key, deployKey, invitation]) assert.match(await outcome(proof), /was removed/)
})

test('a proof counts only on the connection of its holder', async () => {
  const { ada, keys, outcome } = setUp()
  const other = peerIdOf(fromHex(keyText(generateKeyPairSync('ed25519').privateKey))!)
  assert.equal(await outcome(ada.proof), 'reads')
  for (const peer of [other, undefined])
    assert.ok(await keys.isUnauthenticated({ ...callerWith(ada.proof), peer }))
  assert.ok(!(await keys.isUnauthenticated({ client: '', fields: [], peer: 'edge' })))
  for (const proof of ['', '0x', ':::', `0x${'0'.repeat(130)}`, ','.repeat(proofsMax) + ada.proof])
    assert.match(await outcome(proof), /needs a key/)
})

test('a new edge is waited for, finishes its own departure, and then reads up to that block', async () => {
  const { roster, state, keys, outcome } = setUp()
  const { proof, account } = newKey()
  state.catchUp = () => roster.apply({ kind: 'joined', account, isEdge: true, block: 2 })
  assert.equal(await outcome(proof), 'reads')
  state.catchUp = () => {}
  roster.apply({ kind: 'removed', account, by: account, block: 7, at: 0 })
  assert.equal(await outcome(proof), 'reads')
  state.now = 120_000
  assert.equal((await keys.refusalOf(callerWith(proof)))?.lastBlock, 7)
})

test('the key of a domain does not read the records of another one', async () => {
  const { ada, state, keys, outcome } = setUp()
  const { by, sign } = keyAuthor(Uint8Array.of(1))
  const proofOf = async (signed: string) => `${await sign(signed)}:${by}:${ada.account}:a.test`
  const proof = await proofOf(text)
  assert.equal(await outcome(proof), 'revoked')
  state.open = [by]
  await keys.require(callerWith(proof), 'a.test')
  await assert.rejects(keys.require(callerWith(proof), 'b.test'), { code: 'access/denied' })
  assert.match(await outcome(await proofOf('another text')), /needs a key/)
})

test('a limited key gets only the logs of its domains, and a key for previews none', async () => {
  const { ada, change, keys } = setUp()
  const [ci, dns] = [newKey(), newKey()]
  const key = { kind: 'key' as const, sites: ['shop'], domains: ['a.test'] }
  change({ ...key, account: ci.account, name: 'ci', scopes: ['publish-previews'] })
  change({ ...key, account: dns.account, name: 'dns', scopes: ['dns'] })
  const privacy = new TeamPrivacy({ keys } as TeamPrivacyOptions)
  const outcome = (definition: Route['definition'], params: object, ...proofs: string[]): Promise<string> => {
    const { route } = privacy.guard({
      route: { definition, answer: async () => ({ status: 200, text: '' }) },
    })
    const request = { ...callerWith(...proofs), params } as Parameters<Route['answer']>[0]
    return route!.answer(request).then(
      () => 'reads',
      error => error.message,
    )
  }
  const [own, other] = [{ domain: 'a.test' }, { domain: 'b.test' }]
  for (const route of [domainApi.read, domainApi.excerpt, domainApi.proof, healthApi.ofDomain]) {
    assert.match(await outcome(route, own, ci.proof), /a key for previews may not read/)
    assert.equal(await outcome(route, own, dns.proof), 'reads')
    assert.equal(await outcome(route, other, dns.proof), 'the key dns has no right to b.test')
    assert.equal(await outcome(route, other, ci.proof, ada.proof), 'reads')
  }
  assert.match(await outcome(peerApi.copies, {}, dns.proof), /no right to the lists of all sites/)
  assert.match((await keys.refusalOfChain(callerWith(dns.proof)))!.what, /no right to the whole chain/)
  assert.equal(await keys.refusalOfChain(callerWith(ada.proof)), undefined)
})

test('a caller can ask for a narrower view, and never for a wider one', async () => {
  const { ada, change, keys } = setUp()
  const { account, proof } = newKey()
  change({ kind: 'key', account, name: 'ci', sites: ['shop'], domains: [], scopes: ['logs'] })
  const sitesOf = async (caller: Caller, reader: string) =>
    (await keys.viewOf({ ...caller, fields: [...caller.fields, [viewAsField, reader]] }))?.sites
  assert.deepEqual(await sitesOf(callerWith(ada.proof), account), new Set(['shop']))
  assert.deepEqual(await sitesOf(callerWith(proof), ada.account), new Set(['shop']))
  assert.deepEqual(await sitesOf(callerWith(), ada.account), new Set())
  const other = newKey().account
  change({ kind: 'key', account: other, name: 'blog', sites: ['blog'], domains: [], scopes: ['logs'] })
  assert.deepEqual(await sitesOf(callerWith(proof), other), new Set())
})

test('a process with many keys offers its first and its newest ones', async t => {
  t.after(() => withdrawKeys())
  withdrawKeys()
  for (let i = 0; i < 40; i++) offerKey(`${i}`, async () => `${i}`)
  const proofs = (await proofHeaders({ peerKey: holder }))[proofField]!.split(',')
  assert.deepEqual([proofs.length, proofs[0], proofs.at(-1)], [proofsMax, '0', '39'])
})

test('a key for previews is valid, but may read no zone', async () => {
  const { ada, change, keys } = setUp()
  const { account, proof } = newKey()
  change({ kind: 'key', account, name: 'ci', sites: ['shop'], domains: [], scopes: ['publish-previews'] })
  const rightsOf = async (caller: Caller) => [
    await keys.hasValidKey(caller),
    (await keys.zonesReadableBy(caller))('example.com'),
  ]
  assert.deepEqual(await rightsOf(callerWith(ada.proof)), [true, true])
  assert.deepEqual(await rightsOf(callerWith(proof)), [true, false])
  assert.deepEqual(await rightsOf(callerWith(newKey().proof)), [false, false])
})
