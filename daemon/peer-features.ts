// Remembers the release and the features of the other edges of a private network, so that commands need no answer
// from an edge that is offline.

import { join } from 'node:path'
import * as v from 'valibot'
import { edgeApi, type PeerFeatures, peerFeatures } from '../base/api/edge.ts'
import { isOutdated, oldestPeerRelease, releaseText } from '../base/api/features.ts'
import { withoutFault } from '../base/fault.ts'
import { realClock } from '../base/io/clock.ts'
import { callEdge } from '../base/io/edge-client.ts'
import { startInterval } from '../base/io/interval.ts'
import { openStateFile } from '../base/io/state-file.ts'
import type { EdgeContext } from '../services/edge-context.ts'
import type { LiveEdge } from '../services/live-edges.ts'
import type { Network } from '../services/live-network.ts'

const turnMs = 2000
/** An edge may restart with another release before gossip misses it. */
const refreshMs = 60_000
const announcement = { ...edgeApi.status, response: peerFeatures }
const savedFile = v.object({ version: v.literal(1), edges: v.array(peerFeatures) })

export async function rememberPeerFeatures(
  { folder, log, stack }: EdgeContext,
  network: Network,
): Promise<() => PeerFeatures[]> {
  const known = new Map<string, PeerFeatures>()
  const list = (): PeerFeatures[] => network.registered().flatMap(({ peer }) => known.get(peer) ?? [])
  const parse = (json: unknown) => (v.is(savedFile, json) ? json.edges : undefined)
  const text = (): string => JSON.stringify({ version: 1, edges: list() })
  const file = await openStateFile(join(folder, 'peer-features.json'), { parse, text }, log)
  stack.defer(() => file.close())
  for (const one of file.restored) known.set(one.peer, one)

  const dueAt = new Map<string, number>()
  async function read(edge: LiveEdge): Promise<void> {
    if (edge.peer === network.overlay.peer || realClock.now() < (dueAt.get(edge.peer) ?? 0)) return
    const answer = await callEdge(edge, announcement, { timeoutMs: 3000 }).catch(withoutFault)
    if (answer?.peer !== edge.peer) return
    dueAt.set(edge.peer, realClock.now() + refreshMs)
    if (answer.startedAt === known.get(edge.peer)?.startedAt) return
    known.set(edge.peer, answer)
    file.write()
    if (isOutdated(answer.version))
      log.error(
        `${edge.address} runs ${releaseText(answer)}: install release ${oldestPeerRelease} there first`,
      )
  }
  async function turn(): Promise<void> {
    const ready = network.readyEdges()
    for (const peer of dueAt.keys()) if (!ready.some(edge => edge.peer === peer)) dueAt.delete(peer)
    await Promise.all(network.members().map(read))
  }
  stack.defer(startInterval(turnMs, turn, err => log.error({ err }, 'reading the features of edges failed')))
  return list
}
