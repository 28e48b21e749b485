// Checks that an endpoint has the contracts of a network, before a command sends anything to them.

import { Fault } from '../../../base/fault.ts'
import { type Addresses, type ContractName, contractNames } from '../../deployment/contract-addresses.ts'
import { createChain } from '../chain-endpoint.ts'
import type { Rpc } from '../json-rpc.ts'

/** Fault `chain/mismatch` if the endpoint is of another chain, or a contract is not at its address. */
export async function confirmContracts(
  rpc: Rpc,
  addresses: Addresses,
  names: readonly ContractName[] = contractNames,
): Promise<void> {
  const chain = createChain(rpc)
  const chainId = await chain.chainId()
  if (chainId !== addresses.chainId) {
    throw new Fault(
      'chain/mismatch',
      `${rpc.host} is chain ${chainId}, the contracts are on ${addresses.chainId}.`,
    )
  }
  await Promise.all(
    names.map(async name => {
      const created = addresses.contracts[name]
      if (created === undefined) return
      const { address, codeHash } = created
      const found = await chain.codeHash(address)
      if (found === codeHash) return
      const what = found === undefined ? 'no code' : 'other code'
      throw new Fault('chain/mismatch', `There is ${what} where ${name} was: ${address} on chain ${chainId}.`)
    }),
  )
}
