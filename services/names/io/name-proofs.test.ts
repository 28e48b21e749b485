import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toHex } from '../../../base/bytes.ts'
import { createMeter } from '../../../base/meter.ts'
import { settingsFrom } from '../../../config/merge-settings.ts'
import { MisbehaviourScores } from '../../../overlay/records/misbehaviour-scores.ts'
import { type SignedRecord, signRecord } from '../../../overlay/records/record.ts'
import { acceptRecords, RecordValidator } from '../../../overlay/records/validate-record.ts'
import { createVerify } from '../../../overlay/signature.ts'
import { type TestKey, testKey } from '../../../overlay/testing-peers.ts'
import { privateChainIds } from '../../../registry-contract/deployment/known-chains.ts'
import { encodeHeader } from '../../../registry-contract/proofs/block-header.ts'
import { encodeProof } from '../../../registry-contract/proofs/proof-codec.ts'
import type { HeaderSource, TrustedHeader } from '../../../registry-contract/sync/header-sources.ts'
import { createProofs } from './name-proofs.ts'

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
function proofsWith(headers: HeaderSource, edges: readonly Uint8Array[] = [], isBehind = false, chainId = 1) {
  const addresses = {
    chainId,
    suffixNode: word('07'),
    contracts: { NameRegistry: { address: word('08'), codeHash: word('09') } },
  }
  const entries = edges.map(key => ({ peerKey: `0x${toHex(key)}` }))
  const chain = {
    endpoints: [{ host: 'node', call: async () => null }],
    addresses,
    standing: { isCurrent: !isBehind, isBehind },
    follower: { registry: { edges: () => entries } },
  }
  return createProofs(
    { settings } as unknown as Parameters<typeof createProofs>[0],
    chain as unknown as Parameters<typeof createProofs>[1],
    headers,
    async () => false,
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

test('a private network finds the block of each publication, however quickly they follow', async () => {
  let number = 1_000_000
  const found: number[] = []
  const headers: HeaderSource = {
    newest: async () => ({ number }) as TrustedHeader,
    at: async cited => void found.push(cited),
  }
  const edge = testKey(2)
  const { checkProof } = proofsWith(headers, [edge.publicKey], false, privateChainIds.first)
  for (let i = 0; i < 20; i++, number++) await checkProof(recordOf(edge, i))
  assert.equal(found.length, 20)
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

test('an edge that is behind blames nobody for a block that it lacks', async () => {
  const headers = { newest: async () => ({ number: 1000 }) as TrustedHeader, at: async () => undefined }
  const edge = testKey(2)
  assert.equal(await proofsWith(headers, [edge.publicKey], true).checkProof(recordOf(edge, 1)), undefined)
})
