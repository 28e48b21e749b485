// Carries requests to the shield of an origin, as HTTP/1.1 in the channel between edges.
//
// A request names the latest purges that its edge has applied. A shield that lacks one of them declines, because it
// would hand back what was just purged.

import { isIP } from 'node:net'
import { Fault } from '../../../base/fault.ts'
import { createOrigin, type OriginClient } from '../../../edge/io/origin/origin-client.ts'
import { originTimeouts } from '../../../edge/io/origin/origin-rules.ts'
import { type StreamRequest, StreamServer } from '../../../edge/io/serve-stream.ts'
import type { Origin } from '../../../edge/proxy/origin-messages.ts'
import {
  type Answer,
  emptyResponse,
  type Field,
  fieldValue,
  type Handler,
  isNamed,
  withChanges,
} from '../../../edge/semantics/message.ts'
import type { Caller } from '../../../overlay/io/peer-channel.ts'
import type { PeerId } from '../../../overlay/peer-id.ts'
import type { Host, Peer } from '../../host.ts'
import type { Purges } from '../purges.ts'

const service = 'shield'
const purgesField = 'inxt-purges'
/** After a failed connection, requests go to the origin directly for this long. */
const skippedMs = 5000

interface Shield {
  readonly client: OriginClient
  skippedUntil: number
}

export class ShieldChannel {
  readonly #host: Host
  readonly #purges: Purges
  readonly #shields = new Map<PeerId, Shield>()

  /** `pipeline` returns the request pipeline of this edge, once it exists. */
  constructor(host: Host, purges: Purges, pipeline: () => Handler | undefined) {
    const { peers, log, stack } = host
    this.#host = host
    this.#purges = purges
    const server = new StreamServer(err =>
      log.error({ err }, 'a request to the shield failed because of a bug'),
    )
    peers.channel.listen(service, {
      accept: from => {
        const handler = pipeline()
        if (handler === undefined) throw new Fault('net/unreachable', 'this edge is starting')
        return stream => server.serve(stream, request => this.#answer(request, from, handler))
      },
    })
    // The requests that wait for a dead shield fail, and so go to the origin.
    peers.onChange(() => this.#closeUnless(peer => peers.members().some(edge => edge.peer === peer)))
    stack.defer(() => this.#closeUnless(() => false))
  }

  wayTo(edge: Peer, label: string): Origin | undefined {
    const { clock, meter } = this.#host
    const shield = this.#shields.get(edge.peer) ?? this.#open(edge)
    if (clock.now() < shield.skippedUntil) return undefined
    return {
      name: shield.client.name,
      request: async request => {
        const purges: Field = [purgesField, this.#purges.recentOf(label)]
        meter.count('origin.shielded')
        const outcome = await shield.client.request(
          withChanges(request, { fields: [...request.fields, purges] }),
        )
        if ('failure' in outcome && outcome.failure === 'down') shield.skippedUntil = clock.now() + skippedMs
        return outcome
      },
    }
  }

  #open({ peer, address }: Peer): Shield {
    const { settings, peers } = this.#host
    const connect = () => peers.channel.connect(peer, service)
    const client = createOrigin({ url: `http://${address}`, ...originTimeouts(settings), connect })
    const shield = { client, skippedUntil: 0 }
    this.#shields.set(peer, shield)
    return shield
  }

  #closeUnless(isKept: (peer: PeerId) => boolean): void {
    for (const [peer, { client }] of this.#shields)
      if (!isKept(peer) && this.#shields.delete(peer)) void client.close()
  }

  /** The other edge has applied the rules of access, so it must be one that the site trusts. */
  #answer(request: StreamRequest, from: Caller, pipeline: Handler): Answer {
    const { sites } = this.#host
    const { method, fields } = request
    const label = sites.labelOf((fieldValue(fields, 'host') ?? '').replace(/:\d+$/, ''))
    const isTrusted =
      label !== undefined && sites.trustedEdgesOf(label).some(({ peer }) => peer === from.peer)
    if (method !== 'GET' || !isTrusted) return emptyResponse(403, [])
    if (!this.#purges.hasAll(label, fieldValue(fields, purgesField) ?? '')) return emptyResponse(409, [])
    const visitor = fieldValue(fields, 'x-forwarded-for') ?? ''
    return pipeline({
      ...request,
      fields: fields.filter(([name]) => !isNamed(name, purgesField)),
      secure: fieldValue(fields, 'x-forwarded-proto') === 'https',
      client: isIP(visitor) === 0 ? from.address : visitor,
      isForFiles: true,
      isFromEdge: true,
    })
  }
}
