// `tenures.json` in the data folder: the records of services/tenures.ts.

import { join } from 'node:path'
import * as v from 'valibot'
import type { DamagedFiles } from '../../base/io/damaged-files.ts'
import type { Log } from '../../base/io/log.ts'
import { readState, watchState, writeState } from '../../base/io/state-file.ts'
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
  {
    folder,
    log,
    damage,
  }: { readonly folder: string; readonly damage: DamagedFiles; readonly log: Pick<Log, 'error'> },
  lastOwnerOf: TenureOptions['lastOwnerOf'],
  successionOf?: TenureOptions['successionOf'],
): Promise<Tenures> {
  const file = join(folder, 'tenures.json')
  const read = (json: unknown) => parse(tenureFile, json, 'state/broken', 'the list').names
  let latest: readonly TenureRecord[] | undefined = await readState(file, read, damage)
  let lastWrite: Promise<void> = Promise.resolve()
  const save = (names: readonly TenureRecord[]): Promise<void> => {
    latest = names
    const written = lastWrite.then(() =>
      writeState(file, `${JSON.stringify({ version: 1, names })}\n`, damage),
    )
    lastWrite = written.catch(error =>
      log.error({ file, what: `${error}` }, 'saving the owners of data failed'),
    )
    return written
  }
  // Without a file, the owners would be guessed, which could give a seller's data to a buyer.
  if (latest === undefined && damage.has(file)) await save([]).catch(() => {})
  watchState(file, damage, () => save(latest ?? []))
  return new Tenures({ lastOwnerOf, successionOf, date: Date.now, restored: latest, save })
}
