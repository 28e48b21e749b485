// The routes and connections of an edge, with the real check of credentials over a team in memory.

import assert from 'node:assert/strict'
import { createHash, randomBytes } from 'node:crypto'
import { PassThrough } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import { Wallet } from 'ethers/wallet'
import { Fault } from '../base/fault.ts'
import { silentLog } from '../base/io/log.ts'
import type { Tunnel } from '../edge/semantics/message.ts'
import { serve } from '../edge/serve-route.ts'
import { callRoute } from '../edge/testing-routes.ts'
import { hostingApi } from '../features/containers/api.ts'
import { sessionRoutes } from '../features/containers/service/io/sessions.ts'
import { ipfsApi } from '../features/ipfs/api.ts'
import { checkPinners } from '../features/ipfs/service/check-pinner.ts'
import type { FollowedSite } from '../features/ipfs/service/followed-site.ts'
import { valuesApi } from '../features/stores/api/values.ts'
import { authenticate } from '../features/stores/service/io/open-redis-server.ts'
import { belongTogether, hasEverActed } from '../registry-contract/names/rights.ts'
import { Team } from '../registry-contract/names/team.ts'
import type { KeyScope, TeamChange } from '../registry-contract/names/team-change.ts'
import { formatKeyToken, readKeyToken } from '../registry-contract/signed/key-token.ts'
import type { PinNote } from '../registry-contract/signed/pin-note.ts'
import { pinSource, signerOfPin } from '../registry-contract/signed/pinning-key.ts'
import { encodePurgeKey, purgeKeyText } from '../registry-contract/signed/purge-key.ts'
import { type SiteSecret, secretText } from '../registry-contract/signed/site-secret.ts'
import {
  commandRoot,
  encodeGrant,
  grantText,
  keyUseRoot,
  logsRoot,
  valuesRoot,
} from '../registry-contract/signed/upload-grant.ts'
import { createGrantCheck } from '../services/access/check-grant.ts'
import { accessFor } from '../services/access/io/testing-access.ts'
import { createKeyUseRoute } from '../services/access/key-use-route.ts'
import { KeyUses } from '../services/access/key-uses.ts'
import type { Host } from '../services/host.ts'
import { proxyApi } from '../services/proxy/api.ts'
import { checkPurgeKey } from '../services/proxy/check-purge-key.ts'
import { publisherApi } from '../services/publish/api/publisher.ts'
import { secretRoutes } from '../services/secrets/secret-routes.ts'
import { createSecretCheck, type SiteSecrets } from '../services/secrets/site-secrets.ts'
import { TestClock } from '../services/testing-clock.ts'
import { createLogRoute } from './http/log-route.ts'

const wallets = ['1', '2', '3', '4', '5'].map(digit => new Wallet(`0x${digit.repeat(64)}`))
const [admin, publisher, viewer, deployKey, stranger] = wallets as [Wallet, Wallet, Wallet, Wallet, Wallet]
const accountOf = ({ address }: Wallet): string => address.toLowerCase()
const network = '1:0xaa'
const holder = { network, key: 'command' }
const params = { name: 'shop' }

/** The viewer is the nominal owner of all names, which gives no right. */
function createEdge(isPrivate = true) {
  const [clock, team] = [new TestClock(), new Team()]
  const date = clock.now
  const change = (one: TeamChange, by = admin): void =>
    team.apply({ kind: 'changed', change: one, by: accountOf(by), block: 1 })
  for (const member of [admin, publisher, viewer])
    team.apply({ kind: 'joined', account: accountOf(member), block: 1 })
  change({ kind: 'founded', administrators: [accountOf(admin)] })
  change({ kind: 'role', account: accountOf(publisher), role: 'publisher', sites: ['shop'] })
  change({ kind: 'role', account: accountOf(viewer), role: 'viewer', sites: 'all' })
  const state = { isCutOff: false, onConfirm() {} }
  const current = {
    async caughtUp() {},
    holds: () => true,
    async confirm() {
      if (state.isCutOff) throw new Fault('net/unreachable', 'this edge is cut off')
      state.onConfirm()
    },
  }
  const options = { team: () => team, date, isPrivate, current, uses: new KeyUses(date) }
  const access = accessFor(() => [viewer, deployKey], options)
  const target = { label: 'shop', owner: accountOf(viewer), delegate: accountOf(deployKey) }
  const edges = [{ peer: 'self' }]
  const host = {
    access,
    clock,
    date,
    log: silentLog,
    networkId: network,
    publishers: createGrantCheck({ access, now: date }, { countSignature() {} }),
    peers: { self: 'self', open: (box: Uint8Array) => box },
    sites: {
      ownerOf: () => target.owner,
      hasEverActed: (key: string, _: string, scope?: KeyScope) => hasEverActed(team, key, target, scope),
      edgesOf: () => edges,
      trustedEdgesOf: () => edges,
      registeredEdgesOf: () => edges,
    },
  } as unknown as Host
  const newKey = (scopes: KeyScope[], untilAt?: number) => {
    const token = formatKeyToken(randomBytes(32), 'cdn.test')
    const { account, privateKey } = readKeyToken(token)!
    change({ kind: 'key', account, name: 'ci', sites: ['shop'], domains: [], scopes, untilAt }, publisher)
    return { token, account, wallet: new Wallet(privateKey) }
  }
  const grant = async (wallet: Wallet, root: string, name = 'shop'): Promise<string> => {
    const terms = { name, root, untilAt: date() + 60_000, holder }
    return encodeGrant({ ...terms, signature: await wallet.signMessage(grantText(terms)) })
  }
  const remove = (member: Wallet): void =>
    team.apply({ kind: 'removed', account: accountOf(member), block: 2 })
  return { clock, team, access, host, state, change, newKey, grant, remove }
}

