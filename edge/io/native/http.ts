// The add-on of native/http.cc, which has the plain connections of HTTP/1. Without it, or with `INXT_NATIVE=off`, they
// are streams of Node.js, and take more memory and CPU time.

import { loadAddOn } from '../../../base/io/native-addon.ts'

declare const server: unique symbol
export type NativeServer = { readonly [server]: true }

export interface NativeHttp {
  /**
   * Accepts the connections of a listening socket, which the caller may close then. `onEvents` gets the number of
   * events and of answers in `numbers` (connections.ts); `input` has the bytes of the events, one after the
   * other.
   */
  listen(
    onEvents: (events: number, answers: number) => void,
    input: Uint8Array,
    numbers: Int32Array,
    version: Int32Array,
    descriptor: number,
  ): NativeServer
  stopListening(server: NativeServer): void
  /** Takes over a copy of the socket. Returns its descriptor, or -1. */
  join(server: NativeServer, descriptor: number): number
  /** The caller has the socket from now on. */
  leave(server: NativeServer, descriptor: number): void
  /** Nothing more is sent to the client. */
  end(server: NativeServer, descriptor: number): void
  closeSocket(server: NativeServer, descriptor: number): void
  /** How many requests may have a ready response before `onEvents` gets the next one. */
  allow(server: NativeServer, descriptor: number, requests: number): void
  /** The number of such answers since the last call or event. */
  takeAnswers(server: NativeServer): number
  /** The place of the response to `request`, or -1. */
  find(server: NativeServer, request: Uint8Array): number
  /**
   * Returns the place, or -1 if all are in use. `response` must not change. It is sent after `renew`, for a time in ms
   * and while `version` has this value.
   */
  set(server: NativeServer, request: Uint8Array, response: Uint8Array): number
  renew(server: NativeServer, place: number, lifeMs: number, version: number): void
  /** Closes all its sockets. */
  close(server: NativeServer): void
}

let loaded: NativeHttp | undefined | 'untried' = 'untried'

export function nativeHttp(): NativeHttp | undefined {
  if (loaded === 'untried') loaded = loadAddOn<NativeHttp>('http')
  return loaded
}
