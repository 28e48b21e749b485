// Counts what this machine sends on each day, and in each month against `edge.monthlyTrafficBytes`, in allowance.json.
//
// The file has the kernel's counter beside the sums, so the next process adds what a crash has left unwritten.

import { join } from 'node:path'
import * as v from 'valibot'
import { sizeText } from '../../base/bytes.ts'
import { openStateFile } from '../../base/io/state-file.ts'
import { nonNegative } from '../../base/schema.ts'
import { leadMax, leadOf } from '../../resolver/selection/allowance.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import type { Problems } from '../../services/health/problems.ts'
import type { UsageResponse } from '../../services/publish/api/publisher.ts'
import { dayOf, lastDays } from '../../services/usage/api/usage.ts'
import { type LinkCounters, readCounterScope } from './read-link.ts'

const sums = v.array(v.tuple([v.string(), nonNegative]))
const reading = v.object({
  scope: v.optional(v.string()),
  name: v.string(),
  bytes: nonNegative,
  month: v.string(),
})
const fileSchema = v.object({
  format: v.literal(1),
  months: sums,
  days: v.optional(sums),
  last: v.optional(reading),
})

/** Traffic that causes a write, because a reboot or a new container resets the kernel's counter. */
const unwrittenBytesMax = 16 * 2 ** 20

export interface Allowance {
  /** Share of the allowance that is used too early; 0 or less if the edge keeps its pace. */
  lead: number
  /** Counts what the link has sent since the last sample. */
  sample(counters: Pick<LinkCounters, 'name' | 'bytes'>, date: Date): void
  count(bytes: number, date: Date): void
  /** Returns undefined if the link has never been measured. */
  sent(dayCount: number, now: number): UsageResponse['link']
}

const monthOf = (date: Date): string => date.toISOString().slice(0, 7)

export async function openAllowance(
  { settings, folder, log, stack }: Pick<EdgeContext, 'settings' | 'folder' | 'log' | 'stack'>,
  problems: Problems,
): Promise<Allowance> {
  const bytesMax = settings['edge.monthlyTrafficBytes']
  const parse = (json: unknown) => (v.is(fileSchema, json) ? [json] : undefined)
  // Earlier months stay, so that a wrong clock loses nothing.
  const text = (): string =>
    JSON.stringify({ format: 1, months: [...months].slice(-12), days: [...days].slice(-400), last })
  const file = await openStateFile(join(folder, 'allowance.json'), { parse, text }, log)
  const months: Map<string, number> = new Map(file.restored[0]?.months)
  const days: Map<string, number> = new Map(file.restored[0]?.days)
  const scope = await readCounterScope()
  const saved = file.restored[0]?.last
  // What the machine has sent since an earlier month cannot be divided between the months.
  let last = scope && saved?.scope === scope && saved.month === monthOf(new Date()) ? saved : undefined
  let unwrittenBytes = 0
  stack.defer(() => file.close())
  const allowance: Allowance = {
    lead: 0,
    sent(dayCount, now) {
      const bytes = lastDays(dayCount, now).reduce((sum, day) => sum + (days.get(day) ?? 0), 0)
      const monthBytes = months.get(dayOf(now).slice(0, 7)) ?? 0
      return days.size === 0 ? undefined : { bytes, monthBytes, allowanceBytes: bytesMax || undefined }
    },
    sample({ name, bytes }, date) {
      const before = last
      last = { scope, name, bytes, month: monthOf(date) }
      if (before?.name !== name) return file.write()
      const added = Math.max(0, bytes - before.bytes)
      this.count(added, date)
      unwrittenBytes += added
      if (unwrittenBytes < unwrittenBytesMax) return
      unwrittenBytes = 0
      file.write()
    },
    count(bytes, date) {
      days.set(dayOf(+date), (days.get(dayOf(+date)) ?? 0) + bytes)
      const month = monthOf(date)
      const used = (months.get(month) ?? 0) + bytes
      months.set(month, used)
      if (bytesMax === 0) return file.touch()
      const percent = Math.floor((100 * used) / bytesMax)
      if (percent > (100 * (used - bytes)) / bytesMax) file.write()
      else file.touch()
      this.lead = leadOf(used / bytesMax, date)
      const isWarned = this.lead > (problems.has('traffic') ? -leadMax : 0)
      // Each new subject causes another notification.
      const subject = percent >= 100 ? 'used up' : percent >= 90 ? 'nearly used up' : 'used early'
      const cause = `${percent} % of the monthly traffic allowance is used (${sizeText(used)} of ${sizeText(bytesMax)})`
      problems.setAll('traffic', isWarned ? [{ subject, cause }] : [])
    },
  }
  return allowance
}
