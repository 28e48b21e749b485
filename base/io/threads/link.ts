// Typed calls and messages between two threads.
//
// Each `postMessage` wakes the other thread, so the messages of one turn of the event loop travel together, in order.
// They are cloned at the end of that turn, and must not change until then. A clone of a typed array copies its whole
// buffer, unless that is shared or transferred.

import type { Transferable } from 'node:worker_threads'
import { assert, Fault } from '../../fault.ts'
import { TransientMap } from '../../transient-map.ts'
import { receivedError, type SentError, sentError } from './sent-error.ts'

/** A name that also carries the types of its messages. */
export type Topic<Question, Answer = void> = string & { readonly types?: (question: Question) => Answer }

export function topic<Question, Answer = void>(name: string): Topic<Question, Answer> {
  return name
}

/** A Worker or a MessagePort. */
export interface Port {
  postMessage(value: unknown, transfer: readonly Transferable[]): void
  on(event: 'message', listener: (batch: readonly Message[]) => void): unknown
  once(event: 'exit' | 'close', listener: () => void): unknown
}

export class IncomingCall {
  readonly link: Link
  /** Buffers that move with the answer instead of being copied. The handler adds them. */
  readonly transfer: Transferable[] = []
  readonly controller = new AbortController()

  constructor(link: Link) {
    this.link = link
  }

  /** Aborts when the caller gives up or its thread ends. Node.js creates it on first use. */
  get signal(): AbortSignal {
    return this.controller.signal
  }
}

export type TopicHandler<Question, Answer> = (
  question: Question,
  call: IncomingCall,
) => Answer | Promise<Answer>

interface CallOptions {
  readonly signal?: AbortSignal | undefined
  readonly transfer?: readonly Transferable[]
}

/** Id 0 means that no answer is expected. */
type Asked = readonly [kind: 'ask', id: number, topic: string, question: unknown]
type Message =
  | Asked
  | readonly [kind: 'answer', id: number, answer: unknown]
  | readonly [kind: 'fail' | 'abort', id: number, error: SentError]

/** A full batch is sent immediately, so that both threads work in parallel. */
const batchMax = 32

export class Link {
  readonly #port: Port
  readonly #handlers = new Map<string, TopicHandler<never, unknown>>()
  /** Messages that arrived while this thread was still starting, by topic. */
  readonly #early = new Map<string, Asked[]>()
  readonly #outgoing = new TransientMap<number, PromiseWithResolvers<unknown>>()
  readonly #incoming = new TransientMap<number, IncomingCall>()
  readonly #closeActions: (() => void)[] = []
  #batch: Message[] = []
  #transfer: Transferable[] = []
  #calls = 0
  #closedBy: Fault | undefined

  constructor(port: Port) {
    this.#port = port
    port.on('message', batch => {
      for (const message of batch) this.#receive(message)
    })
    port.once('exit', () => this.#close())
    port.once('close', () => this.#close())
  }

  get isClosed(): boolean {
    return this.#closedBy !== undefined
  }

  /** An error of the handler rejects a `call`. After a `send`, it is an uncaught exception. */
  handle<Question, Answer>(
    name: Topic<Question, Answer>,
    handler: NoInfer<TopicHandler<Question, Answer>>,
  ): void {
    assert(!this.#handlers.has(name), `${name} has one handler`)
    this.#handlers.set(name, handler)
    for (const message of this.#early.get(name) ?? []) this.#dispatch(message)
    this.#early.delete(name)
  }

  send<Question>(
    name: Topic<Question, unknown>,
    question: NoInfer<Question>,
    transfer?: readonly Transferable[],
  ): void {
    this.#post(['ask', 0, name, question], transfer)
  }

  /** Rejects with the handler's error, with the signal's reason, or with Fault net/unreachable if the thread ends. */
  async call<Question, Answer>(
    name: Topic<Question, Answer>,
    question: NoInfer<Question>,
    { signal, transfer }: CallOptions = {},
  ): Promise<Answer> {
    if (this.#closedBy !== undefined) throw this.#closedBy
    signal?.throwIfAborted()
    const id = ++this.#calls
    const pending = Promise.withResolvers<unknown>()
    const abort = (): void => {
      pending.reject(signal!.reason)
      this.#post(['abort', id, sentError(signal!.reason)])
    }
    this.#outgoing.set(id, pending)
    signal?.addEventListener('abort', abort)
    try {
      this.#post(['ask', id, name, question], transfer)
      return (await pending.promise) as Answer
    } finally {
      this.#outgoing.delete(id)
      signal?.removeEventListener('abort', abort)
    }
  }

  onClose(action: () => void): void {
    if (this.isClosed) action()
    else this.#closeActions.push(action)
  }

  /** Sends the waiting messages now, for example before long work. */
  readonly flush = (): void => {
    const batch = this.#batch
    const transfer = this.#transfer
    if (batch.length === 0) return
    this.#batch = []
    this.#transfer = []
    try {
      this.#port.postMessage(batch, transfer)
    } catch {
      for (const message of batch) this.#postAlone(message)
    }
  }

  /** A value that cannot be cloned fails only its own call. After a `send`, it is an uncaught exception. */
  #postAlone(message: Message): void {
    const [kind, id] = message
    try {
      this.#port.postMessage([message], [])
    } catch (error) {
      if (id === 0) void Promise.reject(error)
      else if (kind === 'ask') this.#outgoing.get(id)?.reject(error)
      else this.#port.postMessage([['fail', id, sentError(error)]], [])
    }
  }

  #post(message: Message, transfer?: readonly Transferable[]): void {
    if (this.isClosed) return
    if (transfer !== undefined) this.#transfer.push(...transfer)
    const length = this.#batch.push(message)
    if (length === 1) setImmediate(this.flush)
    else if (length === batchMax) this.flush()
  }

  #receive(message: Message): void {
    const id = message[1]
    if (message[0] === 'ask') {
      if (id !== 0) this.#incoming.set(id, new IncomingCall(this))
      this.#dispatch(message)
    } else if (message[0] === 'answer') this.#outgoing.get(id)?.resolve(message[2])
    else if (message[0] === 'fail') this.#outgoing.get(id)?.reject(receivedError(message[2]))
    else this.#incoming.get(id)?.controller.abort(receivedError(message[2]))
  }

  #dispatch(message: Asked): void {
    const [, id, name, question] = message
    const handler = this.#handlers.get(name)
    if (handler === undefined) {
      this.#early.getOrInsert(name, []).push(message)
    } else if (id === 0) void handler(question as never, new IncomingCall(this))
    else void this.#answer(id, handler, question)
  }

  async #answer(id: number, handler: TopicHandler<never, unknown>, question: unknown): Promise<void> {
    const call = this.#incoming.get(id)!
    try {
      const result = handler(question as never, call)
      // Without `await`, no later message can overtake a synchronous answer and be undone by it.
      this.#post(['answer', id, result instanceof Promise ? await result : result], call.transfer)
    } catch (error) {
      this.#post(['fail', id, sentError(error)])
    } finally {
      this.#incoming.delete(id)
    }
  }

  #close(): void {
    if (this.isClosed) return
    const reason = new Fault('net/unreachable', 'a server thread has exited')
    this.#closedBy = reason
    for (const { reject } of this.#outgoing.values()) reject(reason)
    for (const { controller } of this.#incoming.values()) controller.abort(reason)
    for (const action of this.#closeActions.splice(0)) action()
  }
}
