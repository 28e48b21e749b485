// Reads entries of the EdgeRegistry from the contract, to confirm what an edge has listed.

import { Interface } from 'ethers/abi'
import type { RegisteredEdge } from '../../base/api/edge.ts'
import { onFirstUse } from '../../base/memoize.ts'
import type { Addresses } from '../deployment/contract-addresses.ts'
import { edgeCalls } from '../deployment/contract-functions.ts'
import { ipText } from '../names/edge-address.ts'
import { createViewCaller } from './contract-call.ts'
import type { Rpc } from './json-rpc.ts'
import { createReader } from './wallet/contract-reader.ts'

const counters = ['function sequence() view returns (uint64)', 'function entryCount() view returns (uint48)']
const views = onFirstUse(() => new Interface([...edgeCalls, ...counters]))

/** Returns the number of changes, or of entries ever made. Faults: chain/*. */
export async function readEdgeCounter(
  rpc: Rpc,
  { chainId, contracts }: Addresses,
  counter: 'sequence' | 'entryCount',
  block?: number,
): Promise<number> {
  const callView = createViewCaller(createReader({ rpc, chainId }), block)
  return Number((await callView(contracts.EdgeRegistry.address, views(), counter))[0])
}

/** Returns undefined for an entry that does not exist, has left, or has no stake. Faults: chain/*. */
export async function readEdge(
  rpc: Rpc,
  { chainId, contracts }: Addresses,
  { peerKey, owner, isLapsed }: Pick<RegisteredEdge, 'peerKey' | 'owner' | 'isLapsed'>,
): Promise<{ edge: RegisteredEdge; entry: number } | undefined> {
  const callView = createViewCaller(createReader({ rpc, chainId }))
  const [found] = await callView(contracts.EdgeRegistry.address, views(), 'edge', peerKey, owner)
  if (found.stake === 0n || found.withdrawableAt !== 0n) return undefined
  const { ipv4, ipv6, dnsPort, httpPort, httpsPort, overlayPort } = found.endpoint
  const edge = {
    peerKey,
    owner,
    operatorKey: found.operatorKey.toLowerCase(),
    addresses: [ipText(ipv4), ipText(ipv6)].filter(text => text !== ''),
    dnsPort: Number(dnsPort),
    httpPort: Number(httpPort),
    httpsPort: Number(httpsPort),
    overlayPort: Number(overlayPort),
    ...(isLapsed && { isLapsed }),
  }
  return { edge, entry: Number(found.entry) }
}
