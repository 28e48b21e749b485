// Takes held sockets as a starting edge does. It answers with `next` from the first byte on its standard input.

import { once } from 'node:events'
import { createServer } from 'node:net'
import { listenTcp } from '../../base/io/listen.ts'
import { openLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { serveUdp } from '../../resolver/io/udp.ts'
import { receiveSockets } from './held-sockets.ts'

const ports = JSON.parse(process.argv[2]!)
const address = '127.0.0.1'
process.env['LISTEN_PID'] = `${process.pid}`
const closeUnused = receiveSockets()
await once(process.stdin, 'data')
const { log } = openLog({ name: 'next', level: 'error', file: '' })
const respond = () => Buffer.from('next')
await serveUdp({ address, port: ports['dns.port'], workers: 2, respond, log, meter: createMeter() })
const server = createServer(socket => socket.end('next'))
await listenTcp(server, 'HTTP', { address, port: ports['http.port'] })
// The address of this port has changed.
await listenTcp(createServer(), 'HTTPS', { address, port: ports['http.tlsPort'] })
closeUnused()
process.stdout.write('ready')
