// What Node.js has no public name for: the file descriptor of a socket.

import type { Server, Socket } from 'node:net'

/** Returns undefined for a closed socket. */
export function descriptorOf(socket: Socket | Server): number | undefined {
  const { _handle: handle } = socket as unknown as { _handle?: { fd?: number } | null }
  return handle?.fd !== undefined && handle.fd >= 0 ? handle.fd : undefined
}
