// Connects the zones of owners (owner-zones.ts) to the chain and to stored content.
//
// Zone content is read like that of a site: from memory, disk or another edge. Every edge serves every zone, so each
// stores what it serves while there is room, in addition to the nodes responsible for it.

import { join } from 'node:path'
import type { CID } from 'multiformats/cid'
import * as v from 'valibot'
import { concatBytes } from '../../base/bytes.ts'
import { within } from '../../base/concurrency/within.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { keepAliveClock, realClock } from '../../base/io/clock.ts'
import { startInterval } from '../../base/io/interval.ts'
import { memoryLimits } from '../../base/io/measure-machine.ts'
import { openStateFile } from '../../base/io/state-file.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { readFile } from '../../content/dag/read-file.ts'
import { resolvePath } from '../../content/dag/resolve-path.ts'
import { claimsTo } from '../../resolver/delegation/sorted-claims.ts'
import { keepValidated } from '../../resolver/dnssec/io/validated-files.ts'
import { createZoneValidator } from '../../resolver/dnssec/io/validation-workers.ts'
import {
  addressesFileName,
  type PublishedFiles,
  zoneFileName,
} from '../../resolver/dnssec/validate-publication.ts'
import { OwnerZones, packedPerByte } from '../../resolver/owner-zones/owner-zones.ts'
import type { ZoneClaim } from '../../resolver/owner-zones/zone-entry.ts'
import { type Name, nameText } from '../../resolver/wire/name.ts'
import { reservedLabels } from '../../resolver/zone/suffix-zone.ts'
import type { ContentPart } from '../../services/content/content-part.ts'
import { type Claimant, logKey } from '../../services/domains/change-logs.ts'
import type { Domains } from '../../services/domains/domains.ts'
import type { ServiceContext } from '../../services/edge-context.ts'
import type { EdgeEvents } from '../../services/edge-events.ts'
import { decodeRoot, type Network } from '../../services/live-network.ts'

type ZoneDomains = Pick<Domains, 'serves' | 'withSite' | 'logs' | 'confirmedOf' | 'onChange'>

/** Signatures age in hours, clocks may jump at any time, and missing content may become available. */
const reconcileIntervalMs = 10_000
/** How long startup waits for the zones, so that their first queries do not fail. */
const firstLoadMs = 3000
const readTimeoutMs = 60_000
const stored = v.object({
  version: v.literal(1),
  zones: v.array(v.object({ label: v.string(), root: v.string(), owner: v.string(), sequence: v.number() })),
})

/** Zones that an earlier run validated are served as soon as they are read. */
export async function openZones(
  context: ServiceContext,
  network: Network,
  content: ContentPart,
  domains: ZoneDomains,
  events: EdgeEvents,
  isPrivateNetwork: boolean,
): Promise<OwnerZones> {
  const { settings, folder, log, meter, stack } = context
  const text = (): string => `${JSON.stringify({ version: 1, zones: zones.saved() }, null, 1)}\n`
  const parse = (json: unknown) => (v.is(stored, json) ? json.zones : undefined)
  const state = await openStateFile(join(folder, 'zones.json'), { parse, text }, log)
  const stopped = new AbortController()
  const zones: OwnerZones = new OwnerZones(
    {
      claimOf: label => (isOfLog(label) ? claimInLog(network, domains, label) : claimOf(network, label)),
      labels: () => withZone(network, domains),
      read: root => readPublished(content, root, settings['zones.bytesMax'], stopped.signal),
      validate: keepValidated(
        join(folder, 'zones'),
        packedPerByte * settings['zones.totalBytesMax'],
        createZoneValidator(stopped.signal),
      ),
      serves: (apex, label) => isServed(apex, label, settings['edge.suffix'], domains),
      withSite: domains.withSite,
      retain: root => content.replication.siteRequested(root),
      save: state.write,
      replaced: (label, before) => void (isOfLog(label) || events.emit('zone', label, before)),
      clock: realClock,
      wallNow: Date.now,
      isOneTeam: isPrivateNetwork,
      zonesMax: settings['zones.countMax'],
      bytesMax: settings['zones.totalBytesMax'],
      // Validated zones are outside the heap, and may take a quarter of the memory.
      keptBytesMax: isPrivateNetwork ? memoryLimits().memoryBytes / 4 / packedPerByte : 0,
      log,
      meter,
    },
    state.restored,
  )
  stack.defer(async () => {
    const closed = zones.close()
    stopped.abort(new Fault('content/missing', 'the edge is stopping'))
    await closed
    await state.close()
  })
  context.limits.watch(() => {
    const { count, bytes } = zones.usage()
    return [
      { name: 'zones.countMax', used: count, max: settings['zones.countMax'] },
      { name: 'zones.totalBytesMax', used: bytes, max: settings['zones.totalBytesMax'], unit: 'bytes' },
    ]
  })
  zones.refresh(withZone(network, domains))
  content.referenceHolders.add({
    isLoaded: () => domains.logs.areAllLoaded && !zones.hasLeftOut,
    dormantRoots: () => domains.logs.publishedRoots(),
  })
  domains.logs.onChange(claimant => zones.refresh([logKey(claimant)]))
  domains.onChange(() => {
    zones.refresh(namedInLogs(domains))
    zones.reconcile()
  })
  events.on('chain', ({ labels }) => zones.refresh(labels, true))
  const onBug = (err: unknown): void => log.error({ err }, 'checking the zones of owners failed')
  stack.defer(startInterval(reconcileIntervalMs, async () => zones.reconcile(), onBug))
  await within(keepAliveClock, firstLoadMs, zones.idle())
  return zones
}

