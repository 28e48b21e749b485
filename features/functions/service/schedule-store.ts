// Where edges find the schedules of sites and claim their runs: among the values of a site, but apart from its keys.

import { utf8 } from '../../../base/bytes.ts'
import { unlessFault } from '../../../base/fault.ts'
import type { ReplicatedValues } from '../../../services/key-value/replicated-values.ts'
import { isSpaceOf, labelOfSpace, spaceOf } from '../../../services/key-value/value-spaces.ts'
import type { ValueStore } from '../../../services/key-value/value-store.ts'

export interface ScheduleStore {
  /** Records that a site has schedules. */
  register(label: string): Promise<void>
  /** Whether this edge is one of those that keep the schedules of a site. */
  keeps(label: string): boolean
  sites(): { readonly label: string; readonly rank: number }[]
  claim(label: string, cron: string, at: number): Promise<boolean>
}

/** Sites without visitors and runs for this time are forgotten. */
const keptMs = 400 * 86_400_000
/** Limit on future-dated claims. A later one stems from wrong clocks, and must not block runs until its date. */
const aheadMsMax = 600_000

export function scheduleStore(
  values: ReplicatedValues,
  store: ValueStore,
  tenureOf: (label: string) => string,
  now: () => number,
  mayBeTestRestore = (): boolean => false,
): ScheduleStore {
  const spaceFor = (label: string): string => spaceOf(tenureOf(label), 'schedules')
  const expiring = { metadata: undefined }
  const spaces = (): readonly string[] => {
    // A damaged file refuses during its salvage, and the caller is a timer.
    return unlessFault(() => (mayBeTestRestore() ? [] : store.sites())) ?? []
  }
  return {
    register: label =>
      values.put(spaceFor(label), 'registered', utf8(''), {
        ...expiring,
        expiresAt: now() + keptMs,
      }),
    keeps: label => values.rankOf(spaceFor(label)) >= 0,
    sites: () =>
      spaces().flatMap(site => {
        const rank = isSpaceOf('schedules', site) ? values.rankOf(site) : -1
        return rank < 0 ? [] : [{ label: labelOfSpace(site), rank }]
      }),
    async claim(label, cron, at) {
      let isFirst = false
      await values.change(spaceFor(label), cron, last => {
        const lastAt = last && Number(Buffer.from(last.value!).toString())
        isFirst = lastAt === undefined || lastAt < at || lastAt > now() + aheadMsMax
        return isFirst ? { ...expiring, value: utf8(`${at}`), expiresAt: at + keptMs } : undefined
      })
      return isFirst
    },
  }
}
