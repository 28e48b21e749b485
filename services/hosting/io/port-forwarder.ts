// A process of its own in the network of an application: passes connections of a Unix socket on to a port there, and
// those of a port there on to the socket of a proxy (internet-proxy.ts), if the operator allows that.
//
// The network has no link to the machine, so there is no other way in or out. If the edge that started it is
// killed, the process removes the containers, which nobody else would do, and ends. It also keeps the application
// within its bandwidth.

import { spawn } from 'node:child_process'
import { connect, createServer, type Socket } from 'node:net'
import { Transform } from 'node:stream'
import { createPacer } from '../limit-byte-rate.ts'

const [bytesPerS, path, addresses, port, proxyPath = '', proxyPort, ...removal] = process.argv.slice(2)

type Pace = ReturnType<typeof createPacer>
const [incomingPace, outgoingPace] = [createPacer(Number(bytesPerS)), createPacer(Number(bytesPerS))]

function join(from: Socket, to: Socket, pace: Pace): void {
  const slowed = new Transform({
    transform(chunk: Buffer, _, done) {
      const waitMs = pace(chunk.length, performance.now())
      if (waitMs > 0) setTimeout(done, waitMs, null, chunk)
      else done(null, chunk)
    },
  })
  from.pipe(slowed).pipe(to)
  // An error is followed by `close`.
  from.on('error', () => {})
  from.on('close', () => to.destroy())
}

const server = createServer({ allowHalfOpen: true }, incoming => {
  // The first address that accepts the connection gets it.
  const outgoing = connect({
    host: 'entrance',
    port: Number(port),
    allowHalfOpen: true,
    autoSelectFamily: true,
    lookup: (_, __, found) =>
      found(
        null,
        addresses!.split(',').map(address => ({ address, family: 4 })),
      ),
  })
  join(incoming, outgoing, incomingPace)
  join(outgoing, incoming, outgoingPace)
})
const proxy = createServer({ allowHalfOpen: true }, incoming => {
  const outgoing = connect({ path: proxyPath, allowHalfOpen: true })
  join(incoming, outgoing, outgoingPace)
  join(outgoing, incoming, incomingPace)
})
proxy.on('error', () => {}) // the application uses the port itself
if (proxyPath !== '') proxy.listen(Number(proxyPort), '0.0.0.0')
server.listen(path, () => process.send?.('ready'))
process.on('disconnect', () => {
  server.close()
  proxy.close()
  const [program, ...words] = removal as [string, ...string[]]
  spawn(program, words, { stdio: 'ignore' }).once('close', () => process.exit())
})
