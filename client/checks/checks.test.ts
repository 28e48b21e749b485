import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { EdgeStatus } from '../../base/api/edge.ts'
import { Fault } from '../../base/fault.ts'
import { createSignedWorld, worldAt } from '../../resolver/dnssec/testing-signed-internet.ts'
import { types } from '../../resolver/wire/codes.ts'
import { type Name, nameText, parseName } from '../../resolver/wire/name.ts'
import { dataOctets } from '../../resolver/wire/rdata.ts'
import type { ResourceRecord } from '../../resolver/wire/record.ts'
import { caaObstacle } from '../../resolver/zone/caa.ts'
import type { EdgeReport } from '../edges/status.ts'
import { ok } from './check-result.ts'
import { sample, suspectsIn } from './choose-hosts.ts'
import { checkOldDs, checkSignatures } from './dnssec.ts'
import { checkChanges, checkEdges, withoutRepairs } from './edges.ts'
import { checkFunctionRuntime } from './function-runtime.ts'
import { summarise, unknown, verdictOf, visitorsFail } from './verdict.ts'
import { VisitorPath } from './visitor-path.ts'
import { isDenial, type ZonePath } from './zone-path.ts'

const edgeAt = (address: string) => ({
  number: 1,
  address,
  dnsPort: 53,
  httpPort: 80,
  httpsPort: 0,
  overlayPort: 4001,
  pid: 0,
})

test('signatures are judged as a validating resolver does', () => {
  const world = createSignedWorld()
  const ask = (server: string, name: string, type: number) =>
    world.answer({ server, name: parseName(name), type })!
  const check = (zone: string, n: number, nowS = worldAt / 1000) => {
    const { answers } = ask('192.0.2.1', zone, types.DS)
    const ds = answers.filter(({ type }) => type === types.DS).map(({ data }) => dataOctets(data))
    const server = `203.0.113.${n}`
    return checkSignatures(
      zone,
      ds,
      [ask(server, zone, types.DNSKEY), ask(server, `www.${zone}`, types.A)],
      nowS,
    )
  }
  assert.equal(check('signed.test', 1).state, 'ok')
  const rows = [
    ['forged.test', 4, /does not match/],
    ['expired.test', 5, /has expired/],
    ['early.test', 6, /not valid yet/],
    ['wrongds.test', 7, /matches the DS record/],
  ] as const
  for (const [zone, n, says] of rows) {
    assert.partialDeepStrictEqual(check(zone, n), { state: 'failed', affects: 'readers' })
    assert.match(check(zone, n).what, says)
  }
  const nearEnd = check('expired.test', 5, worldAt / 1000 - 2 * 86_400)
  assert.deepEqual([nearEnd.state, nearEnd.what], ['warning', 'signatures of expired.test expire in 24 h'])
})

test('a DS record is old once no server has its key or asks for it', () => {
  const world = createSignedWorld()
  const name = parseName('signed.test')
  const [record] = world.answer({ server: '192.0.2.1', name, type: types.DS })!.answers
  const keys = world.answer({ server: '203.0.113.1', name, type: types.DNSKEY })!
  const present = dataOctets(record!.data)
  const other = Uint8Array.of(0, 7, ...present.subarray(2))
  const asking = (bytes: Uint8Array) => ({
    answers: [{ ...record!, type: types.CDS, data: { kind: 'raw', bytes } } as const],
  })
  const check = (ds: Uint8Array[], ...wanted: Uint8Array[]) =>
    checkOldDs('signed.test', ds, [keys, ...wanted.map(asking)]).map(({ what }) => what)
  assert.deepEqual(check([present, other], present), [
    'the parent of signed.test has a DS record for key 7, which the zone does not use',
  ])
  assert.deepEqual(check([present], present), [])
  // The old key is still published, the new one is only announced, or the zone asks for nothing.
  assert.deepEqual(check([present, other], other), [])
  assert.deepEqual(check([present, other], present, other), [])
  assert.deepEqual(check([present, other]), [])
  // Without its only DS record, the zone would lose DNSSEC.
  assert.deepEqual(check([other], present), [])
})

