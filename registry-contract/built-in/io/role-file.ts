// What an edge must remember of the built-in chain beside its blocks.

import * as v from 'valibot'
import { withChecksum } from '../../../base/checksummed-json.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { checkMirrored, mirrorOf } from '../../../base/io/state-file.ts'
import { hex, type Infer, parse, wholeNumber } from '../../../base/schema.ts'
import { termSchema } from '../blocks.ts'

const schema = v.object({
  version: v.literal(1),
  /** Earliest term whose blocks the edge still confirms. */
  promise: v.optional(termSchema),
  /** Last confirmed block, if a sequencer has later ones that no second edge has confirmed. */
  confirmed: v.optional(wholeNumber),
  /** First block accepted while this edge could confirm none. A later term may replace blocks from here on. */
  unconfirmedFrom: v.optional(wholeNumber),
  /** Edges to fetch the blocks from if they are lost. */
  peers: v.array(v.object({ peerKey: hex(32), address: v.string(), httpPort: wholeNumber })),
  /** Block at which the peers were registered. */
  height: wholeNumber,
  /** Newest block of an only edge. No other edge could tell it that its file was cut. */
  lastBlock: v.optional(wholeNumber),
})

export type SavedRole = Omit<Infer<typeof schema>, 'version'>

/** Faults: state/broken, config/unreadable. */
export async function readRole(file: string): Promise<SavedRole> {
  const found = await checkMirrored(file, json => parse(schema, json, 'state/broken', 'the role'))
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
