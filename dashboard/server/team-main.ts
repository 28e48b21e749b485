// Entry point of the child process of team-process.ts. Receives the options, reports its port, and ends with the edge.

import { once } from 'node:events'
import { ignoreProxy } from '../../base/io/https-proxy.ts'
import { useOwnEdge } from '../../base/io/own-edge.ts'
import { reachedAddress } from '../../base/io/pinned/dial.ts'
import { findEdges } from '../../client/io/find-network.ts'
import { offerEdgeSecretAt } from '../../client/server/offer-edge-secret.ts'
import { startDashboard } from './start.ts'
import type { TeamOptions } from './team-process.ts'

ignoreProxy()
const ended = Promise.race(['disconnect', 'SIGINT', 'SIGTERM'].map(event => once(process, event)))
const [options] = (await once(process, 'message')) as [TeamOptions]
useOwnEdge(options.ownEdge)
const [own] = options.knownEdges ?? []
if (own !== undefined && options.data !== undefined) offerEdgeSecretAt(options.data, reachedAddress(own))
const server = await startDashboard({ address: '127.0.0.1', port: 0 }, () => findEdges(options), options)
process.send!(server.port)
await ended
await server.close(0)
process.exit()
