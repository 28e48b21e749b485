// Names the Unix sockets of the further entrances of an application.

import { createHash } from 'node:crypto'

/** `socket` is that of the main entrance, whose name is empty. The path of a socket may have only 107 bytes. */
export function entranceSocket(socket: string, entrance: string): string {
  if (entrance === '') return socket
  return `${socket}.${createHash('sha256').update(entrance).digest('base64url').slice(0, 6)}`
}
