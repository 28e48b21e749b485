// A process of its own in the network of an application: passes connections of Unix sockets on to ports there, and
// those of some ports there on to the edge. forwarder-control.ts describes how the edge talks to it.
//
// The network has no link to the machine, so there is no other way in or out. The process also keeps the application
// within its bandwidth. It gives up root before it opens a socket, and ends when its edge is gone.

import { once } from 'node:events'
import { createServer, type ListenOptions, type Server, type Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { createPacer } from '../limit-byte-rate.ts'
import { controlSocket, type ForwarderPlan, outgoingMax, outSocket, signals } from './forwarder-control.ts'
import { connectToFirst, passOn } from './pass-on.ts'

/** The edge has this time to connect after the start, and to fetch an outgoing connection. */
const edgeMs = 30_000

const user = Number(process.argv[2])
process.setgroups!([])
process.setgid!(user)
process.setuid!(user)
// The folder gives the sockets the group of the edge.
process.umask(0o117)

let plan: ForwarderPlan
let incomingPace: ReturnType<typeof createPacer>
let outgoingPace: typeof incomingPace
const listeners = new Map<string, Server>()
/** These take the next connections of the edge. */
const waiting: ((socket: Socket) => void)[] = []

async function listen(where: ListenOptions, accept: (socket: Socket) => void): Promise<Server> {
  const server = createServer({ allowHalfOpen: true }, socket => accept(socket.on('error', () => {})))
  await once(server.listen({ ...where, backlog: 4096 }), 'listening')
  return server
}

/** Returns a connection to the way with this number in the edge, or undefined if the edge takes none. */
function connectOut(way: number): Promise<Socket | undefined> {
  if (waiting.length >= outgoingMax) return Promise.resolve(undefined)
  return new Promise(resolve => {
    const take = (socket: Socket): void => {
      clearTimeout(timer)
      socket.write(Uint8Array.of(way))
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

async function leave(address: string, port: number, incoming: Socket): Promise<void> {
  const outgoing = await connectOut(plan.ways.findIndex(one => one.address === address && one.port === port))
  if (outgoing === undefined || incoming.destroyed) {
    incoming.destroy()
    return void outgoing?.destroy()
  }
  passOn(incoming, outgoing, outgoingPace)
  passOn(outgoing, incoming, incomingPace)
}

/** Open connections, and the listeners that the next plan also has, stay. */
async function follow(next: ForwarderPlan): Promise<void> {
  plan = next
  incomingPace = createPacer(plan.bytesPerSMax)
  outgoingPace = createPacer(plan.bytesPerSMax)
  const wanted = new Map<string, () => Promise<Server>>()
  for (const { socket } of plan.entrances)
    wanted.set(socket, () => listen({ path: socket }, incoming => enter(socket, incoming)))
  for (const { address, port } of plan.ways)
    wanted.set(`${address}:${port}`, () =>
      listen({ host: address, port }, incoming => void leave(address, port, incoming)),
    )
  for (const [key, server] of listeners)
    if (!wanted.has(key)) {
      server.close()
      listeners.delete(key)
    }
  for (const [key, open] of wanted) if (!listeners.has(key)) listeners.set(key, await open())
}

await listen({ path: outSocket }, socket => (waiting.shift() ?? (() => socket.destroy()))(socket))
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
