// A visitor that asks an edge by every transport at a steady rate. It repeats nothing, so each loss shows.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect } from 'node:net'
import { setTimeout } from 'node:timers/promises'
import { classes, types } from '../../resolver/wire/codes.ts'
import { decodeMessage, encodeMessage } from '../../resolver/wire/message.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { frame } from '../../resolver/wire/stream-frame.ts'
import { loadPage } from '../harness/visitor.ts'

/** The site answers `hello` at / and at /hello, which is a function. */
export interface Target {
  readonly address: string
  readonly host: string
  readonly httpPort: number
}

export interface Count {
  readonly kind: string
  /** Keyed by `right`, `lost`, error code or wrong answer. */
  readonly outcomes: Record<string, number>
  longestMs: number
}

const intervalMs = 100
const patienceMs = 60_000

function queryFor(host: string): Uint8Array {
  const questions = [{ name: parseName(host), type: types.A, class: classes.IN }]
  return encodeMessage({ id: 1, flags: 0, questions, answers: [], authorities: [], additionals: [] })
}

function judge(packet: Uint8Array): string {
  const { answers, flags } = decodeMessage(packet)
  return answers.some(({ type }) => type === types.A) ? 'right' : `rcode ${flags & 15}`
}

function page(isSecure: boolean, path: string) {
  return async ({ address, host, httpPort }: Target, signal: AbortSignal): Promise<string> => {
    const transport = isSecure
      ? ({ scheme: 'https', rejectUnauthorized: false } as const)
      : { port: httpPort }
    const response = await loadPage({ address, host, path, signal, ...transport })
    const isRedirect = !isSecure && response.headers.location?.startsWith(`https://${host}`)
    return `${response.body}` === 'hello' || isRedirect ? 'right' : `status ${response.status}`
  }
}

const kinds: Record<string, (target: Target, signal: AbortSignal) => Promise<string>> = {
  async 'DNS over UDP'({ address, host }, signal) {
    const socket = createSocket('udp4')
    socket.connect(53, address, () => socket.send(queryFor(host)))
    return judge((await once(socket, 'message', { signal }).finally(() => socket.close()))[0])
  },
  async 'DNS over TCP'({ address, host }, signal) {
    const socket = connect(53, address)
    socket.write(frame(queryFor(host)))
    return judge((await once(socket, 'data', { signal }).finally(() => socket.destroy()))[0].subarray(2))
  },
  HTTP: page(false, '/'),
  HTTPS: page(true, '/'),
  function: page(true, '/hello'),
}

function read(kind: string, target: Target): Promise<string> {
  return kinds[kind]!(target, AbortSignal.timeout(patienceMs)).catch((error: NodeJS.ErrnoException) =>
    error.name === 'AbortError' ? 'lost' : (error.code ?? error.message),
  )
}

export function readAll(target: Target): Promise<string[]> {
  return Promise.all(Object.keys(kinds).map(kind => read(kind, target)))
}

/** Reads until `action` has ended, and waits for all answers. */
export async function readDuring(target: Target, action: () => Promise<unknown>): Promise<Count[]> {
  const counts = Object.keys(kinds).map((kind): Count => ({ kind, outcomes: {}, longestMs: 0 }))
  const note = async (count: Count): Promise<void> => {
    const beganAt = performance.now()
    const outcome = await read(count.kind, target)
    count.outcomes[outcome] = (count.outcomes[outcome] ?? 0) + 1
    count.longestMs = Math.max(count.longestMs, Math.round(performance.now() - beganAt))
  }
  const reads: Promise<void>[] = []
  const ended = action().then(() => true)
  do reads.push(...counts.map(note))
  while (!(await Promise.race([ended, setTimeout(intervalMs, false)])))
  await Promise.all(reads)
  return counts
}
