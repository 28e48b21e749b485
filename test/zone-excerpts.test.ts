// The client of a domain's records against the real routes of two edges, which may lie, lag or lack excerpts.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { Wallet } from 'ethers'
import { Fault } from '../base/fault.ts'
import { runToEnd } from '../base/work-in-steps.ts'
import { changeZone, tryChange } from '../client/domains/change-zone.ts'
import type { DomainSession } from '../client/domains/domain-session.ts'
import { setRecords } from '../client/domains/edit-records.ts'
import { type Edit, RemoteZone } from '../client/domains/remote-zone.ts'
import { beginZone } from '../resolver/changes/begin-zone.ts'
import { type Author, keyAuthor } from '../resolver/changes/change-key.ts'
import { Draft } from '../resolver/changes/draft.ts'
import { adding, changeOf, dataAt } from '../resolver/changes/testing-changes.ts'
import { startZoneEdge, type ZoneEdge } from './zone-edge.ts'

const wallet = new Wallet(`0x${'22'.repeat(32)}`)
const owner: Author = { by: 'owner', sign: text => wallet.signMessage(text) }
const key = keyAuthor(Uint8Array.of(1))
const id = { network: 'test', domain: 'example.com', owner: wallet.address.toLowerCase() }

const removing =
  (name: string, type: string): Edit =>
  draft =>
    draft.replace({ name, type, entries: [] })

async function startZone(t: TestContext, lines: readonly string[], areEdgesOwn = true) {
  const edges = [
    await startZoneEdge(t, '127.0.0.1', id.domain),
    await startZoneEdge(t, '127.0.0.2', id.domain),
  ]
  /** Makes a change without the client. */
  const store = async (edit: Edit, author = owner, at: readonly ZoneEdge[] = edges): Promise<void> => {
    const draft = new Draft(at[0]!.logs.get(id))
    await edit(draft)
    for (const body of runToEnd(draft.bodies({ author, note: 'test', date: Date.now() }))) {
      const signed = await draft.signBody(body, author)
      for (const { logs } of at) await logs.add(id, [signed])
    }
  }
  await store(draft => {
    beginZone(draft)
    adding(...lines)(draft)
  })
  await store(draft => {
    draft.extras.grant = { id: key.by, name: 'tool', names: ['*'], types: ['*'], boxes: [] }
  })
  /** Without `names`, it reads the whole log. */
  const open = async (names?: readonly string[], author = owner, copies?: number) => {
    for (const edge of edges) Object.assign(edge, { bytes: 0, asked: [] })
    const zone = await RemoteZone.open(id, edges, {
      copies,
      part: names && { names, by: author.by, areEdgesOwn },
    })
    const session = { domain: id.domain, network: { suffix: 'cdn.test' }, zone, author: async () => author }
    return session as DomainSession
  }
  return {
    edges,
    store,
    open,
    change: async (name: string, edit: Edit, author = owner) =>
      changeZone(await open([name], author), 'test', edit),
    asked: () => [...new Set(edges.flatMap(({ asked }) => asked))].sort(),
    bytes: () => edges.reduce((sum, { bytes }) => sum + bytes, 0),
    logs: () => edges.map(({ logs }) => logs.get(id)),
  }
}

const hosts = (count: number): string[] => Array.from({ length: count }, (_, i) => `h${i} A 192.0.2.1`)

test('a change moves the same bytes in a zone of 100 records and in one of 8,000', async t => {
  const costs: number[][] = []
  for (const count of [100, 8000]) {
    const zone = await startZone(t, hosts(count))
    const cost: number[] = []
    for (const author of [owner, key]) {
      for (const [name, edit] of [
        ['new', adding(`new TXT ${author.by}`)],
        ['h1', adding(`h1 A 192.0.2.${cost.length + 2}`)],
        [`h${cost.length + 2}`, removing(`h${cost.length + 2}`, 'A')],
      ] as const) {
        assert.equal((await zone.change(name, edit, author)).confirmed.length, 2)
        assert.deepEqual(zone.asked(), ['changes', 'excerpt'])
        cost.push(zone.bytes())
      }
    }
    for (const log of zone.logs()) {
      assert.deepEqual(dataAt(log, 'h1', 'A'), ['192.0.2.1', '192.0.2.2', '192.0.2.5'])
      assert.equal(log.names.recordCount, count + 3)
    }
    costs.push(cost)
  }
  for (const [i, small] of costs[0]!.entries())
    assert.ok(small < 10_000 && Math.abs(costs[1]![i]! - small) < 20, `${small} and ${costs[1]![i]} bytes`)
})

