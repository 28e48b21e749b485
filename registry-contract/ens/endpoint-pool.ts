// Several Ethereum endpoints, of which a minority may lie or be silent.
//
// An endpoint that has failed is asked last, and is left out of votes for a while if the others are a majority. So it
// delays one request, and not each.

import { Fault, isFault } from '../../base/fault.ts'
import type { Rpc, RpcAnswer } from '../io/rpc-endpoint.ts'
import { firstAnswer } from '../sync/first-answer.ts'
import { createQuorumHeaders, type HeaderWarning, type TrustedHeader } from '../sync/header-sources.ts'
import { parseData } from '../sync/parse-answers.ts'
import { type CallResult, type ContractCall, resultBytesMax } from './offchain-lookup.ts'
import type { VerifiedRequest } from './proved-state.ts'

type Endpoint = Pick<Rpc, 'host' | 'request' | 'call'>

const pauseMs = 60_000

export class EndpointPool {
  readonly endpoints: readonly Endpoint[]
  readonly quorum: number
  readonly #now: () => number
  readonly #warn: HeaderWarning
  readonly #failedAt = new Map<string, number>()
  /** Many endpoints vote and offer no proofs, so these failures are kept apart. */
  readonly #proofFailedAt = new Map<Endpoint, number>()

  constructor(endpoints: readonly Endpoint[], now: () => number, warn: HeaderWarning) {
    this.endpoints = endpoints
    this.quorum = Math.floor(endpoints.length / 2) + 1
    this.#now = now
    this.#warn = warn
  }

  readonly verified: VerifiedRequest = (method, params, verify) => {
    const rank = (endpoint: Endpoint): number =>
      Math.max(this.#proofFailedAt.get(endpoint) ?? 0, this.#failedAt.get(endpoint.host) ?? 0)
    return firstAnswer(
      this.endpoints.toSorted((a, b) => rank(a) - rank(b)),
      async endpoint => {
        try {
          return await verify(await endpoint.call(method, params))
        } catch (error) {
          if (isFault(error, 'proof/invalid')) this.#warn(endpoint.host, error.message)
          this.#proofFailedAt.set(endpoint, this.#now())
          throw error
        }
      },
    )
  }

  /** Returns the newest block on which a majority agrees. Throws Fault `chain/unreachable`. */
  newest(): Promise<TrustedHeader> {
    const onWarning: HeaderWarning = (host, what, code) => {
      // Honest endpoints get a new block at different moments.
      if (code !== 'lagging') this.#failed(host, what)
    }
    // A majority knows the time better than this machine.
    return this.#vote(endpoints =>
      createQuorumHeaders({ endpoints, quorum: this.quorum, depth: 0, onWarning }).newest(
        Number.MAX_SAFE_INTEGER,
      ),
    )
  }

  /** Returns the result on which a majority agrees. Throws Fault `chain/unreachable`. */
  agreedCall(call: ContractCall, block: number): Promise<CallResult> {
    return this.#vote(async endpoints => {
      const ask = async (endpoint: Endpoint): Promise<CallResult[]> => {
        try {
          return [resultOf(await endpoint.request('eth_call', [call, `0x${block.toString(16)}`]))]
        } catch (error) {
          if (!isFault(error)) throw error
          this.#failed(endpoint.host, error.message)
          return []
        }
      }
      const results = (await Promise.all(endpoints.map(ask))).flat()
      const groups = [...Map.groupBy(results, ({ isReverted, data }) => `${isReverted}${data}`).values()]
      const agreed = groups.find(group => group.length >= this.quorum)
      if (agreed !== undefined) return agreed[0]!
      const most = Math.max(0, ...groups.map(group => group.length))
      throw new Fault(
        'chain/unreachable',
        `${this.quorum} endpoints must agree on a call, but only ${most} do.`,
      )
    })
  }

  async #vote<Value>(vote: (endpoints: readonly Endpoint[]) => Promise<Value>): Promise<Value> {
    const since = this.#now() - pauseMs
    const working = this.endpoints.filter(({ host }) => (this.#failedAt.get(host) ?? since) <= since)
    if (working.length < this.quorum || working.length === this.endpoints.length) return vote(this.endpoints)
    return vote(working).catch(error => {
      if (!isFault(error)) throw error
      return vote(this.endpoints)
    })
  }

  #failed(host: string, what: string): void {
    this.#failedAt.set(host, this.#now())
    this.#warn(host, what)
  }
}

function resultOf(answer: RpcAnswer): CallResult {
  const size = { bytesMax: resultBytesMax }
  if ('result' in answer) return { isReverted: false, data: parseData(answer.result, 'result', size) }
  const { message, data } = answer.refusal
  // Nethermind puts a word before the data.
  const digits = data.replace(/^[a-z ]+(?=0x)/i, '')
  if (digits === '0x' && !/revert/i.test(message))
    throw new Fault('chain/unreachable', `It refused eth_call: ${message}.`)
  return { isReverted: true, data: parseData(digits, 'result', size) }
}
