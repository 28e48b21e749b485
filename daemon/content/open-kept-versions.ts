// Connects the kept versions (kept-versions.ts) to the registry, the store, their file, and other edges.
//
// Publishers send their notes to every live edge. An edge that lacks some gets them from its neighbours: in the
// background (compare-notes.ts), and at once when a visitor requests a version of that site.

import { join } from 'node:path'
import { LRUCache } from 'lru-cache'
import * as v from 'valibot'
import { publisherApi } from '../../base/api/publisher.ts'
import { withoutFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { startInterval } from '../../base/io/interval.ts'
import { openStateFile } from '../../base/io/state-file.ts'
import type { Routes, Site } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import { splitVersionLabel } from '../../edge/sites/version-hosts.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import { mayAct } from '../../registry-contract/names/rights.ts'
import { agreedSenders } from '../chain/agreed-calls.ts'
import type { ChainPart } from '../chain/chain.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { LiveEdge } from '../live-edges.ts'
import { decodeRoot, type Network } from '../live-network.ts'
import { NoteComparison } from './compare-notes.ts'
import type { ContentPart } from './content.ts'
import { copyRoutes } from './copy-routes.ts'
import { KeptVersions } from './kept-versions.ts'
import { createLiveCheck } from './live-history.ts'

export interface VersionsPart {
  readonly kept: KeptVersions
  readonly routes: Routes
  /** Returns the version that the first label of a host names. */
  find(hostLabel: string): Promise<Site | undefined>
}

const savedFile = v.object({
  version: v.literal(1),
  names: v.array(
    v.object({ label: v.string(), owner: v.string(), notes: v.array(publisherApi.keepVersions.body) }),
  ),
})
/** A name may use the space of this many sites of the largest size, beside its live version. */
const sitesMax = 3
const neighboursAsked = 3
const askedAgainMs = 10_000
const answerMs = 2000
/** Visitors choose the names, so only this many are asked for in `askedAgainMs`. */
const askedMax = 100
const compareMs = 1000

function liveCheckOf(network: Network, { endpoints, addresses, changeBlocks }: ChainPart) {
  const sendersOf = agreedSenders(endpoints, addresses, changeBlocks)
  return createLiveCheck({
    read: (label, root) => sendersOf(label, contenthash => decodeRoot(contenthash) === root),
    sequenceOf: label => network.name(label)?.sequence,
    isTrusted: (label, account) =>
      network.publishersOf(label)?.includes(account) === true ||
      network.ownersOf(label)?.some(owner => mayAct(network.team(), account, { owner })) === true,
    now: realClock.now,
  })
}

export async function openKeptVersions(
  { settings, folder, log, stack }: EdgeContext,
  network: Network,
  { denied, pinnedSites, replication }: ContentPart,
  chain: ChainPart,
): Promise<VersionsPart> {
  const parse = (json: unknown) => (v.is(savedFile, json) ? json.names : undefined)
  const text = (): string => JSON.stringify({ version: 1, names: kept.save() })
  const file = await openStateFile(join(folder, 'kept-versions.json'), { parse, text }, log)
  stack.defer(() => file.close())
  const hasHosts = settings['gateway.subdomains'] === 'on'
  const kept: KeptVersions = new KeptVersions(
    {
      network: networkIdOf(chain.addresses),
      wasLive: liveCheckOf(network, chain),
      nameOf(label) {
        const name = network.name(label)
        if (name === undefined || denied.sites().has(label)) return undefined
        const owner = network.team().successionOf(name.node)?.dataOwners.get(name.owner) ?? name.owner
        return {
          owner,
          owners: network.ownersOf(label)!,
          publishers: network.publishersOf(label)!,
          root: network.rootOf(name),
        }
      },
      previewTtlMs: hasHosts ? settings['content.previewTtlMs'] : 0,
      bytesMax: sitesMax * settings['content.siteBytesMax'],
      sizeOf: root => pinnedSites.bytesOf(root),
      now: Date.now,
    },
    file.restored,
  )
  network.addReferences(() => kept.roots())
  const changed = (): void => {
    file.write()
    network.changed()
  }
  const onBug = (err: unknown): void => log.error({ err }, 'comparing the versions of sites failed')
  const readNotes = async (edge: LiveEdge, name: string): Promise<boolean> => {
    const call = { params: { name }, timeoutMs: answerMs }
    const { notes } = (await callEdge(edge, publisherApi.keptVersions, call).catch(withoutFault)) ?? {}
    if (notes === undefined) return false
    if (kept.addAll(name, notes)) changed()
    return true
  }
  const askNeighbours = async (name: string): Promise<void> => {
    const others = network.liveEdges().filter(({ peer }) => peer !== network.overlay.peer)
    await Promise.all(network.nearest(others, neighboursAsked).map(edge => readNotes(edge, name))).catch(
      onBug,
    )
  }
  const comparison = new NoteComparison({ network, kept, readNotes })
  const stopped = new AbortController()
  stack.defer(startInterval(compareMs, () => comparison.compareNext(stopped.signal), onBug))
  stack.defer(() => stopped.abort())
  const asked = new LRUCache<string, Promise<void>>({ ttl: askedAgainMs, ttlAutopurge: true })
  return {
    kept,
    async find(hostLabel) {
      const label = splitVersionLabel(hostLabel)?.site
      if (!hasHosts || label === undefined || network.name(label) === undefined) return undefined
      if (!asked.has(label) && asked.size < askedMax) asked.set(label, askNeighbours(label))
      if (!kept.has(label, hostLabel)) await asked.get(label)
      const found = await kept.find(label, hostLabel)
      return found && !denied.hasRoot(found.root) ? { label, ...found, sequence: 0 } : undefined
    },
    routes: {
      ...copyRoutes({ network, pinnedSites, replication, kept, comparison }),
      ...serve(publisherApi.keptVersions, ({ params }) => ({
        notes: kept.notesOf(params.name),
        listedAt: kept.listedAt(params.name),
      })),
      ...serve(publisherApi.keepVersions, async ({ params, body }) => {
        if (kept.add(params.name, body)) changed()
        await file.saved()
        return { expiresAt: kept.expiryOf(body) }
      }),
    },
  }
}
