// Keeps the names that were proved over a restart, so that visited sites can be read without a network.

import * as v from 'valibot'
import { dateOf, realClock } from '../../base/io/clock.ts'
import type { Log } from '../../base/io/log.ts'
import { openStateFile } from '../../base/io/state-file.ts'
import type { RegistryNames, SavedName } from '../registry-names.ts'

const text = v.string()
const number = v.number()
const hex = v.pipe(text, v.regex(/^0x([0-9a-f]{2})*$/i))
const block = v.object({ hash: hex, parentHash: hex, stateRoot: hex, number, minedAt: number })
const record = v.object({
  node: hex,
  owner: hex,
  delegate: hex,
  zoneDelegate: hex,
  expiresAt: number,
  sequence: number,
  contenthash: hex,
  zonehash: hex,
  block,
})
const content = v.object({
  version: v.literal(1),
  place: text,
  names: v.array(v.object({ label: text, record, source: text, provedAt: number })),
})

const namesMax = 2000

/** `place` identifies the registry. Names saved for another registry are not restored. */
export async function openSavedNames(file: string, place: string, names: () => RegistryNames, log: Log) {
  const state = await openStateFile<SavedName>(
    file,
    {
      parse(json) {
        if (!v.is(content, json)) return undefined
        // The monotonic clock restarts with the process, and a proof from the future must not count as fresh.
        const onOwnClock = (at: number): number => realClock.now() - Math.max(60_000, Date.now() - at)
        return json.place === place
          ? json.names.map(name => ({ ...name, provedAt: onOwnClock(name.provedAt) }))
          : []
      },
      text() {
        const registered = names()
          .recent(Number.POSITIVE_INFINITY)
          .filter(([, { site }]) => site !== undefined)
        const saved = registered.slice(0, namesMax).map(([label, { record, source, provedAt }]) => {
          return { label, record, source, provedAt: dateOf(provedAt) }
        })
        return JSON.stringify({ version: 1, place, names: saved.reverse() })
      },
    },
    log,
  )
  return { ...state, onChange: (isNew: boolean): void => (isNew ? state.write() : state.touch()) }
}
