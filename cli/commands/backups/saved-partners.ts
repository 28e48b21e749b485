// Reads the partnerships from a data folder, whose edge need not run.

import { join } from 'node:path'
import * as v from 'valibot'
import { Fault, isFault } from '../../../base/fault.ts'
import { checkState } from '../../../base/io/state-file.ts'
import { lastBackupItem } from '../../../services/partners/backups/backup-label.ts'
import { formerHoldersItem, holdersItem } from '../../../services/partners/backups/recovery-key.ts'
import { partnerStatement, withLatestKeys } from '../../../services/partners/partnerships.ts'

const tableFile = v.object({ statements: v.array(v.tuple([v.string(), partnerStatement])) })

/** Throws a Fault if the table is damaged. */
export async function savedPartners(data: string) {
  const parse = (json: unknown) => (v.is(tableFile, json) ? json.statements : undefined)
  const table = await checkState(join(data, 'statements', 'partners.json'), parse)
  if (isFault(table)) throw table
  const statements = table?.state.map(([, one]) => one) ?? []
  const active = statements.filter(one => one.type === 'owner').filter(one => one.endedBy === undefined)
  const sent = statements.filter(one => one.type === 'sent')
  const rowOf = (id: string, item: string) => sent.find(one => one.id === id && one.item === item)
  return { statements, rowOf, active: active.map(one => withLatestKeys(one, rowOf)) }
}

/** Returns the partnerships whose recovery key was shown, or the one with a name or id. Fault input/invalid. */
export async function partnersWithKey(data: string, typed?: string) {
  const { rowOf, active } = await savedPartners(data)
  const found = active
    .filter(({ id, name }) => typed === undefined || typed === id || typed === name)
    .filter(({ id, seed }) => rowOf(id, holdersItem(seed)))
    .map(owned => ({ ...owned, lastNumber: Number(rowOf(owned.id, lastBackupItem)?.content ?? 0) }))
  const exposed = found.find(({ id }) => rowOf(id, formerHoldersItem)?.content)
  if (exposed !== undefined)
    throw new Fault('input/invalid', `a former administrator has the recovery key for ${exposed.name}`, {
      hint: `Run \`inxt partner key ${exposed.id} --replace\`, and store the new key.`,
    })
  if (found.length > 0) return found
  throw new Fault('input/invalid', `this network has no recovery key${typed ? ` for ${typed}` : ''}`, {
    hint: 'Run `inxt partner key PARTNER` for a partner from `inxt partner list`, and store the key.',
  })
}
