import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { toHex } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { encodeHeader, readHeader } from '../proofs/block-header.ts'
import { createHeaderChain } from './header-chain.ts'
import {
  createQuorumHeaders,
  type HeaderEndpoint,
  type QuorumOptions,
  requestHeader,
} from './header-sources.ts'

const now = 1_800_000_000_000
const word = (byte: number): string => `0x${byte.toString(16).padStart(2, '0').repeat(32)}`
const quantity = (n: number): string => `0x${n.toString(16)}`

type Block = Record<string, unknown> & { hash: string }

/** Complete headers, one every 12 seconds up to `now`. `salt` gives another chain from block `from` on. */
function chainOf(length: number, salt = 0, from = 0): Block[] {
  const blocks: Block[] = []
  for (let number = 0; number < length; number++) {
    const fields = {
      parentHash: blocks.at(-1)?.hash ?? word(0),
      sha3Uncles: word(1),
      miner: `0x${'00'.repeat(20)}`,
      stateRoot: word(number >= from ? salt : 0),
      transactionsRoot: word(2),
      receiptsRoot: word(3),
      logsBloom: `0x${'00'.repeat(256)}`,
      difficulty: '0x0',
      number: quantity(number),
      gasLimit: '0x1',
      gasUsed: '0x0',
      extraData: '0x',
      timestamp: quantity(now / 1000 - 12 * (length - 1 - number)),
      mixHash: word(4),
      nonce: '0x0000000000000000',
      baseFeePerGas: '0x7',
    }
    blocks.push({ ...fields, hash: readHeader(encodeHeader(fields)).hash })
  }
  return blocks
}

interface Endpoint extends HeaderEndpoint {
  requestCount: number
}

/** An honest endpoint with these blocks; `spoil` can change its answers. */
function endpoint(host: string, blocks: Block[], corrupt = (answer: unknown): unknown => answer): Endpoint {
  return {
    host,
    requestCount: 0,
    async call(method, [wanted]) {
      this.requestCount++
      if (method === 'eth_getBlockByHash') return corrupt(blocks.find(block => block.hash === wanted) ?? null)
      return corrupt((wanted === 'latest' ? blocks.at(-1) : blocks[Number(wanted)]) ?? null)
    },
  }
}

const dead = (): never => {
  throw new Fault('chain/unreachable', 'No answer.')
}
const chain = chainOf(101)

function quorumOf(endpoints: HeaderEndpoint[], given: Partial<QuorumOptions> = {}) {
  const warned: string[] = []
  const onWarning = (host: string, what: string, code?: string): void =>
    void warned.push(`${host}: ${what}${code ? ` [${code}]` : ''}`)
  return { warned, source: createQuorumHeaders({ endpoints, depth: 10, onWarning, ...given }) }
}

