// Lets a response cross a long distance between two edges in one round trip, also after a pause.
// See docs/design/content.md.

import type { Socket } from 'node:net'
import { withoutFault } from '../../base/fault.ts'
import { nativeTcp } from '../../base/io/native-tcp.ts'
import { descriptorOf } from '../../base/io/socket-handle.ts'
import type { ChannelStream } from './channel-stream.ts'

export const warmupService = 'warm-up'
/** Enough for the pictures of a page. */
const warmupBytes = 1024 * 1024
/** The zeros delay other streams, so the page that has caused them should be complete. */
const warmupAfterMs = 2000

/** Reno and Cubic shrink the congestion window of an idle connection, even while pings flow. BBR keeps it. */
export function keepCongestionWindow(socket: Socket): void {
  const descriptor = descriptorOf(socket)
  if (descriptor !== undefined) nativeTcp()?.useBbr(descriptor)
}

export function sendWarmup(stream: ChannelStream): void {
  stream.end(Buffer.alloc(warmupBytes)).resume()
}

/** Enlarges the congestion window of the peer. A peer without the service refuses, and stays slower. */
export function fetchWarmup(open: () => Promise<ChannelStream>): void {
  const fetch = async (): Promise<void> => {
    const stream = await open().catch(withoutFault)
    let bytes = 0
    stream?.end().on('data', (part: Buffer) => {
      bytes += part.length
      if (bytes > warmupBytes) stream.destroy()
    })
  }
  setTimeout(fetch, warmupAfterMs).unref()
}
