// Lets a test serve loopback addresses at port 80, which it has no right to open.

import { Socket } from 'node:net'
import type { TestContext } from 'node:test'

/** Leads connections for port 80 of each address to that port of 127.0.0.1, until the test ends. */
export function redirectPort80(t: TestContext, ports: Readonly<Record<string, number>>): void {
  const { connect } = Socket.prototype
  t.mock.method(Socket.prototype, 'connect', function (this: Socket, ...args: unknown[]) {
    const options = args.flat()[0] as { host: string; port: number | string }
    if (Number(options.port) === 80) Object.assign(options, { host: '127.0.0.1', port: ports[options.host] })
    return Reflect.apply(connect, this, args)
  })
}
