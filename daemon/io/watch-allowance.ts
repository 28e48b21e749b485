// Counts what this machine sends on each day, and in each month against `edge.monthlyTrafficBytes`, in allowance.json.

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

const sums = v.array(v.tuple([v.string(), nonNegative]))
const fileSchema = v.object({ format: v.literal(1), months: sums, days: v.optional(sums) })

export interface Allowance {
  /** Share of the allowance that is used too early; 0 or less if the edge keeps its pace. */
  lead: number
  count(bytes: number, date: Date): void
  /** Returns undefined if the link has never been measured. */
  sent(dayCount: number, now: number): UsageResponse['link']
}

export async function openAllowance(
  { settings, folder, log, stack }: Pick<EdgeContext, 'settings' | 'folder' | 'log' | 'stack'>,
  problems: Problems,
): Promise<Allowance> {
  const bytesMax = settings['edge.monthlyTrafficBytes']
  const parse = (json: unknown) => (v.is(fileSchema, json) ? [json] : undefined)
  // Earlier months stay, so that a wrong clock loses nothing.
  const text = (): string =>
    JSON.stringify({ format: 1, months: [...months].slice(-12), days: [...days].slice(-400) })
  const file = await openStateFile(join(folder, 'allowance.json'), { parse, text }, log)
  const months: Map<string, number> = new Map(file.restored[0]?.months)
  const days: Map<string, number> = new Map(file.restored[0]?.days)
  stack.defer(() => file.close())
  const allowance: Allowance = {
    lead: 0,
    sent(dayCount, now) {
      const bytes = lastDays(dayCount, now).reduce((sum, day) => sum + (days.get(day) ?? 0), 0)
      const monthBytes = months.get(dayOf(now).slice(0, 7)) ?? 0
      return days.size === 0 ? undefined : { bytes, monthBytes, allowanceBytes: bytesMax || undefined }
    },
    count(bytes, date) {
      days.set(dayOf(+date), (days.get(dayOf(+date)) ?? 0) + bytes)
      const month = date.toISOString().slice(0, 7)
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
