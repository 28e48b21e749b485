// What a DNS server needs for each of its transports.

import type { ListenAddress } from '../../base/io/listen.ts'
import type { Log } from '../../base/io/log.ts'
import type { Meter } from '../../base/meter.ts'
import type { Respond } from '../authoritative/responder.ts'
import type { NativeTable } from './native-udp.ts'

/** `Respond` for a server that may have to query others first. */
export type RespondLater = (
  ...query: Parameters<Respond>
) => Uint8Array | undefined | Promise<Uint8Array | undefined>

export interface ServeOptions extends ListenAddress {
  readonly respond: RespondLater
  /** Threads that receive and send UDP with the add-on; 1, the default, is the thread of the event loop itself. */
  readonly workers?: number
  /** Table from which the add-on answers directly, unless there are several workers. */
  readonly repeated?: { readonly native: NativeTable; reportSent(): void } | undefined
  readonly meter: Meter
  readonly log: Log
}
