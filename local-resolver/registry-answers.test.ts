// Names with recorded proofs, an endpoint that can fail, and edges that can lie.

import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { Fault } from '../base/fault.ts'
import { silentLog } from '../base/io/log.ts'
import { createMeter } from '../base/meter.ts'
import { nodeOf } from '../registry-contract/names/label.ts'
import { readHeader } from '../registry-contract/proofs/block-header.ts'
import { verifyProof } from '../registry-contract/proofs/name-proof.ts'
import { decodeProof } from '../registry-contract/proofs/proof-codec.ts'
import { type FixtureLabel, fixtureHash, proofFixture } from '../registry-contract/proofs/testing-proofs.ts'
import type { HeaderSource, TrustedHeader } from '../registry-contract/sync/header-sources.ts'
import { parseType, rcodeText } from '../resolver/wire/codes.ts'
import { parseName } from '../resolver/wire/name.ts'
import { dataText } from '../resolver/wire/presentation.ts'
import { openSavedNames } from './io/saved-names.ts'
import { createTestClock } from './recursive/testing-recursor.ts'
import { createRegistryAnswers, withoutProof } from './registry-answers.ts'
import { RegistryNames, type SavedName } from './registry-names.ts'

const { bytes: anyProof, target } = proofFixture('mysite')
const header = readHeader(decodeProof(anyProof).header)
const wallAt = header.minedAt + 3_600_000
const trusted: TrustedHeader = { ...header, bytes: decodeProof(anyProof).header }
const headers: HeaderSource = {
  newest: async () => trusted,
  at: async number => (number === header.number ? trusted : undefined),
}

const here = '127.0.0.1'

function setUp({
  secondRttMs = 20,
  endpoint = true,
  lies = false,
  clockErrorMs = 0,
  restored = [] as readonly SavedName[],
  hasEdges = true,
  sequences = [] as readonly number[],
  source = headers,
  attests = false,
  suffix = 'inxt',
  unfit = '',
  hasGateway = false,
  isWithheld = false,
} = {}) {
  const clock = createTestClock(wallAt)
  const state = { endpoint, proofs: 0, reported: [] as string[] }
  const names = new RegistryNames({
    suffix: 'inxt',
    suffixNode: nodeOf('inxt'),
    headers: source,
    attest: async () => attests,
    restored,
    clock,
    wallNow: () => wallAt + clockErrorMs,
    registry: { address: target.registry, codeHash: target.codeHash! },
    async prove(_, wanted) {
      state.proofs++
      if (!state.endpoint) throw new Fault('chain/unreachable', 'The endpoint is silent.')
      const labels = ['mysite', 'bare', 'nobody'] as const
      // All other names have the proof of one that does not exist.
      const { bytes, target } = proofFixture(
        labels.find(one => proofFixture(one).target.node === wanted.node) ?? 'nobody',
      )
      const record = await verifyProof(decodeProof(bytes), target, fixtureHash)
      return { record, source: isWithheld ? withoutProof : 'the endpoint' }
    },
    edges: () =>
      (hasEdges ? ['203.0.113.1', '203.0.113.2'] : []).map((label, i) => ({
        label,
        sequence: async () => sequences[i],
        records: async key => {
          if (key.endsWith('/latest')) return []
          const name = key.replace('name/inxt/', '') as FixtureLabel
          // The first edge gives the proof of another name.
          return [proofFixture(lies && i === 0 ? 'bare' : name).bytes]
        },
      })),
    onLie: edge => state.reported.push(edge),
  })
  const edges = [
    { ipv4: '203.0.113.2', httpsPort: 443, rttMs: 10 },
    { ipv4: '203.0.113.1', ipv6: '2001:db8::1', httpsPort: 443, rttMs: secondRttMs },
  ]
  const loaded = new Set<string | undefined>()
  const answers = createRegistryAnswers({
    suffix,
    names,
    near: site => edges.filter(({ ipv4 }) => !loaded.has(site) || ipv4 !== unfit),
    loadEdgesOf: async site => void loaded.add(site),
    servers: () => [{ name: 'e-1f2e3d4c', address: edges[0]! }],
    gateway: hasGateway
      ? { address: () => ({ ipv4: '127.0.0.1', httpsPort: 443 }), isReachedBy: client => client === here }
      : undefined,
    awaitEdges: async () => {},
    meter: createMeter(),
  })
  const ask = async (question: string, client = here): Promise<string> => {
    const [name, type] = question.split(' ') as [string, string]
    const { rcode, answers: sets } = (await answers.answer(parseName(name), parseType(type)!, client))!
    return [rcodeText(rcode), ...sets.flatMap(set => set.data.map(one => dataText(one, set.type)))].join(' ')
  }
  return { ask, state, clock, names, answers }
}

test('a suffix with a dot has addresses, for its dashboard', async () => {
  const { ask } = setUp({ suffix: 'cdn.example.org' })
  assert.equal(await ask('cdn.example.org A'), 'NOERROR 203.0.113.2 203.0.113.1')
})

