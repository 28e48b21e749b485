// Checks whether a port of another machine can be reached.

import { connect } from 'node:net'
import { withoutFault } from '../../../base/fault.ts'
import { queryDns } from '../../../resolver/io/dns-client.ts'
import { types } from '../../../resolver/wire/codes.ts'

/** Resolves to whether a TCP connection is accepted within `timeoutMs`. */
export function reachesTcp(host: string, port: number, timeoutMs: number): Promise<boolean> {
  return new Promise(resolve => {
    const socket = connect({ host, port, timeout: timeoutMs })
    const end = (isReached: boolean): void => {
      socket.destroy()
      resolve(isReached)
    }
    socket.on('connect', () => end(true))
    socket.on('timeout', () => end(false))
    socket.on('error', () => end(false))
  })
}

/** Whether DNS answers over UDP and TCP; any answer will do. */
export async function reachesDns(server: string, port: number, timeoutMs: number): Promise<boolean> {
  const query = { server, port, name: '.', type: types.SOA, timeoutMs }
  const [answer, isAccepted] = await Promise.all([
    queryDns(query).catch(withoutFault),
    reachesTcp(server, port, timeoutMs),
  ])
  return answer !== undefined && isAccepted
}
