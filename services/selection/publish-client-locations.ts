// Publishes the round trips that this edge measured to its clients, by network.

import { encodeCoordinate, isPlaced } from '../../overlay/coordinates/coordinate.ts'
import { clientRttMsMax, encodeClient } from '../../overlay/records/value-formats.ts'
import type { RttSamples } from '../../resolver/selection/rtt-samples.ts'
import type { EdgeContext } from '../edge-context.ts'
import { bitsOf, type ClientSources, clientKey, repeatUntilStopped } from './client-locations.ts'

/** Publishes measured round trips, withdraws those of networks without recent clients, and ages the rest. */
export function startPublishing(context: EdgeContext, options: ClientSources, samples: RttSamples): void {
  const { settings, meter } = context
  const publishMs = settings['clients.publishMs']
  const publishMax = settings['clients.publishMax']
  const { self, coordinateOf, records } = options
  const published = new Set<string>()
  repeatUntilStopped(context, options, publishMs, async () => {
    const best = new Map(
      samples.best(settings['clients.samplesMin'], publishMax).map(seen => [clientKey(seen.prefix), seen]),
    )
    samples.decay()
    for (const key of [...published].filter(key => !best.has(key))) {
      published.delete(key)
      await records.withdraw(key)
    }
    const coordinate = coordinateOf(self)
    if (coordinate === undefined || !isPlaced(coordinate.base)) return
    for (const [key, { prefix, rttMs }] of best) {
      published.add(key)
      const value = {
        prefix: bitsOf(prefix),
        rttMs: Math.min(clientRttMsMax, Math.max(0.1, rttMs)),
        coordinate: encodeCoordinate(coordinate),
      }
      await records.publish(key, encodeClient(value), 2 * publishMs)
      meter.count('clients.published')
    }
  })
}
