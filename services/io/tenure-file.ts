// `tenures.json` in the data folder: the records of services/tenures.ts.

import { join } from 'node:path'
import * as v from 'valibot'
import { writeWhole } from '../../base/io/file.ts'
import type { Log } from '../../base/io/log.ts'
import { readOrSetAside } from '../../base/io/state-file.ts'
import { parse } from '../../base/schema.ts'
import { type TenureOptions, type TenureRecord, Tenures } from '../tenures.ts'

const tenureFile = v.object({
  version: v.literal(1),
  names: v.array(
    v.object({
      label: v.string(),
      keys: v.record(v.string(), v.pipe(v.string(), v.regex(/^[\w-]+$/))),
      offer: v.optional(v.object({ from: v.string(), to: v.nullable(v.string()), at: v.number() })),
    }),
  ),
})

/** Fault config/unreadable. */
export async function openTenures(
  { folder, log }: { readonly folder: string; readonly log: Pick<Log, 'error'> },
  lastOwnerOf: TenureOptions['lastOwnerOf'],
  successionOf?: TenureOptions['successionOf'],
): Promise<Tenures> {
  const file = join(folder, 'tenures.json')
  let lastWrite: Promise<void> = Promise.resolve()
  const save = (names: readonly TenureRecord[]): Promise<void> => {
    const written = lastWrite.then(() => writeWhole(file, `${JSON.stringify({ version: 1, names })}\n`))
    lastWrite = written.catch(error =>
      log.error({ file, what: `${error}` }, 'saving the owners of data failed'),
    )
    return written
  }
  const read = (json: unknown) => parse(tenureFile, json, 'state/broken', file).names
  const restored = await readOrSetAside(file, read, async () => {
    // Guessing the owners could give a seller's data to a buyer.
    await save([]).catch(() => {})
    log.error(
      { file, hint: 'Restore the file from a backup, and restart the edge.' },
      'the list of the owners of data is damaged: migrated and handed-over data at this edge is not served',
    )
    return []
  })
  return new Tenures({ lastOwnerOf, successionOf, date: Date.now, restored, save })
}
