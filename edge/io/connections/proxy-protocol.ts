// Reads the header by which a load balancer names the client of a connection: the PROXY protocol of HAProxy, version 1
// as a line of text and version 2 in binary (haproxy.org, proxy-protocol.txt).

import type { Socket } from 'node:net'
import { addressText, isIpAddress } from '../../../base/ip-address.ts'

export interface ProxyHeader {
  /** Undefined for the load balancer's own connections, such as health checks. */
  readonly client: string | undefined
  readonly sizeBytes: number
}

const textStart = Buffer.from('PROXY ')
const textBytesMax = 107
const binaryStart = Buffer.from('\r\n\r\n\0\r\nQUIT\n')
const binaryHeadBytes = 16
/** Address length by address family. */
const addressBytes: Readonly<Record<number, number>> = { 1: 4, 2: 16 }

/** Returns 'more' for the beginning of a header. */
export function parseProxyHeader(bytes: Buffer): ProxyHeader | 'more' | 'invalid' {
  const beginsWith = (start: Buffer): boolean =>
    start.subarray(0, bytes.length).equals(bytes.subarray(0, start.length))
  if (beginsWith(textStart)) return parseText(bytes.toString('latin1', 0, textBytesMax))
  if (!beginsWith(binaryStart)) return 'invalid'
  if (bytes.length < binaryHeadBytes) return 'more'
  const [command, family] = [bytes[12]!, bytes[13]! >> 4]
  const sizeBytes = binaryHeadBytes + bytes.readUInt16BE(14)
  if (command !== 0x20 && command !== 0x21) return 'invalid'
  if (bytes.length < sizeBytes) return 'more'
  const length = command === 0x21 ? addressBytes[family] : undefined
  if (length === undefined) return { client: undefined, sizeBytes }
  // Two addresses and two ports precede the optional values.
  if (sizeBytes < binaryHeadBytes + 2 * length + 4) return 'invalid'
  return { client: addressText(bytes.subarray(binaryHeadBytes, binaryHeadBytes + length)), sizeBytes }
}

function parseText(text: string): ProxyHeader | 'more' | 'invalid' {
  const end = text.indexOf('\r\n')
  if (end === -1) return text.length < textBytesMax ? 'more' : 'invalid'
  const [, protocol, client = '', ...rest] = text.slice(0, end).split(' ')
  if (protocol === 'UNKNOWN') return { client: undefined, sizeBytes: end + 2 }
  const isValid = (protocol === 'TCP4' || protocol === 'TCP6') && isIpAddress(client) && rest.length === 3
  return isValid ? { client, sizeBytes: end + 2 } : 'invalid'
}

/** Calls `done` with the socket paused behind the header. It is not called if the socket closes first. */
export function readProxyHeader(socket: Socket, done: (header: ProxyHeader | 'invalid') => void): void {
  let received: Buffer = Buffer.alloc(0)
  const close = (): void => void socket.destroy()
  const onData = (bytes: Buffer): void => {
    received = Buffer.concat([received, bytes])
    const header = parseProxyHeader(received)
    if (header === 'more') return
    socket.off('data', onData).off('end', close).pause()
    if (header !== 'invalid' && received.length > header.sizeBytes)
      socket.unshift(received.subarray(header.sizeBytes))
    done(header)
  }
  socket.on('data', onData).once('end', close)
}
