// Pairs each bulk stream with the stream that spills into it (spilling-stream.ts).

import { randomInt } from 'node:crypto'
import { Fault } from '../../base/fault.ts'
import type { PeerId } from '../peer-id.ts'
import type { ChannelStream } from './channel-stream.ts'
import type { SpillingStream, SpillRoute } from './spilling-stream.ts'

type Accept = (from: { readonly peer: PeerId }, subject: string) => (stream: ChannelStream) => void

interface Channel {
  connect(peer: PeerId, service: string, subject: string, how: { isBulk: 'only' }): Promise<ChannelStream>
  listen(service: string, listener: { accept: Accept }): void
}

const service = 'spill'
const idMax = 2 ** 32 - 1

export class Spills {
  readonly #channel: Channel
  readonly #streams = new Map<string, SpillingStream>()
  readonly #advances = new Map<PeerId, SpillRoute['advance']>()
  /** The other edge may still have streams from before a restart. */
  #lastId = randomInt(idMax)

  constructor(channel: Channel) {
    this.#channel = channel
    channel.listen(service, {
      accept: ({ peer }, subject) => {
        const stream = this.#streams.get(`${peer} ${subject}`)
        if (stream === undefined) throw new Fault('net/unreachable', 'the stream has ended')
        return incoming => stream.continueFrom(incoming)
      },
    })
  }

  /** Lets a stream spill. The caller omits `callersId`, and sends the returned number, which is never 0. */
  add(stream: SpillingStream, peer: PeerId, callersId?: number): number {
    const id = callersId ?? (this.#lastId = (this.#lastId % idMax) + 1)
    const [own, other] = callersId === undefined ? ['caller', 'service'] : ['service', 'caller']
    const key = `${peer} ${own} ${id}`
    this.#streams.set(
      key,
      stream.once('close', () => this.#streams.delete(key)),
    )
    const advance = this.#advances.getOrInsert(peer, { bytes: 0 })
    stream.route = {
      advance,
      open: () => this.#channel.connect(peer, service, `${other} ${id}`, { isBulk: 'only' }),
    }
    return id
  }
}
