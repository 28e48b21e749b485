// A hash tree of two levels over the names of a registry, for anti-entropy as in Dynamo (DeCandia 2007 §4.7).
//
// A proof shows that a record was true at one block, but not that it is the last one, or that no other name exists.
// Equal digests show both.

import { hash } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { hashFlaw } from '../../../registry-contract/names/contenthash.ts'
import type { ClaimEntry } from '../../../registry-contract/names/domain-claims.ts'
import { claimSpelling } from '../../../registry-contract/names/domain-spelling.ts'
import { childNode } from '../../../registry-contract/names/label.ts'
import type { Registry } from '../../../registry-contract/names/registry.ts'
import type { NameRecord } from '../../../registry-contract/proofs/storage-layout.ts'
import { bucketCount } from '../api/attester.ts'

export const digestOf = (parts: readonly (string | number)[]): string =>
  hash('sha256', parts.join(' '), 'base64url').slice(0, 22)

/** Uses the spelling of the contract and its order, so that every edge gets the same digest. */
export function claimsDigest(claims: readonly Pick<ClaimEntry, 'name' | 'owner' | 'site'>[]): string {
  return digestOf(claims.map(({ name, owner, site }) => `${claimSpelling(name)} ${owner} ${site}`).sort())
}

/** Covers more than the sequence, because two forks can give one sequence to different changes. */
export function recordDigest({ node, sequence, owner, contenthash, zonehash }: NameRecord): string {
  // The table stores no invalid hash, but a proof shows it.
  return digestOf([
    node,
    sequence,
    owner,
    ...[contenthash, zonehash].map(one => (hashFlaw(one) ? '0x' : one)),
  ])
}

export class NameDigests {
  readonly #registry: Pick<Registry, 'namesInBucket'>
  readonly #suffixNode: string
  /** Empty for a bucket that has changed. */
  readonly #buckets = new Array<string>(bucketCount).fill('')

  constructor(registry: Pick<Registry, 'namesInBucket'>, suffixNode: string) {
    this.#registry = registry
    this.#suffixNode = suffixNode
  }

  changed(labels: readonly string[]): void {
    if (labels.length > bucketCount) this.#buckets.fill('')
    else
      for (const label of labels) this.#buckets[Number(childNode(this.#suffixNode, label).slice(0, 4))] = ''
  }

  list(bucket: number): { label: string; digest: string }[] {
    return this.#registry
      .namesInBucket(bucket)
      .map(name => ({ label: name.label, digest: recordDigest(name) }))
  }

  /** Hashes one changed bucket in each turn of the event loop. */
  async buckets(): Promise<string[]> {
    for (let bucket = this.#buckets.indexOf(''); bucket >= 0; bucket = this.#buckets.indexOf('')) {
      const digests = this.list(bucket).map(({ digest }) => digest)
      this.#buckets[bucket] = digestOf(digests.sort())
      if (digests.length > 0) await setImmediate()
    }
    return [...this.#buckets]
  }

  async root(): Promise<string> {
    return digestOf(await this.buckets())
  }
}
