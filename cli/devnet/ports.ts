// Checks that all ports are free before anything starts.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { Fault } from '../../base/fault.ts'

export interface Endpoint {
  readonly address: string
  readonly port: number
  /** Option that sets the port, for the error message. */
  readonly flag: string
  readonly udp: boolean
}

/** Throws Fault net/port-taken with the endpoints that cannot be bound. */
export async function requireFree(endpoints: readonly Endpoint[]): Promise<void> {
  const problems = await Promise.all(endpoints.map(bindProblem))
  const taken = endpoints.filter((_, i) => problems[i] !== undefined)
  if (taken.length === 0) return
  const what = problems.filter(text => text !== undefined)
  const flags = [...new Set(taken.map(({ flag }) => flag))].join(', ')
  const shown = what.length > 4 ? [...what.slice(0, 3), `and ${what.length - 3} more`] : what
  throw new Fault('net/port-taken', shown.join('; '), {
    hint: `If a devnet is running, stop it, or choose other ports with ${flags}.`,
  })
}

export async function hasAddress(address: string): Promise<boolean> {
  const error = await tryBind({ address, port: 0, flag: '', udp: false })
  return error?.code !== 'EADDRNOTAVAIL'
}

async function bindProblem(endpoint: Endpoint): Promise<string | undefined> {
  const error = await tryBind(endpoint)
  if (error === undefined) return undefined
  const reason = error.code === 'EADDRINUSE' ? 'is taken' : `cannot be used (${error.code})`
  return `${endpoint.udp ? 'UDP' : 'TCP'} ${endpoint.address}:${endpoint.port} ${reason}`
}

async function tryBind({ address, port, udp }: Endpoint): Promise<NodeJS.ErrnoException | undefined> {
  try {
    if (udp) {
      const socket = createSocket('udp4')
      const bound = once(socket, 'listening')
      socket.bind({ address, port, exclusive: true })
      await bound
      socket.close()
    } else {
      const server = createServer()
      const bound = once(server, 'listening')
      server.listen({ host: address, port, exclusive: true })
      await bound
      server.close()
      await once(server, 'close')
    }
    return undefined
  } catch (error) {
    return error as NodeJS.ErrnoException
  }
}
