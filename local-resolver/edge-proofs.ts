// Proofs of names from the P-Grid, read through the nearest edges.
//
// No edge is believed. A proof must lead to a block that the resolver's own endpoints or the validators confirm. Only
// while these fail or lag may attesters vouch for it. An edge whose proof is invalid is reported and no longer asked.

import { within } from '../base/concurrency/within.ts'
import { Fault, isFault, withoutFault } from '../base/fault.ts'
import type { Clock } from '../base/io/clock.ts'
import type { BlockHeader } from '../registry-contract/proofs/block-header.ts'
import type { ProofTarget, ProvenName } from '../registry-contract/proofs/name-proof.ts'
import type { HeaderSource } from '../registry-contract/sync/header-sources.ts'
import type { Attest } from '../services/names/io/attesters.ts'
import { freshBlockMs } from '../services/names/lag-watch.ts'
import { nameKeys, readProof } from '../services/names/name-records.ts'

export interface Proven {
  readonly record: ProvenName
  /** Endpoint or edge that gave the proof. */
  readonly source: string
}

/** An edge that can be asked for records of the P-Grid. */
export interface RecordSource {
  readonly label: string
  /** Values of the records under `key`. Rejects with a Fault. */
  records(key: string): Promise<readonly Uint8Array[]>
  /** Returns the number of the name's last change, signed by the edge. */
  sequence?(key: string): Promise<number | undefined>
}

export interface EdgeProofsOptions {
  readonly suffix: string
  readonly headers: HeaderSource
  /** Absent if attested headers are not accepted. */
  readonly attest?: Attest | undefined
  /** Names the silent attesters if they have prevented the last vote. */
  readonly unattested?: () => string | undefined
  /** Returns the edges to ask, the nearest first. */
  readonly edges: () => readonly RecordSource[]
  readonly clock: Clock
  /** Returns the system clock in ms. */
  readonly wallNow: () => number
  /** Called when an edge gave an invalid proof. */
  readonly onLie: (edge: string, label: string, what: string) => void
}

const edgesAsked = 4
/** Edges renew the record of a name each day, and it lives for two. */
const recordMaxMs = 3 * 86_400_000
const clockErrorMsMax = 5 * 60_000
const patienceMs = 1000

export class EdgeProofs {
  /** Edges that gave an invalid proof or wrong bytes. */
  readonly liars = new Set<string>()
  readonly #options: EdgeProofsOptions

  constructor(options: EdgeProofsOptions) {
    this.#options = options
  }

  /** Returns the last change of a name at each edge that answers. One edge of several counts for nothing. */
  async sequences(label: string): Promise<number[]> {
    const { suffix, clock } = this.#options
    const [key] = nameKeys(suffix, label)
    const answers = await Promise.all(
      this.#edges().map(edge => edge.sequence && within(clock, patienceMs, edge.sequence(key))),
    )
    const sequences = answers.filter(one => one !== undefined)
    return sequences.length >= Math.min(2, answers.length) ? sequences : []
  }

  /** Returns the first proof with the `wanted` sequence, or else the newest. Fault chain/unreachable with the cause. */
  async find(label: string, target: ProofTarget, wanted = Number.POSITIVE_INFINITY): Promise<Proven> {
    const { suffix, wallNow, clock } = this.#options
    const edges = this.#edges()
    let cause = edges.length === 0 ? 'no edge can be reached' : 'no edge has a proof'
    let best: Proven | undefined
    const { promise: enough, resolve } = Promise.withResolvers<void>()
    const isEnough = (): boolean => best !== undefined && best.record.sequence >= wanted
    const ask = async (edge: RecordSource): Promise<void> => {
      const read = await Promise.all(nameKeys(suffix, label).map(key => this.#read(edge, label, key, target)))
      for (const { key, record } of read.flat().sort((a, b) => b.record.sequence - a.record.sequence)) {
        const isOld = record.block.minedAt < wallNow() - recordMaxMs
        const trust = isOld ? undefined : await this.#trust(key, record.block)
        cause = isOld
          ? 'the proof of the edges is too old'
          : (this.#options.unattested?.() ?? 'the block in the proof of the edges is not confirmed')
        if (trust === undefined) continue
        const source = `record of edge ${edge.label}${trust === 'attested' ? ', header attested by edges' : ''}`
        if (record.sequence > (best?.record.sequence ?? -1)) best = { record, source }
        if (isEnough()) resolve()
        return
      }
    }
    const nearest = Promise.all(edges.slice(0, 1).map(ask))
    await within(clock, patienceMs / 2, nearest)
    if (!isEnough()) await Promise.race([enough, Promise.all([nearest, ...edges.slice(1).map(ask)])])
    if (best !== undefined) return best
    throw new Fault(
      'chain/unreachable',
      `${label}.${suffix} is not proved: no endpoint of the chain answers, and ${cause}`,
    )
  }

  #edges(): RecordSource[] {
    return this.#options
      .edges()
      .filter(edge => !this.liars.has(edge.label))
      .slice(0, edgesAsked)
  }

  async #read(edge: RecordSource, label: string, key: string, target: ProofTarget) {
    const values = (await edge.records(key).catch(withoutFault)) ?? []
    try {
      return await Promise.all(values.map(async value => ({ key, record: await readProof(value, target) })))
    } catch (error) {
      if (!isFault(error)) throw error
      if (!this.liars.has(edge.label)) this.#options.onLie(edge.label, label, error.message)
      this.liars.add(edge.label)
      return []
    }
  }

  async #trust(key: string, block: BlockHeader): Promise<'own' | 'attested' | undefined> {
    const { attest, clock, wallNow } = this.#options
    const own = this.#isOnOwnChain(block).catch(withoutFault)
    // A block of the future would count as newer than all true ones.
    const mayAttest =
      (await within(clock, patienceMs, own)) === undefined && block.minedAt < wallNow() + clockErrorMsMax
    if (mayAttest && (await attest?.(key, block))) return 'attested'
    return (await own) ? 'own' : undefined
  }

  /** Returns undefined if the endpoints lack the block because they lag. */
  async #isOnOwnChain({ number, hash }: BlockHeader): Promise<boolean | undefined> {
    const { headers, wallNow } = this.#options
    const header = await headers.at(number, wallNow())
    if (header !== undefined) return header.hash === hash
    return (await headers.newest(wallNow())).minedAt > wallNow() - freshBlockMs ? false : undefined
  }
}
