// Writes a short message to a plain socket by the system call alone, which is cheaper than a write to the stream.

import { writeSync } from 'node:fs'
import { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { descriptorOf } from '../../../base/io/socket-handle.ts'

/**
 * Text is written as Latin-1. Returns how many bytes the kernel took, which the stream does not count. The stream sends
 * a copy of the rest, and reports errors.
 */
export function writeDirectly(socket: Duplex, message: string | Uint8Array): number {
  const isDirect = Object.getPrototypeOf(socket) === Socket.prototype && socket.writableLength === 0
  const descriptor = isDirect ? descriptorOf(socket as Socket) : undefined
  const isText = typeof message === 'string'
  let sentBytes = 0
  try {
    if (descriptor !== undefined)
      sentBytes = isText ? writeSync(descriptor, message, null, 'latin1') : writeSync(descriptor, message)
  } catch {}
  if (sentBytes < message.length)
    socket.write(isText ? message.slice(sentBytes) : Buffer.from(message.subarray(sentBytes)), 'latin1')
  return sentBytes
}
