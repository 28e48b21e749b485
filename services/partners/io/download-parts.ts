// Reads a backup or a state from an edge of a host, which is not trusted.

import { hash } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { Fault, isFault } from '../../../base/fault.ts'
import { retry } from '../../../base/io/poll.ts'
import { openSeries, type TeamState } from '../../backups/state-changes.ts'
import { type BackupLabel, partnerLimits } from '../api.ts'
import { recoveryKeyOf } from '../backups/recovery-key.ts'

type ReadAt = (offset: number) => Promise<{ part: string }>

export async function* partsOf(label: BackupLabel, readAt: ReadAt): AsyncGenerator<Uint8Array> {
  for (let offset = 0; offset < label.bytes; offset += partnerLimits.partBytes) {
    const read = () => readAt(offset)
    const isPassing = (error: unknown): boolean => isFault(error, 'net/unreachable')
    yield Buffer.from((await retry({ withinMs: 120_000, pauseMs: 2000 }, read, isPassing)).part, 'base64')
  }
}

/** Faults: content/mismatch, and those of `readAt`. */
export async function stateAtEdge(
  address: string,
  label: BackupLabel,
  seed: string,
  readAt: ReadAt,
): Promise<TeamState> {
  const series = (await buffer(partsOf(label, readAt))).subarray(0, label.bytes)
  if (hash('sha256', series) !== label.sha256)
    throw new Fault('content/mismatch', `the changes at ${address} are damaged or altered`)
  return { createdAt: label.createdAt, files: await openSeries(series, recoveryKeyOf(seed)) }
}