test('CAA records are read with their parameters', () => {
  const rows = [
    [['0 iodef "mailto:a@example.org"'], 'issue', undefined],
    [['0 issue "ca.example"', '0 issue "other.example"'], 'issuewild', undefined],
    [['0 issue "other.example"'], 'issue', /no certificates from ca.example$/],
    [['0 issue "ca.example"', '0 issuewild ";"'], 'issuewild', /no wildcard/],
    [['0 issue "ca.example; validationmethods=dns-01"'], 'issue', /by tls-alpn-01 or http-01/],
    [['0 issue "ca.example; validationmethods=dns-01,http-01"'], 'issue', undefined],
    [['0 issue "ca.example; validationmethods=http-01"'], 'issuewild', /by dns-01/],
    [['0 issue "ca.example; accounturi=https://ca.example/1"'], 'issue', /accounturi/],
    [['0 issue "ca.example; accounturi=https://ca.example/1"', '0 issue "ca.example"'], 'issue', undefined],
    [['128 future "x"'], 'issue', /critical property future/],
  ] as const
  for (const [records, tag, says] of rows)
    assert.match(`${caaObstacle(records, tag, 'ca.example')}`, says ?? /^undefined$/, records.join())
  assert.equal(caaObstacle(['0 issue "other.example"'], 'issue', undefined), undefined)
  assert.equal(caaObstacle(['0 issue ";"'], 'issue', undefined), 'allow no certificates')
})

/** Edge 1 is the sequencer. `null` stands for an edge that does not answer, and that the others consider down. */
function reportsOf(...edges: ({ obstacle?: string; problem?: string } | null)[]): EdgeReport[] {
  const serving = edges.flatMap((edge, i) => (edge === null ? [] : `192.0.2.${i + 1}`))
  return edges.map((edge, i) => {
    const address = `192.0.2.${i + 1}`
    const obstacle = edge?.obstacle && { what: edge.obstacle, hint: 'Wait.' }
    const status = edge && {
      address,
      serving,
      domains: { problems: [] },
      members: serving.map(host => ({ host, standing: 'alive' })),
      problems: edge.problem ? [{ kind: edge.problem, what: edge.problem, hint: '', isFailing: true }] : [],
      chain: { sequencer: '192.0.2.1', obstacle, healthy: true },
    }
    return { edge: edgeAt(address), status: (status ?? undefined) as EdgeStatus | undefined }
  })
}

test('changes fail exactly if no edge accepts them', () => {
  const rows = [
    [[{}], 'ok'],
    [[{}, {}, null], 'ok'],
    [[{}, {}, { obstacle: 'cut off' }], 'ok'],
    [[{}, {}, { problem: 'disk' }], 'ok'],
    [[null, {}, {}], 'the sequencer 192.0.2.1 does not answer'],
    [[{ obstacle: 'no witness' }, {}], 'no witness'],
    [[{}, null], '1 of 2 edges can store a new version, and a publication needs 2'],
    [[{}, { problem: 'clock' }], '1 of 2 edges can store a new version, and a publication needs 2'],
    [[{ problem: 'disk' }], '0 of 1 edges can store a new version, and a publication needs 1'],
    [[{}, {}, { problem: 'split' }], 'split'],
    [[null], 'no edge accepts changes'],
  ] as const
  for (const [edges, expected] of rows) {
    const { changes } = verdictOf([checkChanges(reportsOf(...edges), true)])
    assert.equal(changes.state === 'ok' ? 'ok' : changes.what, expected)
  }
})

test('in an open network, a publisher is told how to publish with too few edges', () => {
  const { hint } = withoutRepairs(checkChanges(reportsOf({}, null), false), undefined)
  assert.equal(hint, 'Another edge must come back or join. To publish anyway, add --copies 1.')
  assert.match(checkChanges(reportsOf({}, null), true).hint, /systemctl start/)
})

test('an edge that is too old for this release is named, and one that does not answer is not', () => {
  const [live, old, silent] = reportsOf({}, null, null)
  const tooOld = new Fault('edge/failed', '192.0.2.2 is too old', { hint: 'Upgrade it.' })
  for (const others of [[live!, silent!], []])
    assert.deepEqual(
      checkEdges([{ ...old!, tooOld }, ...others], false)
        .filter(({ name }) => name === 'release')
        .map(({ what, hint }) => [what, hint]),
      [['192.0.2.2 is too old', 'Upgrade it.']],
    )
})

