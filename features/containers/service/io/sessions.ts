// Sessions of owners on this machine: commands with standard input, and the export and import of volumes.
//
// A signed request gives a ticket, with which the same key opens one stream (session-frames.ts).

import { randomUUID } from 'node:crypto'
import { type Duplex, PassThrough, type Readable } from 'node:stream'
import { LRUCache } from 'lru-cache'
import { utf8 } from '../../../../base/bytes.ts'
import { Fault, isFault } from '../../../../base/fault.ts'
import { encodeFrame, readFrames } from '../../../../base/typed-frames.ts'
import type { Routes } from '../../../../edge/dependencies.ts'
import { acceptTunnel } from '../../../../edge/io/accept-tunnel.ts'
import { type Permit, requireValid, serve } from '../../../../edge/serve-route.ts'
import type { Host } from '../../../../services/host.ts'
import { closeWithoutRight } from '../../../../services/io/close-without-right.ts'
import { hostingApi, type SessionRequest } from '../../api.ts'
import { kinds } from '../session-frames.ts'
import { write } from './write-stream.ts'

export interface Session {
  /** Emits an error if the session breaks before the owner has sent everything. */
  readonly input: Readable
  /** Aborts when the owner disconnects. */
  readonly signal: AbortSignal
  /** Resolves when all of `source` is sent. */
  send(kind: 'output' | 'errorOutput', source: AsyncIterable<Uint8Array>): Promise<void>
}

/** Checks a request, and returns what carries it out and gives the exit code. Faults: app/failed, input/invalid. */
export type PrepareSession = (
  name: string,
  task: SessionRequest['task'],
) => (session: Session) => Promise<number>

interface Ticket extends Permit {
  readonly run: ReturnType<PrepareSession>
}

const ticketsMax = 1000
const ticketMs = 60_000

export function sessionRoutes({ peers, publishers, clock, log }: Host, prepare: PrepareSession): Routes {
  const tickets = new LRUCache<string, Ticket>({ max: ticketsMax, ttl: ticketMs })
  const redeem = (peer: string | undefined, ticket: string): ((stream: Duplex) => void) => {
    const found = peer === undefined ? undefined : tickets.get(`${peer} ${ticket}`)
    if (found === undefined) throw new Fault('access/denied', 'the ticket is unknown, or was already used')
    tickets.delete(`${peer} ${ticket}`)
    requireValid(found)
    return stream => {
      closeWithoutRight(clock, found.isValid, stream)
      void runSession(stream, found.run).catch(err => {
        if (!stream.destroyed) log.error({ err }, 'a session of an application failed because of a bug')
        stream.destroy()
      })
    }
  }
  const streams = serve(hostingApi.sessionStream, ({ peer, params }) =>
    acceptTunnel(redeem(peer, params.ticket)),
  )
  const requests = serve(
    hostingApi.session,
    publishers,
    async ({ params, body, caller: { grant, isValid, record } }) => {
      if (grant.holder === undefined || body.machine !== peers.self)
        throw new Fault('access/denied', 'the grant must name its holder, and the request this machine')
      const ticket = randomUUID()
      tickets.set(`${grant.holder.key} ${ticket}`, { isValid, run: prepare(params.name, body.task) })
      await record('command', `${describeTask(body.task)} ${params.name}`)
      return { ticket }
    },
  )
  return { ...requests, ...streams }
}

/** Leaves out the arguments of a command, which may contain a password. */
function describeTask(task: SessionRequest['task']): string {
  if (task.kind !== 'command') return `started an ${task.kind} of the volume ${task.volume} of`
  return task.hasTerminal ? 'opened a shell in' : 'started a command in'
}

async function runSession(stream: Duplex, run: ReturnType<PrepareSession>): Promise<void> {
  const gone = new AbortController()
  const input = new PassThrough().on('error', () => {})
  const receive = async (): Promise<void> => {
    for await (const [kind, bytes] of readFrames(stream.iterator({ destroyOnReturn: false })))
      if (kind === kinds.inputEnd) input.end()
      else if (input.writable) await write(input, bytes).catch(() => {})
  }
  void receive()
    .catch(() => {})
    .finally(() => {
      if (!input.writableEnded) input.destroy(new Fault('net/unreachable', 'the session was interrupted'))
      gone.abort()
    })
  const send: Session['send'] = async (kind, source) => {
    for await (const bytes of source) await write(stream, encodeFrame(kinds[kind], bytes))
  }
  const code = await run({ input, signal: gone.signal, send }).catch(async error => {
    if (!isFault(error)) throw error
    await write(stream, encodeFrame(kinds.errorOutput, utf8(`${error.message}\n`)))
    return 1
  })
  input.destroy()
  stream.end(encodeFrame(kinds.exit, Uint8Array.of(code)))
}