test('an edge that the name servers omit is named for no kind of host', async () => {
  for (const prefix of ['', 'mysite.', 'oblbzo4y--mysite.ipfs.']) {
    const { ask } = setUp({ suffix: 'cdn.example.org', unfit: '203.0.113.2' })
    assert.equal(await ask(`${prefix}cdn.example.org A`), 'NOERROR 203.0.113.1', prefix)
  }
})

test('a second edge is named only if it is about as near, or the nearest that qualifies', async () => {
  assert.equal(await setUp({ secondRttMs: 35 }).ask('mysite.inxt A'), 'NOERROR 203.0.113.2 203.0.113.1')
  const { ask } = setUp({ secondRttMs: 36 })
  assert.equal(await ask('mysite.inxt A'), 'NOERROR 203.0.113.2')
  assert.equal(await ask('mysite.inxt AAAA'), 'NOERROR 2001:db8::1')
  assert.match(await ask('mysite.inxt HTTPS'), /ipv4hint=203\.0\.113\.2 ipv6hint=2001:db8::1$/)
  const withoutNearest = setUp({ secondRttMs: 200, unfit: '203.0.113.2' })
  assert.equal(await withoutNearest.ask('mysite.inxt A'), 'NOERROR 203.0.113.1')
})

test('the gateway is named for the host of a site, and only to clients that reach it', async () => {
  const { ask } = setUp({ hasGateway: true })
  const edges = 'NOERROR 203.0.113.2 203.0.113.1'
  assert.equal(await ask('mysite.inxt A'), 'NOERROR 127.0.0.1')
  assert.equal(await ask('mysite.inxt AAAA'), 'NOERROR')
  assert.equal(await ask('mysite.inxt A', '192.0.2.9'), edges)
  for (const label of ['oblbzo4y--mysite', 'bafybeiabc']) {
    assert.equal(await ask(`${label}.ipfs.inxt A`), edges)
    assert.doesNotMatch(await ask(`${label}.ipfs.inxt HTTPS`), /127/)
  }
})

test('the word of an edge is no proof', async () => {
  const answerOf = (isWithheld: boolean) =>
    setUp({ isWithheld }).answers.answer(parseName('mysite.inxt'), 1, here)!
  const [proved, told] = [await answerOf(false), await answerOf(true)]
  assert.deepEqual([proved.isProved, told.isProved], [true, false])
  assert.match(proved.source, /^storage proof at block \d+/)
  assert.equal(told.isFromPrivateNetwork, true)
  assert.match(told.source, /^signed by an edge at block \d+/)
})

