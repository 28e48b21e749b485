// Finds the network of a key's token, so that a build server needs no profile.

import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { edgeUrls } from '../../registry-contract/built-in/edge-urls.ts'
import { EdgeRpc } from '../../registry-contract/built-in/io/edge-rpc.ts'
import { parseAddresses } from '../../registry-contract/deployment/contract-addresses.ts'
import type { KeyToken } from '../../registry-contract/signed/key-token.ts'
import { listNetworks, openNetwork, profileAt } from '../io/network-list.ts'
import type { Network } from '../network-profile.ts'
import { edgesInRegistry } from '../registry-from-edges.ts'

/** A command asks for its network several times. */
const found = new Map<string, Network>()

/**
 * Tries the profiles of this machine, the edges in the token, and then the profile at the suffix, which outlasts those
 * edges. `openUsual` opens the network of commands without a key. Fault net/unreachable.
 */
export async function networkOfKey(key: KeyToken, openUsual: () => Promise<Network>): Promise<Network> {
  const { suffix, account } = key
  const names = (await listNetworks()).sort((a, b) => Number(b === suffix) - Number(a === suffix))
  const added = names.map(name => () => openNetwork(name))
  for (const open of [openUsual, ...added]) {
    const network = await open().catch(withoutFault)
    if (network?.suffix === suffix) return network
  }
  const network = found.get(account) ?? (await askNetwork(key))
  found.set(account, network)
  return network
}

async function askNetwork({ suffix, edges }: KeyToken): Promise<Network> {
  const sources = [
    ...(edges.length > 0 ? [() => askEdges(edgeUrls(edges))] : []),
    ...(suffix.includes('.') ? [() => profileAt(suffix)] : []),
  ]
  const problems: string[] = []
  for (const ask of sources) {
    try {
      // A profile from elsewhere must not name files of this machine.
      return { ...(await ask()), addressesFile: '', walletFile: '' }
    } catch (error) {
      if (!isFault(error)) throw error
      problems.push(error.message)
    }
  }
  throw new Fault(
    'net/unreachable',
    [`the network .${suffix} of the key cannot be found`, ...problems].join('\n'),
    {
      meaning: 'This machine has no profile of it, and none of its edges answered.',
      hint: 'Check that the edges run. If all were replaced, make a new key, or use `inxt network add` first.',
    },
  )
}

async function askEdges(urls: string): Promise<Network> {
  const rpc = new EdgeRpc(urls)
  try {
    const addresses = parseAddresses(await rpc.call('inxt_addresses', []), 'the answer of the edge')
    const edges = await edgesInRegistry({ rpc, addresses, edges: [] })
    const { suffix } = addresses
    return {
      version: 1,
      suffix,
      rpc: rpc.url,
      addresses,
      addressesFile: '',
      walletFile: '',
      edges,
      chainPid: 0,
    }
  } finally {
    await rpc.close()
  }
}
