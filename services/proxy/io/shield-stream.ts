// Opens a stream to a shield without waiting for its consent, which would cost a round trip.

import { type Duplex, duplexPair } from 'node:stream'
import { isFault } from '../../../base/fault.ts'
import type { PeerChannel } from '../../../overlay/io/peer-channel.ts'
import type { PeerId } from '../../../overlay/peer-id.ts'
import { shieldService } from './shield-channel.ts'

const declined = 'HTTP/1.1 503 \r\nConnection: close\r\nContent-Length: 0\r\n\r\n'

/** A refusal becomes a response that declines the request. A broken stream would not show that nothing was read. */
export async function connectToShield(channel: Pick<PeerChannel, 'connect'>, peer: PeerId): Promise<Duplex> {
  const stream = await channel.connect(peer, shieldService, '', { isEager: true })
  const [near, far] = duplexPair()
  far.pipe(stream).pipe(far)
  stream.on('error', () => {})
  stream.once('close', () => {
    far.unpipe().resume()
    if (isFault(stream.errored)) far.end(declined)
    else if (!stream.readableEnded) near.destroy()
  })
  near.once('close', () => (near.readableEnded && near.writableFinished ? stream.end() : stream.destroy()))
  return near
}
