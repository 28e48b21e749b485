// Asks an endpoint whether a contract accepts a signature (signed/contract-signature.ts).

import { Fault } from '../../base/fault.ts'
import type { CallView } from '../signed/contract-signature.ts'
import type { Rpc } from './json-rpc.ts'

/** The owner of a name chooses the contract, so its work is limited. A passkey takes about 400,000. */
const gas = '0x1e8480'

/** Fault chain/unreachable. */
export function viewsAt(rpc: Pick<Rpc, 'request' | 'host'>): CallView {
  return async call => {
    const answer = await rpc.request('eth_call', [{ ...call, gas }, 'latest'])
    if ('result' in answer) return `${answer.result}`.slice(0, 66).toLowerCase()
    const { data, message } = answer.refusal
    if (data !== '0x' || /revert|gas|opcode|evm/i.test(message)) return undefined
    throw new Fault('chain/unreachable', `${rpc.host} did not check the signature: ${message}`)
  }
}
