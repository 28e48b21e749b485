import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { Fault } from '../base/fault.ts'
import { DamageFault } from '../base/io/damaged-files.ts'
import { eventually } from '../base/io/eventually.ts'
import { openStateFile } from '../base/io/state-file.ts'
import type { SiteRule } from '../edge/rules/site-rule.ts'
import { callRoute } from '../edge/testing-routes.ts'
import { domainHash, tokenOf } from '../registry-contract/names/domain-claims.ts'
import type { NameEntry } from '../registry-contract/names/name-entry.ts'
import { ruleChangeText } from '../registry-contract/signed/rule-change.ts'
import { signerOfText, signText } from '../registry-contract/signed/signed-text.ts'
import { DomainServers } from '../services/domains/domain-servers.ts'
import { admittedOnOpenNetwork } from '../services/domains/zone-admission.ts'
import type { Host } from '../services/host.ts'
import { RuleStore } from '../services/rules/rules.ts'
import { TrustedPolicies } from '../services/selection/trusted-policies.ts'
import { type TestEdgeOptions, TestNetwork } from '../services/testing-host.ts'
import { type TrustList, trustApi, trustText } from '../services/trust/api.ts'
import { agreedKeys } from '../services/trust/inherited-trust.ts'
import { SiteTrust } from '../services/trust/site-trust.ts'
import { trustRoutes } from '../services/trust/trust-routes.ts'

const [ownerKey, buyerKey] = [`0x${'1'.repeat(64)}`, `0x${'2'.repeat(64)}`]
const accountOf = (key: string): string => signerOfText('', signText(key, ''))!
const [owner, buyer] = [accountOf(ownerKey), accountOf(buyerKey)]

function setUp() {
  const network = new TestNetwork()
  const keyOf = new Map<number, string>()
  const numbersOf = (keys: Iterable<string> | undefined) =>
    keys && [...keyOf].flatMap(([number, key]) => (new Set(keys).has(key) ? number : [])).join('')
  /** Registers an edge whose release has no lists. */
  const register = (number: number, options?: TestEdgeOptions) => {
    const host = network.start(number, options)
    keyOf.set(number, host.peers.registered().find(({ peer }) => peer === host.peers.self)!.peerKey)
    return host
  }
  /** With `folder`, the inherited edges are in a real file, and damage is recorded. */
  async function start(number: number, folder?: string, prepare?: (host: Host) => void) {
    if (network.isAlive(TestNetwork.peerOf(number))) await network.stop(number)
    const host = register(number, folder === undefined ? {} : { folder })
    if (folder !== undefined)
      host.openStateFile = (name, codec) =>
        openStateFile(join(folder, name), { ...codec, damage: host.damage }, host.log)
    prepare?.(host)
    host.registry.names = () =>
      Array.from(network.owners, ([label, owner]) => ({ label, owner }) as NameEntry).values()
    host.access.require = async (key, action, label) => {
      if (!host.sites.may(key, action, label)) throw new Fault('access/denied', 'no right')
      return () => true
    }
    const trust = await SiteTrust.open(host)
    const routes = trustRoutes(host, trust)
    const send = (list: TrustList) =>
      callRoute(routes, trustApi.replace, { params: { name: 'shop' }, body: JSON.stringify(list) })
    return { host, trust, send, trusted: () => numbersOf(trust.keysOf('shop')) }
  }
  const sign = (numbers: readonly number[], key = ownerKey, at = network.clock.now() + 1): TrustList => {
    const terms = { owner: accountOf(key), edges: numbers.map(number => keyOf.get(number)!), at }
    return { ...terms, by: terms.owner, signature: signText(key, trustText('test', 'shop', terms)) }
  }
  const until = (isDone: () => boolean) =>
    eventually('the edges agree', async () => {
      await network.pass(2000, 250)
      return isDone()
    })
  return { network, register, start, sign, until, numbersOf }
}

test('a new network trusts nobody until the owner signs, and never an edge that joins later', async () => {
  const { network, start, sign, until } = setUp()
  const [first, second] = [await start(1), await start(2)]
  network.owners.set('shop', owner)
  assert.deepEqual([first.trusted(), first.trust.describe('shop')], ['', {}])
  const wide = sign([1, 2])
  await first.send(wide)
  assert.equal(second.trusted(), '12')
  const newcomer = await start(3)
  await until(() => newcomer.trusted() === '12' && newcomer.trust.inheritedKeys().size === 0)
  await assert.rejects(newcomer.send(sign([3], buyerKey)), { code: 'access/denied' })
  await assert.rejects(newcomer.send({ ...sign([1]), edges: sign([3]).edges }), { code: 'access/denied' })
  const changes: unknown[] = []
  second.trust.onChange((labels, before) => changes.push([labels, before.size]))
  await second.send(sign([1]))
  await assert.rejects(second.send(wide), /somebody else has just chosen/)
  assert.deepEqual([first.trusted(), second.trusted(), newcomer.trusted()], ['1', '1', '1'])
  assert.deepEqual(changes, [[['shop'], 2]])
  const trusting = wide.edges.map(key => first.trust.labelsTrusting(key))
  assert.deepEqual(trusting, [['shop'], []])
  assert.equal((await start(1)).trusted(), '1', 'after a restart')
  assert.deepEqual(network.errors, [])
})

