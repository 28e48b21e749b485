// How one service hands a connection to the service of stores.

import type { Socket } from 'node:net'

/** Serves a Redis client. With `site`, the client uses that site's store without a password. */
export type AcceptClient = (socket: Socket, site: string | undefined) => void