describe('quorum of endpoints', () => {
  test('accepts the header of a final block that most endpoints return', async () => {
    const { source, warned } = quorumOf([endpoint('a', chain), endpoint('b', chain), endpoint('c', chain)])
    const header = await source.newest(now)
    assert.deepEqual([header.number, header.hash, header.minedAt], [90, chain[90]!.hash, now - 120_000])
    assert.equal(readHeader(header.bytes).hash, header.hash)
    assert.equal((await source.at(3, now))?.hash, chain[3]!.hash)
    assert.equal(await source.at(91, now), undefined)
    assert.deepEqual(warned, [])
  })

  test('with the tag `finalized`, one endpoint cannot make a block final', async () => {
    const finalAt = (number: number): HeaderEndpoint => ({
      host: `${number}`,
      call: async (_, [wanted]) => chain[wanted === 'finalized' ? number : Number(wanted)],
    })
    const { source } = quorumOf([finalAt(100), finalAt(40), finalAt(8)], { tag: 'finalized', depth: 0 })
    assert.equal((await source.newest(now)).hash, chain[40]!.hash)
    assert.equal(await source.at(41, now), undefined)
  })

  const lying = chainOf(101, 9, 50)
  const future = chainOf(1).map(block => ({ ...block, timestamp: quantity(now / 1000 + 60) }))
  const futures = future.map(fields => ({ ...fields, hash: readHeader(encodeHeader(fields)).hash }))
  const far = chainOf(2000)
  const rows: [why: string, third: HeaderEndpoint, says: RegExp][] = [
    ['lies', endpoint('c', lying), /c: It returns another block 90 than 2 others/],
    ['does not answer', endpoint('c', chain, dead), /c: No answer/],
    ['lags', endpoint('c', chain.slice(0, 80)), /c: It lags: its latest block is 79.*\[lagging\]/],
    ['claims a head far ahead', endpoint('c', far), /c: It returns another block 90/],
    ['has blocks of the future', endpoint('c', futures), /c: The latest block 0 is from the future/],
    [
      'answers with an incomplete header',
      endpoint('c', chain, a => ({ ...(a as Block), nonce: '0x' })),
      /c: .*nonce/,
    ],
    ['answers with text', endpoint('c', chain, () => 'x'), /c: .*not answer with a block/],
    ['answers with null', endpoint('c', [], () => null), /c: There is no latest block/],
    [
      'claims a wrong hash for a header',
      endpoint('c', chain, a => ({ ...(a as Block), hash: word(1) })),
      /c: .*hash/,
    ],
    ['answers with another block', endpoint('c', chain, () => chain[5]), /c: .*not the requested one/],
  ]
  for (const [why, third, says] of rows) {
    test(`warns of an endpoint that ${why} and uses the others`, async () => {
      const { source, warned } = quorumOf([endpoint('a', chain), endpoint('b', chain), third])
      assert.equal((await source.newest(now)).hash, chain[90]!.hash)
      assert(
        warned.every(line => line.startsWith('c: ')) && warned.some(line => says.test(line)),
        warned.join('\n'),
      )
    })
  }

  test('throws a Fault if too few endpoints agree or answer', async () => {
    const cases: [endpoints: HeaderEndpoint[], says: RegExp][] = [
      [[endpoint('a', chain), endpoint('b', lying)], /must agree on block 90, but only 1 do/],
      [[endpoint('a', chain), endpoint('b', chain, dead)], /Only 1 of 2 endpoints/],
      [[], /Only 0 of 0/],
      [[endpoint('a', chain.slice(0, 5))], /younger than the 10 blocks/],
    ]
    for (const [endpoints, says] of cases) {
      await assert.rejects(
        quorumOf(endpoints).source.newest(now),
        error => isFault(error, 'chain/unreachable') && says.test(error.message),
      )
    }
  })

  test('requests a final header once', async () => {
    const only = endpoint('a', chain)
    const { source } = quorumOf([only])
    await source.newest(now)
    const before = only.requestCount
    for (let i = 0; i < 5; i++) await source.at(90, now)
    assert.equal(only.requestCount, before)
  })
})

describe('ancestry', () => {
  const finalHash = async (): Promise<string> => chain[90]!.hash
  const ancestry = (endpoints: HeaderEndpoint[], stepsMax?: number) =>
    createHeaderChain({ finalHash, endpoints, ...(stepsMax !== undefined && { stepsMax }) })

  test('follows parent hashes back from a trusted hash, past endpoints that lie', async () => {
    const liar = endpoint('a', chainOf(101, 9), answer => answer ?? chain[7])
    const honest = endpoint('b', chain)
    const source = ancestry([liar, honest])
    assert.equal((await source.newest(now)).number, 90)
    assert.equal((await source.at(85, now))?.hash, chain[85]!.hash)
    assert.equal(honest.requestCount, 6)
    assert.equal((await source.at(87, now))?.hash, chain[87]!.hash)
    assert.equal((await source.at(83, now))?.hash, chain[83]!.hash)
    assert.equal(honest.requestCount, 8)
  })

  test('returns undefined for headers that are not final or too old', async () => {
    const source = ancestry([endpoint('a', chain)], 5)
    const found = await Promise.all([91, 84, -1].map(number => source.at(number, now)))
    assert.deepEqual(found, [undefined, undefined, undefined])
    assert.equal((await source.at(85, now))?.number, 85)
  })

  test('throws a Fault if no endpoint has the header', async () => {
    const source = ancestry([endpoint('a', chainOf(3, 9)), endpoint('b', chain, dead)])
    await assert.rejects(source.newest(now), error => isFault(error, 'chain/unreachable'))
  })
})

test('a header is requested by number, by hash or as the latest', async () => {
  const one = endpoint('a', chain)
  const found = await Promise.all([requestHeader(one, 4), requestHeader(one, { hash: chain[4]!.hash })])
  assert.deepEqual(
    found.map(header => header?.number),
    [4, 4],
  )
  assert.equal((await requestHeader(one, 'latest'))?.number, 100)
  assert.equal(await requestHeader(one, 1000), undefined)
  assert.equal(toHex(found[0]!.bytes), toHex(encodeHeader(chain[4])))
})
