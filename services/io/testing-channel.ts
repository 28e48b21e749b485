// The channel between edges in memory, for tests on a virtual clock.

import { duplexPair } from 'node:stream'
import { Fault } from '../../base/fault.ts'
import type { ChannelStream } from '../../overlay/io/channel-stream.ts'
import { type ChannelService, UnknownServiceFault } from '../../overlay/io/peer-channel.ts'
import type { Peers } from '../host.ts'

interface End {
  readonly services: Map<string, ChannelService>
  readonly streams: ChannelStream[]
}

export class TestChannels {
  readonly #ends = new Map<string, End>()

  /** The streams of the edge break when `stack` is unwound. */
  open(self: string, address: string, stack: AsyncDisposableStack): Peers['channel'] {
    const own: End = { services: new Map(), streams: [] }
    this.#ends.set(self, own)
    stack.defer(() => {
      this.#ends.delete(self)
      for (const stream of own.streams) stream.destroy()
    })
    const endOf = (peer: string): End => {
      const end = this.#ends.get(self) === own ? this.#ends.get(peer) : undefined
      if (end === undefined) throw new Fault('net/unreachable', 'the edge is off')
      return end
    }
    return {
      listen: (name, service) => void own.services.set(name, service),
      verify: async peer => void endOf(peer),
      async connect(peer, name, subject = '') {
        const other = endOf(peer)
        const service = other.services.get(name)
        if (service === undefined) throw new UnknownServiceFault('net/unreachable', `the edge has no ${name}`)
        const take = service.accept({ peer: self, address }, subject)
        const pair = duplexPair().map(side => Object.assign(side, { setTimeout: () => side }))
        const [near, far] = pair as unknown as [ChannelStream, ChannelStream]
        for (const end of [own, other]) end.streams.push(near, far)
        take(far)
        return near
      },
    }
  }
}
