// What answers by area cost, without sockets: ns per answer, best of five rounds. Clients send random subnets, either
// as many as the cache of areas holds, or more.
//
//   npm run bench -- client-answers
//
// Times depend on the machine, so no build fails on them.

import { realClock } from '../../base/io/clock.ts'
import { createMeter } from '../../base/meter.ts'
import { integerBelow, seededRandom } from '../../base/random.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { createResponder, type Respond } from '../../resolver/authoritative/responder.ts'
import { PrefixMap } from '../../resolver/selection/prefix-map.ts'
import { types } from '../../resolver/wire/codes.ts'
import { optionCodes, optRecord } from '../../resolver/wire/edns.ts'
import { encodeMessage } from '../../resolver/wire/message.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { installedCountryFile, readCountryFile } from '../../services/io/country-file.ts'
import { createEdgeChooser } from '../../services/selection/choose-edges.ts'
import { AreaDatabase } from '../../services/selection/io/area-database.ts'
import { testEdge } from '../../services/selection/io/testing-selector.ts'
import { surveyOf } from '../../services/selection/survey.ts'

const settings = settingsFrom([])
const cachedCount = settings['clients.prefixesMax']
const rounds = 5
const random = seededRandom(1)
const randomNetwork = (): Uint8Array =>
  Uint8Array.of(1 + integerBelow(random, 220), integerBelow(random, 256), integerBelow(random, 256), 0)

const { memory } = await readCountryFile(installedCountryFile()!)
const database = new AreaDatabase(memory, 16)
const edges = Array.from({ length: 16 }, (_, i) => testEdge(`${i}`, randomNetwork().join('.')))
const addresses = new Map(edges.map(edge => [edge, { ipv4: edge.address }]))
const prefixes = Array.from({ length: 100_000 }, () => ({ octets: randomNetwork() }))

function respondWith(isByArea: boolean): Respond {
  const survey = surveyOf(
    isByArea ? edges : [],
    () => undefined,
    octets => database.find(octets),
  )
  const map = new PrefixMap<never>()
  const chooser = createEdgeChooser({
    settings,
    meter: createMeter(),
    now: realClock.now,
    map: () => map,
    survey: () => survey,
    database: () => memory,
    serving: () => edges,
    rttMs: peer => 10 * Number(peer),
    coordinateOf: () => undefined,
  })
  return createResponder({
    suffixes: ['inxt'],
    names: { site: () => ({ contentCid: 'bafy', sequence: 1 }), serial: () => 42 },
    edges: {
      near: (_site, client, countMax) =>
        chooser.nearestEdges(client, countMax).map(edge => addresses.get(edge)!),
      scopeBits: chooser.scopeBits,
      servers: () => [],
    },
    meter: createMeter(),
  })
}

const packets = prefixes.map(({ octets }) => {
  const subnet = { code: optionCodes.subnet, bytes: Uint8Array.of(0, 1, 24, 0, ...octets.subarray(0, 3)) }
  const edns = { udpBytesMax: 1232, version: 0, dnssecOk: false, rcodeHigh: 0, options: [subnet] }
  return encodeMessage({
    id: 7,
    flags: 0,
    questions: [{ name: parseName('welcome.inxt'), type: types.A, class: 1 }],
    answers: [],
    authorities: [],
    additionals: [optRecord(edns)],
  })
})

/** ns per answer. */
function cost(respond: Respond, queries: readonly Uint8Array[]): number {
  const client = { address: '192.0.2.1', port: 4711 }
  let best = Number.POSITIVE_INFINITY
  for (let round = 0; round < rounds; round++) {
    const startedAt = realClock.now()
    for (let i = 0; i < 100_000; i++) respond(queries[i % queries.length]!, client, 'udp')
    best = Math.min(best, ((realClock.now() - startedAt) * 1e6) / 100_000)
  }
  return Math.round(best)
}

for (const [label, isByArea, queries] of [
  ['the same for all', false, packets.slice(0, cachedCount)],
  ['by area, cached networks', true, packets.slice(0, cachedCount)],
  ['by area, new networks', true, packets],
] as const)
  console.log(`${label.padEnd(32)}${`${cost(respondWith(isByArea), queries)}`.padStart(6)} ns`)
