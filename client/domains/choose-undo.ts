// Chooses the change that `inxt domain dns undo` reverts.

import { Fault } from '../../base/fault.ts'
import { counted } from '../../base/text/counted.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import type { Change } from '../../resolver/changes/change.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import type { DomainSession } from './domain-session.ts'
import { teamOf } from './open-zone.ts'

export interface ChosenChange {
  readonly change: Change
  readonly warnings: readonly string[]
}

/** Finds a change by the beginning of its id, or else the signer's latest that is not undone. Fault input/invalid. */
export async function chooseUndo(session: DomainSession, prefix: string | undefined): Promise<ChosenChange> {
  const { log } = session.zone
  if (prefix === undefined) return lastOwnChange(log, await ownChangeFilter(session))
  const found = log.changes.filter(change => changesRecords(change) && change.id.startsWith(prefix))
  if (found.length === 1) return { change: found[0]!, warnings: [] }
  throw notFound(
    log,
    found.length > 1
      ? `several changes begin with ${prefix}`
      : `${session.domain} has no such change of records`,
  )
}

/** A member's own changes include those from all its devices, but not those of the keys that it made. */
async function ownChangeFilter(session: DomainSession): Promise<(change: Change) => boolean> {
  if (session.key !== undefined) {
    const { by } = await session.author()
    return change => change.by === by
  }
  const { log } = session.zone
  const roster = (await teamOf(await session.chain(), log.id.owner)).rosterOf(log.id.owner)
  if (roster === undefined) return ({ by }) => by === 'owner'
  // A missing right explains more than a missing change.
  await session.author()
  const accounts = roster.withDevices(roster.memberOf((await session.wallet()).address.toLowerCase()))
  return change =>
    (change.by === 'owner' || change.certificate !== undefined) &&
    accounts.includes(log.accountOf(change, signerOfText) ?? '')
}

function lastOwnChange(log: ChangeLog, isOwn: (change: Change) => boolean): ChosenChange {
  const { domain } = log.id
  const undone = new Set(log.changes.map(({ undoes }) => undoes))
  const inEffect = log.changes.filter(one => changesRecords(one) && !one.undoes && !undone.has(one.id))
  const change = inEffect.findLast(isOwn)
  if (change === undefined) throw notFound(log, `the history of ${domain} has no change of yours to undo`)
  const later = inEffect.length - 1 - inEffect.indexOf(change)
  if (later === 0) return { change, warnings: [] }
  const yours = `last change of ${domain} is ${change.id.slice(0, 8)}`
  const others = `other people or keys have made ${counted(later, 'change')} since`
  // The user probably means a tool's update, and would remove the imported records instead.
  if (change.note === 'import' || beginsZone(change))
    throw notFound(log, `your ${yours}, which created or imported the zone, and ${others}`)
  return { change, warnings: [`Your ${yours}, and ${others}. To undo one of theirs, name its id.`] }
}

const changesRecords = ({ writes }: Change): boolean =>
  writes.some(({ before, type }) => before && type !== 'SOA')

const beginsZone = ({ writes }: Change): boolean =>
  writes.some(({ before, type }) => type === 'SOA' && before?.length === 0)

function notFound({ id: { domain } }: ChangeLog, what: string): Fault {
  return new Fault('input/invalid', what, {
    meaning: 'Nothing was changed.',
    hint: `Find the change with \`inxt domain dns history ${domain}\`, and run \`inxt domain dns undo ${domain} ID\`.`,
  })
}
