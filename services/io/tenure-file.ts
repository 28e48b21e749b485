// `tenures.json` in the data folder: the records of services/tenures.ts.

import { rename } from 'node:fs/promises'
import { join } from 'node:path'
import * as v from 'valibot'
import { isFault } from '../../base/fault.ts'
import { readJson, writeWhole } from '../../base/io/file.ts'
import type { Log } from '../../base/io/log.ts'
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
  const json = await readJson(file).catch(error => {
    if (!isFault(error, 'state/broken')) throw error
    return null
  })
  const parsed = v.safeParse(tenureFile, json)
  const isDamaged = json !== undefined && !parsed.success
  if (isDamaged) {
    // Guessing the owners could give a seller's data to a buyer.
    await rename(file, `${file}.damaged`)
    await save([]).catch(() => {})
    log.error(
      { file, hint: 'Restore the file from a backup, and restart the edge.' },
      'the list of the owners of data is damaged: migrated and handed-over data at this edge is not served',
    )
  }
  const restored = parsed.success ? parsed.output.names : isDamaged ? [] : undefined
  return new Tenures({ lastOwnerOf, successionOf, date: Date.now, restored, save })
}