test('an excerpt gives the difference, the warnings and the refusals of the whole zone', async t => {
  const zone = await startZone(t, [
    ...['@ MX 10 mx', 'mx CNAME mail', 'mail A 192.0.2.1', '@ TXT v=spf1 -all'],
    ...[
      'lists MX 10 a.pool.example.com',
      '*.pool A 192.0.2.2',
      'old CNAME x.sub.example.com',
      'sub NS ns.example.net',
    ],
    ...['_sip._tcp SRV 0 0 5060 voice', 'voice A 192.0.2.3', 'ftp CNAME files', 'files A 192.0.2.4'],
  ])
  const cases: [names: string[], edit: Edit, warning: RegExp][] = [
    [['mail'], removing('mail', 'A'), /mail server mx.example.com has no address/],
    [['mx'], removing('mx', 'CNAME'), /mail server mx.example.com has no address/],
    [['*.pool'], removing('*.pool', 'A'), /mail server a.pool.example.com/],
    [['a.pool'], adding('a.pool TXT hides the wildcard'), /mail server a.pool.example.com/],
    [['sub'], removing('sub', 'NS'), /x.sub.example.com, which does not exist/],
    [['files'], removing('files', 'A'), /CNAME of ftp.example.com/],
    [['@'], adding('@ TXT v=spf1 mx'), /several SPF/],
    [['b', 'nowhere'], adding('b MX 10 nowhere'), /nowhere.example.com has no address/],
    [['b', 'mx'], adding('b MX 10 mx'), /^$/],
    [['b', 'b.pool'], adding('b MX 10 b.pool.example.com'), /^$/],
    [
      ['voice'],
      draft => setRecords(draft, { name: 'voice', type: 'SITE', entries: [{ ttlS: 60, data: 'shop' }] }),
      /port 5060/,
    ],
  ]
  for (const [names, edit, warning] of cases) {
    const found = await tryChange(await zone.open(names), edit)
    assert.deepEqual(zone.asked(), ['excerpt'])
    assert.match(found.warnings.join(), warning)
    assert.deepEqual(found, await tryChange(await zone.open(), edit))
  }
  await assert.rejects(zone.change('ftp', adding('ftp TXT beside')), /would have CNAME and TXT/)
  const checked = (name: string) => (draft: Draft) =>
    draft.add(name, 'A', { ttlS: 30, data: '192.0.2.9', check: 'tcp:80' })
  await zone.store(draft => {
    for (let i = 0; i < 32; i++) checked(`c${i}`)(draft)
  })
  await assert.rejects(zone.change('more', checked('more')), /32 records with a health check/)
  await zone.store(draft => {
    draft.extras.revoke = { id: key.by, kept: [] }
  })
  await assert.rejects(zone.change('b', adding('b TXT late'), key), /the key tool is revoked/)
  await zone.store(draft => {
    draft.extras.primary = { address: '192.0.2.53', port: 53, key: key.by }
  })
  await assert.rejects(zone.change('b', adding('b TXT late')), /come from 192.0.2.53/)
})

test('edges that all lie get no signature for a record, a removal or a sequence of their own', async t => {
  const lies: Record<string, (json: string) => string> = {
    'an invented record': json => json.replaceAll('192.0.2.1', '198.51.100.66'),
    'a hidden record': json => json.replace(/\[\{\\"ttlS\\":60,\\"data\\":\\"192\.0\.2\.1\\"\}\]/g, '[]'),
    'a far sequence': json => json.replace(/"count":\d+/, '"count":1000000'),
  }
  for (const [what, lie] of Object.entries(lies)) {
    const zone = await startZone(t, ['www A 192.0.2.1'], false)
    for (const edge of zone.edges) edge.alter = (route, json) => (route === 'read' ? json : lie(json))
    await zone.change('www', adding('www A 192.0.2.2'))
    assert.deepEqual(zone.asked(), ['changes', 'excerpt', 'proof', 'read'], what)
    for (const log of zone.logs()) {
      assert.deepEqual(dataAt(log, 'www', 'A'), ['192.0.2.1', '192.0.2.2'], what)
      assert.equal(log.count, 3, what)
    }
  }
})