type Edge = ReturnType<typeof createEdge>

/** Ways to invalidate a key that expires after ten seconds. */
const endings: Record<string, (edge: Edge, account: string) => unknown> = {
  revocation: ({ change }, account) => change({ kind: 'revoked', account }),
  removal: ({ remove }) => remove(publisher),
  'a narrowed role': ({ change }) =>
    change({ kind: 'role', account: accountOf(publisher), role: 'publisher', sites: ['blog'] }),
  expiry: ({ clock }) => clock.pass(10_000, 1000),
}

test('a grant needs the action of its route, at each use', async () => {
  const edge = createEdge()
  const granted = createGrantCheck({ access: edge.access, now: edge.clock.now }, { countSignature() {} })
  const routes = {
    ...createLogRoute({ functionLog: () => [] }, granted),
    ...serve(valuesApi.get, granted, () => ({ value: '' })),
  }
  const logs = async (wallet: Wallet, name = 'shop') => {
    const authorization = await edge.grant(wallet, logsRoot, name)
    return callRoute(routes, publisherApi.logs, { params: { name }, authorization, peer: holder.key })
  }
  const value = async (wallet: Wallet) => {
    const authorization = await edge.grant(wallet, valuesRoot)
    return callRoute(routes, valuesApi.get, { params, authorization, peer: holder.key, body: '{"key":"k"}' })
  }
  const key = edge.newKey(['logs'])
  for (const wallet of [admin, publisher, viewer, key.wallet]) await logs(wallet)
  await value(publisher)
  await assert.rejects(value(viewer), /is a viewer/)
  await assert.rejects(value(key.wallet), /lacks the scope "values"/)
  await assert.rejects(logs(key.wallet, 'blog'), /is not for blog/)
  await assert.rejects(logs(stranger), /neither a member nor a key/)
  edge.remove(publisher)
  for (const wallet of [publisher, key.wallet]) await assert.rejects(logs(wallet), /was removed/)
})

test('a request whose body arrives after the revocation changes nothing', async () => {
  const edge = createEdge()
  const { wallet, account } = edge.newKey(['values'])
  const routes = serve(valuesApi.put, edge.host.publishers, () => assert.fail('the value was stored'))
  async function* body(): AsyncIterable<Uint8Array> {
    edge.change({ kind: 'revoked', account })
    yield Buffer.from('{"key":"k","value":null}')
  }
  const answer = Object.values(routes)[0]!.answer({
    params,
    query: new URLSearchParams(),
    fields: [['authorization', await edge.grant(wallet, valuesRoot)]],
    body: body(),
    client: '192.0.2.1',
    peer: holder.key,
    receivedAt: 0,
    signal: new AbortController().signal,
  })
  await assert.rejects(answer, /lost the right during this request/)
})

test('whoever may sets a secret, which stays valid between edges when its signer leaves', async () => {
  const edge = createEdge()
  const stored: unknown[] = []
  const secrets = { set: async (_: string, json: unknown) => void stored.push(json) } as SiteSecrets
  const routes = secretRoutes(edge.host, secrets, async () => ['DB'])
  const signed = (wallet: Wallet, key = 'KEY'): SiteSecret => {
    const secret = { key, value: 'text', at: 1, network }
    return { ...secret, signature: wallet.signMessageSync(secretText('shop', secret)) }
  }
  const set = (wallet: Wallet, key?: string) =>
    callRoute(routes, publisherApi.setSecret, { params, body: JSON.stringify(signed(wallet, key)) })
  const [key, other] = [edge.newKey(['secrets']).wallet, edge.newKey(['publish']).wallet]
  for (const wallet of [admin, publisher, key]) await set(wallet)
  await assert.rejects(set(admin, 'DB'), /binds DB/)
  edge.state.isCutOff = true
  await assert.rejects(set(publisher), { code: 'net/unreachable' })
  edge.state.isCutOff = false
  edge.remove(publisher)
  for (const wallet of [publisher, key, other, viewer, deployKey, stranger])
    await assert.rejects(set(wallet), { code: 'secret/refused' })
  assert.equal(stored.length, 3)
  const isSigned = createSecretCheck(edge.host.sites, network)
  assert.deepEqual(
    [publisher, key, other, deployKey, stranger].map(wallet => isSigned('shop', signed(wallet))),
    [true, true, false, false, false],
  )
})