test('a list from the future can be replaced, and none can take the last time', async () => {
  const { network, start, sign } = setUp()
  const [first, second] = [await start(1), await start(2)]
  network.owners.set('shop', owner)
  const nextYear = network.clock.now() + 365 * 86_400_000
  await first.trust.replace('shop', sign([1, 2], ownerKey, nextYear))
  await second.send(sign([1], ownerKey, nextYear + 1))
  const last = sign([2], ownerKey, 8.64e15)
  await assert.rejects(second.trust.replace('shop', last), /somebody else/)
  for (const list of [last, sign([2], ownerKey, 0)])
    await assert.rejects(second.send(list), { code: 'input/invalid' })
  assert.deepEqual([first.trusted(), second.trusted()], ['1', '1'])
})

test('an older site trusts the edges of the first upgrade, at every edge', async () => {
  const { network, register, start, until, numbersOf } = setUp()
  network.owners.set('shop', owner)
  for (const number of [1, 2, 3]) register(number)
  const first = await start(1)
  register(4)
  const [second, newcomer] = [await start(2), await start(5)]
  await until(() => second.trusted() === '123' && newcomer.trusted() === '123')
  await network.pass(70_000, 500)
  const late = [await start(3), await start(4), await start(1)]
  await until(() => late.every(edge => edge.trusted() === '123'))
  assert.equal(numbersOf(late[2]!.trust.describe('shop').inherited), '123')
  network.owners.set('new', owner).set('shop', buyer)
  assert.deepEqual(
    [first.trust.describe('new'), first.trust.describe('shop')],
    [{}, {}],
    'these owners must choose',
  )
})

const agreements: [what: string, answers: string[], asked: number, result: string | undefined][] = [
  ['an earlier edge knows fewer edges', ['abc'], 3, 'abc'],
  ['nobody adds an edge', ['abcdx'], 1, 'abcd'],
  ['one edge cannot take over', ['a'], 3, undefined],
  ['one edge is outvoted', ['a', 'abc', 'abc'], 3, 'abc'],
  ['a majority can drop most edges', ['', ''], 3, ''],
]
for (const [what, answers, asked, result] of agreements)
  test(`inherited edges: ${what}`, () => {
    const lists = answers.map(answer => ({ edges: [...answer] }))
    const keys = agreedKeys(new Set('abcd'), lists, asked)
    assert.equal(keys && [...keys].join(''), result)
  })

test("after a sale, a list stays only with the data, and the seller's domain keeps its own", async () => {
  const { network, start, sign, numbersOf } = setUp()
  const [edge] = [await start(1), await start(2)]
  network.owners.set('shop', owner)
  await edge.send(sign([1]))
  network.owners.set('shop', buyer)
  assert.equal(edge.trusted(), '')
  edge.trust.hasDataOf = (_, seller) => seller === owner
  assert.equal(edge.trusted(), '1')
  await edge.send(sign([2], buyerKey))
  assert.equal(edge.trusted(), '2')

  const id = { network: 'test', domain: 'example.com', owner }
  network.claims = [{ name: id.domain, owner, site: '0x01' } as (typeof network.claims)[number]]
  Object.assign(edge.host.registry, { labelOf: () => 'shop' })
  const admitted = admittedOnOpenNetwork(edge.host, edge.trust)
  assert.equal(numbersOf(admitted({ id, settings: { edges: 'all' } })), '1')
  const both = { edges: ['192.0.2.1', '192.0.2.2'], admitted: sign([1, 2]).edges }
  assert.equal(numbersOf(admitted({ id, settings: both })), '1')
})

test('DNS leaves a static site on all edges, and limits one that needs trust', async () => {
  const { network, register, start, sign, numbersOf } = setUp()
  network.owners.set('shop', owner)
  register(2)
  const { host, trust, send } = await start(1)
  register(3)
  let [isStatic, hasDomain] = [false, false]
  const files = { known: () => ({ root: '', policy: undefined, isStatic }) }
  const policies = new TrustedPolicies(trust, files, host.peers.registered as never)
  policies.addNeed(() => hasDomain)
  const serving = () => numbersOf(policies.add('shop', undefined)?.trusted)
  assert.equal(serving(), '21')
  isStatic = true
  assert.equal(serving(), undefined)
  hasDomain = true
  assert.equal(serving(), '21')
  hasDomain = false
  await send(sign([3]))
  assert.equal(serving(), '3')
  assert.equal(policies.add('shop', undefined), policies.add('shop', undefined))
})

type Edge = Awaited<ReturnType<ReturnType<typeof setUp>['start']>>

