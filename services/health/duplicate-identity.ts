// Finds a duplicate identity: another process with the key of this edge, such as a server that was started from its
// snapshot.
//
// Gossip and the registry know one address for each identity, so a duplicate would replace the original in both. An
// edge therefore starts at a new address only when nothing runs at the registered one.

import { join } from 'node:path'
import { edgeApi } from '../../base/api/edge.ts'
import { toHex } from '../../base/bytes.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import { poll } from '../../base/io/poll.ts'
import { realRandom } from '../../base/io/secure-random.ts'
import { sample } from '../../base/random.ts'
import { readIdentity } from '../../overlay/io/identity.ts'
import type { Registry } from '../../registry-contract/names/registry.ts'
import type { EdgeEntry } from '../../registry-contract/names/registry-state.ts'
import type { EdgeContext } from '../edge-context.ts'
import { withPeer } from '../live-edges.ts'

const timeoutMs = 3000
const askedPeersMax = 3
/** Other edges notice within this time that the original was killed. */
const askPeersMs = 45_000

/** Returns the entry of this edge's key if it names another address. */
export function entryElsewhere(
  settings: EdgeContext['settings'],
  registry: Registry,
  publicKey: Uint8Array,
): EdgeEntry | undefined {
  const peerKey = `0x${toHex(publicKey)}`
  const entry = registry.edges().find(edge => edge.peerKey === peerKey)
  const isHere = entry?.address === settings['edge.address'] && entry.overlayPort === settings['overlay.port']
  return isHere ? undefined : entry
}

/** Says whether an edge runs at the address of an entry: by its own answer, or by the word of other edges. */
export async function findRunning(
  entry: EdgeEntry,
  registry: Registry,
): Promise<'answers' | 'is seen' | undefined> {
  const { peer, address } = withPeer(entry)
  const others = registry.edges().filter(({ peerKey }) => peerKey !== entry.peerKey)
  const [own, ...views] = await Promise.all(
    [entry, ...sample(realRandom, others, askedPeersMax)].map(edge =>
      callEdge(edge, edgeApi.status, { timeoutMs }).catch(withoutFault),
    ),
  )
  if (own?.peer === peer && own.address === address) return 'answers'
  const members = views.flatMap(view => view?.members ?? [])
  const isSeen = members.some(one => one.peer === peer && one.host === address && one.standing === 'alive')
  return isSeen ? 'is seen' : undefined
}

/** Returns the address at which an identity answers: its last one, or one to which the `others` saw it move. */
export async function findAnswering(
  peer: string,
  last: EdgeEndpoint,
  others: readonly EdgeEndpoint[],
): Promise<string | undefined> {
  const ask = ({ address, httpPort }: EdgeEndpoint) =>
    callEdge({ address, httpPort, isFromOutside: true }, edgeApi.status, { timeoutMs }).catch(withoutFault)
  const [own, ...views] = await Promise.all([last, ...sample(realRandom, others, askedPeersMax)].map(ask))
  if (own?.peer === peer) return own.address
  const moved = views
    .flatMap(view => view?.members ?? [])
    .find(one => one.peer === peer && one.host !== last.address)
  return moved && (await ask({ ...last, address: moved.host }))?.peer === peer ? moved.host : undefined
}

/** Must run before this edge gossips. Throws Fault state/copied. */
export async function refuseDuplicateIdentity(
  { settings, folder, log }: EdgeContext,
  registry: Registry,
  copy: { readonly isUnconfirmed: boolean; refuse(): Promise<void> },
): Promise<void> {
  const identity = await readIdentity(join(folder, 'identity.pem'))
  const entry = identity && entryElsewhere(settings, registry, identity.publicKey)
  if (entry === undefined) return
  const [from, to] = [entry.address, settings['edge.address']]
  const outcome = await poll({ withinMs: askPeersMs, pauseMs: 1000 }, async () => {
    const found = await findRunning(entry, registry)
    return found === undefined ? 'gone' : found === 'answers' && found
  })
  if (outcome !== 'gone') {
    await copy.refuse()
    throw new Fault('state/copied', `an edge with the identity of ${folder} is running at ${from}`)
  }
  if (copy.isUnconfirmed) return
  log.warn(
    { from, to },
    'this edge has moved: nothing runs at its registered address, so it takes over the entry',
  )
}
