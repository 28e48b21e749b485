// The objects of all sites at an edge: connects their copies to the other edges, and deletes those of ended names.

import { randomBytes } from 'node:crypto'
import * as v from 'valibot'
import { Fault } from '../../../../base/fault.ts'
import { inSlice } from '../../../../base/io/yield.ts'
import { rendezvous } from '../../../../base/rendezvous-hash.ts'
import { dayMs } from '../../../../base/time-units.ts'
import { blockBytesMax } from '../../../../content/dag/block.ts'
import { PeerRequests } from '../../../../overlay/io/peer-requests.ts'
import type { Host } from '../../../../services/host.ts'
import { isFormerSpace, isSpaceOf, labelOfSpace } from '../../../../services/key-value/value-spaces.ts'
import type { InternalKeys } from '../internal-stores.ts'
import { decode, encode } from '../leader/store-messages.ts'
import type { ObjectSpace } from '../objects/bucket.ts'
import { answerMs, copyReply, copyRequest, ObjectCopies, type SiteEdges } from '../objects/object-copies.ts'
import { createSiteEdges } from '../site-edges.ts'
import { aboutOf, spaceIn } from './store-exchange.ts'

const message = v.object({ site: v.string(), owner: v.string(), request: copyRequest })
const endedFile = v.object({ version: v.literal(1), since: v.array(v.tuple([v.string(), v.number()])) })

export const tickMs = 3000
/** After a change of the admitted edges, the objects are at others. A small network is searched completely. */
const sourcesMax = 32
/** Retention of objects: 30 days as for a former owner's store, plus the 90 days to renew an expired name. */
const keptMs = { sold: 30 * dayMs, expired: 120 * dayMs }

/** Returns the objects of a space. */
export async function openObjects(
  host: Host,
  keysOf: (space: string) => InternalKeys,
): Promise<(space: string) => ObjectSpace> {
  const { settings, peers, log } = host
  const { objects, referenceHolders } = host.content
  const edgesOf = createSiteEdges(host)
  const spaces = new Map<string, ObjectCopies>()
  const onBug = (err: unknown): void => log.error({ err }, 'copying objects failed because of a bug')
  const requests = new PeerRequests(peers.channel, {
    name: 'objects',
    bytesMax: 4096,
    timeoutMs: 2 * answerMs,
    onBug,
    async answer(bytes, from) {
      const { request, ...about } = decode(message, bytes)
      const space = spaceIn(host, about)
      const { admitted } = edgesOf(space)
      const isKnown = isSpaceOf('objects', space) || isSpaceOf('preview-objects', space)
      // An edge that is no longer admitted may ask for a review, by which it hands its copies over.
      if (!isKnown || !admitted.includes(peers.self) || (request.kind === 'hold' && !admitted.includes(from)))
        throw new Fault('access/denied', 'one of the two edges does not serve the site')
      return encode(await copiesOf(space).answer(request, from))
    },
  })
  const siteEdges = (space: string): SiteEdges => {
    const label = labelOfSpace(space)
    return {
      self: peers.self,
      replicasMax: Math.max(2, settings['content.replicas']),
      ranked: () => edgesOf(space).live.filter(peer => peers.storesValuesOf(peer, label)),
      live: () => edgesOf(space).live,
      absent() {
        const { admitted, live } = edgesOf(space)
        const absent = [...new Set(admitted).difference(new Set(live))]
        return absent.filter(peer => peers.storesValuesOf(peer, label)).slice(0, sourcesMax)
      },
      sources() {
        const { live } = edgesOf(space)
        if (live.length >= sourcesMax) return live.slice(0, sourcesMax)
        const all = peers.members().map(({ peer }) => peer)
        return [...live, ...(all.length > live.length ? rendezvous(label, all, sourcesMax) : [])]
      },
      copies: () => (edgesOf(space).admitted.length === 1 ? 1 : 2),
      ask: async (peer, request) =>
        decode(copyReply, await requests.ask(peer, encode({ ...aboutOf(host, space), request }))),
      async download(id, cid, signal) {
        const edge = peers.registered().find(({ peer }) => peer === id)
        if (edge === undefined) throw new Fault('net/unreachable', 'the edge is no longer registered')
        return peers.download(edge, cid, blockBytesMax, signal)
      },
    }
  }
  const limitOf = (space: string) => ({ name: 'functions.objectBytesMax', site: labelOfSpace(space) })
  host.limits.watch(() =>
    [...spaces].map(([space, { usedBytes }]) => ({
      ...limitOf(space),
      used: usedBytes,
      max: settings['functions.objectBytesMax'],
      unit: 'bytes',
    })),
  )
  const copiesOf = (space: string): ObjectCopies => {
    const copies =
      spaces.get(space) ??
      new ObjectCopies({
        ...host,
        secretBytes: randomBytes,
        pins: objects.of(space),
        keys: keysOf(space),
        edges: siteEdges(space),
        bytesMax: settings['functions.objectBytesMax'],
        onFull: () => host.limits.refused(limitOf(space)),
        onIncomplete: () => log.warn({ site: space }, 'some objects could not be copied to this edge yet'),
      })
    spaces.set(space, copies)
    return copies
  }
  const restored = objects.spaces()
  restored.forEach(copiesOf)
  // Nobody reads the index of an ended space.
  const awaitsIndex = (space: string): boolean =>
    spaces.get(space)?.awaitsIndex === true && keptMsOf(host, space) === undefined
  referenceHolders.add({ isLoaded: () => !restored.some(awaitsIndex) })
  objects.findUnsharedBy(() => [...spaces].flatMap(([space, copies]) => (copies.isUnshared ? space : [])))
  host.every(tickMs, 'copying objects', async () => {
    for (const copies of spaces.values()) {
      await inSlice()
      copies.tick().catch(onBug)
    }
  })
  await removeEnded(host, space => spaces.delete(space))
  return copiesOf
}

/** Returns undefined unless the space has ended. */
function keptMsOf({ tenures, sites }: Host, space: string): number | undefined {
  if (isFormerSpace(tenures, space)) return keptMs.sold
  return sites.ownerOf(labelOfSpace(space)) === undefined ? keptMs.expired : undefined
}

async function removeEnded(host: Host, onRemoved: (space: string) => void): Promise<void> {
  const { date } = host
  const { objects } = host.content
  const file = await host.openStateFile('former-objects.json', {
    parse: json => (v.is(endedFile, json) ? json.since : undefined),
    text: () => JSON.stringify({ version: 1, since: [...since] }),
  })
  let since: ReadonlyMap<string, number> = new Map(file.restored)
  host.every(3_600_000, 'deleting the objects of expired names', async () => {
    const ended = objects.spaces().filter(space => keptMsOf(host, space))
    if (host.damage.has('tenures.json') || ended.length + since.size === 0) return
    since = new Map(ended.map(space => [space, since.get(space) ?? date()]))
    file.write()
    for (const [space, at] of since) {
      if (!host.clockHistory.hasAge(at, keptMsOf(host, space) ?? Infinity)) continue
      onRemoved(space)
      await objects.remove(space)
    }
  })
}
