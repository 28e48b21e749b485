// What edges do together for sites with origins: purges, notices and shields.

import { Fault } from '../../base/fault.ts'
import type { ShieldUse, WebServerOfEdge } from '../../edge/proxy/other-edges.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import { serve } from '../../edge/serve-route.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import type { Host, Service } from '../host.ts'
import { proxyApi } from './api.ts'
import { checkPurgeKey } from './check-purge-key.ts'
import { exchangeJson } from './io/exchange-json.ts'
import { measureOrigin } from './io/measure-origin.ts'
import { serveAsShield } from './io/shield-channel.ts'
import { ShieldClients } from './io/shield-clients.ts'
import { connectToShield } from './io/shield-stream.ts'
import { connectToWebServer, relayToWebServer } from './io/web-server-channel.ts'
import { shareProxyService } from './io/worker-proxy.ts'
import { PageNotices } from './page-notices.ts'
import { Purges } from './purges.ts'
import { ShieldChoice } from './shield-choice.ts'

export async function openProxyService(
  host: Host,
  homeOf: (label: string) => string | undefined,
): Promise<Service> {
  const { peers, settings, meter, clock, stack } = host
  const purges = new Purges(host, exchangeJson(host, 'purges'))
  const notices = await PageNotices.open(host, exchangeJson(host, 'notices'))
  const choice = new ShieldChoice(host, exchangeJson(host, 'shields'), (...question) =>
    measureOrigin(host, ...question),
  )
  let pipeline: Handler | undefined
  serveAsShield(host, purges, () => pipeline)
  relayToWebServer(host)
  const connectWebServer = (server: WebServerOfEdge) => connectToWebServer(host, server)
  const connect = (peer: PeerId) => connectToShield(peers.channel, peer)
  const shields = new ShieldClients({ settings, meter, now: clock.now, connect })
  // A shield that is stopping gets no new requests, but finishes those that it has.
  const answering = () => [...peers.members().map(({ peer }) => peer), ...peers.departed()]
  peers.onChange(() => shields.keepOnly(answering()))
  stack.defer(() => shields.keepOnly([]))
  const chooseShield = async (label: string, origin: string, wanted: string | true, use: ShieldUse) => {
    const shield = await {
      cache: () => choice.of(label, origin, wanted),
      relay: () => choice.relayFor(label, origin),
      function: () => choice.trusted(label, homeOf(label)),
    }[use]()
    if (shield === undefined || shield.peer === peers.self) return undefined
    return { peer: shield.peer, address: shield.address, purges: purges.recentOf(label) }
  }
  return {
    proxy: {
      connect(handler) {
        pipeline = handler
      },
      onPurge: apply => purges.onPurge(apply),
      onNotice: apply => notices.onNotice(apply),
      tell: (label, notice) => notices.tell(label, notice),
      resume: saved => purges.resume(saved),
      checkWays: (...question) => choice.check(...question),
      sparesOf: (...question) => choice.sparesOf(...question),
      knowsPurges: () => purges.knowsAll(),
      shieldOf: async (...question) => shields.wayTo(await chooseShield(...question), question[3]),
      connectWebServer,
      share: group =>
        shareProxyService(group, {
          peers,
          answering,
          purges,
          notices,
          choice,
          chooseShield,
          connect,
          connectWebServer,
        }),
    },
    routes: serve(proxyApi.purge, checkPurgeKey(host), ({ params, body }) => {
      const { all, urls = [], prefixes = [], tags = [] } = body
      if (all || urls.length + prefixes.length + tags.length > 0) return purges.start(params.name, body)
      throw new Fault('input/invalid', 'the purge has no targets', {
        hint: 'Send JSON with urls, prefixes or tags, each a list, or with "all": true.',
      })
    }),
  }
}
