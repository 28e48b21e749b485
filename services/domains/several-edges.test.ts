// Edges on a virtual clock. Their logs are real files, and the parent zone always names them.

import assert from 'node:assert/strict'
import { glob, mkdtempDisposable, rm, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { Wallet } from 'ethers'
import { Fault, withoutFault } from '../../base/fault.ts'
import { eventually } from '../../base/io/eventually.ts'
import type { TextAnswer } from '../../edge/dependencies.ts'
import type { Field } from '../../edge/semantics/message.ts'
import { callRoute } from '../../edge/testing-routes.ts'
import { noSite } from '../../registry-contract/names/domain-claims.ts'
import { secretPurpose } from '../../resolver/changes/change.ts'
import { type Author, dnskeyText, keyAuthor } from '../../resolver/changes/change-key.ts'
import { Draft } from '../../resolver/changes/draft.ts'
import { adding } from '../../resolver/changes/testing-changes.ts'
import { signingKey } from '../../resolver/dnssec/dnskey.ts'
import { classes, types } from '../../resolver/wire/codes.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { createZoneLookup } from '../../resolver/zone/look-up-name.ts'
import { HealthChecks } from '../health/health-checks.ts'
import type { Peers } from '../host.ts'
import { TestNetwork } from '../testing-host.ts'
import { admittedEdgeApi } from './api/admitted-edges.ts'
import { domainStateApi } from './api/domain-states.ts'
import { domainApi } from './api/domains.ts'
import { DomainZones, type DomainZonesOptions } from './domain-zones.ts'
import { openDomains } from './domains.ts'
import type { DomainSockets } from './io/domain-sockets.ts'

const wallet = new Wallet(`0x${'11'.repeat(32)}`)
const author: Author = { by: 'owner', sign: text => wallet.signMessage(text) }
const claimant = { domain: 'example.com', owner: wallet.address.toLowerCase() }
const token = 'a'.repeat(32)
const hosts = [{ name: parseName(`ns1.${token}.example.com`), addresses: ['192.0.2.1'] }]
const unused = () => assert.fail('the zone names no other server')
const sockets: DomainSockets = {
  lookup: {
    find: async () => ({ kind: 'delegated', hosts, ttlS: 300, ds: [] }),
    findRecords: unused,
    queryCount: () => 0,
    close() {},
  },
  probe: unused,
  requestTransfer: unused,
  notify: unused,
}
const shop = { contentCid: 'bafkqaaa', hasDnslink: false, sequence: 1 }
const names = { site: (label: string) => (label === 'shop' ? shop : undefined), serial: () => 1 }
const none = () => []
const published = { zones: none, zoneOf: () => undefined, awaits: () => false, awaited: none, onChange() {} }
const soa = 'example.com. hostmaster.example.com. 0 60 60 60 60'

async function createNetwork(t: TestContext) {
  const folder = await mkdtempDisposable(join(tmpdir(), 'inxt-domains-'))
  t.after(folder.remove)
  const network = new TestNetwork()
  network.claims = [{ domain: '0x1', name: claimant.domain, owner: claimant.owner, site: '0x2', token }]
  const start = async (
    number: number,
    more = {},
    guards: Pick<DomainZonesOptions, 'checkZoneFile' | 'keys' | 'partnerServers'> = {},
    peers: Partial<Peers> = {},
  ) => {
    const settings = { 'edge.address': `192.0.2.${number}`, ...more }
    const host = network.start(number, { settings, peers, folder: join(folder.path, `${number}`) })
    const domains = await openDomains(host, names, sockets)
    const checks = await HealthChecks.open(host)
    const zones = await DomainZones.open({ host, names, domains, published, sockets, checks, ...guards })
    return {
      log: () => domains.logs.get(claimant),
      async add(line: string, edit = (_: Draft) => {}): Promise<void> {
        const draft = new Draft(domains.logs.get(claimant))
        if (!draft.log.hasZone) draft.add('@', 'SOA', { ttlS: 60, data: soa })
        adding(line)(draft)
        edit(draft)
        const change = await draft.sign({ author, note: 'test', date: host.date() })
        await zones.exchange.propose(claimant, [], change!.signed)
      },
      answer(label: string): string {
        const question = { name: parseName(`${label}.example.com`), type: types.A, class: classes.IN }
        return createZoneLookup(domains.zones(zones.zones()))(question).kind
      },
      host,
      zones,
      routes: zones.routes,
      entriesOf: (name: string, type: string) => domains.logs.get(claimant).entriesOf(name, type),
      hasCaughtUp: () => zones.exchange.hasCaughtUp,
    }
  }
  /** Files are written in real time, so the virtual clock advances in steps. */
  const passUntil = (what: string, isSo: () => boolean) =>
    eventually(what, async () => {
      await network.pass(600)
      return isSo()
    })
  return { network, start, passUntil }
}

test('an edge that was off catches up on the changes of a domain', async t => {
  const { network, start, passUntil } = await createNetwork(t)
  const [one, two, three] = [await start(1), await start(2), await start(3)]
  await passUntil('all have compared their logs', () => [one, two, three].every(edge => edge.hasCaughtUp()))
  await one.add('old A 192.0.2.10')
  for (const edge of [one, two, three]) assert.equal(edge.answer('old'), 'answer')
  await network.stop(3)
  await two.add('new A 192.0.2.11')
  await network.stop(2)

  const restarted = await start(3)
  assert.deepEqual([restarted.answer('old'), restarted.answer('new')], ['answer', 'nxdomain'])
  await passUntil('the edge has caught up', restarted.hasCaughtUp)
  assert.equal(restarted.answer('new'), 'answer')
})

test('an edge that reaches no other one relies on its own files after 15 seconds', async t => {
  const { network, start, passUntil } = await createNetwork(t)
  await start(1)
  await network.stop(1)
  const alone = await start(2)
  await network.pass(15_000)
  assert.deepEqual([alone.hasCaughtUp(), alone.answer('old')], [false, 'error'])
  await network.pass(2000)
  assert.equal(alone.hasCaughtUp(), true)

  // The edges of a partition both accept changes.
  await alone.add('old A 192.0.2.10')
  const returned = await start(1)
  await passUntil('the other edge has the change', () => returned.answer('old') === 'answer')
})

async function createDamagedNetwork(t: TestContext) {
  const { network, start, passUntil } = await createNetwork(t)
  const [one, two] = [await start(1), await start(2)]
  await passUntil('both have compared their logs', () => one.hasCaughtUp() && two.hasCaughtUp())
  await one.add('old A 192.0.2.10')
  await network.stop(1)
  for await (const file of glob(join(one.host.folder, 'domains', '*.json'))) await truncate(file, 200)
  return { network, start, passUntil, two }
}

test('the damaged log of an ended claim needs no operator, and returns with the claim', async t => {
  const { network, start, passUntil } = await createDamagedNetwork(t)
  const { claims } = network
  network.claims = []
  const restarted = await start(1)
  assert.equal(restarted.host.damage.list().length, 1)
  await passUntil('the damage is resolved', () => restarted.host.damage.list().length === 0)
  network.claims = claims
  network.changed()
  await passUntil('the records are back', () => restarted.answer('old') === 'answer')
})

test('another edge returns a damaged log', async t => {
  const { start, passUntil, two } = await createDamagedNetwork(t)
  const restarted = await start(1)
  assert.match(restarted.host.damage.list()[0]!.what, /^records of example\.com: /)
  await two.add('new A 192.0.2.11')
  await passUntil('the damage is resolved', () => restarted.host.damage.list().length === 0)
  assert.deepEqual([restarted.answer('old'), restarted.answer('new')], ['answer', 'answer'])
})

test('a router sets its addresses by dyndns2, within the scope of its key', async t => {
  const { start, passUntil } = await createNetwork(t)
  const one = await start(1, { 'http.tlsPort': 443, 'certificates.authority': 'local' })
  const two = await start(2)
  await passUntil('both have compared their logs', () => one.hasCaughtUp() && two.hasCaughtUp())
  const secret = Buffer.alloc(32, 251)
  const { by: id } = keyAuthor(secret)
  const backup = { ttlS: 30, data: '192.0.2.99', isBackup: true } as const
  await one.add('mail A 192.0.2.25', draft => {
    const { self: peer, seal } = one.host.peers
    const box = Buffer.from(seal(peer, secret, secretPurpose(draft.log.id, id))).toString('base64')
    draft.extras.edges = 'all'
    draft.extras.grant = {
      id,
      name: 'router',
      names: ['home*'],
      types: ['A', 'AAAA'],
      boxes: [{ peer, box }],
    }
    adding('home-link CNAME mail')(draft)
    draft.add('home2', 'A', backup)
  })
  const login = (password: string): Field => ['authorization', `Basic ${btoa(`any:${password}`)}`]
  const right = login(secret.toString('base64'))
  const update = async (query: string, fields = [right], secure = true): Promise<string> => {
    const { status, text } = (await one.routes['GET /nic/update']!.answer({
      params: {},
      query: new URLSearchParams(`hostname=${query}`),
      fields,
      body: ReadableStream.from<Uint8Array>([]),
      client: '::ffff:198.51.100.1',
      secure,
      receivedAt: 0,
      signal: t.signal,
    })) as TextAnswer
    return `${status} ${text.trim().replace(/^(badagent).*/, '$1')}`
  }
  const home = 'home.example.com'
  for (const [query, response] of [
    [home, '200 good 198.51.100.1'],
    ['HOME.example.com.&myip=&offline=NO', '200 nochg 198.51.100.1'],
    [`${home}&myip=198.51.100.2,2001:DB8:0::1`, '200 good 198.51.100.2,2001:db8::1'],
    [`${home}&myip=0.0.0.0&myipv6=2001:db8::2`, '200 good 2001:db8::2'],
    ['home2.example.com,home.example.org,home', '200 good 198.51.100.1\nnohost\nnotfqdn'],
    ['mail.example.com', '200 nohost'],
    ['mail.example.com&myip=192.0.2.25', '200 nohost'],
    ['home-link.example.com', '200 nohost'],
    [`${home},`.repeat(21), '200 numhost'],
    [`${home}&myip=<ipaddr>`, '200 badagent'],
    [`${home}&myip=0.0.0.0`, '200 badagent'],
    [`${home}&myip=192.0.2.1,192.0.2.2`, '200 badagent'],
    [`${home}&offline=YES`, '200 badagent'],
  ] as const)
    assert.equal(await update(query), response, query)
  for (const fields of [[], [login('')], [login('wrong')]])
    assert.equal(await update(home, fields), '401 badauth')
  assert.equal(await update(home, [right], false), '200 badagent')
  assert.equal(await update(home, [right, ['sec-fetch-site', 'same-site']]), '200 badagent')
  assert.deepEqual(two.entriesOf('home', 'A'), [{ ttlS: 60, data: '198.51.100.2' }])
  assert.deepEqual(two.entriesOf('home', 'AAAA'), [{ ttlS: 60, data: '2001:db8::2' }])
  assert.deepEqual(
    new Set(two.entriesOf('home2', 'A')),
    new Set([{ ttlS: 30, data: '198.51.100.1' }, backup]),
  )
})

test('a change names a zone file only if its signer may use that content', async t => {
  const { start } = await createNetwork(t)
  const checkZoneFile = async (account: string, root: string) => {
    throw new Fault('access/denied', `${account} lacks ${root}`)
  }
  const one = await start(1, {}, { checkZoneFile })
  const draft = new Draft(one.log())
  draft.extras.published = 'foreign'
  const { signed } = (await draft.sign({ author, note: 'test', date: one.host.date() }))!
  for (const fields of [{ changes: [], proposed: signed }, { changes: [signed] }]) {
    const body = JSON.stringify({ owner: claimant.owner, ...fields })
    await assert.rejects(callRoute(one.routes, domainApi.change, { params: claimant, body }), {
      message: `${claimant.owner} lacks foreign`,
    })
  }
  assert.equal(one.log().settings.published, undefined)
})

test('an edge that lacks the log of an added subdomain denies nothing until it has heard the others', async t => {
  const { network, start, passUntil } = await createNetwork(t)
  const child = { ...network.claims[0]!, name: 'dev.example.com', site: noSite, isAdded: true } as const
  network.claims = [child, ...network.claims]
  await start(1)
  await network.stop(1)
  const alone = await start(2)
  await passUntil('the edge relies on its own files', alone.hasCaughtUp)
  await alone.add('old A 192.0.2.10')
  assert.deepEqual([alone.answer('old'), alone.answer('www.dev')], ['answer', 'error'])
  await start(1)
  await passUntil('the parent answers', () => alone.answer('www.dev') === 'nxdomain')
})

test('only a key of the team gets many look-ups, and only a reader of the zone its sites', async t => {
  const { start, passUntil } = await createNetwork(t)
  const member = '192.0.2.77'
  const keys: DomainZonesOptions['keys'] = {
    hasValidKey: async ({ client }) => client === member,
    zonesReadableBy:
      async ({ client }) =>
      () =>
        client === member,
  }
  const edge = await start(1, {}, { keys })
  await edge.add('old A 192.0.2.10')
  await passUntil('the domain is served', () => edge.answer('old') === 'answer')
  const outcomeFor = async (client: string) => {
    let lookups = 0
    const request = { client, params: { domain: claimant.domain } }
    while (lookups < 200 && (await callRoute(edge.routes, domainApi.delegation, request).catch(withoutFault)))
      lookups++
    const body = JSON.stringify({ claims: [claimant] })
    const answer = await callRoute(edge.routes, domainStateApi.states, { client, body })
    return [lookups, JSON.stringify(answer).includes('"sites"')]
  }
  assert.deepEqual(await outcomeFor(member), [200, true])
  assert.deepEqual(await outcomeFor('192.0.2.78'), [20, false])
})

test('only a reader of the zone learns of a partner that the parent does not name', async t => {
  const { start, passUntil } = await createNetwork(t)
  const member = '192.0.2.77'
  const keys: DomainZonesOptions['keys'] = {
    hasValidKey: async () => true,
    async zonesReadableBy({ client }) {
      return () => client === member
    },
  }
  const partnerServers = {
    includes: () => false,
    adviceFor: () => ['Add a.ns.cdn.example.net.'],
    hasOutdated: () => false,
  }
  const edge = await start(1, {}, { keys, partnerServers })
  await edge.add('old A 192.0.2.10')
  await passUntil('the domain is served', () => edge.answer('old') === 'answer')
  const answerFor = async (client: string) =>
    JSON.stringify(
      await callRoute(edge.routes, domainApi.delegation, { client, params: { domain: claimant.domain } }),
    )
  assert.match(await answerFor(member), /cdn.example.net/)
  assert.doesNotMatch(await answerFor('192.0.2.78'), /cdn.example.net/)
})

/** Starts a private network with one edge and one zone. A joining edge is registered only after its start. */
async function createTeamNetwork(t: TestContext) {
  const created = await createNetwork(t)
  const { network, start, passUntil } = created
  network.trustsEdges = true
  const one = await start(1)
  await one.add('old A 192.0.2.10')
  await passUntil('the domain is served', () => one.answer('old') === 'answer')
  const join = async (settings = {}) => {
    let count = 1
    const two = await start(
      2,
      settings,
      {},
      { registered: () => one.host.peers.registered().slice(0, count) },
    )
    count++
    return two
  }
  return { ...created, one, join }
}

test('a joining edge is ready only with the zones, however long their edge is down', async t => {
  const { network, start, passUntil, join } = await createTeamNetwork(t)
  await network.stop(1)
  const two = await join()
  await network.pass(60_000)
  assert.equal(two.zones.syncStatus().isRunning, true)
  const restarted = await start(1)
  assert.equal(restarted.zones.syncStatus().isRunning, false, 'an edge with all zones does not wait')
  await passUntil('the new edge is ready', () => !two.zones.syncStatus().isRunning)
  assert.deepEqual([two.answer('old'), two.zones.syncStatus().missing], ['answer', 0])
})

test('a restored edge waits for a zone that is newer than its backup', async t => {
  const { network, start, passUntil } = await createTeamNetwork(t)
  const { claims } = network
  network.claims = []
  const two = await start(2)
  assert.equal(two.zones.syncStatus().isRunning, false)
  network.claims = claims
  network.changed()
  two.zones.beginSync()
  assert.equal(two.zones.syncStatus().isRunning, true)
  await passUntil('the edge is ready', () => !two.zones.syncStatus().isRunning)
  assert.equal(two.answer('old'), 'answer')
})

test('a zone file that no edge has delays a joining edge, but does not block it', async t => {
  const { passUntil, one, join } = await createTeamNetwork(t)
  const draft = new Draft(one.log())
  draft.extras.published = 'lost'
  const { signed } = (await draft.sign({ author, note: 'test', date: one.host.date() }))!
  await one.zones.exchange.propose(claimant, [], signed)
  const two = await join()
  await passUntil('the logs are compared', two.hasCaughtUp)
  assert.equal(two.zones.syncStatus().isRunning, true)
  await passUntil('the wait ends', () => !two.zones.syncStatus().isRunning)
  assert.deepEqual(two.zones.syncStatus(), { isRunning: false, total: 1, missing: 1 })
})

test('an edge without room for a zone does not get ready, and the other one has the only copy', async t => {
  const { network, passUntil, one, join } = await createTeamNetwork(t)
  const two = await join({ 'zones.bytesMax': 10 })
  await passUntil('the logs are compared', two.hasCaughtUp)
  await network.pass(60_000)
  assert.equal(two.zones.syncStatus().isRunning, true)
  assert.deepEqual(await one.zones.exchange.unshared(), ['example.com'])
})

test('a zone is shared only when another edge has stored its secrets too', async t => {
  const { passUntil, one, join } = await createTeamNetwork(t)
  const secret = Buffer.alloc(32, 7)
  const { by: id } = keyAuthor(secret)
  await one.add('mail A 192.0.2.25', draft => {
    const { self: peer, seal } = one.host.peers
    const box = Buffer.from(seal(peer, secret, secretPurpose(draft.log.id, id))).toString('base64')
    draft.extras.edges = ['192.0.2.1']
    draft.extras.grant = { id, name: 'router', names: ['home'], types: ['A'], boxes: [{ peer, box }] }
  })
  const two = await join()
  await passUntil('the new edge is ready', () => !two.zones.syncStatus().isRunning)
  assert.deepEqual(await one.zones.exchange.unshared(), ['example.com'])
  assert.deepEqual(await two.zones.exchange.unshared(), [])
  const obstacle = `${two.host.folder}/domains/secrets`
  await writeFile(obstacle, '')
  await one.add('new A 192.0.2.11', draft => {
    draft.extras.edges = 'all'
  })
  await passUntil('the secret has arrived', () => two.zones.secrets.tsigKeys(two.log()).has(id))
  assert.deepEqual(await one.zones.exchange.unshared(), ['example.com'])
  await rm(obstacle)
  await passUntil('the secret is written', () => two.zones.secrets.storedIds(two.log()).includes(id))
  assert.deepEqual(await one.zones.exchange.unshared(), [])
})

test('a secret goes to the edges with the admitted keys, whoever has their former addresses', async t => {
  const { network, start, passUntil } = await createNetwork(t)
  const [one, moved, tenant] = [await start(1), await start(2), await start(3)]
  await passUntil('all have compared their logs', () => [one, moved, tenant].every(e => e.hasCaughtUp()))
  const keys = one.host.peers.members().map(({ peerKey }) => peerKey)
  const secret = Buffer.alloc(32, 7)
  const { by: id } = keyAuthor(secret)
  const hasSecret = (edge: typeof one): boolean => edge.zones.secrets.tsigKeys(edge.log()).has(id)
  const lists = () => callRoute(one.routes, admittedEdgeApi.lists, { query: 'name=example.com' })
  await one.add('mail A 192.0.2.25', draft => {
    const { self: peer, seal } = one.host.peers
    const box = Buffer.from(seal(peer, secret, secretPurpose(draft.log.id, id))).toString('base64')
    Object.assign(draft.extras, { edges: ['192.0.2.1', '192.0.2.3'], admitted: keys.slice(0, 2) })
    draft.extras.grant = { id, name: 'router', names: ['home'], types: ['A'], boxes: [{ peer, box }] }
  })
  await passUntil('the moved edge has the secret', () => hasSecret(moved))
  await network.pass(120_000)
  assert.equal(hasSecret(tenant), false)

  await network.stop(2)
  const list = { zone: 'example.com', isFile: false, count: 2, hasAddresses: false }
  assert.deepEqual(await lists(), { lists: [{ ...list, gone: [{ edge: '192.0.2.2', why: 'down' }] }] })

  // A signed change can also name addresses.
  await one.add('new A 192.0.2.11', draft => {
    draft.extras.edges = ['192.0.2.1', '192.0.2.3']
  })
  await passUntil('the edge at the listed address has the secret', () => hasSecret(tenant))
  assert.deepEqual(await lists(), { lists: [{ ...list, gone: [], hasAddresses: true }] })
})

test('the key of a signed zone is parsed once, however often the zones are updated', async t => {
  const { start } = await createNetwork(t)
  const edge = await start(1)
  const secret = Buffer.alloc(32, 7)
  const id = dnskeyText(signingKey(parseName('example.com'), false, 13, secret))
  await edge.add('mail A 192.0.2.25', draft => {
    const { self: peer, seal } = edge.host.peers
    const box = Buffer.from(seal(peer, secret, secretPurpose(draft.log.id, id))).toString('base64')
    const secrets = [{ id, boxes: [{ peer, box }] }]
    draft.extras.edges = ['192.0.2.1']
    draft.extras.signing = { ttlS: 60, keys: [id], otherKeys: [], signatures: [], secrets }
  })
  const keys = new Set([edge.zones.secrets.zoneKeys(edge.log())![0]])
  await edge.add('new A 192.0.2.11')
  assert.equal(keys.add(edge.zones.secrets.zoneKeys(edge.log())![0]).size, 1)
})

test('an edge that is no longer admitted hands a secret to its successor, and stops using it', async t => {
  const { start, passUntil } = await createNetwork(t)
  const [former, successor, other] = [await start(1), await start(2), await start(3)]
  await passUntil('all have compared their logs', () =>
    [former, successor, other].every(e => e.hasCaughtUp()),
  )
  const secret = Buffer.alloc(32, 7)
  const { by: id } = keyAuthor(secret)
  const hasSecret = (edge: typeof former): boolean => edge.zones.secrets.tsigKeys(edge.log()).has(id)
  await former.add('mail A 192.0.2.25', draft => {
    const { self: peer, seal } = former.host.peers
    const box = Buffer.from(seal(peer, secret, secretPurpose(draft.log.id, id))).toString('base64')
    draft.extras.edges = ['192.0.2.1']
    draft.extras.grant = { id, name: 'router', names: ['home'], types: ['A'], boxes: [{ peer, box }] }
  })
  await former.add('new A 192.0.2.11', draft => {
    draft.extras.edges = ['192.0.2.2']
  })
  await passUntil('the successor has the secret', () => hasSecret(successor))
  assert.deepEqual([hasSecret(former), hasSecret(other)], [false, false])
})

test('a change switches only the hosts that lead to another server now', async t => {
  const { one } = await createTeamNetwork(t)
  for (const line of [
    '@ CAA 0 issue "ca.example"',
    'alias CNAME old',
    '_sip CNAME old',
    '*.apps A 192.0.2.80',
    'hosted CNAME pages.example.net.',
    '_acme-challenge.hosted CNAME acme.example.net.',
    'here A 192.0.2.1',
    'text.apps TXT only',
  ])
    await one.add(line)
  const switched = async (name: string, site = 'shop', signer = author) => {
    const draft = new Draft(one.log())
    for (const type of ['A', 'CNAME']) draft.replace({ name, type, entries: [] })
    adding(`${name} SITE ${site}`)(draft)
    const { signed } = (await draft.sign({ author: signer, note: 'test', date: one.host.date() }))!
    return one.zones.switchedHosts({ ...claimant, proposed: signed })
  }
  const entry = (name: string, obstacle?: string) => ({
    host: `${name}.example.com`,
    caa: ['0 issue "ca.example"'],
    obstacle,
  })
  assert.deepEqual(await switched('old'), [entry('old'), entry('alias')])
  for (const name of ['*.apps', 'one.apps']) assert.deepEqual(await switched(name), [entry(name)])
  assert.deepEqual(await switched('hosted'), [entry('hosted', '_acme-challenge.hosted has a CNAME record')])
  for (const name of ['new', 'new.old', 'here', 'text.apps']) assert.deepEqual(await switched(name), [], name)
  assert.deepEqual(await switched('old', 'empty'), [])
  const other = new Wallet(`0x${'22'.repeat(32)}`)
  assert.deepEqual(await switched('old', 'shop', { by: 'owner', sign: text => other.signMessage(text) }), [])
  assert.deepEqual(one.entriesOf('old', 'SITE'), [])
})
