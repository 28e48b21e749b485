// Looks up the content hash of an ENS name (ENSIP-7) through the Universal Resolver (ENSIP-23).
//
// The contracts are executed here, on state that is proved against a trusted block. That works for every resolver
// contract, whatever its storage looks like. If a contract cannot be executed here, or if no endpoint offers proofs,
// a majority of the endpoints must return the same result (docs/design/registry.md).

import { Interface } from 'ethers/abi'
import { dnsEncode, namehash } from 'ethers/hash'
import { fromHex } from '../../../base/bytes.ts'
import { createSingleFlight } from '../../../base/concurrency/single-flight.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { createSieve } from '../../../base/sieve-cache.ts'
import type { BlockHeader } from '../../proofs/block-header.ts'
import type { EndpointPool } from '../endpoint-pool.ts'
import { normalizeEnsName } from '../ens-name.ts'
import {
  type CallResult,
  type ContractCall,
  decoded,
  OffchainLookups,
  type OffchainRequest,
} from '../offchain-lookup.ts'
import { ProvedState, Unprovable } from '../proved-state.ts'
import { provedCall } from './proved-call.ts'

export interface EnsOptions {
  readonly pool: EndpointPool
  /** With a light client, a lack of proofs is an error: endpoints could otherwise force a vote among themselves. */
  readonly lightClient?: (() => Promise<BlockHeader>) | undefined
  readonly chainId: number
  readonly universalResolver: string
  readonly request: OffchainRequest
}

export interface EnsRecord {
  /** Normalised. */
  readonly name: string
  /** Undefined if the name has no resolver or no content. */
  readonly contenthash: Uint8Array | undefined
  readonly block: number
  readonly isProved: boolean
  /** Human-readable description of how the record was verified. */
  readonly source: string
}

const abi = new Interface([
  'function resolve(bytes name, bytes data) view returns (bytes result, address resolver)',
  'function contenthash(bytes32 node) view returns (bytes)',
  'error ResolverNotFound(bytes name)',
  'error ResolverNotContract(bytes name, address resolver)',
  'error UnsupportedResolverProfile(bytes4 selector)',
  // Earlier versions of the Universal Resolver have these instead.
  'error ResolverNotFound()',
  'error ResolverNotContract()',
  'error ResolverWildcardNotSupported()',
])

export class Ens {
  readonly #options: EnsOptions
  readonly #headers = createSingleFlight<BlockHeader>()
  readonly #codes = createSieve<Uint8Array>({ bytesMax: 4 * 1024 * 1024, bytesOf: ({ length }) => length })
  /** Keys read by the last lookup. */
  #lastKeys = new Set<string>()
  /** Keys read by both of the last two lookups, and so probably by the next. */
  #commonKeys = new Set<string>()

  constructor(options: EnsOptions) {
    this.#options = options
  }

  /**
   * Nothing is cached. Faults: `name/invalid`, `chain/unreachable`, `chain/reverted`, `proof/invalid`, `bytes/*`, and
   * `net/unreachable` for the server of an off-chain name.
   */
  async lookUp(typed: string): Promise<EnsRecord> {
    const { pool, lightClient, chainId, universalResolver: to, request } = this.#options
    const name = normalizeEnsName(typed)
    const question = abi.encodeFunctionData('contenthash', [namehash(name)])
    const first = { to, data: abi.encodeFunctionData('resolve', [dnsEncode(name, 255), question]) }
    const block = await this.#headers.join('', lightClient ?? (() => pool.newest()))
    const state = new ProvedState(pool.verified, block, this.#codes)
    state.prefetch(this.#commonKeys)
    let whyVoted: string | undefined
    const call = async (next: ContractCall): Promise<CallResult> => {
      try {
        if (whyVoted === undefined) return await provedCall(state, block, chainId, next)
      } catch (error) {
        if (error instanceof Unprovable) whyVoted = `the resolver contract ${error.message}`
        else if (isFault(error) && lightClient === undefined) whyVoted = 'no endpoint gave a valid proof'
        else throw error
      }
      return pool.agreedCall(next, block.number)
    }
    const lookups = new OffchainLookups(request)
    const result = await lookups.follow(call, first)
    this.#commonKeys = whyVoted === undefined ? state.used.intersection(this.#lastKeys) : new Set()
    this.#lastKeys = state.used
    const agreement = `${pool.quorum} of ${pool.endpoints.length} endpoints`
    const source = [
      whyVoted === undefined
        ? `storage proof at block ${block.number}, header from ${lightClient ? 'the light client' : agreement}`
        : `quorum of ${agreement} at block ${block.number}, because ${whyVoted}`,
      ...Array.from(lookups.hosts, host => `off-chain answer of ${host}, accepted by the contract`),
    ].join('; ')
    const contenthash = this.#contenthashIn(result, name)
    return { name, contenthash, block: block.number, isProved: whyVoted === undefined, source }
  }

  #contenthashIn({ isReverted, data }: CallResult, name: string): Uint8Array | undefined {
    if (isReverted) {
      const error = data.length < 10 ? null : abi.getError(data.slice(0, 10))
      if (error !== null) return undefined
      throw new Fault('chain/reverted', `The resolver contract of ${name} failed (${data.slice(0, 10)}).`, {
        meaning: 'The contract has an error, or it rejected the answer of its off-chain server.',
        hint: 'Try again later, or tell the owner of the name.',
      })
    }
    if (data === '0x') {
      throw new Fault('chain/mismatch', `The chain has no contract at ${this.#options.universalResolver}.`, {
        meaning: 'The endpoints belong to a chain without this Universal Resolver.',
        hint: 'Check the settings ens.rpc and ens.universalResolver.',
      })
    }
    const bytes = decoded(`The content hash of ${name}`, () => {
      const [answer] = abi.decodeFunctionResult('resolve', data)
      return answer === '0x' ? answer : abi.decodeFunctionResult('contenthash', answer)[0]
    })
    return bytes === '0x' ? undefined : fromHex(bytes)
  }
}
