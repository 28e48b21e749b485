// Reads the names that an edge lacks from the P-Grid. A peer only tells which ones to look up.

import { withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { realRandom } from '../../base/io/secure-random.ts'
import { sample } from '../../base/random.ts'
import type { Records } from '../../overlay/records/records.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { isLabel } from '../../registry-contract/names/label.ts'
import type { ProvenName } from '../../registry-contract/proofs/name-proof.ts'
import { attesterApi } from './api/attester.ts'
import {
  type AskAttester,
  type Attest,
  type Attester,
  attesterTimeoutMs as timeoutMs,
} from './io/attesters.ts'
import { type NameDigests, recordDigest } from './io/name-digests.ts'
import { nameKeys, proofsAt, proofTarget, readProof } from './name-records.ts'

interface Sources {
  readonly addresses: Addresses
  readonly digests: NameDigests
  readonly records: Pick<Records, 'get'>
  readonly ask: AskAttester
  readonly attest: Attest
}

type Wanted = { readonly label: string; readonly digest: string }

/** Limit of one call. Chosen at random, so that names without a record do not block the others. */
const namesMax = 16

export async function fetchNames(sources: Sources, attester: Attester): Promise<Map<string, ProvenName>> {
  const wanted = (await differences(sources.digests, attester).catch(withoutFault)) ?? []
  const found = new Map<string, ProvenName>()
  const fetches = sample(realRandom, wanted, namesMax).map(async name => {
    const record = await fetchName(sources, attester, name)
    if (record !== undefined) found.set(name.label, record)
  })
  await Promise.all(fetches)
  return found
}

/** Returns names that the peer has in another state, from some of the buckets that differ. Faults: net/*. */
export async function differences(digests: NameDigests, attester: Attester): Promise<Wanted[]> {
  const theirs = (await callEdge(attester, attesterApi.digests, { timeoutMs })).digests
  const buckets = (await digests.buckets()).flatMap((digest, bucket) =>
    digest === theirs[bucket] ? [] : bucket,
  )
  const lists = sample(realRandom, buckets, namesMax).map(async bucket => {
    const { names } = await callEdge(attester, attesterApi.bucket, { query: { bucket }, timeoutMs })
    const known = new Set(digests.list(bucket).map(({ digest }) => digest))
    return names.filter(({ label, digest }) => isLabel(label) && !known.has(digest))
  })
  return (await Promise.all(lists)).flat()
}

async function fetchName(
  { addresses, records, ask, attest }: Sources,
  attester: Attester,
  { label, digest }: Wanted,
): Promise<ProvenName | undefined> {
  const [final, latest] = nameKeys(addresses.suffix, label)
  // This edge's own replica lacks a record that arrived before the lag was known.
  const lookUps = [
    async (key: string) => (await records.get(key)).map(({ value }) => value),
    async (key: string) => (await proofsAt(attester, key).catch(withoutFault)) ?? [],
  ]
  for (const lookUp of lookUps)
    for (const key of [latest, final])
      for (const value of await lookUp(key)) {
        const record = await readProof(value, proofTarget(addresses, label)).catch(withoutFault)
        if (record && recordDigest(record) === digest && (await attest(key, record.block))) return record
      }
  // The question makes the peer publish the record if nobody else does.
  await ask(attester, { key: final })
  return undefined
}
