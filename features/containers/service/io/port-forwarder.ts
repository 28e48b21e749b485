// A process of its own in the network of an application: passes connections of Unix sockets on to ports there, and
// those of some ports there on to the edge. forwarder-control.ts describes how the edge talks to it.
//
// The network has no link to the machine, so there is no other way in or out. The process also keeps the application
// within its bandwidth. It gives up root before it opens a socket, and ends when its edge is gone.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer, type ListenOptions, type Server, type Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { createPacer } from '../limit-byte-rate.ts'
import { encodeDestination, outgoingPort } from '../outgoing-rules.ts'
import { framed, readMessage } from './dns-frames.ts'
import {
  controlSocket,
  type ForwarderPlan,
  outgoingMax,
  outSocket,
  probeSocket,
  signals,
} from './forwarder-control.ts'
import { connectToFirst, passOn } from './pass-on.ts'

/** Timeout for the edge to connect after the start, and to pick up an outgoing connection. */
const edgeMs = 30_000
const queriesMax = 100

const user = Number(process.argv[2])
process.setgroups!([])
process.setgid!(user)
process.setuid!(user)
// The folder gives the sockets the group of the edge.
process.umask(0o117)

type Way = ForwarderPlan['ways'][number]
type Listener = { close(): void }

const keyOf = ({ address, port, isUdp }: Way): string => `${address}:${port}${isUdp ? '/udp' : ''}`

let plan: ForwarderPlan
let incomingPace: ReturnType<typeof createPacer>
let outgoingPace: typeof incomingPace
const listeners = new Map<string, Listener>()
/** Callbacks waiting for the edge's next connections. */
const waiting: ((socket: Socket) => void)[] = []

async function listen(where: ListenOptions, accept: (socket: Socket) => void): Promise<Server> {
  const server = createServer({ allowHalfOpen: true, noDelay: true }, socket =>
    accept(socket.on('error', () => {})),
  )
  await once(server.listen({ ...where, backlog: 4096 }), 'listening')
  return server
}

/** Returns a connection to this way in the edge, or undefined if the edge takes none. */
function connectOut(way: Way): Promise<Socket | undefined> {
  if (waiting.length >= outgoingMax) return Promise.resolve(undefined)
  return new Promise(resolve => {
    const take = (socket: Socket): void => {
      clearTimeout(timer)
      socket.write(Uint8Array.of(plan.ways.findIndex(one => keyOf(one) === keyOf(way))))
      resolve(socket)
    }
    const timer = setTimeout(() => {
      waiting.splice(waiting.indexOf(take), 1)
      resolve(undefined)
    }, edgeMs)
    waiting.push(take)
    control.write(`${signals.outgoing}\n`)
  })
}

function enter(socket: string, incoming: Socket): void {
  const entrance = plan.entrances.find(one => one.socket === socket)
  if (entrance === undefined || entrance.addresses.length === 0) return void incoming.destroy()
  const outgoing = connectToFirst(entrance.addresses, entrance.port)
  passOn(incoming, outgoing, incomingPace)
  passOn(outgoing, incoming, outgoingPace)
}

/** Answers only if the main ingress accepts a connection. It sends nothing, so the application renders no page. */
function probe(asking: Socket): void {
  const { addresses = [], port = 0 } = plan?.entrances[0] ?? {}
  if (addresses.length === 0) return void asking.destroy()
  const entrance = connectToFirst(addresses, port).on('error', () => asking.destroy())
  entrance.on('connect', () => asking.end(signals.ready))
  asking.resume().on('end', () => asking.destroy())
  asking.on('close', () => entrance.destroy())
}

async function leave(way: Way, incoming: Socket): Promise<void> {
  const { localAddress = '', remotePort = 0 } = incoming
  const outgoing = await connectOut(way)
  if (outgoing === undefined || incoming.destroyed) {
    incoming.destroy()
    return void outgoing?.destroy()
  }
  if (way.port === outgoingPort) outgoing.write(encodeDestination(localAddress, remotePort))
  passOn(incoming, outgoing, outgoingPace)
  passOn(outgoing, incoming, incomingPace)
}

/** A client repeats a query that is dropped. */
async function listenForQueries(way: Way): Promise<Listener> {
  const server = createSocket('udp4')
  let open = 0
  server.on('message', async (query, { address, port }) => {
    if (open >= queriesMax) return
    open++
    const outgoing = await connectOut(way)
    try {
      outgoing?.write(framed(query))
      if (outgoing) server.send(await readMessage(outgoing), port, address)
    } catch {
      // The edge has refused the query, or has ended.
    }
    outgoing?.destroy()
    open--
  })
  await once(server.bind(way.port, way.address), 'listening')
  return server.on('error', () => {})
}

/** Open connections, and the listeners that the next plan also has, stay. */
async function follow(next: ForwarderPlan): Promise<void> {
  plan = next
  incomingPace = createPacer(plan.bytesPerSMax)
  outgoingPace = createPacer(plan.bytesPerSMax)
  const wanted = new Map<string, () => Promise<Listener>>()
  for (const { socket } of plan.entrances)
    wanted.set(socket, () => listen({ path: socket }, incoming => enter(socket, incoming)))
  for (const way of plan.ways)
    wanted.set(keyOf(way), () =>
      way.isUdp
        ? listenForQueries(way)
        : listen({ host: way.address, port: way.port }, incoming => void leave(way, incoming)),
    )
  for (const [key, server] of listeners)
    if (!wanted.has(key)) {
      server.close()
      listeners.delete(key)
    }
  for (const [key, open] of wanted) if (!listeners.has(key)) listeners.set(key, await open())
}

await listen({ path: outSocket }, socket => {
  const accept = waiting.shift()
  if (accept === undefined) socket.destroy()
  else accept(socket)
})
await listen({ path: probeSocket }, probe)
const first = Promise.withResolvers<Socket>()
const controlServer = await listen({ path: controlSocket }, first.resolve)
const unclaimed = setTimeout(() => process.exit(), edgeMs)
// The runtime closes both streams after this line.
process.stdout.on('error', () => {}).write('ready\n')
const control = await first.promise
clearTimeout(unclaimed)
controlServer.close()
control.on('close', () => process.exit())
for await (const line of createInterface({ input: control })) {
  const answer = await follow(JSON.parse(line)).then(
    () => signals.ready,
    error => `${error.code ?? 'failed'} at port ${error.port}`,
  )
  control.write(`${answer}\n`)
}
process.exit()
