// Zones that owners publish for their names, at the local resolver: read by the hash that the chain names, and
// validated as edges do it. Loaded when the first name with a zone is asked for.

import { within } from '../../base/concurrency/within.ts'
import { Fault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import type { Log } from '../../base/io/log.ts'
import { readPublished } from '../../daemon/zones/open-owner-zones.ts'
import { createZoneValidator } from '../../resolver/dnssec/io/validation-workers.ts'
import { OwnerZones } from '../../resolver/owner-zones/owner-zones.ts'
import type { ZoneClaim } from '../../resolver/owner-zones/zone-entry.ts'
import { nameText } from '../../resolver/wire/name.ts'
import type { Zone } from '../../resolver/zone/zone.ts'
import { cidOf, type RegistryNames } from '../registry-names.ts'
import { type ContentOptions, openContent } from './site-gateway.ts'

export interface PublishedZones {
  /** Resolves when the current zone of the name is loaded, or after a moment. */
  load(label: string): Promise<void>
  zones(): readonly Zone[]
}

const zonesMax = 200
const zoneBytesMax = 16 * 1024 * 1024
/** Clients wait for 5 s. */
const loadMs = 3500

/** Throws Fault `config/unreadable`. */
export async function openPublishedZones(
  options: ContentOptions & { readonly suffix: string; readonly names: RegistryNames; readonly log: Log },
  stack: AsyncDisposableStack,
): Promise<PublishedZones> {
  const { suffix, names, log, meter } = options
  const stopped = new AbortController()
  const blocks = await openContent(options, stack)
  const zones = new OwnerZones(
    {
      claimOf: label => claimOf(names, label),
      labels: () => [],
      read: root => readPublished({ blocks }, root, zoneBytesMax, stopped.signal),
      validate: createZoneValidator(stopped.signal),
      serves: (apex, label) => nameText(apex) === `${label}.${suffix}.`,
      withSite: zone => zone,
      retain() {},
      save() {},
      clock: realClock,
      wallNow: Date.now,
      zonesMax,
      bytesMax: 4 * zoneBytesMax,
      log,
      meter,
    },
    [],
  )
  stack.defer(async () => {
    const closed = zones.close()
    stopped.abort(new Fault('content/missing', 'the resolver is stopping'))
    await closed
  })
  return {
    zones: () => zones.zones(),
    async load(label) {
      zones.refresh([label])
      await within(realClock, loadMs, zones.idle())
    },
  }
}

function claimOf(names: RegistryNames, label: string): ZoneClaim | undefined {
  const proven = names.latest(label)
  const root = proven && cidOf(proven.record.zonehash)
  if (proven?.site === undefined || root === undefined) return undefined
  return { root, sequence: proven.site.sequence, owner: proven.record.owner }
}