test('a partner that an edge cannot update is a warning, and a healthy one is none', () => {
  const [report] = reportsOf({})
  const warnings = (hasOutdatedPartner?: boolean) =>
    checkEdges([{ ...report!, status: { ...report!.status!, hasPartners: true, hasOutdatedPartner } }], false)
      .filter(({ state }) => state === 'warning')
      .map(({ what }) => what)
  assert.deepEqual(warnings(), [])
  assert.deepEqual(warnings(true), ['a partner cannot be updated, so it has an older state'])
})

test('an edge that leaves DNS before a stop is not taken for one behind a firewall', () => {
  const lineWith = (standing: string) => {
    const reports = reportsOf({}, {}).map(({ edge, status }) => {
      const members = [{ ...status!.members[0]!, host: edge.address, standing }]
      return { edge, status: { ...status!, members, serving: ['192.0.2.1'] } }
    })
    return checkEdges(reports, false).find(({ what }) => what.includes('192.0.2.2'))?.what
  }
  assert.equal(lineWith('left'), 'DNS does not list 192.0.2.2: it is stopping')
  assert.match(`${lineWith('alive')}`, /no other edge gets its gossip/)
})

test('a network that is split in halves is named as the cause', () => {
  const linesWith = (hears: (edge: number, other: number) => boolean) => {
    const reports = reportsOf({}, {}, {}, {}).map(({ edge, status }, i, all) => {
      const heard = all.flatMap((other, j) => (hears(i, j) ? other.edge.address : []))
      const members = heard.map(host => ({ ...status!.members[0]!, host, standing: 'alive' }))
      return { edge, status: { ...status!, members, serving: heard } }
    })
    return checkEdges(reports, false).flatMap(({ what }) => (what.includes('split') ? what : []))
  }
  assert.equal(
    linesWith((i, j) => i < 2 === j < 2)[0],
    'only some edges list 192.0.2.1: the network is split, and its gossip does not reach 192.0.2.3, 192.0.2.4',
  )
  assert.equal(linesWith((i, j) => i === j || i + j !== 1).length, 0)
})

test('in an open network, only its operator is told to repair a server', () => {
  const [silent] = checkEdges(reportsOf({}, {}, null), false)
  for (const own of [undefined, '192.0.2.1', '192.0.2.33'])
    assert.match(withoutRepairs(silent!, own).hint, /^Only the operator/)
  assert.match(withoutRepairs(silent!, '192.0.2.3').hint, /systemctl start/)
  const reported = { ...silent!, name: 'renewal', edge: '192.0.2.2', hint: 'Send ETH.' }
  assert.equal(withoutRepairs(reported, undefined).hint, 'For its operator: Send ETH.')
  const ofHolder = { ...reported, name: 'delegation' }
  assert.equal(withoutRepairs(ofHolder, undefined), ofHolder)
})

test('a restore is suggested only if no server may be left', () => {
  const suggests = (...args: Parameters<typeof checkEdges>) =>
    /edge restore/.test(checkEdges(...args)[0]!.hint)
  assert.equal(suggests(reportsOf(null), false), true)
  assert.equal(suggests(reportsOf({}, null), false), false)
  assert.equal(suggests(reportsOf(null), false, '192.0.2.1'), false)
  assert.equal(suggests(reportsOf(null), true), false)
})

test('a dead follower is a warning, and only a devnet hears of devnets', () => {
  const checks = checkEdges(reportsOf({}, {}, null), false)
  assert.partialDeepStrictEqual(checks, [{ state: 'warning', what: '2 of 3 edges answer; not 192.0.2.3' }])
  assert.equal(verdictOf([...checks, ok('page', '')]).readers.state, 'ok')
  assert.equal(verdictOf(checkEdges(reportsOf(null), false)).readers.state, 'failed')
  assert.deepEqual(
    [false, true].map(isDevnet => checkEdges(reportsOf(null), isDevnet)[0]!.hint.includes('devnet')),
    [false, true],
  )
})

