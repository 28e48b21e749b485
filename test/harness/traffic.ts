// Preloaded into a command with `--import`: prints the paths that it has requested, and the bytes that it has received.

import { subscribe } from 'node:diagnostics_channel'
import { writeSync } from 'node:fs'
import type { ClientRequest } from 'node:http'
import type { ClientHttp2Stream } from 'node:http2'

export interface Traffic {
  readonly paths: readonly string[]
  /** The bodies of all responses. */
  readonly bytes: number
  /** The largest number of requests that awaited their response at one time. */
  readonly openMax: number
}

const traffic = { paths: [] as string[], bytes: 0, openMax: 0 }
let open = 0

function count(path: string, request: ClientHttp2Stream | ClientRequest): void {
  traffic.paths.push(path)
  traffic.openMax = Math.max(traffic.openMax, ++open)
  request.once('close', () => open--)
}

/** A listener for `data` would start the flow before the command reads. */
function countBody(body: { push(chunk: Buffer | null): boolean }): void {
  const push = body.push.bind(body)
  body.push = chunk => {
    traffic.bytes += chunk?.length ?? 0
    return push(chunk)
  }
}

subscribe('http2.client.stream.created', message => {
  const { stream } = message as { stream: ClientHttp2Stream }
  count(`${stream.sentHeaders[':path']}`, stream)
  countBody(stream)
})
subscribe('http.client.request.created', message => {
  const { request } = message as { request: ClientRequest }
  count(request.path, request)
  request.prependOnceListener('response', countBody)
})

process.on('exit', () => writeSync(2, `traffic: ${JSON.stringify(traffic)}\n`))
