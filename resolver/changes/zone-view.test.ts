import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isFault } from '../../base/fault.ts'
import { seededRandom } from '../../base/random.ts'
import { runToEnd } from '../../base/work-in-steps.ts'
import { nsec3Chain, nsec3Param, nsecChain, nsecSet } from '../dnssec/nsec.ts'
import type { OnlineSigner } from '../dnssec/online-signer.ts'
import { recordsOf } from '../dnssec/rrsig.ts'
import { chainNames } from '../dnssec/sign-zone.ts'
import { classes, types } from '../wire/codes.ts'
import { parseName } from '../wire/name.ts'
import { dataOctets } from '../wire/rdata.ts'
import { absoluteName } from '../wire/zone-file-words.ts'
import { createZone } from '../zone/build-zone.ts'
import { createZoneLookup } from '../zone/look-up-name.ts'
import type { Rrset } from '../zone/rrset.ts'
import type { Zone } from '../zone/zone.ts'
import { type BuildOptions, type BuiltZone, buildServedZone } from './build-served-zone.ts'
import { ChangeLog } from './change-log.ts'
import type { Draft } from './draft.ts'
import { setsOfRecords } from './record-sets.ts'
import type { Surroundings } from './surroundings.ts'
import { changeOf, date, edited, logWith, withChanges } from './testing-changes.ts'

const around: Surroundings = {
  site: 'shop',
  sites: { shop: 'bafy', blog: 'bafz' },
  hosts: [{ name: parseName('ns1.b.example.com'), addresses: ['192.0.2.53'] }],
  hostsTtlS: 3600,
  edges: [{ ipv4: '192.0.2.53', httpsPort: 443 }],
  addressTtlS: 30,
  alpn: ['h2'],
  aliases: {},
  serialOffset: 0,
}
/** Signatures depend only on their sets, which the tests compare. */
const signer: OnlineSigner = {
  sign: set => set,
  deny: ({ name, next = name, present, ttlS }) => nsecSet(name, next, present as number[], ttlS),
  counts: { signed: 0, kept: 0 },
}
const optionsOf = (isSigned: boolean): BuildOptions => ({
  names: { site: () => undefined, serial: () => 1 },
  knowledge: { healthy: servers => servers, rttMs: () => undefined },
  signerFor: isSigned ? () => signer : undefined,
  nowS: () => date / 1000,
})

const owners = [
  '@',
  'www',
  '*',
  'a',
  'a-b',
  'a\\000',
  'a.a',
  '*.a',
  'b',
  'a.b',
  'c.a.b',
  '_dnslink.a',
  'ns1.b',
]
const asked = [...owners, 'x', 'x.a', 'x.a.b', 'zz', '0', '_dnslink.www', '_acme-challenge.a']

/** Yields the versions of a log. Some changes are concurrent, and some state the whole zone. */
async function* versionsOf(seed: number, steps: number): AsyncGenerator<ChangeLog> {
  const random = seededRandom(seed)
  const pick = <T>(all: readonly T[]): T => all[Math.floor(random.next() * all.length)]!
  const host = (): string => `${pick(owners)}.example.com.`.replace('@.', '')
  const data: Record<string, () => string> = {
    A: () => pick(['192.0.2.1', '192.0.2.2']),
    TXT: () => '"text"',
    CNAME: host,
    ALIAS: host,
    SITE: () => pick(['shop', 'blog', 'foreign']),
    NS: host,
    DNAME: () => 'example.org.',
  }
  const edit = (draft: Draft): void => {
    const name = pick(owners)
    const type = pick([...Object.keys(data), 'A', 'CNAME', 'SITE'])
    const isRemoval = random.next() < 0.4
    if (random.next() < 0.6)
      for (const own of draft.typesAt(name))
        if (own !== 'SOA') draft.replace({ name, type: own, entries: [] })
    if (!isRemoval) draft.replace({ name, type, entries: [{ ttlS: 60, data: data[type]!() }] })
    if (random.next() < 0.03) draft.extras.isComplete = true
  }
  const logs = [await logWith()]
  while (logs.length <= steps) {
    const change = await changeOf(pick(logs.slice(-2)), edit).catch(error =>
      assert(isFault(error, 'input/invalid')),
    )
    if (change === undefined) continue
    logs.push(withChanges(logs.at(-1)!, change))
    yield logs.at(-1)!
  }
}

