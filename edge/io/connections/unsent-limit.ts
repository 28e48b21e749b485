// Keeps the unsent bytes of a connection in proportion to its speed, because no response can overtake them.

import type { Socket } from 'node:net'
import { nativeTcp } from '../../../base/io/native-tcp.ts'
import { descriptorOf } from '../../../base/io/socket-handle.ts'

/** How long the unsent bytes should last. A download gets more, so that a busy thread does not slow it down. */
const reserveMs = { page: 10, download: 100 }
/** Without the add-on: 50 Mbit/s. */
const assumedBytesPerMs = 6250
/** A client can decrypt only whole TLS records, and one of 16 KiB exceeds the first congestion window. */
const writeBytesMin = 4096

/** Sets the kernel's limit. Returns the size for the next writes, a power of two. */
export function limitUnsent(socket: Socket, use: keyof typeof reserveMs): number {
  const bytes = nativeTcp()?.limitUnsent(descriptorOf(socket) ?? -1, reserveMs[use])
  return 2 ** Math.ceil(Math.log2(Math.max(writeBytesMin, bytes ?? assumedBytesPerMs * reserveMs[use])))
}
