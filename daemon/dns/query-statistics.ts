// Collects the queries that both responders have counted, and credits each zone's to the claim that was served then.

import { within } from '../../base/concurrency/within.ts'
import { realClock } from '../../base/io/clock.ts'
import { startInterval } from '../../base/io/interval.ts'
import type { Log } from '../../base/io/log.ts'
import type { ThreadGroup } from '../../base/io/threads/thread-group.ts'
import type { ZoneQueryCounter, ZoneReport } from '../../resolver/authoritative/zone-query-counter.ts'
import { nameText } from '../../resolver/wire/name.ts'
import { closestDomain } from '../../services/domains/domain-sites.ts'
import { keyOfClaim, type QueryUsage, wholeTeam } from '../../services/usage/query-usage.ts'
import { receiveQueries } from './thread/query-reports.ts'

export interface QuerySources {
  readonly group: ThreadGroup
  /** Counts the queries that the DNS thread passes on. */
  readonly ofMainThread: ZoneQueryCounter
  readonly domains: {
    confirmed(): readonly { readonly claim: { readonly name: string; readonly owner: string } }[]
    onChange(action: () => void): void
  }
  readonly suffix: string
  readonly isPrivateNetwork: boolean
  readonly usage: Pick<QueryUsage, 'add'>
  readonly log: Pick<Log, 'error'>
  readonly stack: AsyncDisposableStack
}

const intervalMs = 10_000
/** The statistics must be readable, and the edge must stop, while the DNS thread hangs. */
const collectMsMax = 2000

/** The result resolves when `usage` has what has been counted so far. */
export function collectQueries(sources: QuerySources): () => Promise<void> {
  const { ofMainThread, domains, usage, log, stack } = sources
  const takeFromThread = receiveQueries(sources.group)
  const onBug = (err: unknown): void => log.error({ err }, 'counting DNS queries failed because of a bug')
  let owners = ownersOf(sources)
  const collect = async (): Promise<void> => {
    const ownersNow = owners
    const store = (report: ZoneReport): void => {
      // Services and the sites of the suffix have zones of their own.
      const name = closestDomain(ownersNow, nameText(report.apex).slice(0, -1))
      const owner = name === undefined ? undefined : ownersNow.get(name)
      if (owner !== undefined) usage.add(keyOfClaim({ name: name!, owner }), report)
    }
    for (const report of ofMainThread.take()) store(report)
    await within(realClock, collectMsMax, takeFromThread(store).catch(onBug))
  }
  domains.onChange(() => {
    // What has been counted until now must not reach the next claimant.
    collect().catch(onBug)
    owners = ownersOf(sources)
  })
  stack.defer(collect)
  stack.defer(startInterval(intervalMs, collect, onBug))
  return collect
}

/** The suffix of an open network belongs to nobody, not even to the owner of a domain above it. */
function ownersOf({ domains, suffix, isPrivateNetwork }: QuerySources): Map<string, string | undefined> {
  const owners = new Map<string, string | undefined>(
    domains.confirmed().map(({ claim }) => [claim.name, claim.owner]),
  )
  return owners.set(suffix, isPrivateNetwork ? wholeTeam : undefined)
}
