// Supplies blocks to another edge over a connection that this edge opens (fetch/reverse-connections.ts).

import type { Duplex } from 'node:stream'
import { peerApi } from '../../base/api/peers.ts'
import { http } from '../../base/io/node-http.ts'
import { encodeFrame, readFrames } from '../../base/typed-frames.ts'
import { frameBytesMax, frameKinds } from '../fetch/reverse-connection-frames.ts'

export interface ReverseConnectionOptions {
  readonly host: string
  readonly port: number
  readonly path: string
  /** Returns the roots of the sites that this edge stores completely. */
  readonly roots: () => readonly string[]
  /** Reads a block without fetching it. */
  readonly read: (cid: string) => Promise<Uint8Array | undefined>
}

const connectMs = 5_000
/** Interval for resending the list, which also keeps the router's NAT mapping alive. */
const listedEveryMs = 30_000

/** Resolves when the connection has ended, for whatever reason. Never rejects. */
export async function serveOverOwnConnection(
  options: ReverseConnectionOptions,
  signal: AbortSignal,
): Promise<void> {
  const socket = await connect(options, signal).catch(() => undefined)
  if (socket === undefined) return
  const stop = (): void => void socket.destroy()
  signal.addEventListener('abort', stop)
  const list = (): void => void socket.write(encodeFrame(frameKinds.roots, JSON.stringify(options.roots())))
  const timer = setInterval(list, listedEveryMs)
  try {
    list()
    for await (const [kind, bytes] of readFrames(socket, frameBytesMax)) {
      if (kind !== frameKinds.want) continue
      const block = await options.read(`${bytes}`).catch(() => undefined)
      const frame =
        block === undefined ? encodeFrame(frameKinds.missing) : encodeFrame(frameKinds.block, block)
      await new Promise(written => socket.write(frame, written))
    }
  } catch {
    // The other edge has left, or sent something else.
  } finally {
    clearInterval(timer)
    signal.removeEventListener('abort', stop)
    socket.destroy()
  }
}

function connect({ host, port, path }: ReverseConnectionOptions, signal: AbortSignal): Promise<Duplex> {
  const headers = { connection: 'upgrade', upgrade: peerApi.supply.upgrade }
  const request = http.request({ host, port, path, headers, signal, timeout: connectMs, agent: false })
  return new Promise((resolve, reject) => {
    request.once('upgrade', (_, socket, head) => {
      socket.setTimeout(0)
      socket.on('error', () => {})
      if (head.length > 0) socket.unshift(head)
      resolve(socket)
    })
    request.once('response', response => {
      response.resume()
      reject(new Error(`status ${response.statusCode}`))
    })
    request.once('timeout', () => request.destroy(new Error('no answer')))
    request.once('error', reject)
    request.end()
  })
}
