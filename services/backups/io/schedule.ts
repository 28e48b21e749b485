// `backup-schedule.json` in the data folder: the schedule of backups and their last result. The command writes it, and
// the running edge reports a failed or overdue backup from it.

import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import * as v from 'valibot'
import { isFault } from '../../../base/fault.ts'
import { readJson, syncFolder, writeWhole } from '../../../base/io/file.ts'
import { type Infer, parse, wholeNumber } from '../../../base/schema.ts'

const hourMs = 3_600_000
export const periodsMs = { hourly: hourMs, daily: 24 * hourMs, weekly: 7 * 24 * hourMs } as const
export type Period = keyof typeof periodsMs
/** The timer starts a little late on purpose, and a backup takes time. */
const graceMs = 2 * hourMs

const schema = v.object({
  version: v.literal(1),
  /** `-` with `pipe`. */
  folder: v.string(),
  /** Shell command that stores each archive. */
  pipe: v.optional(v.string()),
  period: v.picklist(Object.keys(periodsMs) as Period[]),
  keep: wholeNumber,
  hasContent: v.boolean(),
  isEncrypted: v.optional(v.boolean()),
  /** The command that makes a backup now and installs this schedule again. */
  command: v.string(),
  /** The time of the last complete backup. */
  succeededAt: v.optional(v.pipe(wholeNumber, v.maxValue(8e15))),
  /** Names what the last backup should have contained, and did not. */
  lost: v.optional(v.string()),
  failure: v.optional(v.string()),
})
export type Schedule = Omit<Infer<typeof schema>, 'version'>

export type BackupResult = Pick<Schedule, 'succeededAt' | 'lost' | 'failure'>

/** Returns the result of a backup that was written at the time `at`. */
export function resultOf(lost: readonly string[], at: number, before?: BackupResult): BackupResult {
  if (lost.length === 0) return { succeededAt: at, lost: undefined, failure: undefined }
  const text = lost.join(', and ')
  const short = text.length > 300 ? `${text.slice(0, 300)}…` : text
  return { succeededAt: before?.succeededAt, lost: short, failure: undefined }
}

export const lostHint =
  'For damaged data, run `sudo inxt edge repair`. ' +
  'If a site lacks files, publish it again, or wait until the edge has fetched them.'

const fileIn = (data: string): string => join(data, 'backup-schedule.json')

/** Faults: state/broken, config/unreadable. */
export async function readSchedule(data: string): Promise<Schedule | undefined> {
  const json = await readJson(fileIn(data))
  return json === undefined ? undefined : parse(schema, json, 'state/broken', fileIn(data))
}

/** Undefined removes the schedule. */
export async function writeSchedule(data: string, schedule: Schedule | undefined): Promise<void> {
  if (schedule === undefined) return rm(fileIn(data), { force: true }).then(() => syncFolder(data))
  await writeWhole(fileIn(data), JSON.stringify({ version: 1, ...schedule }), { forOtherUser: true })
}

export async function backupProblem(
  data: string,
  now: number,
): Promise<{ readonly cause: string; readonly hint: string } | undefined> {
  try {
    const schedule = await readSchedule(data)
    if (schedule === undefined) return undefined
    const { failure, lost, succeededAt, period, command } = schedule
    const last =
      succeededAt === undefined
        ? 'there is no good one yet'
        : `the last good one is from ${new Date(succeededAt).toISOString().slice(0, 16).replace('T', ' ')} UTC`
    if (failure === undefined && lost !== undefined) {
      return {
        cause: `the ${period} backup does not contain ${lost}, and ${last}`,
        hint: `${lostHint} Then run \`${command}\` on this server.`,
      }
    }
    // A date from a clock that was ahead must not hide a timer that has stopped.
    const isRecent = Math.abs(now - (succeededAt ?? 0)) <= periodsMs[period] + graceMs
    if (failure === undefined && isRecent) return undefined
    return {
      cause: `the ${period} backup ${failure === undefined ? 'is overdue' : `failed (${failure})`}, and ${last}`,
      hint: `Run \`${command}\` on this server. It makes a backup and repairs the timer, or reports the cause.`,
    }
  } catch (error) {
    if (!isFault(error)) throw error
    return { cause: error.message, hint: 'Install the backup schedule again on this server.' }
  }
}
