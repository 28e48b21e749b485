// The first bytes of a stream of the channel, on a libp2p connection.
//
// libp2p waits a round trip until the peer has confirmed the protocol of a stream. Its specification lets a caller with
// a single protocol go on at once (https://github.com/libp2p/specs/blob/master/connections/README.md), so the channel
// proposes its protocol itself, and reads the confirmation together with the reply of the service.

import { type ChannelMessage, firstMessageIn } from './channel-messages.ts'

export const channelProtocol = '/inxt/channel/1'
export const replyBytesMax = 4096

/** Lines of multistream-select, each after its length. The peer answers with the same bytes. */
export const proposal = Buffer.from(
  `\x13/multistream/1.0.0\n${String.fromCharCode(channelProtocol.length + 1)}${channelProtocol}\n`,
)

/** Returns the reply and the bytes after it, or undefined while it is incomplete. Throws if it is malformed. */
export function replyIn(bytes: Buffer): [ChannelMessage, Buffer] | undefined {
  if (bytes.length < proposal.length) return undefined
  if (!proposal.equals(bytes.subarray(0, proposal.length))) throw new Error('the peer chose another protocol')
  return firstMessageIn(bytes.subarray(proposal.length), replyBytesMax)
}