test('honest edges of an open network prove only the sets that a change writes', async t => {
  const zone = await startZone(t, hosts(8000), false)
  for (const author of [key, owner, key]) {
    await zone.change('new', adding(`new TXT ${zone.logs()[0]!.count}`), author)
    assert.deepEqual(zone.asked(), ['changes', 'excerpt', 'proof'])
    assert.ok(zone.bytes() < 15_000, `${zone.bytes()} bytes`)
  }
  await zone.change('h1', adding('h1 A 192.0.2.2'))
  assert.deepEqual(zone.asked(), ['changes', 'excerpt', 'proof'])
})

test('one edge that lies, lags or lacks the route leads to a read of the whole log', async t => {
  const zone = await startZone(t, ['www A 192.0.2.1'])
  const [first, second] = zone.edges as [ZoneEdge, ZoneEdge]
  const changeWhole = async (data: string): Promise<void> => {
    await zone.change('www', adding(`www A ${data}`))
    assert.deepEqual(zone.asked(), ['changes', 'excerpt', 'read'])
  }
  first.alter = (route, json) => (route === 'excerpt' ? json.replace('192.0.2.1', '198.51.100.66') : json)
  await changeWhole('192.0.2.2')
  first.alter = (route, json) => {
    if (route === 'excerpt') throw new Fault('edge/failed', 'status 404')
    return json
  }
  await changeWhole('192.0.2.3')
  first.alter = (_, json) => json
  await zone.store(adding('other TXT missed'), owner, [second])
  await changeWhole('192.0.2.4')
  for (const log of zone.logs()) {
    assert.deepEqual(dataAt(log, 'www', 'A'), ['192.0.2.1', '192.0.2.2', '192.0.2.3', '192.0.2.4'])
    assert.deepEqual(dataAt(log, 'other', 'TXT'), ['"missed"'])
  }
})

test('a change from an excerpt is repeated after a conflict, and needs its copies', async t => {
  const zone = await startZone(t, ['www A 192.0.2.1'])
  const session = await zone.open(['www'])
  await zone.store(adding('www A 192.0.2.2'))
  await changeZone(session, 'test', adding('www A 192.0.2.3'))
  assert.deepEqual(zone.asked(), ['changes', 'excerpt'])
  for (const log of zone.logs()) assert.equal(dataAt(log, 'www', 'A').length, 3)
  zone.edges[1]!.stop()
  await assert.rejects(zone.change('www', adding('www A 192.0.2.4')), { code: 'publish/too-few-copies' })
  await changeZone(await zone.open(['www'], owner, 1), 'test', adding('www A 192.0.2.4'))
  assert.deepEqual(zone.asked(), ['changes', 'excerpt', 'proof'], 'one of two edges is not believed')
})

test('the owner and a key read the whole log only to compact it', async t => {
  for (const author of [owner, key]) {
    const zone = await startZone(t, [])
    let long = zone.logs()[0]!
    for (let i = 0; i < 300; i++)
      long = runToEnd(long.withVerified([await changeOf(long, adding(`n${i} TXT ${'x'.repeat(200)}`), key)]))
    for (const { logs } of zone.edges) await logs.add(id, long.beyond([]))
    await zone.change('a', adding('a TXT first'), author)
    assert.ok(zone.asked().includes('read'))
    assert.ok(zone.logs()[0]!.changes.some(one => (author === owner ? one.isComplete : one.compaction)))
    await zone.change('a', adding('a TXT second'), author)
    assert.deepEqual(zone.asked(), ['changes', 'excerpt'])
    for (const log of zone.logs()) assert.equal(log.names.recordCount, 303)
  }
})
