// The checks of `inxt doctor` for the backups of a server in a private network.

import { withoutFault } from '../../../base/fault.ts'
import { isInContainer } from '../../../base/io/in-container.ts'
import { dayMs } from '../../../base/time-units.ts'
import {
  type CheckResult,
  type Checks,
  notApplicable,
  notChecked,
  ok,
  orElse,
  warning,
} from '../../../client/checks/check-result.ts'
import { durationText } from '../../../client/operations/duration-text.ts'
import { withWallet } from '../../../client/operations/signed-request.ts'
import { partnersOf } from '../../../client/partners/ask-about-partners.ts'
import type { OwnEdgeOptions } from '../../../client/server/own-settings.ts'
import { readDestinations } from '../../../services/backups/io/destinations.ts'
import { refusedCopy } from '../../../services/backups/io/restored-copy.ts'
import { confirmationHint, readOriginal, testRestoreEffect } from '../../../services/chain/restore-mark.ts'
import { administrator } from '../network/administration.ts'
import { savedPartners } from './saved-partners.ts'

export const containerBackupHint =
  'Let cron on the host run the line of "Back up and restore" in docs/operating/containers.md.'

/** A weekly backup is never this old. */
const oldDays = 8

export async function checkBackups(data: string, isOnlyServer: boolean, now: number): Promise<Checks> {
  const copy = await checkCopy(data)
  return isOnlyServer ? orElse([...copy, await checkOffDisk(data, now)], notApplicable) : copy
}

/** The edge itself reports a backup that is missing or has failed. */
export async function checkPartnerBackups(
  paths: OwnEdgeOptions & { data: string },
  now: number,
): Promise<Checks> {
  if (!(await savedPartners(paths.data).catch(withoutFault))?.active.length) return notApplicable
  const list = async () => withWallet((await administrator(paths)).request, partnersOf)
  const partners = await list().catch(withoutFault)
  if (partners === undefined)
    return [notChecked('backup', 'the partners could not be listed', '`inxt partner list` shows why.')]
  const results = partners.flatMap(({ name, role, backup }) => {
    if (role === 'host' || backup?.createdAt === undefined) return []
    const what = `${name} has a backup that was made ${durationText(Math.max(0, now - backup.createdAt))} ago`
    return backup.problem === undefined
      ? ok('backup', what)
      : warning('backup', what, '`inxt partner list` shows the problem.')
  })
  return orElse(results, notApplicable)
}

async function checkCopy(data: string): Promise<Checks> {
  const original = await readOriginal(data)
  if (original === undefined) return notApplicable
  const [refusal, , hint = ''] = refusedCopy(data, original).lines()
  if (original.wasRunning) return [warning('restore', refusal, hint)]
  const what = `this restored server has not replaced ${original.address} yet, so ${testRestoreEffect}`
  return [warning('restore', what, confirmationHint(data))]
}

async function checkOffDisk(data: string, now: number): Promise<CheckResult> {
  const { offDiskAt } = await readDestinations(data)
  const hint = isInContainer()
    ? containerBackupHint
    : 'Run `sudo inxt edge backup --schedule daily` with a folder on another disk, or with --pipe COMMAND.'
  if (offDiskAt === undefined)
    return warning('backup', 'this is the only server, and it has no backup off its disk', hint)
  const days = Math.floor((now - offDiskAt) / dayMs)
  if (days < -1) return warning('backup', 'the last backup off this disk has a date in the future', hint)
  return days < oldDays
    ? ok('backup', `a backup has left this disk in the last ${days < 1 ? '24 hours' : `${days + 1} days`}`)
    : warning('backup', `this is the only server, and its last backup off its disk is ${days} days old`, hint)
}
