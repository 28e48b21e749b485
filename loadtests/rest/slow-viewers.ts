// Viewers of a video, each with an address, an HTTP/2 connection and a place in the file of its own.

import { once } from 'node:events'
import { connect as connectHttp2 } from 'node:http2'
import { connect } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { delay } from '../../base/io/clock.ts'

export interface Video {
  readonly address: string
  readonly url: URL
  readonly bytes: number
}

export const viewerCount = 200
const bytesPerS = 100_000

/** Returns how many viewers got at least half of what they wanted to read. */
export async function watchSlowly(video: Video, durationMs: number): Promise<number> {
  const viewers = Array.from({ length: viewerCount }, (_, number) => watch(video, number, durationMs))
  const wantedBytes = (bytesPerS * durationMs) / 1000
  return (await Promise.all(viewers)).filter(bytes => bytes >= wantedBytes / 2).length
}

/** Returns the number of bytes read. */
async function watch({ address, url, bytes }: Video, number: number, durationMs: number): Promise<number> {
  await delay(10 * number)
  const socket = connect({ host: address, port: Number(url.port), localAddress: `127.1.${number}.1` })
  const tls = { socket, servername: url.hostname, ALPNProtocols: ['h2'], rejectUnauthorized: false }
  const session = connectHttp2(url, { createConnection: () => connectTls(tls) })
  try {
    await once(session, 'connect')
    const offset = Math.floor((0.9 * bytes * number) / viewerCount)
    const stream = session.request({ ':path': url.pathname, range: `bytes=${offset}-` })
    const [head] = await once(stream, 'response')
    if (head[':status'] !== 206) throw new Error(`${url} has the status ${head[':status']}`)
    const startedAt = performance.now()
    let readBytes = 0
    for await (const chunk of stream) {
      readBytes += chunk.length
      await delay(Math.max(0, startedAt + (1000 * readBytes) / bytesPerS - performance.now()))
      if (performance.now() > startedAt + durationMs) break
    }
    return readBytes
  } finally {
    session.destroy()
  }
}