/** Claims example.com for the site. Returns a function that lists the edges behind its name servers. */
function nameServersAt(network: TestNetwork, { host, trust }: Edge): () => string {
  const token = tokenOf(domainHash('example.com')!, owner)
  network.claims = [{ name: 'example.com', owner, site: '0x01', token } as (typeof network.claims)[number]]
  const edges = host.registry.edges()
  Object.assign(host.registry, { labelOf: () => 'shop', edges: () => edges })
  const logs = { onChange() {}, all: () => [], find() {} }
  const servers = new DomainServers(host, logs as never, trust)
  trust.onChange(() => servers.trustChanged())
  const behind = (side: string) => servers.behind(`${token}.${side}.ns.${host.settings['edge.suffix']}`)!
  return () => [...new Set(['a', 'b'].flatMap(behind).map(address => address.at(-1)))].sort().join('')
}

test('only trusted edges are name servers of an unsigned domain, unless none of them is alive', async () => {
  const { network, start, sign } = setUp()
  const [edge] = [await start(1), await start(2), await start(3)]
  network.owners.set('shop', owner)
  const nameServers = nameServersAt(network, edge)
  assert.equal(nameServers(), '123', 'without a list')
  const list = sign([1, 3])
  await edge.send(list)
  assert.equal(nameServers(), '13')
  await network.stop(3)
  assert.equal(nameServers(), '1')
  await edge.send(sign([3]))
  assert.equal(nameServers(), '12')
})

test('only trusted edges get a rule that admits by a secret, and all edges get the others', async () => {
  const { network, start, sign, until } = setUp()
  const withRules = async (number: number) => {
    const edge = await start(number)
    edge.host.sites.onChange = () => {}
    const store = await RuleStore.open(edge.host, edge.trust)
    return {
      ...edge,
      store,
      ids: () =>
        store
          .changesOf('shop')
          .map(({ id }) => id[0])
          .join(''),
    }
  }
  const [first, second, stranger] = [await withRules(1), await withRules(2), await withRules(3)]
  network.owners.set('shop', owner)
  await first.send(sign([1, 2]))
  const rules: Record<string, SiteRule> = {
    a: { action: 'allow', when: { headers: [{ name: 'x-key', value: 'sesame' }] } },
    b: { action: 'allow', when: { queries: [{ name: 'key', value: 'sesame' }] } },
    c: { action: 'allow', when: { paths: ['/open'] } },
    d: { action: 'block', when: { headers: [{ name: 'referer' }] } },
  }
  for (const [id, rule] of Object.entries(rules)) {
    const change = { id: id.repeat(8), at: network.clock.now() + 1, summary: 'a rule', rule }
    const signature = signText(ownerKey, ruleChangeText('test', 'shop', change))
    await first.store.add('shop', { ...change, by: owner, signature })
  }
  assert.deepEqual([second.ids(), stranger.ids()], ['abcd', 'cd'])
  const newcomer = await withRules(4)
  await network.pass(60_000, 500)
  assert.deepEqual([stranger.ids(), newcomer.ids()], ['cd', 'cd'])
  await first.send(sign([1, 4]))
  await until(() => newcomer.ids() === 'abcd')
  assert.equal(stranger.ids(), 'cd')
})

for (const file of ['statements/trust.json', 'inherited-trust.json'])
  test(`with a damaged ${file}, an edge trusts nobody until the others have repaired it`, async t => {
    const { network, register, start, sign, until, numbersOf } = setUp()
    const folder = await mkdtemp(join(tmpdir(), 'inxt-trust-'))
    t.after(async () => {
      await network.stop(2)
      await rm(folder, { recursive: true })
    })
    network.owners.set('shop', owner)
    for (const number of [1, 2]) register(number)
    const [first] = [await start(1), await start(2, folder)]
    await network.pass(70_000, 500)
    await start(3)
    await network.pass(10_000, 500)
    await network.stop(2)
    const isOfLists = file.startsWith('statements/')
    // The lists of a test host are in memory. This edge misses one, as if its file had been set aside.
    if (isOfLists) await first.send(sign([1]))
    else await writeFile(join(folder, file), '{"version":1,"edg')
    for (const number of [1, 3]) await network.stop(number)

    let edge!: Edge
    for (const when of ['at the first start', 'after a restart']) {
      edge = await start(2, folder, host => isOfLists && host.damage.mark(file, 'it is empty'))
      await network.pass(70_000, 500)
      assert.equal(edge.trusted(), '', when)
      assert.throws(() => edge.trust.describe('shop'), DamageFault)
    }
    const files = { known: () => ({ root: '', policy: undefined, isStatic: false }) }
    const policies = new TrustedPolicies(edge.trust, files, edge.host.peers.registered as never)
    const nameServers = nameServersAt(network, edge)
    assert.deepEqual([numbersOf(policies.keysOf('shop')), nameServers()], ['', ''])

    for (const number of [1, 3]) await start(number)
    const trusted = isOfLists ? '1' : '12'
    await until(() => nameServers() === trusted)
    assert.deepEqual([numbersOf(policies.keysOf('shop')), edge.host.damage.list()], [trusted, []])
    assert.equal((await start(2, folder)).trusted(), trusted, 'after a restart')
  })
