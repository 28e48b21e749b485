// Calls the operations of the hosting runtime.

import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { PassThrough, type Readable } from 'node:stream'
import * as v from 'valibot'
import { Fault, type FaultCode, faultCodes } from '../../../../base/fault.ts'
import { type InferInput, parse, parseJson } from '../../../../base/schema.ts'
import { write } from '../io/write-stream.ts'
import type { Operation, OutputName, ResultOf } from './operation.ts'
import { brokenOff, kinds, receiveFrames, sendFrames, sendJson } from './wire.ts'

export interface CallOptions {
  /** If it throws, the call rejects with that error, and the operation sees input that broke off. */
  readonly input?: AsyncIterable<Uint8Array> | Iterable<Uint8Array> | undefined
  /** The next bytes wait for the returned promise. */
  readonly onOutput?: ((bytes: Buffer, from: OutputName) => unknown) | undefined
  readonly signal?: AbortSignal | undefined
}

/**
 * Calls throw the Fault of their operation. Fault net/unreachable means that the runtime is down or has restarted: the
 * operation may or may not have happened, and containers keep running.
 */
export interface Runtime {
  call<O extends Operation>(
    operation: O,
    request: InferInput<O['request']>,
    options?: CallOptions,
  ): Promise<ResultOf<O>>
  /** Returns the output of an operation. The stream ends only after success, and destroying it aborts the call. */
  read<O extends Operation>(
    operation: O,
    request: InferInput<O['request']>,
    options?: Omit<CallOptions, 'onOutput'>,
  ): Readable
}

const code = v.fallback(v.picklist(Object.keys(faultCodes) as FaultCode[]), 'app/failed')
const reply = v.object({
  result: v.optional(v.unknown()),
  fault: v.optional(v.object({ code, what: v.string(), meaning: v.string(), hint: v.string() })),
})

/** Rejects with the error of the system. */
export async function connectToSocket(path: string): Promise<Socket> {
  const socket = connect(path)
  await once(socket, 'connect')
  return socket.on('error', () => {})
}

/** `open` makes the connection for one call. */
export function createRuntimeClient(open: () => Promise<Socket>): Runtime {
  const call: Runtime['call'] = async (operation, request, { input = [], onOutput, signal } = {}) => {
    const socket = await open()
    let failure: unknown
    const fail = (error: unknown): void => {
      failure ??= error
      socket.destroy()
    }
    const onAbort = (): void => fail(signal!.reason)
    signal?.addEventListener('abort', onAbort)
    try {
      signal?.throwIfAborted()
      await sendJson(socket, { operation: operation.name, request })
      void sendInput(socket, input).catch(fail)
      for await (const [kind, bytes] of receiveFrames(socket)) {
        if (kind === kinds.json) return resultOf(operation, `${bytes}`) as never
        await onOutput?.(bytes, kind === kinds.output ? 'output' : 'errorOutput')
      }
      throw failure ?? brokenOff()
    } finally {
      signal?.removeEventListener('abort', onAbort)
      socket.destroy()
    }
  }
  return {
    call,
    read(operation, request, options = {}) {
      const output = new PassThrough()
      const closed = new AbortController()
      output.on('close', () => closed.abort())
      const signal = AbortSignal.any([closed.signal, ...(options.signal ? [options.signal] : [])])
      const onOutput: CallOptions['onOutput'] = (bytes, from) => from === 'output' && write(output, bytes)
      call(operation, request, { ...options, signal, onOutput }).then(
        () => output.end(),
        error => output.destroy(error),
      )
      return output
    },
  }
}

async function sendInput(socket: Socket, input: NonNullable<CallOptions['input']>): Promise<void> {
  for await (const bytes of input) await sendFrames(socket, kinds.input, bytes)
  await sendFrames(socket, kinds.inputEnd, new Uint8Array())
}

function resultOf({ name, response }: Operation, text: string): unknown {
  const subject = `the answer of the hosting runtime to ${name}`
  const { result, fault } = parseJson(reply, text, 'app/failed', subject)
  if (fault !== undefined) throw new Fault(fault.code, fault.what, fault)
  return response && parse(response, result, 'app/failed', subject)
}
