// Asks an edge of an open network whether it may be called over plain HTTP (base/io/pinned/plain-consent.ts).

import { fromHex } from '../../base/bytes.ts'
import { plainQuestion } from '../../base/io/pinned/plain-consent.ts'
import type { Address } from '../peer-address.ts'
import { peerIdOf } from '../peer-id.ts'

/** The channel proves the edge's key. Release 0.4.0 does not know the question, which counts as consent. */
export async function allowsPlain(peerKey: string, at: Address): Promise<boolean> {
  const [{ openClientNode }, { EarlierEdgeFault, PeerChannel, UnknownServiceFault }] = await Promise.all([
    import('./libp2p-host.ts'),
    import('./peer-channel.ts'),
  ])
  const node = await openClientNode()
  try {
    const channel = new PeerChannel({ addressOf: () => at, onBug() {} })
    await channel.attach(node)
    const stream = await channel.connect(peerIdOf(fromHex(peerKey)!), plainQuestion)
    // The edge sends one byte if it consents.
    return await stream.setTimeout(10_000, () => stream.destroy()).some(() => true)
  } catch (error) {
    return error instanceof UnknownServiceFault || error instanceof EarlierEdgeFault
  } finally {
    await node.stop()
  }
}
