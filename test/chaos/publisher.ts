// The publisher changes a site all the time and adds new ones.
//
// A publication that fails is repeated. An edge without faults holds each version for some time, because a new version
// has few providers and would prevent most faults. Until every live edge has confirmed a version, and for as long as an
// edge may be frozen after that, the version before is a valid answer too. Older ones are not.

import { isFault } from '../../base/fault.ts'
import { delay } from '../../base/io/clock.ts'
import type { Published, Replica, TestedNetwork } from './network.ts'
import { makeChapter, type Site, type SiteFile } from './sites.ts'

/**
 * An edge that was frozen for the longest time reads the chain before it serves again, which takes a moment.
 */
const staleMs = 30_000
/** Time for visitors of the previous version to finish. */
const readingMs = 10_000
/** One in this many publications is a new site. */
const freshEvery = 3
/** Pause after a publication that failed. */
const againMs = 1000

export interface Publishing {
  readonly network: Pick<TestedNetwork, 'publish'>
  /** New sites are added to it. */
  readonly sites: Published[]
  readonly everyMs: number
  /** See `PublishOptions`. */
  readonly deadlineMs: number | undefined
  readonly signal: AbortSignal
}

export interface Publications {
  changes: number
  freshSites: number
  /** Failed attempts by Fault code. */
  readonly failed: Record<string, number>
}

/** A site with one version. */
export function steadySite(site: Site, replica: Replica): Published {
  return { ...site, replicas: () => [replica], versionsSince: () => [site.files] }
}

export interface ChangingSite extends Published {
  /** Publishes another version; rejects as `publish` does. */
  change(publish: TestedNetwork['publish']): Promise<void>
}

interface Version {
  readonly files: readonly SiteFile[]
  /** Set as soon as the name may point at this version. */
  replica?: Replica
  /** When the next version was confirmed. */
  supersededAt: number
}

/** Published for the first time by `change`. */
export function createChangingSite(name: string): ChangingSite {
  let chapter = 0
  let versions: Version[] = []
  const since = (at: number): Version[] => versions.filter(({ supersededAt }) => supersededAt > at)
  return {
    name,
    get files() {
      return versions.at(-1)!.files
    },
    replicas: () => since(performance.now() - readingMs).flatMap(({ replica }) => replica ?? []),
    versionsSince: at => since(at - staleMs).map(({ files }) => files),
    async change(publish) {
      const before = versions.at(-1)
      const version: Version = { files: makeChapter(chapter++), supersededAt: Number.POSITIVE_INFINITY }
      versions = [...since(performance.now() - 2 * staleMs), version]
      const onNamed = (replica: Replica): void => {
        version.replica = replica
      }
      await publish({ name, files: version.files }, { onNamed, isOnReference: true })
      if (before !== undefined) before.supersededAt = performance.now()
    },
  }
}

/** Runs until the signal; the last publication ends, successfully or not. */
export async function publishOn(options: Publishing, changing: ChangingSite): Promise<Publications> {
  const { network, sites, everyMs, deadlineMs, signal } = options
  const figures: Publications = { changes: 0, freshSites: 0, failed: {} }
  const publish: TestedNetwork['publish'] = async (site, options) => {
    for (;;) {
      try {
        return await network.publish(site, { ...options, deadlineMs })
      } catch (error) {
        if (!isFault(error)) throw error
        figures.failed[error.code] = (figures.failed[error.code] ?? 0) + 1
        if (signal.aborted) throw error
        await delay(againMs, signal)
      }
    }
  }
  for (let turn = 1; ; turn++) {
    await delay(everyMs, signal)
    if (signal.aborted) return figures
    try {
      if (turn % freshEvery > 0) {
        await changing.change(publish)
        figures.changes++
      } else {
        const site = { name: `fresh-${turn}`, files: makeChapter(1000 * turn) }
        sites.push(steadySite(site, await publish(site, { isOnReference: true })))
        figures.freshSites++
      }
    } catch (error) {
      if (!signal.aborted) throw error
    }
  }
}
