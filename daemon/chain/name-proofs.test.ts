import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { toHex } from '../../base/bytes.ts'
import { createMeter } from '../../base/meter.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { MisbehaviourScores } from '../../overlay/records/misbehaviour-scores.ts'
import { type SignedRecord, signRecord } from '../../overlay/records/record.ts'
import { acceptRecords, RecordValidator } from '../../overlay/records/validate-record.ts'
import { createVerify } from '../../overlay/signature.ts'
import { type TestKey, testKey } from '../../overlay/testing-peers.ts'
import { encodeHeader } from '../../registry-contract/proofs/block-header.ts'
import { encodeProof } from '../../registry-contract/proofs/proof-codec.ts'
import type { HeaderSource, TrustedHeader } from '../../registry-contract/sync/header-sources.ts'
import { createProofs, publishNames } from './name-proofs.ts'

const word = (byte: string): string => `0x${byte.repeat(32)}`

/** A proof that cites a block with this number. */
function citing(number: number): Uint8Array {
  const header = encodeHeader({
    parentHash: word('01'),
    sha3Uncles: word('02'),
    miner: `0x${'00'.repeat(20)}`,
    stateRoot: word('03'),
    transactionsRoot: word('04'),
    receiptsRoot: word('05'),
    logsBloom: `0x${'00'.repeat(256)}`,
    difficulty: '0x0',
    number: `0x${number.toString(16)}`,
    gasLimit: '0x1',
    gasUsed: '0x0',
    extraData: '0x',
    timestamp: '0x1',
    mixHash: word('06'),
    nonce: '0x0000000000000000',
  })
  return encodeProof({ header, account: [], storage: [] })
}

const settings = settingsFrom([])

/** `edges` are the public keys of registered edges. */
function proofsWith(headers: HeaderSource, edges: readonly Uint8Array[] = []) {
  const addresses = {
    suffixNode: word('07'),
    contracts: { NameRegistry: { address: word('08'), codeHash: word('09') } },
  }
  const entries = edges.map(key => ({ peerKey: `0x${toHex(key)}` }))
  const chain = { endpoints: [], addresses, follower: { registry: { edges: () => entries } } }
  return createProofs(
    { settings } as unknown as Parameters<typeof createProofs>[0],
    chain as unknown as Parameters<typeof createProofs>[1],
    headers,
    () => 0,
  )
}

function recordOf({ id, sign }: TestKey, number: number): SignedRecord {
  const key = `name/${settings['edge.suffix']}/site${number}`
  const value = citing(1_000_000 + number)
  return signRecord({ key, value, publisher: id, sequence: 1, expiresAt: Date.now() + 60_000 }, sign)
}

test('name records that cite a future block cost one look-up and get their sender banned', async () => {
  let lookups = 0
  const headers: HeaderSource = {
    newest: async () => {
      lookups++
      return { number: 1000 } as TrustedHeader
    },
    at: async () => {
      lookups++
      return undefined
    },
  }
  const { checkProof } = proofsWith(headers)
  const validator = new RecordValidator({ verify: createVerify(), checkProof })
  const gate = { validator, scores: new MisbehaviourScores(), meter: createMeter() }
  const now = Date.now()
  for (let i = 0; i < 10; i++)
    assert.deepEqual(await acceptRecords([recordOf(testKey(1), i)], 'sender', now, gate), [])
  assert.equal(lookups, 1)
  assert.ok(gate.scores.isBanned('sender', now))
})

test('unknown peers cannot use up the checks of registered edges', async () => {
  const headers: HeaderSource = {
    newest: async () => ({ number: 1000 }) as TrustedHeader,
    at: async () => undefined,
  }
  const edge = testKey(2)
  const { checkProof } = proofsWith(headers, [edge.publicKey])
  const results: unknown[] = []
  for (let i = 0; i < 12; i++) results.push(await checkProof(recordOf(testKey(1), i)))
  assert.deepEqual(results, [...Array(10).fill(false), undefined, undefined], 'ten a second are checked')
  assert.equal(await checkProof(recordOf(edge, 1)), false, 'checked')
})

test('a name that changes while its proof is requested gets another proof', async () => {
  let height = 1
  const asked: number[] = []
  const first = Promise.withResolvers<Uint8Array>()
  const network = {
    liveEdges: () => [{ peer: 'self' }],
    overlay: { peer: 'self', records: { publish: async () => {} } },
    follower: { registry: { head: () => ({ number: height }) } },
  }
  const prove = (_: string, at: number) => {
    asked.push(at)
    return first.promise
  }
  await using stack = new AsyncDisposableStack()
  const onChanges = publishNames({ settings, stack } as never, network as never, { prove } as never)
  const change = (...labels: string[]) => onChanges({ labels, edges: false, claims: false, gaps: 0 })
  change('mysite')
  height = 2
  change('mysite')
  first.resolve(new Uint8Array())
  await setImmediate()
  change()
  assert.deepEqual(asked, [1, 2])
})

test('names that wait for a final block cost one request in each turn, and are all published then', async () => {
  const labels = Array.from({ length: 100 }, (_, i) => `site-${i}`)
  const counts = { asked: 0, published: 0 }
  let proof: Uint8Array | undefined
  const network = {
    liveEdges: () => [{ peer: 'self' }],
    overlay: { peer: 'self', records: { publish: async () => counts.published++ } },
    follower: { registry: { head: () => ({ number: 1 }) } },
  }
  const prove = async () => {
    counts.asked++
    return proof
  }
  await using stack = new AsyncDisposableStack()
  const onChanges = publishNames({ settings, stack } as never, network as never, { prove } as never)
  const turn = async (changed: string[]) => {
    onChanges({ labels: changed, edges: false, claims: false, gaps: 0 })
    await setImmediate()
    return counts
  }
  assert.deepEqual(await turn(labels), { asked: 100, published: 0 })
  assert.deepEqual(await turn([]), { asked: 101, published: 0 })
  proof = new Uint8Array()
  assert.deepEqual(await turn([]), { asked: 201, published: 100 })
})
