// Takes held sockets as the workers of a starting edge do, from the first byte on its standard input.

import { once } from 'node:events'
import { createMeter } from '../../base/meter.ts'
import { startTestWorkers } from '../../edge/io/workers/testing-workers.ts'
import { emptyResponse } from '../../edge/semantics/message.ts'
import { receiveSockets } from './held-sockets.ts'

const ports = JSON.parse(process.argv[2]!)
process.env['LISTEN_PID'] = `${process.pid}`
const closeUnused = receiveSockets()
await once(process.stdin, 'data')
const workers = startTestWorkers(3, () => emptyResponse(404, []), createMeter(), true)
await workers.serve({ address: '127.0.0.1', port: ports['http.port'] })
closeUnused()
process.stdout.write('ready')
