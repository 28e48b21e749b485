// Answers the edges that use this one as their shield. They speak HTTP/1.1 in the channel between edges.
//
// A request names the latest purges that its edge has applied. A shield that lacks one of them declines, because it
// would hand back what was just purged.

import { isIP } from 'node:net'
import { Fault } from '../../../base/fault.ts'
import { type StreamRequest, StreamServer } from '../../../edge/io/serve-stream.ts'
import { remoteTimeField } from '../../../edge/proxy/origin-messages.ts'
import { readEdgeRequest } from '../../../edge/proxy/shield-field.ts'
import {
  emptyResponse,
  fieldValue,
  type Handler,
  type IngressResponse,
  isNamed,
} from '../../../edge/semantics/message.ts'
import type { Caller } from '../../../overlay/io/peer-channel.ts'
import type { Host } from '../../host.ts'
import type { Purges } from '../purges.ts'
import { purgesField } from './shield-clients.ts'

export const shieldService = 'shield'

/** `pipeline` returns the request pipeline of this edge, once it exists. */
export function serveAsShield(
  host: Host,
  purges: Pick<Purges, 'hasAll'>,
  pipeline: () => Handler | undefined,
): void {
  const server = new StreamServer(err =>
    host.log.error({ err }, 'a request to the shield failed because of a bug'),
  )
  host.peers.channel.listen(shieldService, {
    accept: from => {
      const handler = pipeline()
      if (handler === undefined) throw new Fault('net/unreachable', 'this edge is starting')
      return stream => server.serve(stream, request => answer(request, from, handler))
    },
  })

  /** The other edge has applied the rules of access, so it must be one that the site trusts. */
  async function answer(request: StreamRequest, from: Caller, handler: Handler): Promise<IngressResponse> {
    const { sites } = host
    const { method, fields } = request
    const label = sites.labelOf((fieldValue(fields, 'host') ?? '').replace(/:\d+$/, ''))
    const isTrusted =
      label !== undefined && sites.trustedEdgesOf(label).some(({ peer }) => peer === from.peer)
    const fromEdge = readEdgeRequest(fields)
    if (!isTrusted || (method !== 'GET' && !fromEdge.isForRelay && fromEdge.call === undefined))
      return emptyResponse(403, [])
    if (!purges.hasAll(label, fieldValue(fields, purgesField) ?? '')) return emptyResponse(409, [])
    const visitor = fieldValue(fields, 'x-forwarded-for') ?? ''
    const beganAt = host.clock.now()
    const response = await handler({
      ...request,
      fields: fields.filter(([name]) => !isNamed(name, purgesField)),
      secure: fieldValue(fields, 'x-forwarded-proto') === 'https',
      client: isIP(visitor) === 0 ? from.address : visitor,
      isForFiles: true,
      fromEdge,
    })
    const sent = response.fields.filter(([name]) => !isNamed(name, remoteTimeField))
    sent.push([remoteTimeField, (host.clock.now() - beganAt).toFixed(1)])
    const count = ({ length: amount }: { length: number }): void =>
      host.usage.add({ service: 'traffic', site: label, unit: 'edge-bytes', amount })
    async function* counted<Part extends { length: number }>(parts: AsyncIterable<Part>) {
      for await (const part of parts) {
        count(part)
        yield part
      }
    }
    const { body } = response
    if (body instanceof Uint8Array) count(body)
    return { ...response, fields: sent, body: body instanceof Uint8Array ? body : body && counted(body) }
  }
}