const purgeAt = ({ host }: Edge) => {
  const routes = serve(proxyApi.purge, checkPurgeKey(host), () => ({
    confirmed: [],
    unconfirmed: [],
  }))
  return (token: string, name = 'shop') =>
    callRoute(routes, proxyApi.purge, { params: { name }, authorization: `Bearer ${token}`, body: '{}' })
}

for (const [ending, end] of Object.entries(endings)) {
  test(`${ending} ends a token for purges and Redis, and the purge keys that it signed`, async () => {
    const edge = createEdge()
    const { token, account, wallet } = edge.newKey(['purge', 'values'], edge.clock.now() + 10_000)
    const terms = { network, name: 'shop', untilS: 1e9, generation: 0 }
    const tokens = [token, encodePurgeKey(terms, wallet.signMessageSync(purgeKeyText(terms)))]
    const purge = purgeAt(edge)
    for (const one of tokens) await purge(one)
    const isOpen = (await authenticate(edge.host, 'shop', token))!
    assert.equal(isOpen(), true)
    await end(edge, account)
    for (const one of tokens) await assert.rejects(purge(one), { code: 'access/denied' })
    assert.deepEqual([isOpen(), await authenticate(edge.host, 'shop', token)], [false, undefined])
  })

  test(`${ending} ends a session in an application, and its unused tickets`, async () => {
    const edge = createEdge()
    const { account, wallet } = edge.newKey(['command'], edge.clock.now() + 10_000)
    let gone!: AbortSignal
    const routes = sessionRoutes(edge.host, () => ({ signal }) => {
      gone = signal
      return new Promise(() => {})
    })
    const body = JSON.stringify({ machine: 'self', task: { kind: 'export', volume: 'data' } })
    const authorization = await edge.grant(
      wallet,
      commandRoot + createHash('sha256').update(body).digest('hex'),
    )
    const request = { params, body, authorization, peer: holder.key }
    const newTicket = async () =>
      ((await callRoute(routes, hostingApi.session, request)) as { ticket: string }).ticket
    const [used, unused] = [await newTicket(), await newTicket()]
    const open = (ticket: string) =>
      callRoute(routes, hostingApi.sessionStream, { params: { ticket }, peer: holder.key }) as Promise<Tunnel>
    const output = Promise.allSettled([buffer((await open(used))(new PassThrough()))])
    await edge.clock.pass(3000, 500)
    assert.equal(gone.aborted, false)
    await end(edge, account)
    await edge.clock.pass(1500, 500)
    await output
    assert.equal(gone.aborted, true)
    await assert.rejects(open(unused), { code: 'access/denied' })
  })
}

test('a token counts only for its scopes and sites, on a private network, and no refusal quotes it', async () => {
  const [edge, open] = [createEdge(), createEdge(false)]
  const { token } = edge.newKey(['purge'])
  const openToken = open.newKey(['purge', 'values']).token
  const refusals = [
    [purgeAt(edge)(token, 'blog'), /is not for blog/],
    [purgeAt(edge)(edge.newKey(['values']).token), /lacks the scope "purge"/],
    [purgeAt(edge)(token.slice(0, -5)), /incomplete/],
    [purgeAt(open)(openToken), /open network/],
  ] as const
  const isExplained = (cause: RegExp) => (fault: Fault) =>
    cause.test(fault.message) && !fault.responseLines().join().includes('inxtk1_')
  await Promise.all(refusals.map(([refusal, cause]) => assert.rejects(refusal, isExplained(cause))))
  assert.equal(await authenticate(edge.host, 'shop', token), undefined)
  assert.equal(await authenticate(open.host, 'shop', openToken), undefined)
})