test('a long list is cut without losing its failure, and a large network is sampled', () => {
  const doubts = Array.from({ length: 20 }, (_, i) => unknown('readers', 'page', `${i} is late`, ''))
  assert.equal(verdictOf(doubts).readers.state, 'unknown')
  const shown = summarise('page', [...doubts, visitorsFail('page', 'broken', '')], '')
  assert.deepEqual([shown.length, verdictOf(shown).readers], [5, { state: 'failed', what: 'broken' }])
  const sites = Array.from({ length: 1000 }, (_, i) => `site${i}`)
  const chosen = sample(sites, 8, site => site === 'site777')
  assert.deepEqual([chosen.length, chosen[0]], [8, 'site777'])
})

test('a site that answers with errors is a suspect', () => {
  const problems = [
    { kind: 'errors', subjects: ['shop'] },
    { kind: 'certificate', subjects: ['shop.example'] },
  ]
  const status = { problems, certificates: { problems: [] }, domains: { problems: [] } }
  const report = { edge: edgeAt('192.0.2.1'), status: status as unknown as EdgeStatus }
  assert.deepEqual(suspectsIn([report], 'cdn.example'), ['shop.cdn.example', 'shop.example'])
})

test('without the root servers, port 53 is blamed only if no zone is answered', async () => {
  const edge = { ...edgeAt('127.0.0.1'), httpPort: 1 }
  async function readers(served: readonly string[]): Promise<string> {
    const hosts = [{ name: parseName('ns1.abc.shop.example'), addresses: [] }]
    const path = {
      reachesRoots: false,
      parentOf: async () => ({ kind: 'delegated', hosts }),
      serversOf: async () => [],
      lacksAddress: async () => false,
      caaAbove: async () => undefined,
      async ask(zone: string) {
        const isServed = served.includes(zone)
        const result = isServed
          ? ok('name servers', zone)
          : visitorsFail('name servers', `${zone} is silent`, '')
        return { isServed, servers: [result], withoutTcp: [], dnssec: [], hosts: new Map(), caa: [] }
      },
    } as unknown as ZonePath
    const options = { suffix: 'inxt', edges: [edge], serving: [edge.address], helper: edge, needsPage: false }
    const domains = [{ domain: 'shop.example', claims: [{ token: 'abc', owner: '0xme', site: undefined }] }]
    const reader = new VisitorPath({ ...options, delegable: [], viewpoint: { roots: [] }, path })
    const { checks } = await reader.check({ sites: [], domains, domainCount: 1 }, undefined)
    return verdictOf(checks).readers.what
  }
  assert.equal(await readers(['inxt', 'shop.example']), 'are served')
  assert.equal(await readers(['inxt']), 'shop.example is silent')
  assert.match(await readers([]), /cannot reach any name server/)
})

/** Checks an added domain whose parent lists `hosts`. Those in `typo.example` have no address, `v6.example` no IPv4. */
async function checkAdded(hosts: readonly string[], namedDomain?: string) {
  const edge = edgeAt('192.0.2.1')
  const delegated = hosts.map(host => ({ name: parseName(host), addresses: [] }))
  const isMistyped = ({ name }: { name: Name }) => nameText(name).endsWith('.typo.example.')
  const hasIpv4 = ({ name }: { name: Name }) => !/\.(typo|v6)\.example\.$/.test(nameText(name))
  const path = {
    reachesRoots: true,
    parentOf: async () =>
      hosts.length > 0 ? { kind: 'delegated', hosts: delegated } : { kind: 'undelegated' },
    serversOf: async () => (delegated.some(hasIpv4) ? [{ address: edge.address, port: 53 }] : []),
    lacksAddress: async (host: { name: Name }) => isMistyped(host),
    caaAbove: async () => undefined,
    async ask(zone: string, names: readonly string[], servers: readonly unknown[]) {
      const isServed = servers.length > 0
      const answers = new Map(names.map(name => [name, []]))
      return {
        isServed,
        servers: [ok('name servers', zone)],
        withoutTcp: [],
        dnssec: [],
        hosts: answers,
        caa: [],
      }
    },
  } as unknown as ZonePath
  const network = { suffix: 'inxt', edges: [edge], serving: [], delegable: [], helper: undefined }
  const reader = new VisitorPath({
    ...network,
    needsPage: false,
    viewpoint: { roots: [] },
    path,
    namedDomain,
  })
  const claims = [{ token: 'abc', owner: '0xme', site: undefined, isAdded: true as const }]
  const domains = [{ domain: 'shop.example', claims }]
  const { checks } = await reader.check({ sites: [], domains, domainCount: 1 }, undefined)
  return { checks, readers: verdictOf(checks).readers }
}

