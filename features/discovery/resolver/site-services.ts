// Services below the sites of a network, for the local resolver. Edges deliver the registrations; their signatures are
// checked here, with the owner that the registry proves. An edge can hide a service, but not invent one.

import { LRUCache } from 'lru-cache'
import { createSingleFlight } from '../../../base/concurrency/single-flight.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import type { SiteServices } from '../../../local-resolver/registry-answers.ts'
import { decodeRecord, hasGoodSignature } from '../../../overlay/records/record.ts'
import { createVerify } from '../../../overlay/signature.ts'
import { createServiceAnswers } from '../service/dns-records.ts'
import { type RegisteredInstance, registrationEntry } from '../service/read-registration.ts'

export interface SiteServicesOptions {
  /** Signed records of the services of a site that are healthy, the nearest first. Rejects with a Fault. */
  readonly request: (site: string) => Promise<readonly Uint8Array[]>
  /** Returns monotonic time in ms. */
  readonly now: () => number
  /** Returns the system clock in ms. */
  readonly wallNow: () => number
}

/** Shorter than the time in which a failed service must be gone. */
const freshMs = 1000
/** How long stale services are returned while no edge answers. */
const keptMs = 60_000
const sitesMax = 1000

interface Known {
  readonly instances: readonly RegisteredInstance[]
  readonly at: number
}

export function createSiteServices({ request, now, wallNow }: SiteServicesOptions): SiteServices {
  const verify = createVerify()
  const known = new LRUCache<string, Known>({ max: sitesMax })
  const fetches = createSingleFlight<void>()
  const available = (site: string): readonly RegisteredInstance[] => known.get(site)?.instances ?? []
  const fetch = async (site: string, publishers: readonly string[]): Promise<void> => {
    const records = (await request(site)).map(decodeRecord)
    const valid = records.filter(record => record.expiresAt > wallNow() && hasGoodSignature(record, verify))
    const instances = valid
      .map(registrationEntry)
      .filter(entry => entry !== undefined && 'signer' in entry && publishers.includes(entry.signer))
      .filter(entry => entry!.site === site) as RegisteredInstance[]
    known.set(site, { instances, at: now() })
  }
  return {
    async load(site, publishers) {
      const ageMs = now() - (known.get(site)?.at ?? Number.NEGATIVE_INFINITY)
      if (ageMs < freshMs) return
      await fetches
        .join(site, () => fetch(site, publishers))
        .catch(error => {
          if (!isFault(error)) throw error
          if (ageMs > keptMs) throw new Fault('chain/unreachable', error.message, { cause: error })
        })
    },
    service: createServiceAnswers(
      {
        available,
        bands: instances => [instances],
        nearest: instances => [...instances],
      },
      site => known.get(site)?.at ?? 0,
      now,
    ),
  }
}
