// Verifies older headers from one trusted block hash, with endpoints that are not trusted.
//
// A header contains the hash of its parent. So with one trusted hash, the header can come from any endpoint: if it
// has that hash, the parent's hash is trusted, too. The beacon chain finalises one block in 32; the blocks between
// are reached by following the parents back. The number of steps is limited; an older proof has to be created again.
// EIP-2935 stores 8,191 hashes in a contract, which one proof could show at once, but not every chain has it.

import { boundedCache } from '../../base/cache-bound.ts'
import { Fault, isFault } from '../../base/fault.ts'
import {
  type HeaderEndpoint,
  type HeaderSource,
  type HeaderWarning,
  requestHeader,
  type TrustedHeader,
} from './header-sources.ts'

export interface AncestryOptions {
  /** Returns the hash of a final block, the newer the better. Throws a Fault if there is none. */
  readonly finalHash: (now: number) => Promise<string>
  /** Tried in order until one has the header. */
  readonly endpoints: readonly HeaderEndpoint[]
  /** Maximum distance of a header from the newest final block. */
  readonly stepsMax?: number
  readonly onWarning?: HeaderWarning
}

/** 256 blocks are 51 minutes, eight times the distance between two final blocks; each step is one request. */
const stepsDefault = 256

export function createHeaderChain(options: AncestryOptions): HeaderSource {
  const stepsMax = options.stepsMax ?? stepsDefault
  const kept = boundedCache<number, TrustedHeader>(2 * stepsMax)
  let newest: TrustedHeader | undefined

  const byHash = async (hash: string): Promise<TrustedHeader> => {
    for (const endpoint of options.endpoints) {
      try {
        const header = await requestHeader(endpoint, { hash })
        if (header) return header
        options.onWarning?.(endpoint.host, `The final block ${hash} is unknown.`)
      } catch (error) {
        if (!isFault(error)) throw error
        options.onWarning?.(endpoint.host, error.message)
      }
    }
    throw new Fault('chain/unreachable', `No endpoint has the header of the final block ${hash}.`)
  }

  const keep = (header: TrustedHeader): TrustedHeader => {
    kept.set(header.number, header)
    return header
  }

  const refresh = async (now: number): Promise<TrustedHeader> => {
    const hash = await options.finalHash(now)
    if (newest?.hash === hash) return newest
    return (newest = keep(await byHash(hash)))
  }

  /** Returns the nearest known header at or after `number`, at which the walk starts. */
  const nearest = (number: number, from: TrustedHeader): TrustedHeader => {
    for (let n = number + 1; n < from.number; n++) {
      const header = kept.peek(n)
      if (header) return header
    }
    return from
  }

  return {
    newest: refresh,
    async at(number, now) {
      const known = kept.peek(number)
      if (known) return known
      const from = newest && number <= newest.number ? newest : await refresh(now)
      if (number > from.number || number < from.number - stepsMax || number < 0) return undefined
      let header = nearest(number, from)
      while (header.number > number) {
        const parent = await byHash(header.parentHash)
        if (parent.number !== header.number - 1)
          throw new Fault('bytes/malformed', `Block ${header.number} has a parent with a wrong number.`)
        header = keep(parent)
      }
      return header
    },
  }
}
