// Finds the live version that an account left behind. That version goes on running with the secrets of its site.

import { newestTransactions } from '../../registry-contract/built-in/newest-transactions.ts'
import { contentHistory } from '../../registry-contract/io/name-history.ts'
import { decodeEvent } from '../../registry-contract/names/decode-events.ts'
import { eventsOf } from '../../registry-contract/names/event-signatures.ts'
import { childNode } from '../../registry-contract/names/label.ts'
import { historyHelp } from '../edges/registry-from-edges.ts'
import { cidOf } from '../publish/point-name.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

/** Returns the last change of the content of a name, with its account and its CID. Faults of the chain. */
export async function lastPublication(
  { rpc, addresses, edges }: OpenChain,
  name: string,
): Promise<{ readonly by: string; readonly at: number; readonly root: string | undefined } | undefined> {
  const node = childNode(addresses.suffixNode, name)
  const [last] = await contentHistory(rpc, addresses, node, 1, historyHelp({ rpc, addresses, edges }, name))
  return last && { by: last.sender.toLowerCase(), at: last.blockAt, root: cidOf(last.contenthash) }
}

const topicOf = (event: string): string =>
  [...eventsOf.NameRegistry].find(([, { name }]) => name === event)![0]
const publication = topicOf('ContenthashChanged')
const zonePublication = topicOf('ZonehashChanged')

/** Returns the names of a private network whose content one of the senders has set last. Faults of the chain. */
export async function livePublications({ rpc }: Pick<OpenChain, 'rpc'>, senders: string[]) {
  const found: { readonly by: string; readonly node: string; readonly contenthash: string }[] = []
  for await (const { from: by, logs } of newestTransactions(rpc, { senders, latestOf: publication }))
    for (const event of logs.map(log => decodeEvent('NameRegistry', log)))
      if (event?.event === 'ContenthashChanged')
        found.push({ by, node: event.node, contenthash: event.contenthash })
  return found
}

/** Works like `livePublications`, for the zone files of names. */
export async function liveZoneFiles({ rpc }: Pick<OpenChain, 'rpc'>, senders: string[]) {
  const found: { readonly node: string; readonly root: string }[] = []
  for await (const { logs } of newestTransactions(rpc, { senders, latestOf: zonePublication }))
    for (const event of logs.map(log => decodeEvent('NameRegistry', log))) {
      if (event?.event !== 'ZonehashChanged') continue
      const root = cidOf(event.zonehash)
      if (root !== undefined) found.push({ node: event.node, root })
    }
  return found
}