const isOfLog = (label: string): boolean => label.includes(' ')

function claimantOf(key: string): Claimant {
  const [domain, owner] = key.split(' ')
  return { domain: domain!, owner: owner! }
}

function namedInLogs({ logs }: ZoneDomains): string[] {
  return logs.all().flatMap(({ id, settings }) => (settings.published ? logKey(id) : []))
}

function claimInLog(network: Network, { logs }: ZoneDomains, key: string): ZoneClaim | undefined {
  const { domain, owner } = claimantOf(key)
  const { registry } = network.follower
  const log = logs.find({ domain, owner })
  const claim = claimsTo(registry.claims(), domain).find(one => one.owner === owner)
  const site = claim && registry.labelOf(claim.site)
  const root = log?.settings.published
  return root && site !== undefined ? { root, sequence: log.count, owner, site } : undefined
}

function* withZone({ follower }: Network, domains: ZoneDomains): Generator<string> {
  yield* namedInLogs(domains)
  for (const { label, zonehash } of follower.registry.names()) if (zonehash !== '0x') yield label
}

function claimOf(network: Network, label: string): ZoneClaim | undefined {
  const name = network.name(label)
  if (name === undefined || name.zonehash === '0x') return undefined
  const root = decodeRoot(name.zonehash)
  return root === undefined ? undefined : { root, sequence: name.sequence, owner: name.owner }
}

/**
 * The owner of `mysite` may publish the zone `mysite.inxt`, unless the label is reserved. `domains` decides about
 * other zones.
 */
function isServed(apex: Name, label: string, suffix: string, domains: ZoneDomains): boolean {
  const domain = nameText(apex).replace(/\.$/, '')
  if (isOfLog(label))
    return label === logKey({ domain, owner: domains.confirmedOf(domain)?.claim.owner ?? '' })
  return domain === `${label}.${suffix}` ? !reservedLabels.has(label) : domains.serves(domain, label)
}

/** Reads the files of a published zone. Faults: content/*, bytes/too-large. */
export async function readPublished(
  { blocks }: Pick<ContentPart, 'blocks'>,
  root: string,
  bytesMax: number,
  stopped: AbortSignal,
): Promise<PublishedFiles> {
  const cid = parseCid(root)
  const signal = AbortSignal.any([stopped, AbortSignal.timeout(readTimeoutMs)])
  const get = (block: CID): Promise<Uint8Array> => blocks.get(block, { root: cid, signal })
  let left = bytesMax
  const read = async (name: string): Promise<Uint8Array | undefined> => {
    const found = await resolvePath(get, cid, name)
    if (found.kind !== 'file') return undefined
    left -= found.sizeBytes
    if (left < 0)
      throw new Fault(
        'bytes/too-large',
        `the zone has more than ${bytesMax} octets, the limit of zones.bytesMax`,
      )
    const parts: Uint8Array[] = []
    for await (const part of readFile({ get, cid: found.cid, signal })) parts.push(part)
    return concatBytes(parts)
  }
  try {
    const zone = await read(zoneFileName)
    if (zone !== undefined) return { zone, addresses: await read(addressesFileName) }
  } catch (error) {
    if (isFault(error)) throw error
    if (signal.aborted)
      throw new Fault('content/missing', `${root} could not be read in time`, { cause: error })
    throw error
  }
  throw new Fault('content/unsupported', `${root} has no file "${zoneFileName}"`)
}
