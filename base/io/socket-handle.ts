// What Node.js has no public name for: the file descriptor of a socket, and reading it by other means for a while.

import type { Server, Socket } from 'node:net'

interface Handle {
  readonly fd?: number
  readStart(): void
  readStop(): void
}

/** Returns undefined for a closed socket. */
export function descriptorOf(socket: Socket | Server): number | undefined {
  const { _handle: handle } = socket as unknown as { _handle?: { fd?: number } | null }
  return handle?.fd !== undefined && handle.fd >= 0 ? handle.fd : undefined
}

/** Returns undefined for a closed socket. After `readStop`, the stream does not start to read again by itself. */
export function handleOf(socket: Socket): Handle | undefined {
  const { _handle: handle } = socket as unknown as { _handle?: Partial<Handle> | null }
  return handle?.readStart !== undefined && handle.readStop !== undefined ? (handle as Handle) : undefined
}
