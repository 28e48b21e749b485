// The add-on of native/redis.cc, which answers GETs of values in memory. Without it, or with `INXT_NATIVE=off`, they
// take more CPU time.

import { wantedAddOn } from '../../../base/io/environment-variables.ts'
import { loadAddOn } from '../../../base/io/native-addon.ts'

declare const server: unique symbol
export type NativeServer = { readonly [server]: true }

export interface NativeRedis {
  /**
   * `onEvent` gets commands in `input` (`receivedBytes`), answers in `output` of which only `sentBytes` were sent, or
   * neither when the connection has ended. `answered` counts the commands of each connection.
   */
  open(
    onEvent: (connection: number, receivedBytes: number, sentBytes: number, outputBytes: number) => void,
    input: Uint8Array,
    output: Uint8Array,
    answered: Uint32Array,
  ): NativeServer
  /** Returns whether the add-on receives the commands on this socket from now on. */
  watch(server: NativeServer, connection: number, descriptor: number, site: number): boolean
  /** How long commands of the connection may be answered before `onEvent` gets the next one. */
  renew(server: NativeServer, connection: number, lifeMs: number): void
  leave(server: NativeServer, connection: number): void
  set(server: NativeServer, site: number, key: string, value: Uint8Array, lifeMs: number): void
  remove(server: NativeServer, site: number, key: string): void
  close(server: NativeServer): void
  /** Returns how many bytes the system took; 0 also after an error. */
  send(descriptor: number, bytes: Uint8Array): number
}

let loaded: NativeRedis | undefined | 'untried' = 'untried'

export function nativeRedis(): NativeRedis | undefined {
  const wanted = wantedAddOn()
  if (loaded === 'untried')
    loaded = loadAddOn<NativeRedis>('redis', wanted?.endsWith('redis.node') ? wanted : undefined)
  return loaded
}
