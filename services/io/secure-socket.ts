// Both ends of the connection of secure-channel.ts.

import { once } from 'node:events'
import { type Duplex, duplexPair } from 'node:stream'
import { connect as connectTls, TLSSocket, type TLSSocketOptions } from 'node:tls'
import { Fault } from '../../base/fault.ts'
import { type EdgeEndpoint, upgradeAt } from '../../base/io/edge-client.ts'

export const channelProtocol = 'inxt-app'
/** TLS with a single-use pre-shared key of 32 random bytes. */
const tls = {
  ciphers: 'PSK-AES256-GCM-SHA384:PSK-CHACHA20-POLY1305',
  minVersion: 'TLSv1.2',
  maxVersion: 'TLSv1.2',
} as const

export interface ChannelTarget {
  readonly edge: EdgeEndpoint
  readonly path: string
  readonly authorization: string
  readonly key: Uint8Array
  readonly timeoutMs: number
  readonly ALPNProtocols?: string[]
}

export async function connectChannel(target: ChannelTarget): Promise<TLSSocket> {
  const { edge, path, authorization, timeoutMs, ALPNProtocols } = target
  const socket = await upgradeAt(edge, path, channelProtocol, { authorization }, timeoutMs)
  const pskCallback = () => ({ psk: target.key, identity: channelProtocol })
  const secure = connectTls({
    socket,
    ...tls,
    ALPNProtocols,
    pskCallback,
    checkServerIdentity: () => undefined,
  })
  const onTimeout = () =>
    secure.destroy(new Fault('net/unreachable', `${edge.address}: the handshake timed out`))
  const timer = setTimeout(onTimeout, timeoutMs)
  await once(secure, 'secureConnect').finally(() => clearTimeout(timer))
  return secure
}

/** Accepts a connection. `outside` carries the encrypted bytes, and `secure` their content. Both end together. */
export function acceptConnection(
  key: Uint8Array,
  ALPNProtocols?: string[],
): { readonly outside: Duplex; readonly secure: TLSSocket } {
  const [outside, inside] = duplexPair()
  // The types lack `pskCallback` here.
  const options = { isServer: true, ...tls, ALPNProtocols, pskCallback: () => key } as TLSSocketOptions
  const secure = new TLSSocket(inside, options)
  secure.on('error', () => outside.destroy()).on('close', () => outside.destroy())
  outside.on('error', () => {}).on('close', () => secure.destroy())
  return { outside, secure }
}