describe('names of the registry', () => {
  const { ask, answers } = setUp()
  const rows: [question: string, expected: RegExp][] = [
    ['mysite.inxt A', /^NOERROR 203.0.113.2 203.0.113.1$/],
    ['mysite.inxt AAAA', /^NOERROR 2001:db8::1$/],
    ['_dnslink.mysite.inxt TXT', /^NOERROR "dnslink=\/ipfs\/bafybei/],
    ['mysite.inxt HTTPS', /^NOERROR 1 \. alpn/],
    ['bare.inxt A', /^NOERROR$/],
    ['nobody.inxt A', /^NXDOMAIN$/],
    ['not_a_label.inxt A', /^NXDOMAIN$/],
    ['inxt SOA', /^NOERROR e-1f2e3d4c\.ns\.inxt\./],
    ['e-1f2e3d4c.ns.inxt A', /^NOERROR 203.0.113.2$/],
    ['inxt A', /^NOERROR$/],
  ]
  for (const [question, expected] of rows) {
    test(question, async () => assert.match(await ask(question), expected))
  }
  test('other names are left to the recursor', () => {
    assert.equal(answers.answer(parseName('www.example.com'), 1, here), undefined)
  })
})

describe('without an endpoint', () => {
  test('edges give the proof', async () => {
    const { ask, names } = setUp({ endpoint: false })
    assert.equal(await ask('mysite.inxt A'), 'NOERROR 203.0.113.2 203.0.113.1')
    assert.equal(names.latest('mysite')!.source, 'record of edge 203.0.113.1')
  })
  test('an older record of the edges does not undo a change that was proved', async () => {
    const { record } = await setUp().names.find('mysite')
    const block = { ...record.block, number: record.block.number + 1 }
    const later = { ...record, block, sequence: record.sequence + 1, contenthash: '0x' as const }
    const restored = [{ label: 'mysite', record: later, source: 'the endpoint', provedAt: wallAt - 60_000 }]
    assert.deepEqual((await setUp({ endpoint: false, restored }).names.find('mysite')).record, later)
  })
  test('an edge that lies is reported, and another one is asked', async () => {
    const { ask, state, names } = setUp({ endpoint: false, lies: true })
    assert.equal(await ask('mysite.inxt A'), 'NOERROR 203.0.113.2 203.0.113.1')
    assert.deepEqual([state.reported, [...names.liars]], [['203.0.113.1'], ['203.0.113.1']])
    assert.equal(names.latest('mysite')!.source, 'record of edge 203.0.113.2')
  })
})

const { sequence } = await verifyProof(decodeProof(anyProof), target, fixtureHash)

describe('the P-Grid first', () => {
  const fail = () => Promise.reject(new Fault('chain/unreachable', 'The endpoint is silent.'))
  const down = { endpoint: false, source: { newest: fail, at: fail } }
  const frozen = { ...headers, at: async () => undefined }
  const live = { ...frozen, newest: async () => ({ ...trusted, minedAt: wallAt }) }
  const otherFork = { ...headers, at: async () => ({ ...trusted, hash: '0x' }) }
  const rows: [what: string, options: Parameters<typeof setUp>[0], outcome: RegExp][] = [
    ['a current record needs no proof of the endpoint', {}, /^0 record of edge 203.0.113.1$/],
    ['one edge knows a later version', { sequences: [sequence, sequence + 1] }, /^1 the endpoint/],
    ['only one edge confirms the version', { sequences: [sequence] }, /^1 the endpoint/],
    ['the endpoint is down', down, /^0 .* attested/],
    ['the endpoint is frozen', { source: frozen }, /^0 .* attested/],
    ['a live endpoint lacks the block', { source: live }, /^1 the endpoint/],
    ['the endpoint has another block', { source: otherFork }, /^1 the endpoint/],
    ['nobody attests the block', { ...down, attests: false }, /is not confirmed/],
    ['the block is of the future', { ...down, clockErrorMs: -86_400_000 }, /is not confirmed/],
    ['the proof is three days old', { ...down, clockErrorMs: 3 * 86_400_000 }, /too old/],
  ]
  for (const [what, options, outcome] of rows)
    test(what, async () => {
      const { names, state } = setUp({ sequences: [sequence, sequence], attests: true, ...options })
      assert.match(
        await names.find('mysite').then(({ source }) => `${state.proofs} ${source}`, String),
        outcome,
      )
    })
  test('a lagging endpoint denies no name that the edges know', async () => {
    assert.equal(await setUp({ sequences: [1, 1] }).ask('nobody.inxt A'), 'SERVFAIL')
  })
})

test('a proved name is answered after a restart without a network, in its own registry only', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-names-'))
  t.after(() => rm(folder, { recursive: true }))
  const { ask, names } = setUp()
  const open = (place: string) => openSavedNames(join(folder, 'names.json'), place, () => names, silentLog)
  const content = await ask('_dnslink.mysite.inxt TXT')
  await (await open('here')).close()
  assert.deepEqual((await open('elsewhere')).restored, [])
  const { restored } = await open('here')
  assert.equal(
    await setUp({ endpoint: false, hasEdges: false, restored }).ask('_dnslink.mysite.inxt TXT'),
    content,
  )
})

test('a wrong local clock does not expire names', async () => {
  for (const days of [-30, 4000])
    assert.match(await setUp({ clockErrorMs: days * 86_400_000 }).ask('mysite.inxt A'), /^NOERROR 203/)
})

test('a proof is used for five seconds, and for longer if nobody can make a new one', async () => {
  const { ask, state, clock } = setUp()
  await Promise.all([ask('mysite.inxt A'), ask('mysite.inxt TXT')])
  assert.equal(state.proofs, 1)
  clock.advance(5_001)
  await ask('mysite.inxt A')
  assert.equal(state.proofs, 2)
})

test('a proof is forgotten after a week without a new one', async () => {
  const { ask, state, clock, names } = setUp({ hasEdges: false })
  await ask('mysite.inxt A')
  state.endpoint = false
  clock.advance(6 * 86_400_000)
  assert.match(await ask('mysite.inxt A'), /^NOERROR/)
  clock.advance(86_400_000)
  assert.deepEqual([await ask('mysite.inxt A'), names.latest('mysite')], ['SERVFAIL', undefined])
})

test('a flood of names that do not exist leaves room for a name that was answered before', async () => {
  const { ask, state, clock, names } = setUp()
  await ask('mysite.inxt A')
  clock.advance(5_001)
  const answers = await Promise.all(Array.from({ length: 300 }, (_, i) => ask(`random-${i}.inxt A`)))
  const counts = Map.groupBy(answers, answer => answer)
  assert.deepEqual([counts.get('NXDOMAIN')?.length, counts.get('SERVFAIL')?.length], [200, 100])
  assert.equal(await ask('mysite.inxt A'), 'NOERROR 203.0.113.2 203.0.113.1')
  assert.equal(state.proofs, 202)
  clock.advance(1_000)
  assert.equal(await ask('another.inxt A'), 'NXDOMAIN')
  for (let i = 0; i < 1100; i++) {
    clock.advance(100)
    await ask(`later-${i}.inxt A`)
  }
  assert.ok(names.latest('mysite') !== undefined && names.latest('later-0') === undefined)
})
