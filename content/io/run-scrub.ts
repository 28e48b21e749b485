// Runs the verification of stored blocks (store/scrub.ts) with a clock, and keeps its position in a file.

import { readFile, writeFile } from 'node:fs/promises'
import type { Clock } from '../../base/io/clock.ts'
import type { Meter } from '../../base/meter.ts'
import { parseCid } from '../dag/cid.ts'
import type { BlockStore } from '../store/block-store.ts'
import { createScrub } from '../store/scrub.ts'

export type ScrubbingOptions = {
  readonly store: Pick<BlockStore, 'keys' | 'check'>
  readonly clock: Clock
  readonly meter: Meter
  readonly bytesPerS: number
  /** Stores the position between runs. If the file is missing, a new pass begins. */
  readonly positionFile: string
}

const passMsMin = 3_600_000
/** Blocks between two saves of the position, which is also saved on exit. A crash repeats their check. */
const blocksPerWrite = 256
/** Smaller blocks count as this size, because opening a file costs as much as reading and hashing that many bytes. */
const countedBytesMin = 32 * 1024

/** Resolves to a stop function once the scrub has started. */
export async function startScrubbing(options: ScrubbingOptions): Promise<() => Promise<void>> {
  const { store, clock, meter, bytesPerS, positionFile } = options
  const position = await readFile(positionFile, 'utf8').catch(() => '')
  const scrub = createScrub({ keys: store.keys, bytesPerS, passMsMin, position }, clock.now())
  /** Ignores errors: the position only saves work. */
  const writePosition = (): Promise<void> => writeFile(positionFile, scrub.position()).catch(() => {})
  let isEnded = false
  let cancel = (): void => {}
  let count = 0
  let running = Promise.resolve()

  const check = async (key: string): Promise<void> => {
    const sizeBytes = await store.check(parseCid(key))
    meter.count('store.scrubbed')
    scrub.checked(Math.max(sizeBytes ?? 0, countedBytesMin), clock.now())
    if (++count % blocksPerWrite === 0) await writePosition()
  }
  const step = (): void => {
    if (isEnded) return
    const key = scrub.next(clock.now())
    running = key === undefined ? running : check(key)
    void running.then(() => {
      if (!isEnded) cancel = clock.after(scrub.nextAt() - clock.now(), step)
    })
  }
  step()
  return async () => {
    isEnded = true
    cancel()
    await running
    await writePosition()
  }
}
