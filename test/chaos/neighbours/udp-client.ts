// UDP sockets of clients. Node.js would look up each address, which doubles the CPU time of sending.

import { createSocket, type Socket } from 'node:dgram'

export async function openUdpClient(localAddress: string): Promise<Socket> {
  const socket = createSocket({ type: 'udp4', lookup: (host, _options, done) => done(null, host, 4) })
  await new Promise<void>(resolve => socket.bind(0, localAddress, resolve))
  return socket
}
