// A process of its own in the network of an application: passes connections of a Unix socket on to a port there, and
// those of some ports there on to a socket of the edge (links.ts).
//
// The network has no link to the machine, so there is no other way in or out. The process also keeps the application
// within its bandwidth. It ends with the edge that started it.

import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { createPacer } from '../limit-byte-rate.ts'
import { connectToFirst, passOn } from './pass-on.ts'

const [bytesPerS, path, addresses, port, outPath = '', listeners = ''] = process.argv.slice(2)
process.on('disconnect', () => process.exit())

const [incomingPace, outgoingPace] = [createPacer(Number(bytesPerS)), createPacer(Number(bytesPerS))]

const server = createServer({ allowHalfOpen: true }, incoming => {
  const outgoing = connectToFirst(addresses!.split(','), Number(port))
  passOn(incoming, outgoing, incomingPace)
  passOn(outgoing, incoming, outgoingPace)
})
const waysOut = (listeners.match(/[^,]+/g) ?? []).map((listener, i) => {
  const [host, port] = listener.split(':')
  const way = createServer({ allowHalfOpen: true }, incoming => {
    const outgoing = connect({ path: outPath, allowHalfOpen: true })
    outgoing.write(Uint8Array.of(i))
    passOn(incoming, outgoing, outgoingPace)
    passOn(outgoing, incoming, incomingPace)
  })
  return way.listen(Number(port), host)
})
await Promise.all([server.listen(path), ...waysOut].map(one => once(one, 'listening')))
process.send?.('ready')
