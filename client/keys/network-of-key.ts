// Finds the network of a key's token, so that a build server needs no profile.

import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { followEdges } from '../../registry-contract/built-in/io/follow-edges.ts'
import { addressList } from '../../registry-contract/built-in/split.ts'
import type { KeyToken } from '../../registry-contract/signed/key-token.ts'
import { askEpoch } from '../io/ask-epoch.ts'
import { keepFirstReads } from '../io/first-reads.ts'
import { followNetwork, profileFromEdges } from '../io/follow-network.ts'
import { listNetworks, openNetwork, profileAt, readProfile } from '../io/network-list.ts'
import type { Network } from '../network/network-profile.ts'

/** A command asks for its network several times. */
const found = new Map<string, { readonly network: Network; readonly at: number }>()
const reuseMs = 10_000

/**
 * Tries the profiles of this machine, the edges in the token and in DNS, and then the profile at the suffix, which
 * outlasts those edges. `openUsual` opens the network of commands without a key, with the function that it is given.
 * Faults: net/unreachable, chain/disputed.
 */
export async function networkOfKey(
  key: KeyToken,
  openUsual: (open: typeof openNetwork) => Promise<Network>,
): Promise<Network> {
  const { suffix, account } = key
  const names = (await listNetworks()).sort((a, b) => Number(b === suffix) - Number(a === suffix))
  const added = names.map(name => (open: typeof openNetwork) => open(name))
  for (const source of [openUsual, ...added])
    if ((await source(readProfile).catch(withoutFault))?.suffix === suffix) return source(openNetwork)
  const last = found.get(account)
  if (last !== undefined && Math.abs(Date.now() - last.at) < reuseMs) return last.network
  const network = await (last === undefined ? askNetwork(key) : followIfPrivate(last.network))
  found.set(account, { network, at: Date.now() })
  return network
}

async function followIfPrivate(network: Network): Promise<Network> {
  return network.addresses?.builtIn ? followNetwork(network, network.addresses) : network
}

async function askNetwork({ suffix, edges }: KeyToken): Promise<Network> {
  const askEdges = async (): Promise<Network> => {
    const urls = await followEdges({ suffix, known: edges, askEpoch })
    if (urls === undefined)
      throw new Fault('chain/unreachable', `No edge of the network answers (${addressList(edges)}).`)
    const profile = await profileFromEdges(urls)
    keepFirstReads(profile.addresses!, urls, profile.edges)
    return { ...profile, rpc: urls }
  }
  const askSuffix = async (): Promise<Network> => followIfPrivate(await profileAt(suffix))
  const sources = [...(edges.length > 0 ? [askEdges] : []), ...(suffix.includes('.') ? [askSuffix] : [])]
  const problems: string[] = []
  for (const ask of sources) {
    try {
      // A profile from elsewhere must not name files of this machine.
      return { ...(await ask()), addressesFile: '', walletFile: '' }
    } catch (error) {
      if (!isFault(error) || error.code === 'chain/disputed') throw error
      problems.push(error.message)
    }
  }
  throw new Fault(
    'net/unreachable',
    [`the network ${suffix} of the key cannot be found`, ...problems].join('\n'),
    {
      meaning: 'This machine has no profile of it, and none of its edges answered.',
      hint:
        'Check that the edges are running. If all were replaced, create a new key, or use ' +
        '`inxt network add` first.',
    },
  )
}
