// The machine's side of a service behind a router: connections to an edge, over which the edge sends the requests of
// visitors (services/discovery/io/tunnels.ts).

import { connect, type Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { targetOf } from '../../base/api/route.ts'
import { delay } from '../../base/io/clock.ts'
import type { EdgeEndpoint } from '../../base/io/edge-client.ts'
import type { Identity } from '../../overlay/io/identity.ts'
import { sealBox } from '../../overlay/io/sealed-box.ts'
import { publicKeyOf } from '../../overlay/peer-id.ts'
import { discoveryApi } from '../../services/discovery/api.ts'
import { requestChannel } from '../../services/io/secure-channel.ts'
import { connectChannel } from '../../services/io/secure-socket.ts'

export interface CarriedOptions {
  readonly identity: Identity
  readonly edge: EdgeEndpoint & { readonly peer: string }
  /** Host without the suffix, such as `demo.lab.mysite`. */
  readonly host: string
  /** If true, the edge's first byte only announces a client. */
  readonly isTcp: boolean
  /** Where the service listens. */
  readonly target: { readonly host: string; readonly port: number }
}

/** Connections that wait for a request. Each that gets one is replaced at once. */
const waitingMax = 4
/** Routers forget connections without traffic, some after a minute. */
const unusedMs = 45_000
const connectMs = 5000
const retryMs = 500
/** After this time without any connection, another edge has to carry the requests. */
const lostMs = 5000

/** Resolves when `signal` aborts, or with the reason when the edge is lost. `onOpen` is called once. */
export async function carryRequests(
  { identity, edge, host, target, isTcp }: CarriedOptions,
  signal: AbortSignal,
  onOpen: () => void = () => {},
): Promise<string> {
  const all = new Set<TLSSocket>()
  const waiting = new Set<TLSSocket>()
  const channelKeys = {
    self: identity.id,
    sign: identity.sign,
    now: Date.now,
    seal: (to: string, text: Uint8Array, purpose: string) => sealBox(text, publicKeyOf(to), purpose),
  }
  const open = async (): Promise<void> => {
    const { authorization, key } = requestChannel(channelKeys, edge.peer, host)
    const path = targetOf(discoveryApi.tunnel, { params: { host } })
    const socket = await connectChannel({ edge, path, authorization, key, timeoutMs: connectMs })
    const timer = setTimeout(() => socket.destroy(), unusedMs)
    socket.allowHalfOpen = isTcp
    all.add(socket)
    waiting.add(socket)
    const used = (): void => {
      clearTimeout(timer)
      if (waiting.delete(socket)) pause.abort()
    }
    socket
      .on('error', () => {})
      .on('close', () => {
        all.delete(socket)
        used()
      })
    socket.once('end', () => waiting.has(socket) && socket.destroy())
    socket.once('data', first => {
      used()
      socket.setKeepAlive(true, unusedMs)
      join(socket, connect({ ...target, allowHalfOpen: true }), isTcp ? first.subarray(1) : first)
    })
  }
  let pause = new AbortController()
  let failure: { readonly since: number; readonly why: string } | undefined
  while (!signal.aborted && (failure === undefined || performance.now() - failure.since < lostMs)) {
    pause = new AbortController()
    const missing = Array.from({ length: waitingMax - waiting.size }, open)
    const results = await Promise.allSettled(missing)
    if (waiting.size > 0) {
      onOpen()
      onOpen = () => {}
    }
    const failed = results.find(result => result.status === 'rejected')
    const isCut =
      failed !== undefined && results.every(({ status }) => status === 'rejected') && waiting.size === 0
    failure = isCut ? { since: failure?.since ?? performance.now(), why: failed.reason.message } : undefined
    if (failed !== undefined) await delay(retryMs, signal)
    else if (waiting.size >= waitingMax) await delay(unusedMs, AbortSignal.any([signal, pause.signal]))
  }
  for (const socket of all) socket.destroy()
  return failure?.why ?? 'the command has ended'
}

function join(edge: TLSSocket, service: Socket, first: Uint8Array): void {
  service.write(first)
  edge.pipe(service).pipe(edge)
  service.on('error', () => edge.destroy()).on('close', () => edge.end())
  edge.on('close', () => service.destroy())
}
