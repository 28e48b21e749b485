// The clients of a neighbours run that misuse its edges, in a process of their own. Each has one address and a bounded
// rate.
//
// The parent passes a MisuseTarget as JSON, later 'stop', and then receives the number of attempts by kind. It can
// repeat that (misuse-process.ts).

import { once } from 'node:events'
import { delay } from '../../../base/io/clock.ts'
import { floodQueries } from './misuse-dns.ts'
import { compressAll, holdOrigin, holdRequests, requestInterface, requestPages } from './misuse-http.ts'
import { holdConnections, publishFalseNames, sendJunkFrames } from './misuse-overlay.ts'
import { uploadGarbage } from './misuse-uploads.ts'
import { clientAddress, type Misuse, type MisuseTarget } from './network.ts'

/** Keyed by the label in the report. */
export const misuses: Readonly<Record<string, (misuse: Misuse) => Promise<void>>> = {
  'DNS queries for random names': floodQueries,
  'membership frames with false signatures': sendJunkFrames,
  'silent connections to the P-Grid': holdConnections,
  'name records that cite future blocks': publishFalseNames,
  'status, look-ups, made-up grants and key requests': requestInterface,
  'files that must be compressed at once': compressAll,
  'event streams of an origin': holdOrigin,
  'unfinished request heads': holdRequests,
  'pages as fast as allowed': requestPages,
  'uploads of random bytes': uploadGarbage,
}

/** Returns an address in a separate network for each number. */
export function misuseAddress(number: number): string {
  return clientAddress(100 + number)
}

/** Runs until the signal and returns the number of attempts of each kind. */
async function misuseAll(target: MisuseTarget, signal: AbortSignal): Promise<Record<string, number>> {
  const counts: Record<string, number> = {}
  const runs = Object.entries(misuses).map(async ([what, run], number) => {
    if (!what.includes(target.only)) return
    counts[what] = 0
    const count = (): void => void counts[what]!++
    const over = new AbortController()
    signal.addEventListener('abort', async () => {
      // On a busy machine, a short run would end before the slowest kinds begin.
      while (counts[what] === 0) await delay(50)
      over.abort()
    })
    await run({ target, address: misuseAddress(number), signal: over.signal, count })
  })
  if (!signal.aborted) await once(signal, 'abort')
  await Promise.all(runs)
  return counts
}

if (import.meta.main) {
  let over = new AbortController()
  process.on('message', async (message: MisuseTarget | 'stop') => {
    if (message === 'stop') return over.abort()
    over = new AbortController()
    process.send!(await misuseAll(message, over.signal))
  })
  process.once('disconnect', () => process.exit())
  process.send!('ready')
}
