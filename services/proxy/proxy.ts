// What edges do together for sites with origins: purges, shields, and the log of requests.

import { proxyApi } from '../../base/api/proxy.ts'
import { Fault } from '../../base/fault.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import { serve } from '../../edge/serve-route.ts'
import type { Host, Service } from '../host.ts'
import { checkPurgeKey } from './check-purge-key.ts'
import { FollowedRequests } from './followed-requests.ts'
import { exchangeJson } from './io/exchange-json.ts'
import { measureOrigin } from './io/measure-origin.ts'
import { ShieldChannel } from './io/shield-channel.ts'
import { Purges } from './purges.ts'
import { ShieldChoice } from './shield-choice.ts'

export function openProxyService(host: Host): Service {
  const purges = new Purges(host, exchangeJson(host, 'purges'))
  const choice = new ShieldChoice(host, exchangeJson(host, 'shields'), origin => measureOrigin(host, origin))
  let pipeline: Handler | undefined
  const shields = new ShieldChannel(host, purges, () => pipeline)
  const requestLog = new FollowedRequests(host)
  return {
    proxy: {
      connect(handler) {
        pipeline = handler
      },
      requestLog,
      onPurge: apply => purges.onPurge(apply),
      knowsPurges: () => purges.knowsAll(),
      async shieldOf(label, origin, wanted) {
        const shield = await choice.of(label, origin, wanted)
        return shield === undefined || shield.peer === host.peers.self
          ? undefined
          : shields.wayTo(shield, label)
      },
    },
    routes: {
      ...serve(proxyApi.purge, checkPurgeKey(host), ({ params, body }) => {
        const { all, urls = [], prefixes = [], tags = [] } = body
        if (all || urls.length + prefixes.length + tags.length > 0) return purges.start(params.name, body)
        throw new Fault('input/invalid', 'the purge names nothing', {
          hint: 'Send JSON with urls, prefixes or tags, each a list, or with "all": true.',
        })
      }),
      ...serve(proxyApi.requests, host.publishers, ({ params, query }) =>
        requestLog.read(params.name, query.after, query.addresses),
      ),
    },
  }
}
