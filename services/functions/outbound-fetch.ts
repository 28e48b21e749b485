// `fetch` of functions: requests to public servers, under the rules for the origins of sites.

import { Fault } from '../../base/fault.ts'
import type { Settings } from '../../config/all-settings.ts'
import { createOrigin, type OriginClient } from '../../edge/io/origin/origin-client.ts'
import { createOriginClients } from '../../edge/io/origin/origin-clients.ts'
import { type OriginRules, originTimeouts } from '../../edge/io/origin/origin-rules.ts'
import { endToEnd } from '../../edge/proxy/origin-messages.ts'
import type { Binding } from './binding-messages.ts'

const serversMax = 16

/** Sites share no client, and so no connections. Faults: access/denied, function/limited, net/unreachable. */
export function createOutbound(
  settings: Settings,
  { guard, refuses }: OriginRules,
): Binding & { close(): void } {
  const servers = createOriginClients(serversMax)
  const requestsMax = settings['functions.requestsMax']
  let active = 0
  const open = (origin: string): OriginClient => {
    const server = servers.get(origin) ?? createOrigin({ url: origin, ...originTimeouts(settings), guard })
    servers.set(origin, server)
    return server
  }
  const send: Binding = async ({ method, url, fields, body, signal }) => {
    const { origin, pathname, search } = new URL(url)
    const refusal = /^https?:/.test(origin) ? refuses(origin) : 'only http and https are possible'
    if (refusal !== undefined)
      throw new Fault('access/denied', `${origin} was not asked: ${refusal}`, {
        meaning: 'Functions may request their own site, and public servers outside this network.',
        hint: 'Request another address.',
      })
    if (active >= requestsMax)
      throw new Fault(
        'function/limited',
        `the functions wait for ${requestsMax} other servers at once already`,
      )
    active++
    const hasBody = fields.some(([name]) => /^(content-length|transfer-encoding)$/i.test(name))
    const outcome = await open(origin)
      .request({
        method,
        path: pathname + search,
        fields: endToEnd(fields),
        upgrade: undefined,
        client: '',
        signal,
        body: hasBody ? body : undefined,
      })
      .catch(error => {
        active--
        throw error
      })
    if ('failure' in outcome) {
      active--
      throw new Fault('net/unreachable', `${origin}: ${outcome.what}`)
    }
    void outcome.ended.then(() => active--)
    return { status: outcome.status, fields: endToEnd(outcome.fields), body: outcome.body }
  }
  return Object.assign(send, { close: () => servers.clear() })
}
