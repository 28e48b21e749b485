// Follows the off-chain look-ups of a contract (CCIP-Read, ERC-3668).
//
// A contract reverts with URLs, a server answers, and the contract checks the answer in a second call. The Universal
// Resolver wraps the look-ups of a resolver in a request to a batch gateway (ENSIP-21). That request is answered here,
// so no third party learns the name, and the limits on addresses apply to the resolver's own URLs.

import { Interface } from 'ethers/abi'
import { Fault, isFault } from '../../base/fault.ts'
import { parseData } from '../sync/parse-answers.ts'

export interface ContractCall {
  readonly to: string
  readonly data: string
}

export interface CallResult {
  readonly isReverted: boolean
  readonly data: string
}

/** Sends a GET, or a POST if there is JSON, and returns the body of a success. Throws Fault `net/unreachable`. */
export type OffchainRequest = (url: string, json?: string) => Promise<string>

const abi = new Interface([
  'error OffchainLookup(address sender, string[] urls, bytes data, bytes4 callback, bytes extraData)',
  'function query((address sender, string[] urls, bytes data)[]) returns (bool[] failures, bytes[] responses)',
])
const lookupSelector = abi.getError('OffchainLookup')!.selector
const batchSelector = abi.getFunction('query')!.selector

/** ERC-3668 asks clients to allow at least 4 look-ups. This also counts the alternative URLs of each. */
const requestsMax = 8
export const resultBytesMax = 256 * 1024

type Lookup = readonly [sender: string, urls: readonly string[], data: string]

/** Throws Fault `bytes/malformed` where the library throws its own errors. */
export function decoded<Value>(what: string, decode: () => Value): Value {
  try {
    return decode()
  } catch (cause) {
    throw new Fault('bytes/malformed', `${what} cannot be decoded.`, { cause })
  }
}

/** One object serves one call, with all its look-ups. */
export class OffchainLookups {
  /** Hosts that answered. */
  readonly hosts = new Set<string>()
  readonly #request: OffchainRequest
  #requests = 0

  constructor(request: OffchainRequest) {
    this.#request = request
  }

  /** Faults: `net/unreachable`, `bytes/malformed`, and those of `call`. */
  async follow(call: (call: ContractCall) => Promise<CallResult>, first: ContractCall): Promise<CallResult> {
    const { to } = first
    let result = await call(first)
    for (let round = 0; result.isReverted && result.data.startsWith(lookupSelector); round++) {
      if (round === requestsMax) throw tooMany()
      const [sender, urls, data, callback, extraData] = decoded('An off-chain look-up', () =>
        abi.decodeErrorResult('OffchainLookup', result.data).toArray(true),
      )
      if (sender.toLowerCase() !== to.toLowerCase())
        throw new Fault('bytes/malformed', 'An off-chain look-up names another contract as its sender.')
      const answer = await (data.startsWith(batchSelector)
        ? this.#batch(data)
        : this.#ask([sender, urls, data]))
      const values = abi.getAbiCoder().encode(['bytes', 'bytes'], [answer, extraData])
      result = await call({ to, data: callback + values.slice(2) })
    }
    return result
  }

  async #batch(data: string): Promise<string> {
    const [lookups] = decoded('A batch of look-ups', () =>
      abi.decodeFunctionData('query', data).toArray(true),
    )
    const answers: string[] = []
    for (const lookup of lookups as Lookup[]) answers.push(await this.#ask(lookup))
    return abi.encodeFunctionResult('query', [answers.map(() => false), answers])
  }

  async #ask([sender, urls, data]: Lookup): Promise<string> {
    let failure = new Fault('bytes/malformed', 'An off-chain look-up names no server.')
    for (const template of urls) {
      if (++this.#requests > requestsMax) throw tooMany()
      const url = template.replaceAll('{sender}', sender.toLowerCase()).replaceAll('{data}', data)
      const json = template.includes('{data}')
        ? undefined
        : JSON.stringify({ data, sender: sender.toLowerCase() })
      try {
        const text = await this.#request(url, json)
        const { host } = new URL(url)
        const answer = decoded(`The answer of ${host}`, () =>
          parseData(JSON.parse(text).data, 'answer', { bytesMax: resultBytesMax }),
        )
        this.hosts.add(host)
        return answer
      } catch (error) {
        if (!isFault(error)) throw error
        failure = error
      }
    }
    throw failure
  }
}

function tooMany(): Fault {
  return new Fault(
    'bytes/too-large',
    `The resolver contract needs more than ${requestsMax} off-chain requests.`,
    {
      hint: 'The owner of the name must choose another resolver contract.',
    },
  )
}