function answersOf(zone: Zone, questionTypes: readonly number[], dnssecOk = true): string[] {
  const lookUp = createZoneLookup([zone])
  const plain = (key: string, value: unknown) =>
    key === 'data' ? Buffer.from(dataOctets(value as never)).toString('hex') : value
  return asked.flatMap(name =>
    questionTypes.map(type => {
      const found = lookUp({ name: absoluteName(name, zone.apex), type, class: classes.IN }, dnssecOk)
      return `${name} ${type} ${JSON.stringify(found, plain)}`
    }),
  )
}

const recordsIn = (sets: Iterable<Rrset>) => [...sets].flatMap(set => recordsOf(set, classes.IN))
/** The addresses of sites are chosen for each query, so a packed zone does not have them. */
const fixedTypes = [types.TXT, types.DS, types.NSEC, types.HTTPS]

test('a zone that changes step by step answers like one that is built whole', async () => {
  for (let seed = 1; seed <= 6; seed++) {
    const options = optionsOf(seed % 3 !== 0)
    let built: BuiltZone | undefined
    for await (const log of versionsOf(seed, 30)) {
      built = buildServedZone(log, around, options, built?.content)
      const whole = buildServedZone(
        runToEnd(new ChangeLog(log.id).withVerified(log.changes)),
        around,
        options,
      )
      assert.deepEqual([built.sites, built.problems], [whole.sites, whole.problems], `seed ${seed}`)
      assert.deepEqual(answersOf(built.zone, [types.A]), answersOf(whole.zone, [types.A]), `seed ${seed}`)
      const all = [...whole.zone.sets!()]
      const sets = all.filter(({ type }) => type !== types.NSEC3)
      // The expected chain comes from the code that signs zone files.
      const chain = options.signerFor ? nsec3Chain(log.apex, chainNames(log.apex, sets), 60) : []
      assert.deepEqual(all.slice(sets.length), chain, `seed ${seed}`)
      const listed = log.recordSets().map(({ name }) => absoluteName(name, log.apex))
      if (listed.some(name => !sets.some(set => set.name === name))) continue
      const packed = createZone(recordsIn(all), log.apex)
      const hasGlue = (answer: string): boolean =>
        answer.includes('"glue"') && answer.includes('"authorities"')
      const [own, wanted] = [built.zone, packed].map(zone =>
        answersOf(zone, [types.TXT, types.DS, types.HTTPS], false).map(answer =>
          hasGlue(answer) ? answer.replace(/"glue".*/, '') : answer,
        ),
      )
      for (const [i, answer] of own!.entries())
        if (answer.includes('{"kind":"site"')) assert.match(wanted![i]!, /"kind":"answer".*"type":65/, answer)
        else assert.equal(answer, wanted![i], `seed ${seed}: ${answer} ${wanted![i]}`)
    }
  }
})

test('the signed zone of a primary answers like its packed form, with NSEC and NSEC3', async () => {
  for await (const source of versionsOf(7, 20)) {
    const { apex } = source
    const sets = [...buildServedZone(source, around, optionsOf(false)).zone.sets!()]
    const params = nsec3Param(apex)
    const chains = [
      nsecChain(chainNames(apex, sets), 60),
      [params, ...nsec3Chain(apex, chainNames(apex, [...sets, params]), 60)],
    ]
    for (const chain of chains) {
      const records = recordsIn([...sets, ...chain])
      const signature = { ttlS: 60, data: 'SOA 15 2 60 20300101000000 20290101000000 1 example.com. AAAA' }
      const log = await edited(await logWith(), draft => {
        draft.extras.primary = { address: '192.0.2.9', port: 53, key: '0'.repeat(64) }
        runToEnd(
          draft.transfer([
            ...setsOfRecords(records, apex),
            { name: '@', type: 'RRSIG', entries: [signature] },
          ]),
        )
      }).catch(error => assert(isFault(error, 'input/invalid')))
      if (log === undefined) continue
      const { zone } = buildServedZone(log, around, optionsOf(false))
      const packed = createZone(recordsIn(zone.sets!()), apex)
      assert.equal(recordsIn(zone.sets!()).length, records.length + 1)
      assert.deepEqual(answersOf(zone, [types.A, ...fixedTypes]), answersOf(packed, [types.A, ...fixedTypes]))
    }
  }
})

test('a host whose ALIAS has no address does not get that of a wildcard', async () => {
  const log = await logWith('* A 192.0.2.1', 'app ALIAS gone.example.')
  const { zone } = buildServedZone(log, { ...around, aliases: { 'gone.example.': [] } }, optionsOf(false))
  const question = { name: parseName('app.example.com'), type: types.A, class: classes.IN }
  assert.equal(createZoneLookup([zone])(question).kind, 'nodata')
})
