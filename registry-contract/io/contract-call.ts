// Calls a view of a contract and decodes the result.
//
// An address may have no code, or belong to another contract. Both are reported as a wrong address instead of a
// decoding error.

import type { Interface, Result } from 'ethers/abi'
import { Fault } from '../../base/fault.ts'
import type { Reader } from './wallet/contract-reader.ts'

/** Faults: `chain/mismatch`, and those of `reader.read`. */
export type CallView = (to: string, calls: Interface, name: string, ...values: unknown[]) => Promise<Result>

/** Views are read at the newest block, unless `block` is given. */
export function createViewCaller(reader: Pick<Reader, 'read'>, block?: number): CallView {
  return async (to, calls, name, ...values) => {
    const answer = await reader.read({ to, data: calls.encodeFunctionData(name, values) }, block)
    try {
      return calls.decodeFunctionResult(name, answer)
    } catch (cause) {
      const what = answer === '0x' ? 'There is no contract' : 'There is another contract'
      throw new Fault('chain/mismatch', `${what} at ${to}: ${name} returned an unexpected answer.`, { cause })
    }
  }
}