test('a token signs pins for the source that the site follows, and for no other site, source or content', async () => {
  const edge = createEdge()
  const { token, account } = edge.newKey(['pin'])
  const site = { source: pinSource('a'.repeat(52)) }
  let note!: PinNote
  const pinners = checkPinners(edge.host, { find: () => site as FollowedSite })
  const routes = serve(ipfsApi.listPins, pinners, ({ caller }) => {
    note = caller.sign({ at: 5, pin: { cid: 'one' } })
    return { count: 0, results: [] }
  })
  const call = () => callRoute(routes, ipfsApi.listPins, { params, authorization: `Bearer ${token}` })
  await call()
  const shop = { network, name: 'shop' }
  assert.deepEqual([signerOfPin(shop, note), pinSource(note.key)], [account, site.source])
  assert.notEqual(signerOfPin({ network, name: 'blog' }, note), account)
  for (const changed of [{ at: 6 }, { pin: { cid: 'two' } }, { key: 'b'.repeat(52) }])
    assert.notEqual(signerOfPin(shop, { ...note, ...changed }), account)
  site.source = 'shop.eth'
  await assert.rejects(call(), /does not follow its pins/)
  edge.change({ kind: 'revoked', account })
  await assert.rejects(call(), /was revoked/)
})

test('members learn when each key was last accepted, and nobody else does', async () => {
  const edge = createEdge()
  const [used, refused] = [edge.newKey(['purge']), edge.newKey(['logs'])]
  const routes = createKeyUseRoute({ access: edge.access, now: edge.clock.now })
  const ask = async (wallet: Wallet, root = keyUseRoot, peer = holder.key) =>
    callRoute(routes, publisherApi.keyUses, { authorization: await edge.grant(wallet, root, '*'), peer })
  await purgeAt(edge)(used.token)
  await edge.clock.pass(1000, 1000)
  await purgeAt(edge)(used.token)
  await assert.rejects(purgeAt(edge)(refused.token))
  assert.deepEqual(await ask(viewer), { uses: [{ key: used.account, at: edge.clock.now() }] })
  edge.remove(viewer)
  for (const wallet of [viewer, stranger]) assert.deepEqual(await ask(wallet), { uses: [] })
  await assert.rejects(ask(admin, 'statistics'), /another purpose/)
  await assert.rejects(ask(admin, keyUseRoot, 'eavesdropper'), /another network or holder/)
})

test('a key for previews learns only its own use', async () => {
  const edge = createEdge()
  const [other, previews] = [edge.newKey(['purge']), edge.newKey(['publish-previews'])]
  await edge.access.require(other.account, 'purge', 'shop')
  await edge.access.require(previews.account, 'publish-previews', 'shop')
  const keysFor = (account: string) => edge.access.usesFor(account).map(({ key }) => key)
  const both = [other.account, previews.account]
  assert.deepEqual([keysFor(previews.account), keysFor(other.account)], [[previews.account], both])
})

test('a member of one site does not learn when the keys of other sites are used', async () => {
  const edge = createEdge()
  const [own, other] = [edge.newKey(['purge']).account, accountOf(stranger)]
  edge.change({ kind: 'key', account: other, name: 'blog', sites: ['blog'], domains: [], scopes: ['purge'] })
  await edge.access.require(own, 'purge', 'shop')
  await edge.access.require(other, 'purge', 'blog')
  const keysFor = (account: string) => edge.access.usesFor(account).map(({ key }) => key)
  assert.deepEqual(keysFor(accountOf(publisher)), [own])
  assert.deepEqual(keysFor(other), [other])
  assert.deepEqual(keysFor(accountOf(viewer)), [own, other])
})

test('the uses of keys outlast a restart, and the oldest ones give way', () => {
  let now = 0
  const uses = new KeyUses(() => ++now)
  for (let i = 0; i < 6000; i++) uses.note('owner', `key ${i}`)
  uses.note('other', 'key 1000')
  const last = new KeyUses(Date.now, uses.save()).last(owner => owner === 'owner')
  assert.deepEqual([last.length, last[0], uses.isChanged], [4999, { key: 'key 1001', at: 1002 }, false])
})

test('applications of one team reach each other, and without a team only those of one owner', () => {
  const shop = { label: 'shop', owner: accountOf(admin) }
  const blog = { label: 'blog', owner: accountOf(viewer) }
  assert.equal(belongTogether(createEdge().team, shop, blog), true)
  assert.equal(belongTogether(new Team(), shop, blog), false)
  assert.equal(belongTogether(new Team(), shop, { ...blog, owner: shop.owner }), true)
})

test('an edge that is cut off starts no command, and one that learns of a removal just then refuses it', async () => {
  const { access, state, remove } = createEdge()
  const ask = (action: 'command' | 'logs', wallet = publisher) =>
    access.require(accountOf(wallet), action, 'shop')
  await ask('command')
  state.isCutOff = true
  await ask('logs')
  await assert.rejects(ask('command'), { code: 'net/unreachable' })
  await assert.rejects(ask('command', stranger), { code: 'access/denied' })
  state.isCutOff = false
  state.onConfirm = () => remove(publisher)
  await assert.rejects(ask('command'), /was removed from the team/)
})
