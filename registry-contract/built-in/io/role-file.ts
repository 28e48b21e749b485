// What an edge must remember of the built-in chain beside its blocks.

import * as v from 'valibot'
import { withChecksum } from '../../../base/checksummed-json.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { checkState, mirrorOf } from '../../../base/io/state-file.ts'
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
  const read = (path: string) => checkState(path, json => parse(schema, json, 'state/broken', 'the role'))
  const first = await read(file)
  const found = isFault(first) ? ((await read(mirrorOf(file))) ?? first) : first
  if (isFault(found))
    throw new Fault('state/broken', `${file} is damaged: ${found.message}`, {
      hint: 'Move the data folder away. Then restore a backup, or join the network again.',
    })
  const { version: _, ...role } = found?.state ?? { version: 1, peers: [], height: 0 }
  return role
}

export async function writeRole(file: string, role: SavedRole): Promise<void> {
  const text = withChecksum(`${JSON.stringify({ version: 1, ...role })}\n`)
  const write = (path: string) => writeWhole(path, text, { file: 0o600 })
  const writes = [write(file), write(mirrorOf(file))]
  await Promise.allSettled(writes)
  await Promise.all(writes)
}
