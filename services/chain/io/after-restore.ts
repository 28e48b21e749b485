// Delays the first start after `inxt edge restore` in a private network. The backup may be older than all other edges,
// and its state would deny newer sites and domains.

import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import type { Log } from '../../../base/io/log.ts'
import { poll } from '../../../base/io/poll.ts'
import { readOriginal, restoreMarkIn } from '../restore-mark.ts'

const usualWaitMs = 30_000
const pollMs = 200

/** Resolves at once unless the folder was just restored. A start that is interrupted waits again. */
export async function awaitNetworkAfterRestore(
  { folder, log }: { readonly folder: string; readonly log: Pick<Log, 'info' | 'warn'> },
  hasCaughtUp: () => Promise<boolean>,
  waitMs = usualWaitMs,
): Promise<void> {
  const mark = restoreMarkIn(folder)
  if (!existsSync(mark)) return
  log.info({ waitMs }, 'restored from a backup: looking for the other edges before serving')
  if (!(await poll({ withinMs: waitMs, pauseMs: pollMs }, hasCaughtUp)))
    log.warn('not caught up with another edge: serving what this edge has')
  if ((await readOriginal(folder)) !== undefined) return
  await rm(mark, { force: true }).catch(err => log.warn({ err }, 'the next start will wait again'))
}
