// Switches a client's connection from HTTP/1.1 to another protocol (RFC 9110 §7.8).

import type { Socket } from 'node:net'
import { reasonIn } from '../api/response.ts'
import { http } from './node-http.ts'
import { expectTickets } from './session-tickets.ts'

export class UpgradeRefused extends Error {
  readonly status: number

  constructor(status: number, body = '') {
    super(reasonIn(body) ?? `the server answers with status ${status}`)
    this.status = status
  }
}

/** `signal` aborts only the attempt. A failure closes `socket`. */
export function upgrade(
  socket: Socket,
  url: string,
  headers: { readonly upgrade: string; readonly authorization?: string },
  signal: AbortSignal,
): Promise<Socket> {
  const { promise, resolve, reject } = Promise.withResolvers<Socket>()
  const fail = (error: Error): void => {
    reject(error)
    socket.destroy()
  }
  const onAbort = (): void => fail(new Error('no response in time'))
  http
    .request(url, {
      headers: { ...headers, connection: 'upgrade' },
      createConnection: () => expectTickets(socket),
    })
    .on('error', fail)
    .on('upgrade', (_, __, head) => {
      if (head.length > 0) socket.unshift(head)
      resolve(socket)
    })
    .on('response', response => {
      const refuse = (body?: Buffer): void => fail(new UpgradeRefused(response.statusCode!, body?.toString()))
      // A refusal is short, and arrives in one piece.
      response.once('data', refuse).once('close', refuse).on('error', fail)
    })
    .end()
  if (signal.aborted) onAbort()
  signal.addEventListener('abort', onAbort)
  return promise.finally(() => signal.removeEventListener('abort', onAbort))
}
