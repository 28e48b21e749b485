// Checks that the ports of an edge that does not run yet are free, and that other edges reach them.

import { isIPv4 } from 'node:net'
import { readResponse } from '../../../base/api/response.ts'
import type { QueryOf } from '../../../base/api/route.ts'
import { targetOf } from '../../../base/api/route.ts'
import { type Fault, isFault } from '../../../base/fault.ts'
import type { EdgeEndpoint } from '../../../base/io/edge-client.ts'
import { createHttpClient } from '../../../base/io/http-client.ts'
import { edgeOrigin } from '../../../base/io/pinned/dial.ts'
import { type Checks, failed, notChecked, ok, warning } from '../../../client/checks/check-result.ts'
import { openHint } from '../../../client/checks/check-running-edge.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { listenAddresses } from '../../../config/listen-addresses.ts'
import { publicPorts } from '../../../config/public-ports.ts'
import { type PortsResponse, reachabilityApi } from '../../../services/reachability/api.ts'
import { checkForwarding } from '../../web-server/check-forwarding.ts'
import { explainTakenPort } from '../../web-server/taken-port.ts'
import { openProbeListeners } from './probe-listeners.ts'

const askedMax = 5
const answerMs = 10_000

/** Returns the first answer of another edge. The request leaves from the address to be checked. */
export async function askForPorts(
  settings: Settings,
  others: readonly EdgeEndpoint[],
  query: QueryOf<typeof reachabilityApi.ports>,
): Promise<PortsResponse | undefined> {
  const localAddress = listenAddresses(settings).find(address => isIPv4(address) && address !== '0.0.0.0')
  const client = createHttpClient({ connectionsMax: 1, localAddress })
  const ask = async (edge: EdgeEndpoint): Promise<PortsResponse> => {
    const url = edgeOrigin(edge) + targetOf(reachabilityApi.ports, { query })
    const { status, body } = await client.request(url, { bytesMax: 10_000, totalMs: answerMs })
    return readResponse(reachabilityApi.ports, edge.address, status, `${body}`)
  }
  try {
    return await Promise.any(others.slice(0, askedMax).map(ask))
  } catch {
    return undefined
  } finally {
    client.close()
  }
}

/** Listens at the ports of the edge, and has another edge connect to them. */
export async function checkPorts(settings: Settings, others: readonly EdgeEndpoint[]): Promise<Checks> {
  const tcp = [settings['http.port'], settings['http.tlsPort'], settings['overlay.port']].filter(
    port => port !== 0,
  )
  const dns = settings['dns.port']
  const asFault = (error: unknown): Fault => {
    if (isFault(error)) return error
    throw error
  }
  const unforwarded = await checkForwarding(settings).catch(asFault)
  if (unforwarded !== undefined && !isFault(unforwarded)) return [unforwarded]
  const listeners =
    unforwarded ?? (await openProbeListeners(listenAddresses(settings), tcp, dns).catch(asFault))
  if (isFault(listeners, 'net/port-taken')) return [await explainTakenPort(listeners, settings)]
  if (isFault(listeners)) return [failed('ports', listeners.message, listeners.hint)]
  await using _ = listeners
  const all = [dns, ...tcp].join(', ')
  const local = ok('ports', `${all} are free`)
  if (others.length === 0)
    return [local, notChecked('reachability', 'there is no other edge yet', 'Run `inxt doctor` later.')]
  const { httpPort, httpsPort } = publicPorts(settings)
  const reached = [httpPort, httpsPort, settings['overlay.port']].filter(port => port !== 0)
  const answer = await askForPorts(settings, others, { tcp: reached, dns: [dns] })
  if (answer === undefined) {
    const hint = 'Check that this machine can open connections to other edges.'
    return [local, failed('reachability', 'no other edge answers', hint)]
  }
  const closed = [
    ...Object.entries(answer.dns).flatMap(([port, isOpen]) => (isOpen ? [] : [`${port} (DNS, UDP and TCP)`])),
    ...Object.entries(answer.tcp).flatMap(([port, isOpen]) => (isOpen ? [] : [port])),
  ]
  if (closed.length > 0)
    return [local, failed('reachability', `other edges cannot reach port ${closed.join(', ')}`, openHint)]
  const seen = answer.address.replace(/^::ffff:/, '')
  if (seen === settings['edge.address'])
    return [local, ok('reachability', `another edge reaches ${[dns, ...reached].join(', ')}`)]
  const hint = `Set edge.address to ${seen}, unless the edge announces another address on purpose.`
  return [local, warning('reachability', `other edges see this machine as ${seen}`, hint)]
}
