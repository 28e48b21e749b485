// The machine's side of a service behind a router: connections to an edge, over which the edge sends the requests of
// visitors (features/discovery/service/io/tunnels.ts).

import { addAbortSignal } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import { targetOf } from '../../../base/api/route.ts'
import { delay, realClock } from '../../../base/io/clock.ts'
import type { EdgeEndpoint } from '../../../base/io/edge-client.ts'
import type { Identity } from '../../../overlay/io/identity.ts'
import { sealBox } from '../../../overlay/io/sealed-box.ts'
import { publicKeyOf } from '../../../overlay/peer-id.ts'
import { requestChannel } from '../../../services/io/secure-channel.ts'
import { connectChannel } from '../../../services/io/secure-socket.ts'
import { discoveryApi } from '../api.ts'
import { exchangeHeartbeats, heartbeatProtocol } from '../service/tunnel-heartbeat.ts'
import type { LocalService } from './local-service.ts'

export interface CarriedOptions {
  readonly identity: Identity
  readonly edge: EdgeEndpoint & { readonly peer: string }
  /** Host without the suffix, such as `demo.lab.mysite`. */
  readonly host: string
  /** If true, the edge's first byte only announces a client. */
  readonly isTcp: boolean
  readonly target: LocalService
  /** Returns the next heartbeat. */
  readonly beat: () => number
  /** Called at the start, and after each interruption. */
  readonly onOpen: () => void
  readonly onInterrupted: () => void
}

/** Connections that wait for a request. Each that gets one is replaced at once. */
const waitingMax = 4
/** Routers forget connections without traffic, some after a minute. */
const unusedMs = 45_000
const connectMs = 5000
const retryMs = 500
/** After this time without any connection, another edge has to carry the requests. */
const lostMs = 5000

/** Resolves when `signal` aborts, or with the reason when the edge is lost. Used connections may outlast a loss. */
export async function carryRequests(
  { identity, edge, host, target, isTcp, beat, onOpen, onInterrupted }: CarriedOptions,
  signal: AbortSignal,
): Promise<string> {
  const waiting = new Set<TLSSocket>()
  const channelKeys = {
    self: identity.id,
    sign: identity.sign,
    now: Date.now,
    seal: (to: string, text: Uint8Array, purpose: string) => sealBox(text, publicKeyOf(to), purpose),
  }
  let heartbeat: TLSSocket | undefined
  let needsHeartbeat = true
  let isOpen = false
  const watch = (socket: TLSSocket): void => {
    heartbeat = socket
    needsHeartbeat = false
    exchangeHeartbeats(socket, realClock.after, beat)
    socket.once('close', () => {
      if (isOpen && !signal.aborted) onInterrupted()
      isOpen = false
      needsHeartbeat = true
      for (const unused of waiting) unused.destroy()
      waiting.clear()
      pause.abort()
    })
  }
  const open = async (ALPNProtocols: string[] = []): Promise<void> => {
    const { authorization, key } = requestChannel(channelKeys, edge.peer, host)
    const path = targetOf(discoveryApi.tunnel, { params: { host } })
    const socket = await connectChannel({
      edge,
      path,
      authorization,
      key,
      ALPNProtocols,
      timeoutMs: connectMs,
    })
    addAbortSignal(signal, socket).on('error', () => {})
    if (ALPNProtocols.length > 0) return watch(socket)
    const timer = setTimeout(() => socket.destroy(), unusedMs)
    socket.allowHalfOpen = isTcp
    waiting.add(socket)
    const used = (): void => {
      clearTimeout(timer)
      if (waiting.delete(socket)) pause.abort()
    }
    socket.once('close', used)
    socket.once('end', () => waiting.has(socket) && socket.destroy())
    socket.once('data', (first: Buffer) => {
      used()
      socket.setKeepAlive(true, unusedMs)
      void target.join(socket, isTcp ? first.subarray(1) : first)
    })
  }
  let pause = new AbortController()
  let failure: { readonly since: number; readonly why: string } | undefined
  while (!signal.aborted && (failure === undefined || performance.now() - failure.since < lostMs)) {
    pause = new AbortController()
    // The heartbeat comes first, because the edge ties later connections to it.
    const missing: Promise<void>[] = needsHeartbeat
      ? [open([heartbeatProtocol])]
      : Array.from({ length: waitingMax - waiting.size }, () => open())
    const results = await Promise.allSettled(missing)
    if (waiting.size > 0 && !needsHeartbeat && !isOpen) {
      isOpen = true
      onOpen()
    }
    const failed = results.find(result => result.status === 'rejected')
    const isCut: boolean =
      failed !== undefined && results.every(({ status }) => status === 'rejected') && waiting.size === 0
    failure = isCut ? { since: failure?.since ?? performance.now(), why: failed!.reason.message } : undefined
    if (failed !== undefined) await delay(retryMs, signal)
    else if (waiting.size >= waitingMax && !needsHeartbeat)
      await delay(unusedMs, AbortSignal.any([signal, pause.signal]))
  }
  isOpen = false
  heartbeat?.destroy()
  return failure?.why ?? 'the command has ended'
}
