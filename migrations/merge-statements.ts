// Moves statements from files of their own into the table (services/statement-table.ts). Release 0.3.0 had a file for
// each kind. Release 0.6.0 copied some to a second file, which is their only place after a run of 0.5.0.

import { join } from 'node:path'
import * as v from 'valibot'
import { Fault, withoutFault } from '../base/fault.ts'
import { writeMark } from '../base/io/damage-marks.ts'
import { deletedText } from '../base/io/damaged-files.ts'
import { isLost } from '../base/io/file-inventory.ts'
import { readState, writeState } from '../base/io/state-file.ts'
import { parseRegistrationKey } from '../overlay/records/dns-sd-registration.ts'
import { decodeRecord } from '../overlay/records/record.ts'
import { networkIdOf } from '../registry-contract/deployment/contract-addresses.ts'
import { readAddresses } from '../registry-contract/io/deployment/read-contract-addresses.ts'
import { noteSchema, storedNote } from '../services/publish/note-statements.ts'
import { fileOf, type Labelled, parseSaved } from '../services/statement-table.ts'
import type { Migration, OldFolder } from './migration.ts'

type Statements = readonly Labelled<unknown>[] | undefined

const pins = v.object({ notes: v.array(v.tuple([v.string(), v.unknown()])) })
const services = v.object({ records: v.array(v.string()) })
const versions = v.object({
  names: v.array(v.object({ label: v.string(), owner: v.string(), notes: v.array(noteSchema.entries.note) })),
})

/** The newest come first. */
export const mergeStatements: Migration = async old => {
  await merge(old, 'newer-rules.json', 'rules', parseSaved)
  await merge(old, 'device-previews.json', 'versions', parseSaved)
  await merge(old, 'pins.json', 'pins', json => (v.is(pins, json) ? json.notes : undefined))
  await merge(old, 'private-services.json', 'services', json =>
    v.is(services, json) ? json.records.flatMap(withSite) : undefined,
  )
  await merge(old, 'kept-versions.json', 'versions', async json => {
    if (!v.is(versions, json)) return undefined
    const file = old.settings['chain.addresses']
    const addresses = await readAddresses(file)
    if (addresses === undefined) throw new Fault('config/unreadable', `${file} is missing`)
    return json.names.flatMap(({ label, owner, notes }) =>
      notes.map(note => [label, storedNote(networkIdOf(addresses), label, owner, note)] as const),
    )
  })
}

/** A registration that cannot be read is dropped. */
function withSite(text: string): Labelled<string>[] {
  try {
    const place = parseRegistrationKey(decodeRecord(Buffer.from(text, 'base64url')).key)
    return place ? [[place.domain.split('.').at(-1)!, text]] : []
  } catch (error) {
    return withoutFault(error) ?? []
  }
}

async function merge(
  { folder, damage }: OldFolder,
  from: string,
  kind: string,
  parse: (json: unknown) => Statements | Promise<Statements>,
): Promise<void> {
  const to = fileOf(kind)
  const older = await parse(await readState(join(folder, from), json => json, damage))
  for (const mark of damage.list(from)) writeMark(folder, { ...mark, file: to })
  damage.resolve(from)
  if (older === undefined) return
  const newer = await readState(join(folder, to), parseSaved, damage)
  // The new file must not hide the loss of the former one.
  if (isLost(folder, to)) damage.mark(to, deletedText)
  const known = new Set(newer?.map(one => JSON.stringify(one)))
  // The table keeps the last statement about each subject.
  const statements = [...older.filter(one => !known.has(JSON.stringify(one))), ...(newer ?? [])]
  await writeState(join(folder, to), JSON.stringify({ version: 1, statements }), damage, 0o600)
  damage.remove(from)
}
