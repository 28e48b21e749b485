// Keeps the handshake times of an edge across restarts, in round-trips.json.

import { join } from 'node:path'
import * as v from 'valibot'
import { openStateFile } from '../../../base/io/state-file.ts'
import { nonNegative } from '../../../base/schema.ts'
import { areaPattern } from '../../../resolver/selection/areas.ts'
import { HandshakeTimes, type Slot } from '../../../resolver/selection/handshake-times.ts'
import type { EdgeContext } from '../../edge-context.ts'

const fileSchema = v.object({
  format: v.literal(1),
  address: v.string(),
  slots: v.array(
    v.object({
      area: v.pipe(v.string(), v.regex(areaPattern)),
      number: nonNegative,
      timesMs: v.pipe(v.array(nonNegative), v.minLength(1)),
      ageMs: nonNegative,
    }),
  ),
})

export interface HandshakeFile {
  readonly times: HandshakeTimes
  write(): void
}

export async function openHandshakeFile({
  settings,
  folder,
  log,
  stack,
}: EdgeContext): Promise<HandshakeFile> {
  const address = settings['edge.address']
  let times = new HandshakeTimes()
  const parse = (json: unknown): readonly Slot[] | undefined => {
    if (!v.is(fileSchema, json)) return undefined
    // An edge with another address may have moved.
    return json.address === address ? json.slots : []
  }
  const text = (): string => JSON.stringify({ format: 1, address, slots: times.slots() })
  const file = await openStateFile(join(folder, 'round-trips.json'), { parse, text }, log)
  times = new HandshakeTimes(file.restored)
  stack.defer(() => file.close())
  return { times, write: file.write }
}
