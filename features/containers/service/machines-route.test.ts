import assert from 'node:assert/strict'
import { test } from 'node:test'
import { callRoute } from '../../../edge/testing-routes.ts'
import { encodeOffer, type Offer, offerKey } from '../../../overlay/offers/offer.ts'
import type { SignedRecord } from '../../../overlay/records/record.ts'
import type { Host } from '../../../services/host.ts'
import type { MachinesResponse } from '../api.ts'
import { hostingApi } from '../api.ts'
import { machinesRoute, nearestCountries } from './machines-route.ts'

const offer: Offer = {
  processors: 2,
  memoryBytes: 2 ** 30,
  cpuHourInxt: 0.01,
  gbMonthInxt: 0.1,
  diskBytes: 2 ** 30,
  bytesPerS: 12_500_000,
  architecture: 'amd64',
  country: 'DE',
}
const small = { ...offer, processors: 0.1, country: 'AT' }
const record = (publisher: string, key: string, value: Uint8Array, sequence = 1) =>
  ({ key, value, publisher, sequence }) as SignedRecord
const records = [
  record('near', offerKey(offer, 'near'), encodeOffer(offer)),
  record('small', offerKey(small, 'small'), encodeOffer(small), 2),
  // Stale offer of an earlier process: the machine has less room now.
  record('small', offerKey(offer, 'small'), encodeOffer(offer)),
  record('far', offerKey(offer, 'far'), encodeOffer(offer)),
  record('left', offerKey(offer, 'left'), encodeOffer(offer)),
]
const rtts: Readonly<Record<string, number>> = { near: 1, small: 2, far: 3 }

function setUp() {
  const asked: string[] = []
  const between = async (first: string, last: string): Promise<SignedRecord[]> => {
    asked.push(first)
    return records.filter(({ key }) => (key >= first && key < last) || key.startsWith(last))
  }
  const peers = {
    live: () => Object.keys(rtts).map(peer => ({ peer, address: peer })),
    rttMs: (peer: string) => rtts[peer],
    records: { between },
    countryOf: (peer: string) => ({ near: 'DE', small: 'AT' })[peer],
    scoreOf: () => 0.8,
  }
  const host = { peers, clock: { now: () => 0 } } as unknown as Host
  const measured = { bytesPerS: 1_250_000, error: 0.1, uptime: 1, ageMs: 0, peers: 8 }
  const routes = machinesRoute(host, async peer => (peer === 'near' ? measured : undefined))
  const ask = async (query: string) =>
    ((await callRoute(routes, hostingApi.machines, { query })) as MachinesResponse).machines
  return { ask, asked }
}

test('machines that fit are found, and others say what they have', async () => {
  const { ask, asked } = setUp()
  const found = await ask('cpu=1&memory=1000000')
  assert.deepEqual(
    found.map(({ peer, cpu }) => [peer, cpu]),
    [
      ['near', 2],
      ['far', 2],
      ['small', 0.1],
    ],
  )
  assert.deepEqual(
    [found[0]!.measured?.peers, found[0]!.reputation, found[1]!.architecture],
    [8, 0.8, 'amd64'],
  )
  assert.ok(asked[0]!.startsWith('offer/in/de/'), 'the country of the nearest machine is read first')
  const requests = asked.length
  await ask('cpu=1&memory=1000000')
  assert.equal(asked.length, requests, 'an answer is used for a second')
})

test('a question without needs lists all', async () => {
  const { ask } = setUp()
  assert.equal((await ask('')).length, 3)
  await assert.rejects(ask('cpu=-1'), { code: 'input/invalid' })
  await assert.rejects(ask('country=de'), { code: 'input/invalid' })
})

test('a client cannot ask for ever', async () => {
  const { ask } = setUp()
  const all = Array.from({ length: 60 }, (_, i) => ask(`cpu=${i}`))
  const results = await Promise.allSettled(all)
  assert.equal(results.filter(({ status }) => status === 'fulfilled').length, 50)
})

test('countries are in the order of their nearest edges', () => {
  const edges = ['a', 'b', 'c', 'd'].map(peer => ({ peer }))
  const countryOf = (peer: string) => ({ a: 'US', b: 'DE', c: 'US' })[peer]
  const rttOf = (peer: string) => ({ a: 90, b: 20, c: 10 })[peer] ?? null
  assert.deepEqual(nearestCountries(edges, countryOf, rttOf), ['US', 'DE', ''])
})
