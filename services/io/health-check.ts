// One check of a service: a connection, a response to an HTTP request, or a closed UDP port.

import { createSocket } from 'node:dgram'
import { connect } from 'node:net'
import { createHttpClient } from '../../base/io/http-client.ts'

export interface ProbeTarget {
  readonly host: string
  readonly port: number
  /** `tcp`, `udp`, or `http:` with a path. */
  readonly check: string
}

const bodyBytesMax = 1024 * 1024
/** Connections are not kept: a server that hangs may still answer on an old one. */
const client = createHttpClient({ connectionsMax: 64, idleConnectionMs: 1 })

/** Whether the service answers within `timeoutMs`. HTTP needs a status below 400. Never rejects. */
export function probe({ host, port, check }: ProbeTarget, timeoutMs: number): Promise<boolean> {
  if (check === 'tcp') return probeTcp(host, port, timeoutMs)
  if (check === 'udp') return probeUdp(host, port, timeoutMs)
  const origin = host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
  const options = { bytesMax: bodyBytesMax, totalMs: timeoutMs, headers: { connection: 'close' } }
  return client.request(`http://${origin}${check.slice('http:'.length)}`, options).then(
    ({ status }) => status < 400,
    () => false,
  )
}

function probeTcp(host: string, port: number, timeoutMs: number): Promise<boolean> {
  return new Promise(resolve => {
    const socket = connect({ host, port, timeout: timeoutMs })
    const end = (hasPassed: boolean) => () => {
      socket.destroy()
      resolve(hasPassed)
    }
    socket.once('connect', end(true)).once('timeout', end(false)).once('error', end(false))
  })
}

/** UDP has no connection: the service counts as failing only if its machine reports a closed port. */
function probeUdp(host: string, port: number, timeoutMs: number): Promise<boolean> {
  return new Promise(resolve => {
    const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4')
    const end = (hasPassed: boolean): void => {
      clearTimeout(timer)
      socket.removeAllListeners('message')
      socket.close()
      resolve(hasPassed)
    }
    const timer = setTimeout(() => end(true), timeoutMs)
    socket.once('error', () => end(false)).once('message', () => end(true))
    socket.connect(port, host, () => socket.send(new Uint8Array(0)))
  })
}
