// The dashboard at https://SUFFIX/ (docs/design/private-networks.md). Keeps the pages of sites out, and takes each
// request to the edge that holds its sign-in, its uploads and its running actions.

import { type Duplex, finished } from 'node:stream'
import { Fault, isFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { networkOf } from '../../base/ip-address.ts'
import { createClientLimits } from '../../base/limits/client-limits.ts'
import { FairShare } from '../../base/limits/fair-share.ts'
import { forwardRequest } from '../../edge/io/forward-request.ts'
import { type StreamHandler, type StreamRequest, StreamServer } from '../../edge/io/serve-stream.ts'
import { faultJson } from '../../edge/json-response.ts'
import {
  type Field,
  fieldValue,
  type Handler,
  type IngressResponse,
  isNamed,
  withFields,
} from '../../edge/semantics/message.ts'
import type { PeerChannel } from '../../overlay/io/peer-channel.ts'
import { homeEdgeField } from '../../services/team/api.ts'

export interface TeamDashboardOptions {
  readonly peer: string
  readonly channel: Pick<PeerChannel, 'listen'> & { connect(peer: string, service: string): Promise<Duplex> }
  readonly isOn: () => boolean
  /** The dashboard of this edge. */
  readonly answer: StreamHandler
  readonly onBug: (error: unknown) => void
}

const service = 'dashboard'
/** Unauthenticated requests are forwarded too, and must leave streams of the channel for stores and functions. */
const forwardedMax = 256

/** Sites are "same-site" with the suffix, so browsers would otherwise let them share a process and window handles. */
const isolation: readonly Field[] = [
  ['Cross-Origin-Opener-Policy', 'same-origin'],
  ['Cross-Origin-Resource-Policy', 'same-origin'],
  ['Origin-Agent-Cluster', '?1'],
]

/** The page answers this Fault with a new sign-in, so it must only be used before a request is carried out. */
export const notSignedIn = (): Fault =>
  new Fault('wallet/refused', 'You are not signed in, or the sign-in has expired.', {
    hint: 'Sign in again.',
  })

/** The returned function finds no handler while the network has no dashboard address. */
export function openTeamDashboard(options: TeamDashboardOptions): () => Handler | undefined {
  const { peer, channel, isOn, answer, onBug } = options
  const { countSignature } = createClientLimits(realClock.now)
  const forwarded = new FairShare(forwardedMax)
  const here = async (request: StreamRequest): Promise<IngressResponse> => {
    if (!isOn()) throw notSignedIn()
    return withFields(await answer(request), [[homeEdgeField, peer]])
  }
  const server = new StreamServer(onBug)
  channel.listen(service, {
    accept() {
      return stream => server.serve(stream, request => here(request).catch(asJson))
    },
  })

  const route = async (request: Parameters<Handler>[0]): Promise<IngressResponse> => {
    if (isFromOtherOrigin(request))
      throw new Fault('access/denied', 'Only the dashboard page may send this request.', {
        hint: 'Open the address of the network itself.',
      })
    const url = URL.parse(request.target, 'https://suffix')
    if (url === null) throw new Fault('input/invalid', 'The dashboard has no such address.')
    if (url.pathname.startsWith('/sign-in')) countSignature(request.client)
    const home = fieldValue(request.fields, homeEdgeField) ?? peer
    if (home === peer) return here(request)
    const network = networkOf(request.client, 32)
    if (!forwarded.acquire(network)) throw new Fault('net/limited', 'Too many requests are open.')
    const stream = await channel.connect(home, service).catch(error => {
      forwarded.release(network)
      throw isFault(error) ? notSignedIn() : error
    })
    finished(stream, () => forwarded.release(network))
    // The dashboard needs no cookies.
    const fields = request.fields.filter(([name]) => !isNamed(name, 'cookie'))
    const { method, target, body, signal } = request
    return forwardRequest(stream, { method, target, fields, body, signal })
  }
  const handler: Handler = async request => withFields(await route(request).catch(asJson), isolation)
  return () => (isOn() ? handler : undefined)
}

/** Any page may link to the dashboard. */
function isFromOtherOrigin({ method, fields }: StreamRequest): boolean {
  if (method === 'GET' && fieldValue(fields, 'sec-fetch-dest') === 'document') return false
  const own = `https://${fieldValue(fields, 'host')}`
  const site = fieldValue(fields, 'sec-fetch-site') ?? 'none'
  return (fieldValue(fields, 'origin') ?? own) !== own || !['none', 'same-origin'].includes(site)
}

function asJson(error: unknown): IngressResponse {
  if (isFault(error)) return faultJson(error)
  throw error
}
