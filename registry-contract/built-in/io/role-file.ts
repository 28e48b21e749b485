// What an edge must remember of the built-in chain beside its blocks.

import * as v from 'valibot'
import { readJson, writeWhole } from '../../../base/io/file.ts'
import { hex, type Infer, parse, wholeNumber } from '../../../base/schema.ts'
import { termSchema } from '../blocks.ts'

const schema = v.object({
  version: v.literal(1),
  /** The edge confirms no block of an earlier term than this one. */
  promise: v.optional(termSchema),
  /** A sequencer has later blocks than this one, which no second edge has confirmed. */
  confirmed: v.optional(wholeNumber),
  /** This edge took the blocks from this one on while it could confirm none, so a later term may replace them. */
  unconfirmedFrom: v.optional(wholeNumber),
  /** An edge that has lost its blocks fetches them from these. */
  peers: v.array(v.object({ peerKey: hex(32), address: v.string(), httpPort: wholeNumber })),
  /** The peers were registered at this block. */
  height: wholeNumber,
})

export type SavedRole = Omit<Infer<typeof schema>, 'version'>

/** Faults: state/broken, config/unreadable. */
export async function readRole(file: string): Promise<SavedRole> {
  const { version: _, ...role } = parse(
    schema,
    (await readJson(file)) ?? { version: 1, peers: [], height: 0 },
    'state/broken',
    file,
  )
  return role
}

export function writeRole(file: string, role: SavedRole): Promise<void> {
  return writeWhole(file, `${JSON.stringify({ version: 1, ...role })}\n`, { file: 0o600 })
}
