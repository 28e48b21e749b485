// A process of its own in the network of an application: passes connections of a Unix socket on to a port there, and
// those of a port there on to the socket of a proxy (internet-proxy.ts), if the operator allows that.
//
// The network has no link to the machine, so there is no other way in or out. If the edge that started it is
// killed, the process removes the containers, which nobody else would do, and ends. It also keeps the application
// within its bandwidth.

import { spawn } from 'node:child_process'
import { connect, createServer } from 'node:net'
import { createPacer } from '../limit-byte-rate.ts'
import { connectToFirst, passOn } from './pass-on.ts'

const [bytesPerS, path, addresses, port, proxyPath = '', proxyPort, ...removal] = process.argv.slice(2)

const [incomingPace, outgoingPace] = [createPacer(Number(bytesPerS)), createPacer(Number(bytesPerS))]

const server = createServer({ allowHalfOpen: true }, incoming => {
  const outgoing = connectToFirst(addresses!.split(','), Number(port))
  passOn(incoming, outgoing, incomingPace)
  passOn(outgoing, incoming, outgoingPace)
})
const proxy = createServer({ allowHalfOpen: true }, incoming => {
  const outgoing = connect({ path: proxyPath, allowHalfOpen: true })
  passOn(incoming, outgoing, outgoingPace)
  passOn(outgoing, incoming, incomingPace)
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
