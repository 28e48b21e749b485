// Requests start pages for overlay/health/start-pages.ts: through this edge's pipeline, and over the channel from other
// edges. No HTTP server sees these requests, so they are not part of a site's traffic.

import * as v from 'valibot'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { startInterval } from '../../../base/io/interval.ts'
import { realRandom } from '../../../base/io/secure-random.ts'
import { RateLimiter } from '../../../base/limits/rate-limiter.ts'
import { shuffle } from '../../../base/random.ts'
import { discard, noBody } from '../../../edge/semantics/body.ts'
import type { Handler } from '../../../edge/semantics/message.ts'
import { StartPages, worksAt } from '../../../overlay/health/start-pages.ts'
import { openJsonRequests } from '../../../overlay/io/json-requests.ts'
import type { EdgeContext } from '../../edge-context.ts'
import type { Network } from '../../live-network.ts'

const turnMs = 1000
const timeoutMs = 8000

export function compareStartPages(
  { settings, log, stack }: EdgeContext,
  { network, isPrivate }: { readonly network: Network; readonly isPrivate: boolean },
  ingress: Handler,
): StartPages {
  const { channel, peer: self } = network.overlay
  const othersFor = (label: string) =>
    network.liveEdges().filter(({ peer }) => peer !== self && !network.withdrawals.hasLeft(peer, label))
  const works = (label: string): Promise<boolean> =>
    answersStartPage(ingress, `${label}.${settings['edge.suffix']}`, settings['edge.address'])
  const limiter = new RateLimiter({ perS: 2, burst: 20, clientsMax: 4096 })
  const ask = openJsonRequests(channel, log, {
    name: 'start-page',
    request: v.object({ label: v.string() }),
    response: v.object({ works: v.boolean() }),
    bytesMax: 256,
    timeoutMs,
    admit(from) {
      if (!limiter.take(from, realClock.now()))
        throw new Fault('net/limited', 'too many requests for start pages')
    },
    answer: async ({ label }) => ({ works: network.name(label) !== undefined && (await works(label)) }),
  })
  const pages = new StartPages({
    worksHere: async label => othersFor(label).length === 0 || works(label),
    worksElsewhere: label =>
      worksAt(
        shuffle(realRandom, othersFor(label)),
        isPrivate,
        async ({ peer }) => (await ask(peer, { label }).catch(withoutFault))?.works === true,
      ),
    now: realClock.now,
  })
  stack.defer(
    startInterval(
      turnMs,
      () => pages.turn(),
      err => log.error({ err }, 'comparing start pages failed'),
    ),
  )
  return pages
}

async function answersStartPage(ingress: Handler, host: string, client: string): Promise<boolean> {
  const ended = new AbortController()
  const end = (): void => ended.abort(new Fault('net/unreachable', 'the check of the start page has ended'))
  const cancel = realClock.after(timeoutMs, end)
  try {
    const { status, body } = await ingress({
      method: 'GET',
      target: '/',
      version: '1.1',
      secure: true,
      fields: [
        ['Host', host],
        ['User-Agent', 'inxt-probe'],
      ],
      body: noBody,
      client,
      receivedAt: Date.now(),
      signal: ended.signal,
    })
    discard(body)
    return status < 500 && !ended.signal.aborted
  } finally {
    cancel()
    end()
  }
}
