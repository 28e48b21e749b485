// Keeps the count of an edge's failures over a crash. A planned stop removes the file, so finding one means a crash.

import { readFile, rm, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { realClock } from '../../base/io/clock.ts'
import { statIfPossible } from '../../base/io/file.ts'
import { startInterval } from '../../base/io/interval.ts'
import { OwnFailures } from '../../overlay/health/own-failures.ts'
import type { EdgeContext } from '../../services/edge-context.ts'

const fileIn = (folder: string): string => join(folder, 'recent-failures')
const renewMs = 5000

/**
 * Returns the latest possible time, so that a crash never seems to precede the change that caused it. Call it before
 * `openOwnFailures`, which renews the time of the file.
 */
export function timeOfCrash(folder: string): number | undefined {
  const renewedAt = statIfPossible(fileIn(folder))?.mtimeMs
  return renewedAt === undefined ? undefined : Math.min(renewedAt + renewMs, Date.now())
}

/** Never rejects: an edge with a full or broken disk still serves, and reports that disk elsewhere. */
export async function openOwnFailures({ folder, settings, log, meter, stack }: EdgeContext) {
  const file = fileIn(folder)
  const onError = (err: unknown): void => log.debug({ err }, 'saving the count of failures failed')
  const countAtCrash = await readFile(file, 'utf8').then(
    text => (/^\d{1,9}$/.test(text) ? Number(text) : 0),
    () => undefined,
  )
  const failures = new OwnFailures(settings['membership.probeIntervalMs'], countAtCrash, realClock.now())
  let savedCount: number | undefined
  let saved = Promise.resolve()
  const save = (): Promise<void> => {
    const count = failures.count(realClock.now())
    if (count === savedCount) return saved
    savedCount = count
    if (count > 1) log.info({ failures: count }, 'this edge failed repeatedly, so it returns to DNS later')
    return (saved = writeFile(file, `${count}`).catch(onError))
  }
  await save()
  const queries = meter.counter('dns.query.udp')
  let queryCount = 0
  const turn = (): Promise<void> => {
    if (queries.value > queryCount) failures.reached(realClock.now())
    queryCount = queries.value
    return save()
  }
  const stop = startInterval(1000, turn, onError)
  stack.defer(startInterval(renewMs, () => utimes(file, new Date(), new Date()), onError))
  const notePlannedStop = (): Promise<void> => {
    stop()
    return (saved = saved.then(() => rm(file, { force: true })).catch(onError))
  }
  stack.defer(notePlannedStop)
  return { failures, notePlannedStop }
}
