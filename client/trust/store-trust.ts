// Signs a list of trusted edges, and gives it to the edges.

import { fromHex } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { callEdge, endpointOf } from '../../base/io/edge-client.ts'
import { timeAfter } from '../../base/ordered-time.ts'
import { rendezvous } from '../../base/rendezvous-hash.ts'
import { peerIdOf } from '../../overlay/peer-id.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import { trustApi, trustText } from '../../services/trust/api.ts'
import { countedEdges } from '../edges/registry-from-edges.ts'
import { PrivateEdges } from '../io/private-edges.ts'
import { whenRegistered } from '../publish/await-registration.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { requireLists } from './choose-edges.ts'
import type { Trust } from './read-trust.ts'

/** Other edges ask these whether the signer had the right (services/statement-exchange.ts). */
const vouchersMax = 6
const timeoutMs = 10_000

/**
 * Returns the addresses of the edges that have not confirmed the list, of those that it names or replaces. They get it
 * from the others. Faults: access/denied, input/invalid, edge/failed, net/unreachable, wallet/*, chain/*.
 */
export async function storeTrust(
  chain: OpenChain,
  name: string,
  keys: readonly string[],
  before: Trust | undefined,
): Promise<string[]> {
  const [{ owner }, registered, wallet] = await Promise.all([
    readName(chain.reader, chain.addresses, name),
    countedEdges(chain),
    chain.openWallet(),
  ])
  if (before !== undefined && before.at === undefined) {
    const inherited = registered.filter(({ peerKey }) => before.keys.includes(peerKey))
    // An edge that ignores the list would go on changing its own copy of the data.
    await requireLists(inherited, name)
  }
  const channel = await PrivateEdges.open(chain)
  const terms = { owner: owner.toLowerCase(), edges: [...keys], at: timeAfter([before?.at ?? 0], Date.now()) }
  const text = trustText(channel.holder.network, name, terms)
  const [by, signature] = [wallet.address.toLowerCase(), await wallet.sign(text)]
  if (signerOfText(text, signature) !== by)
    throw new Fault('access/denied', `${by} is a contract, which cannot sign the trusted edges of ${name}`, {
      hint: `Run \`inxt trust ${name} --edges LIST\` with a deploy key that has the scope secrets.`,
    })
  const call = { params: { name }, body: { ...terms, by, signature }, timeoutMs }
  const byPeer = new Map(registered.map(edge => [peerIdOf(fromHex(edge.peerKey)!), edge]))
  const vouchers = rendezvous(name, [...byPeer.keys()], vouchersMax).map(peer => byPeer.get(peer)!)
  const concerned = registered.filter(
    ({ peerKey }) => keys.includes(peerKey) || before?.keys.includes(peerKey),
  )
  const faults = new Map<string, Fault>()
  await Promise.all(
    Array.from(new Set([...concerned, ...vouchers]), edge => {
      const way = channel.encrypted({ ...endpointOf(edge), keys: [edge.peerKey] })
      return whenRegistered(() => callEdge(way, trustApi.replace, call)).catch(error => {
        if (!isFault(error)) throw error
        faults.set(edge.peerKey, error)
      })
    }),
  )
  if (keys.every(key => faults.has(key))) throw faults.get(keys[0]!)
  return concerned.flatMap(({ peerKey, addresses }) => (faults.has(peerKey) ? addresses[0]! : []))
}
