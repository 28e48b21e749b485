// Sends the requests or responses of one turn of the event loop to another thread together.
//
// Each call of `postMessage` wakes the other thread. A batch is one JSON text, with the bodies beside it. Other
// messages may contain values that JSON cannot, so they go by themselves, in order.

import { nothingDerived } from '../../semantics/message.ts'
import type { FromThread, Post, ToThread } from './messages.ts'

type Message = FromThread | ToThread

export interface Batch {
  readonly kind: 'batch'
  readonly json: string
  /** Has one element for each response. */
  readonly bodies: readonly (Uint8Array | undefined)[]
}

/** A full batch is sent at once, so that both threads work at the same time. */
const messagesMax = 32

export function inBatches<M extends Message>(post: Post<M | Batch>): Post<M> {
  let messages: object[] = []
  let bodies: (Uint8Array | undefined)[] = []
  let buffers: ArrayBuffer[] = []
  const flush = (): void => {
    if (messages.length === 0) return
    post({ kind: 'batch', json: JSON.stringify(messages), bodies }, buffers)
    ;[messages, bodies, buffers] = [[], [], []]
  }
  return (message, transfer = []) => {
    if (message.kind === 'response') {
      const { id, response } = message
      const representation = response.representation && { ...response.representation, derived: 0 }
      messages.push({ kind: 'response', id, response: { ...response, representation, bytes: 0 } })
      bodies.push(response.bytes)
      buffers.push(...transfer)
    } else if (message.kind === 'request' || message.kind === 'counts') messages.push(message)
    else {
      flush()
      return post(message, transfer)
    }
    if (messages.length === 1) setImmediate(flush)
    else if (messages.length === messagesMax) flush()
  }
}

export function fromBatches<M extends Message>(receive: (message: M) => void): (sent: M | Batch) => void {
  return sent => {
    if (sent.kind !== 'batch') return receive(sent)
    let responses = 0
    for (const message of JSON.parse(sent.json)) {
      const { response } = message
      if (response !== undefined) response.bytes = sent.bodies[responses++]
      if (response?.representation !== undefined) response.representation.derived = nothingDerived()
      receive(message)
    }
  }
}
