// Reads what names, the stake of an edge and INXT cost in an open network.

import { Interface } from 'ethers/abi'
import type { Addresses } from '../deployment/contract-addresses.ts'
import { edgeCalls, registrarCalls } from '../deployment/contract-functions.ts'
import { createViewCaller } from './contract-call.ts'
import type { Rpc } from './json-rpc.ts'
import { createReader } from './wallet/contract-reader.ts'
import { readShop } from './wallet/token-shop.ts'

/** The rents are those of a year, for labels of 1, 2, 3, 4, and 5 or more characters. Faults: chain/*. */
export async function readNetworkPrices(rpc: Rpc, addresses: Addresses) {
  const reader = createReader({ rpc, chainId: addresses.chainId })
  const view = createViewCaller(reader)
  const { NameRegistrar, EdgeRegistry } = addresses.contracts
  const registrar = new Interface(registrarCalls)
  const rentOf = async (length: number): Promise<bigint> =>
    (await view(NameRegistrar.address, registrar, 'price', 'a'.repeat(length), 1))[0]
  const [rents, [stake], shop] = await Promise.all([
    Promise.all([1, 2, 3, 4, 5].map(rentOf)),
    view(EdgeRegistry.address, new Interface(edgeCalls), 'stakeMin'),
    readShop(reader, addresses),
  ])
  return { rents, stake: BigInt(stake), shop }
}
