// Waits until a new edge has fetched the zones of its network, and shows the progress.

import type { EdgeStatus } from '../../../base/api/edge.ts'
import { Fault } from '../../../base/fault.ts'
import { poll } from '../../../base/io/poll.ts'
import { counted } from '../../../base/text/counted.ts'
import type { Steps } from '../../../client/operations/progress.ts'
import { printWarning } from '../../terminal.ts'

/** Each new zone starts the time again. */
const patience = { withinMs: 180_000, pauseMs: 500 }

/** Fault net/unreachable. */
export async function awaitZones(
  { zoneSync }: EdgeStatus,
  readStatus: () => Promise<EdgeStatus | undefined>,
  steps: Steps,
): Promise<void> {
  if (!zoneSync?.isRunning) return
  let sync = zoneSync
  const title = (): string => `the edge has ${sync.total - sync.missing} of ${counted(sync.total, 'zone')}`
  await steps.step(title(), async rename => {
    while (sync.isRunning) {
      const before = sync.missing
      const hasAdvanced = await poll(patience, async () => {
        sync = (await readStatus())?.zoneSync ?? sync
        return !sync.isRunning || sync.missing < before
      })
      rename(title())
      if (!hasAdvanced)
        throw new Fault('net/unreachable', `${title()}, and gets no more from the other edges`, {
          meaning: 'The edge is set up and keeps trying. DNS lists it when it has the zones.',
          hint: '`inxt status` shows whether another edge runs, and whether this one can store the zones.',
        })
    }
  })
  if (sync.missing > 0)
    printWarning(
      `no edge has sent the records or keys of ${counted(sync.missing, 'zone')}, so this edge serves without them. ` +
        'Its log names the domains, and `inxt domain check` says what they lack.',
    )
}
