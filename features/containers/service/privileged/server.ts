// Answers the calls of an edge at the socket of the hosting runtime.

import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { createServer, type Socket } from 'node:net'
import { PassThrough } from 'node:stream'
import * as v from 'valibot'
import { Fault, isFault } from '../../../../base/fault.ts'
import { isDiskFull } from '../../../../base/io/file.ts'
import type { Log } from '../../../../base/io/log.ts'
import { parse, parseJson } from '../../../../base/schema.ts'
import { write } from '../io/write-stream.ts'
import type { Call, Handler } from './operation.ts'
import { brokenOff, kinds, receiveFrames, sendFrames, sendJson } from './wire.ts'

export interface RuntimeServer {
  /** Refuses new calls, aborts the signals of running ones, and waits for them. */
  close(): Promise<void>
}

/** A Fault of `find` is the answer of the call. */
type FindHandler = (name: string) => Promise<Handler | undefined>

const connectionsMax = 4096
const envelope = v.object({
  operation: v.pipe(v.string(), v.maxLength(100)),
  request: v.optional(v.unknown()),
})

/** The folder of the socket decides who may call. */
export async function serveOperations(path: string, find: FindHandler, log: Log): Promise<RuntimeServer> {
  const calls = new Map<AbortController, Promise<void>>()
  const server = createServer(socket => {
    const gone = new AbortController()
    socket.on('error', () => {}).on('close', () => gone.abort(brokenOff()))
    const ended = answer(socket, find, gone.signal, log).finally(() => calls.delete(gone))
    calls.set(gone, ended)
  })
  server.maxConnections = connectionsMax
  await rm(path, { force: true })
  await once(server.listen({ path, readableAll: true, writableAll: true }), 'listening')
  return {
    async close() {
      server.close()
      for (const gone of calls.keys()) gone.abort(brokenOff())
      await Promise.all(calls.values())
    },
  }
}

async function answer(socket: Socket, find: FindHandler, signal: AbortSignal, log: Log): Promise<void> {
  const frames = receiveFrames(socket)
  const input = new PassThrough().on('error', () => {})
  signal.addEventListener('abort', () => input.writableEnded || input.destroy(signal.reason))
  let reply: unknown
  try {
    const [kind, bytes] = (await frames.next()).value ?? []
    if (kind !== kinds.json) throw new Fault('bytes/malformed', 'the call has no request')
    const { operation: name, request } = parseJson(envelope, `${bytes}`, 'bytes/malformed', 'the call')
    void passInput(frames, input).catch(() => socket.destroy())
    const handler = await find(name)
    if (handler === undefined)
      throw new Fault('app/failed', `the hosting runtime has no operation ${name}`, {
        hint: 'It runs a different version than the edge. Run `sudo systemctl restart inxt-hosting`.',
      })
    const { operation, run } = handler
    const checked = parse(operation.request, request, 'bytes/malformed', `the request of ${name}`)
    const call: Call = { input, signal, send: (part, to = 'output') => sendFrames(socket, kinds[to], part) }
    const result = await run(checked as never, call)
    reply = operation.response === undefined ? {} : { result }
  } catch (error) {
    if (!isFault(error) && !signal.aborted) log.error({ err: error }, 'an operation failed')
    const what = isDiskFull(error)
      ? 'the disk of the machine has no space left'
      : 'the hosting runtime had an error, and has logged it'
    const fault = isFault(error) ? error : new Fault('app/failed', what)
    reply = { fault: { code: fault.code, what: fault.message, meaning: fault.meaning, hint: fault.hint } }
  }
  // An aborted operation may return early, which must not count as success.
  if (signal.aborted) return void socket.destroy()
  // The caller closes the connection. Closing it here would fail its writes before it has read the answer.
  input.destroy()
  await sendJson(socket, reply).catch(() => {})
}

/** Drops the input that an operation has left unread. */
async function passInput(frames: AsyncIterable<[number, Buffer]>, input: PassThrough): Promise<void> {
  for await (const [kind, bytes] of frames) {
    if (input.destroyed || input.writableEnded) continue
    if (kind === kinds.input) await write(input, bytes).catch(() => {})
    else if (kind === kinds.inputEnd) input.end()
    else throw new Fault('bytes/malformed', 'the call has a frame of an unknown kind')
  }
}
