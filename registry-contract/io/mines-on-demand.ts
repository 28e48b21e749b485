// Recognises a development node that makes a block only for a transaction. A fork has the id of a public chain.

import { withoutFault } from '../../base/fault.ts'
import type { Rpc } from './json-rpc.ts'

/** Anvil and Hardhat answer this method, and other endpoints refuse it. */
export async function minesOnDemand(endpoints: readonly Rpc[]): Promise<boolean> {
  const ask = (endpoint: Rpc) => endpoint.call('hardhat_getAutomine', []).catch(withoutFault)
  return (await Promise.all(endpoints.map(ask))).every(answer => answer === true)
}