test('the visitors of a named domain are not called served unless it is delegated to the edges', async () => {
  const { readers } = await checkAdded(['a.ns.typo.example'], 'shop.example')
  assert.equal(readers.state, 'failed')
  assert.match(readers.what, /no name server answers for it: its parent lists a\.ns\.typo\.example$/)
  for (const hosts of [['ns.old.example'], []])
    assert.equal((await checkAdded(hosts, 'shop.example')).readers.state, 'unknown')
  assert.equal((await checkAdded(['a.ns.inxt'], 'shop.example')).readers.state, 'ok')
  for (const hosts of [['ns.old.example'], ['a.ns.typo.example'], []])
    assert.equal((await checkAdded(hosts)).readers.state, 'ok')
})

test('name servers that this machine cannot ask or look up are not called dead', async () => {
  const { readers } = await checkAdded(['a.ns.typo.example', 'ns.v6.example'], 'shop.example')
  assert.equal(readers.state, 'unknown')
  const alias = { type: types.CNAME } as ResourceRecord
  assert.deepEqual([undefined, { answers: [alias] }, { answers: [] }].map(isDenial), [false, false, true])
})

test('a name server without an address is named, although the others serve the visitors', async () => {
  const { checks, readers } = await checkAdded(['a.ns.inxt', 'b.ns.typo.example', 'ns.secondary.example'])
  assert.equal(readers.state, 'ok')
  assert.deepEqual(
    checks.filter(({ name }) => name === 'name servers').map(({ state, what }) => [state, what]),
    [['warning', 'no address of b.ns.typo.example, a name server of shop.example, is found']],
  )
})

test('the check of one site leaves out the failing pages of others', () => {
  const [report] = reportsOf({})
  const problems = [{ kind: 'pages', what: 'shop fails', hint: '', isFailing: true, subjects: ['shop'] }]
  const reports = [{ ...report!, status: { ...report!.status, problems } as EdgeStatus }]
  const warns = (site?: string) =>
    checkEdges(reports, false, undefined, [], site).some(({ name }) => name === 'pages')
  assert.deepEqual([warns(), warns('shop'), warns('blog')], [true, true, false])
})

test('a broken route that both ends report is one line', () => {
  const what = 'the route between 192.0.2.1 and 192.0.2.2 is broken'
  const problems = [{ kind: 'route', what, hint: '', isFailing: false, subjects: ['192.0.2.1-192.0.2.2'] }]
  const reports = reportsOf({}, {}).map(one => ({
    ...one,
    status: { ...one.status, problems } as EdgeStatus,
  }))
  assert.deepEqual(
    checkEdges(reports, false).flatMap(one => (one.name === 'route' ? one.what : [])),
    [what],
  )
})

test('the hint of an edge names that edge, because it is read on other machines', () => {
  const [report] = reportsOf({})
  const problems = [{ kind: 'backup', what: 'failed', hint: 'Repeat it on this server.', isFailing: true }]
  const status = { ...report!.status, problems } as EdgeStatus
  assert.equal(checkEdges([{ ...report!, status }], false).at(-1)!.hint, 'Repeat it on 192.0.2.1.')
})

test('functions get a warning only if no edge that answers runs them', () => {
  const withTrial = (functions: object) => ({ sandbox: { functions } })
  const missing = withTrial({ works: false, what: 'do not run: workerd is missing', isUnavailable: true })
  const check = (...statuses: (object | undefined)[]) =>
    checkFunctionRuntime(
      statuses.map(status => ({ edge: edgeAt('192.0.2.1'), status: status as EdgeStatus })),
    )
  assert.match(check(undefined, missing, missing)!.what, /503 \(192\.0\.2\.1: do not run: workerd is missing/)
  for (const other of [withTrial({ works: false, what: 'have no sandbox' }), withTrial({ works: true }), {}])
    assert.equal(check(missing, other), undefined)
  assert.equal(check(undefined), undefined)
})
