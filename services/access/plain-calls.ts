// Whether this edge consents to be called over plain HTTP (base/io/pinned/plain-consent.ts).
//
// It does so only behind a front that has all its ports and passes no upgrade. Such an edge worked in release 0.4.0,
// and would otherwise be cut off from commands and from the other edges.

import { LRUCache } from 'lru-cache'
import { UpgradeRefused } from '../../base/io/http-upgrade.ts'
import { type DialError, dialEdge } from '../../base/io/pinned/dial.ts'
import { publicPorts } from '../../config/public-ports.ts'
import type { EdgeContext } from '../edge-context.ts'

type Context = Pick<EdgeContext, 'settings' | 'log'>

const verdicts = new LRUCache<Context['settings'], Promise<boolean>>({ max: 16, ttl: 10_000 })

export function needsPlainCalls(context: Context): Promise<boolean> {
  const known = verdicts.get(context.settings)
  if (known !== undefined) return known
  const verdict = tryOwnAddress(context)
  verdicts.set(context.settings, verdict)
  return verdict
}

async function tryOwnAddress({ settings, log }: Context): Promise<boolean> {
  const own = { address: settings['edge.address'], ...publicPorts(settings) }
  try {
    ;(await dialEdge({ ...own, isFromOutside: true }, AbortSignal.timeout(3000)))?.destroy()
    return false
  } catch (error) {
    // Only this status shows that the request arrived without its Upgrade. Anybody could cause a timeout.
    const isStripped = (error as DialError).errors.some(
      ({ cause }) => cause instanceof UpgradeRefused && cause.status === 426,
    )
    if (isStripped)
      log.warn(
        {},
        'commands and edges call this edge unencrypted, because its proxy drops the Upgrade of /inxt/pinned',
      )
    return isStripped
  }
}
