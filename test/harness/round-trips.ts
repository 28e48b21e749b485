// Preloaded into a command with `--import`: prints the round trips that its last output has waited for, in sequence.
//
// Each callback inherits the path of the event that caused it, and a handshake or a response adds a step. So the result
// does not grow on a busy machine, or with requests that nothing waits for.

import { createHook } from 'node:async_hooks'
import type { Socket as UdpSocket } from 'node:dgram'
import { subscribe } from 'node:diagnostics_channel'
import type { EventEmitter } from 'node:events'
import { writeSync } from 'node:fs'
import type { ClientRequest } from 'node:http'
import type { ClientHttp2Stream } from 'node:http2'
import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'

type Path = readonly string[]

export interface RoundTrips {
  readonly sequence: Path
  readonly handshakes: number
}

let current: Path = []
let longest: Path = []
let handshakes = 0
const paths = new Map<number, Path>()
const parents = new Map<number, number>()

const longer = (a: Path = [], b: Path = []): Path => (b.length > a.length ? b : a)

createHook({
  init(id, type, triggerId) {
    paths.set(id, current)
    if (type === 'PROMISE') parents.set(id, triggerId)
  },
  promiseResolve(id) {
    paths.set(id, longer(paths.get(id), current))
  },
  before(id) {
    current = longer(paths.get(id), paths.get(parents.get(id) ?? id))
  },
}).enable()

function endsWith(emitter: EventEmitter, event: string, step: string, start = current): void {
  emitter.prependOnceListener(event, () => {
    current = [...start, step]
  })
}

subscribe('net.client.socket', message => endsWith((message as { socket: Socket }).socket, 'connect', 'TCP'))
subscribe('udp.socket', message => endsWith((message as { socket: UdpSocket }).socket, 'message', 'DNS'))
subscribe('http2.client.stream.created', message => {
  const { stream } = message as { stream: ClientHttp2Stream }
  endsWith(stream, 'end', `${stream.sentHeaders[':path']}`)
})
subscribe('http.client.request.created', message => {
  const { request } = message as { request: ClientRequest }
  let start = current
  request.prependOnceListener('socket', () => {
    start = longer(start, current)
  })
  request.prependOnceListener('response', response => endsWith(response, 'end', request.path, start))
})

// Node.js has no channel for handshakes.
const { emit } = TLSSocket.prototype as EventEmitter
Object.assign(TLSSocket.prototype, {
  emit(event: string, ...args: unknown[]): boolean {
    if (event === 'secureConnect') {
      current = [...current, 'TLS']
      handshakes++
    }
    return emit.call(this, event, ...args)
  },
})

// A slow command repeats what it has read ahead, so its clock stands still.
const startedAt = Date.now()
Date.now = () => startedAt

const write = process.stdout.write.bind(process.stdout)
process.stdout.write = (text: string): boolean => {
  longest = longer(longest, current)
  return write(text)
}

process.on('exit', () => {
  const result: RoundTrips = { sequence: longest, handshakes }
  writeSync(2, `round trips: ${JSON.stringify(result)}\n`)
})
