// `fetch` of functions: requests to public servers, under the rules for the origins of sites.

import { createKeyedSemaphore } from '../../../base/concurrency/keyed-semaphore.ts'
import { Fault } from '../../../base/fault.ts'
import { publicPartOf } from '../../../base/io/public-address.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { createOrigin, type OriginClient } from '../../../edge/io/origin/origin-client.ts'
import { createOriginClients } from '../../../edge/io/origin/origin-clients.ts'
import { type OriginRules, originTimeouts } from '../../../edge/io/origin/origin-rules.ts'
import { endToEnd, isRepeatable } from '../../../edge/proxy/origin-messages.ts'
import { isNamed } from '../../../edge/semantics/message.ts'
import { siteOfVersionHost, versionLabel } from '../../../edge/sites/version-hosts.ts'
import type { Binding } from './binding-messages.ts'
import type { FunctionSite } from './function-site.ts'
import { visitField } from './runtime-fields.ts'

const serversMax = 16
const waitingPerSlot = 16

/** The live site's databases may be in `origin.privateNetworks`, so an isolated preview does not reach those. */
export function outboundRulesOf(
  { label, root, isPreview }: Pick<FunctionSite, 'label' | 'root' | 'isPreview'>,
  { rules, isIsolated }: { rules: OriginRules; isIsolated?: (label: string, root: string) => boolean },
): OriginRules {
  return isPreview && isIsolated?.(label, root) ? { ...rules, guard: publicPartOf(rules.guard) } : rules
}

/** A preview needs no link for the hosts of its site. So for an isolated one, the host of any version means itself. */
export function outboundHostOf(
  { label, root, isPreview }: Pick<FunctionSite, 'label' | 'root' | 'isPreview'>,
  host: string,
  { suffix, isIsolated }: { suffix: string; isIsolated?: (label: string, root: string) => boolean },
): string {
  const isConfined = isPreview && siteOfVersionHost(host, suffix) === label && isIsolated?.(label, root)
  return isConfined ? `${versionLabel(root, label) ?? label}.ipfs.${suffix}` : host
}

/** Sites share no client, and so no connections. Faults: access/denied, function/limited, net/unreachable. */
export function createOutbound(
  settings: Settings,
  { guard, refuses }: OriginRules,
  onLimit: () => void,
): Binding & { close(): void } {
  const servers = createOriginClients(serversMax)
  const requestsMax = settings['functions.requestsMax']
  const slots = createKeyedSemaphore({ takenMax: requestsMax, waitingMax: waitingPerSlot * requestsMax })
  const takeSlot = async (signal: AbortSignal): Promise<() => void> => {
    // Responses that the function never reads keep their slots.
    const deadline = AbortSignal.any([signal, AbortSignal.timeout(settings['functions.answerMs'])])
    const release = await slots.take('', deadline).catch(() => undefined)
    if (release !== undefined) return release
    if (!signal.aborted) onLimit()
    throw new Fault(
      'function/limited',
      `the functions already have ${requestsMax} concurrent outgoing requests`,
    )
  }
  const open = (origin: string): OriginClient => {
    const server = servers.get(origin) ?? createOrigin({ url: origin, ...originTimeouts(settings), guard })
    servers.set(origin, server)
    return server
  }
  const send: Binding = async ({ method, url, fields, body, signal }) => {
    const { origin, pathname, search } = new URL(url)
    const refusal = /^https?:/.test(origin) ? refuses(origin) : 'only http and https are supported'
    if (refusal !== undefined)
      throw new Fault('access/denied', `${origin} was not contacted: ${refusal}`, {
        meaning: 'Functions may request their own site, and public servers outside this network.',
        hint: 'Request another address.',
      })
    const release = await takeSlot(signal)
    const hasBody = fields.some(([name]) => /^(content-length|transfer-encoding)$/i.test(name))
    const request = {
      method,
      path: pathname + search,
      fields: endToEnd(fields, name => isNamed(name, visitField)),
      upgrade: undefined,
      client: '',
      signal,
      body: hasBody ? body : undefined,
    }
    // The server may have closed an idle connection while the request was on its way.
    const outcome = await open(origin)
      .request(request)
      .then(first =>
        'failure' in first && first.isWorthRetry && isRepeatable(request)
          ? open(origin).request(request)
          : first,
      )
      .catch(error => {
        release()
        throw error
      })
    if ('failure' in outcome) {
      release()
      throw new Fault('net/unreachable', `${origin}: ${outcome.what}`)
    }
    void outcome.ended.then(release)
    return { status: outcome.status, fields: endToEnd(outcome.fields), body: outcome.body }
  }
  return Object.assign(send, { close: () => servers.clear() })
}
