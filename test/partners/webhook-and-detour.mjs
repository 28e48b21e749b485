// Arguments: its own address, an edge, another web server, and a host. Port 80 is a webhook that prints its messages.
// Port 443 passes connections on to the edge, except those for the host, which go to the other server.

import { createServer as createWebhook } from 'node:http'
import { connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'
import { text } from 'node:stream/consumers'

const [address, edge, other, host] = process.argv.slice(2)

createWebhook(async (request, response) => {
  console.log(await text(request))
  response.end()
}).listen(80, address)

createServer(client => {
  client.on('error', () => {})
  client.once('data', hello => {
    const server = connect({ host: hello.includes(host) ? other : edge, port: 443, localAddress: address })
    server.write(hello)
    pipeline(client, server, client, () => {})
  })
}).listen(443, address)
