import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { Fault, isFault } from '../../base/fault.ts'
import { type BeaconNetwork, beaconNetwork, slotAt } from './beacon-networks.ts'
import { type BeaconEndpoint, createFinality } from './follow-finality.ts'
import { createTestChain, testChainConfig } from './testing-beacon-chain.ts'

const slotsPerPeriod = 32 * 256
const period = 1700
const start = period * slotsPerPeriod
const hash = (byte: number): string => `0x${byte.toString(16).padStart(2, '0').repeat(32)}`

const config = testChainConfig()
const network: BeaconNetwork = { config, genesisAt: 0 }
const testChain = createTestChain(config)
const { root, answer } = testChain.bootstrap(start + 32, hash(0xb0))
const msAt = (slot: number): number => slot * config.SLOT_DURATION_MS

/** A node that knows the chain up to a slot: one update for each period, and finality 64 slots behind. */
function endpoint(host: string, headSlot: number, given: Partial<BeaconEndpoint> = {}): BeaconEndpoint {
  const finalizedSlot = headSlot - 96
  const slots = { finalizedSlot, attestedSlot: headSlot - 1, signatureSlot: headSlot }
  return {
    host,
    bootstrap: async wanted => {
      if (wanted === root) return answer
      throw new Fault('chain/unreachable', 'The checkpoint is unknown.')
    },
    updates: async (from, count) =>
      Array.from({ length: Math.min(count, Math.floor(headSlot / slotsPerPeriod) - from + 1) }, (_, i) => {
        const at = (from + i) * slotsPerPeriod + 100
        const slots = { finalizedSlot: at, attestedSlot: at + 64, signatureSlot: at + 65 }
        return testChain.update({ ...slots, executionHash: hash(0xdd) })
      }),
    finality: async () => testChain.update({ ...slots, kind: 'finality', executionHash: hash(0xff) }),
    ...given,
  }
}

function follow(endpoints: BeaconEndpoint[], checkpoint = root) {
  const warned: string[] = []
  const onWarning = (host: string, what: string): void => void warned.push(`${host}: ${what}`)
  return { warned, finality: createFinality({ network, checkpoint, endpoints, onWarning }) }
}

const head = start + 3 * slotsPerPeriod + 1000
const now = msAt(head)

describe('finality', () => {
  test('a client that was offline for days catches up from the checkpoint', async () => {
    const { finality, warned } = follow([endpoint('a', head)])
    assert.equal(finality.checkpoint(), undefined)
    assert.equal(await finality.finalHash(now), hash(0xff))
    assert.match(finality.checkpoint()!, /^0x[0-9a-f]{64}$/)
    assert.notEqual(finality.checkpoint(), root)
    assert.deepEqual(warned, [])
  })

  test('a checkpoint older than a week causes a warning', async () => {
    const late = start + 32 + (8 * 86_400_000) / config.SLOT_DURATION_MS
    const { finality, warned } = follow([endpoint('a', late, { updates: async () => [] })])
    await finality.finalHash(msAt(late))
    const says =
      'the checkpoint is 8 days old: set chain.checkpoint to a newer one from a source that you trust'
    assert.equal(warned[0], `a: ${says}`)
  })

  const rows: [why: string, bad: Partial<BeaconEndpoint>, says: RegExp][] = [
    [
      'sends another bootstrap',
      { bootstrap: async () => testChain.bootstrap(start + 64, hash(1)).answer },
      /a different block/,
    ],
    [
      'answers with garbage',
      { bootstrap: async () => 'x', finality: async () => [], updates: async () => ({}) },
      /slot/,
    ],
    ['does not send a list of updates', { updates: async () => ({}) }, /not answer with a list/],
    ['sends too many updates', { updates: async () => new Array(99).fill({}) }, /not answer with a list/],
    [
      'sends finality with few signatures',
      {
        finality: async () =>
          testChain.update({
            finalizedSlot: head - 40,
            attestedSlot: head - 2,
            signatureSlot: head - 1,
            signers: 300,
            kind: 'finality',
            executionHash: hash(0xee),
          }),
      },
      /only 300 of 512/,
    ],
  ]
  for (const [why, bad, says] of rows) {
    test(`one honest node is enough if the other one ${why}`, async () => {
      const { finality, warned } = follow([endpoint('bad', head, bad), endpoint('good', head)])
      assert.equal(await finality.finalHash(now), hash(0xff))
      assert(
        warned.some(line => line.startsWith('bad: ') && says.test(line)),
        warned.join('\n'),
      )
      assert(warned.every(line => line.startsWith('bad: ')))
    })
  }

  test('without answers the last block stays valid, and nodes get one request a slot', async () => {
    let alive = true
    let requests = 0
    const honest = endpoint('a', head)
    const fading = async () => {
      requests++
      if (alive) return honest.finality()
      throw new Fault('chain/unreachable', 'No answer.')
    }
    const { finality, warned } = follow([endpoint('a', head, { finality: fading })])
    await Promise.all([finality.finalHash(now), finality.finalHash(now)])
    await finality.finalHash(now + 11_000)
    assert.equal(requests, 1)
    alive = false
    assert.equal(await finality.finalHash(now + 12_000), hash(0xff))
    assert.deepEqual([requests, warned], [2, ['a: No answer.']])
  })

  test('without a bootstrap there is no final block', async () => {
    for (const endpoints of [[], [endpoint('a', head)]]) {
      const { finality } = follow(endpoints, hash(0x99))
      await assert.rejects(finality.finalHash(now), error => isFault(error, 'chain/unreachable'))
    }
  })

  test('forks are added to the schedule: known ones by default, others by a setting', () => {
    const slot = 353_024 * 32
    const forksAt = ({ config }: BeaconNetwork): string[] =>
      [slot - 1, slot].map(at => config.getForkName(at))
    assert.deepEqual(forksAt(beaconNetwork('sepolia')), ['fulu', 'gloas'])
    assert.deepEqual(forksAt(beaconNetwork('sepolia', 'gloas=353025')), ['fulu', 'fulu'])
    assert.deepEqual(forksAt(beaconNetwork('hoodi', 'gloas=353024,heze=400000')), ['fulu', 'gloas'])
    assert.throws(() => beaconNetwork('hoodi', 'glaos=1'), { code: 'config/invalid', message: /glaos/ })
  })

  test('the mainnet forks to Gloas on 26 January 2027, unless a setting postpones that', () => {
    const forkAt = (forks: string, day: number): string => {
      const mainnet = beaconNetwork('mainnet', forks)
      return mainnet.config.getForkName(slotAt(mainnet, Date.UTC(2027, 0, day)))
    }
    assert.deepEqual([forkAt('', 26), forkAt('', 27), forkAt('gloas=600000', 27)], ['fulu', 'gloas', 'fulu'])
  })

  test('the slot follows from the clock: the mainnet merged in slot 4,700,013', () => {
    const mainnet = beaconNetwork('mainnet')
    assert.equal(slotAt(mainnet, mainnet.genesisAt), 0)
    assert.equal(slotAt(mainnet, Date.UTC(2022, 8, 15, 6, 42, 59)), 4_700_013)
    assert.notDeepEqual(
      beaconNetwork('sepolia').config.genesisValidatorsRoot,
      mainnet.config.genesisValidatorsRoot,
    )
  })
})
