// Binding a port, and the error that the operator sees when that fails.
//
// Each listener binds one address. `node:dgram` cannot say at which address a datagram arrived (no IP_PKTINFO), so with
// a wildcard address an answer could leave from another one than the client asked.

import { once } from 'node:events'
import type { AddressInfo, Server } from 'node:net'
import { Fault } from '../fault.ts'
import { isInContainer } from './in-container.ts'
import { takeSockets } from './inherited-sockets.ts'

export interface Listener {
  /** Bound port: the requested one, or the kernel's choice if 0 was requested. */
  readonly port: number
  /** Resolves when no socket is open any more. */
  close(): Promise<void>
}

export interface ListenAddress {
  /** IP address, without brackets for IPv6. */
  readonly address: string
  /** 0 lets the kernel choose. */
  readonly port: number
  /** Other threads listen on the same port, and the kernel spreads connections over them (SO_REUSEPORT). */
  readonly isSharedPort?: boolean
  /** Descriptor of a socket already bound to the address. */
  readonly descriptor?: number | undefined
}

/** How long after accepting a connection a stopping server waits for its first request. */
export const firstRequestMs = 1000

/** `192.0.2.1:53` or `[2001:db8::1]:53`. */
export function listenAddressText({ address, port }: ListenAddress): string {
  return `${address.includes(':') ? `[${address}]` : address}:${port}`
}

/** Returns the port. Throws Fault `net/port-taken`, or `config/invalid` for an address that cannot be used. */
export async function listenTcp(server: Server, protocol: string, at: ListenAddress): Promise<number> {
  const { address: host, port, isSharedPort: reusePort = false } = at
  const fd = at.descriptor ?? takeSockets('tcp', at)[0]
  server.listen(fd === undefined ? { host, port, ipv6Only: true, exclusive: true, reusePort } : { fd })
  await once(server, 'listening').catch(error => Promise.reject(bindFault(error, protocol, at)))
  return (server.address() as AddressInfo).port
}

/** The Fault for an error of `bind` or `listen`. */
export function bindFault(cause: Error, protocol: string, at: ListenAddress): Fault {
  const what = `Cannot listen on ${protocol} ${listenAddressText(at)}`
  switch ((cause as NodeJS.ErrnoException).code) {
    case 'EADDRINUSE':
      return new Fault('net/port-taken', `${what}: the port is in use.`, { cause })
    case 'EACCES':
      return new Fault('config/invalid', `${what}: permission denied.`, {
        // The `node` in PATH may be an older one, which has only started this one.
        hint: isInContainer()
          ? 'Ports below 1024 need privileges: use the Compose file, or set net.ipv4.ip_unprivileged_port_start=53 ' +
            'on the host.'
          : 'Ports below 1024 need privileges: choose another port, or grant CAP_NET_BIND_SERVICE with ' +
            `\`sudo setcap cap_net_bind_service=+ep '${process.execPath}'\`.`,
        cause,
      })
    case 'EADDRNOTAVAIL':
      return new Fault('config/invalid', `${what}: this machine does not have this address.`, {
        hint:
          'Use an address that `ip address` shows. Behind NAT, set edge.listen to that. If a server of a ' +
          'private network has a new address, run `sudo inxt edge join` there.',
        cause,
      })
    default:
      return new Fault('config/invalid', `${what}: ${cause.message}.`, { cause })
  }
}
