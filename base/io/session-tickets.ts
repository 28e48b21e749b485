// Lets node:http send a first request on a TLS connection that was opened elsewhere.
//
// Node.js 24.24 fails a request with "socket hang up" if its socket has unread bytes, which could be a forged response.
// But a server sends its session tickets just after the handshake (RFC 8446 §4.6.1), and Node.js counts these too. It
// spares only the sockets that it is still connecting, and has no option for others.

import type { Duplex } from 'node:stream'

interface TlsInternals {
  readonly encrypted?: true
  /** Decrypted bytes, so a ticket does not count. */
  readonly bytesRead?: number
  readonly _handle?: { hasPendingRead?: () => boolean } | null
}

/** Returns the stream. The check of Node.js applies again after the first response. */
export function expectTickets<Stream extends Duplex>(stream: Stream): Stream {
  const socket = stream as TlsInternals
  const handle = socket._handle
  const hasPendingRead = handle?.hasPendingRead?.bind(handle)
  if (socket.encrypted && handle && hasPendingRead)
    handle.hasPendingRead = () => socket.bytesRead !== 0 && hasPendingRead()
  return stream
}
