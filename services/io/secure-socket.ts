// Both ends of the connection of secure-channel.ts.

import { type Duplex, duplexPair } from 'node:stream'
import { connect as connectTls, TLSSocket, type TLSSocketOptions } from 'node:tls'
import { reasonIn } from '../../base/api/response.ts'
import { http } from '../../base/io/node-http.ts'

export const channelProtocol = 'inxt-app'
/** These ciphers use a pre-shared key, which has 32 random bytes and is used once. */
const tls = {
  ciphers: 'PSK-AES256-GCM-SHA384:PSK-CHACHA20-POLY1305',
  minVersion: 'TLSv1.2',
  maxVersion: 'TLSv1.2',
} as const

export interface ChannelTarget {
  readonly host: string
  readonly port: number
  readonly path: string
  readonly authorization: string
  readonly key: Uint8Array
  readonly timeoutMs: number
}

export async function connectChannel(target: ChannelTarget): Promise<TLSSocket> {
  const socket = await upgrade(target)
  return new Promise((resolve, reject) => {
    const pskCallback = () => ({ psk: target.key, identity: channelProtocol })
    const secure = connectTls({ socket, ...tls, pskCallback, checkServerIdentity: () => undefined })
    secure.once('secureConnect', () => resolve(secure.off('error', reject)))
    secure.once('error', reject)
  })
}

function upgrade({ host, port, path, authorization, timeoutMs }: ChannelTarget): Promise<Duplex> {
  const headers = { connection: 'upgrade', upgrade: channelProtocol, authorization }
  const request = http.request({ host, port, path, headers, timeout: timeoutMs, agent: false })
  return new Promise((resolve, reject) => {
    request.once('upgrade', (_, socket, head) => {
      socket.setTimeout(0)
      if (head.length > 0) socket.unshift(head)
      resolve(socket)
    })
    request.once('response', response => {
      const refuse = (body = ''): void =>
        reject(new Error(reasonIn(body) ?? `the machine answers with status ${response.statusCode}`))
      // A refusal is short, and arrives in one piece.
      response.once('data', chunk => {
        refuse(`${chunk}`)
        request.destroy()
      })
      response.once('close', refuse).on('error', () => {})
    })
    request.once('timeout', () => request.destroy(new Error('the machine does not answer')))
    request.once('error', reject)
    request.end()
  })
}

/** Accepts a connection. `outside` carries the encrypted bytes, and `secure` their content. Both end together. */
export function acceptConnection(key: Uint8Array): { readonly outside: Duplex; readonly secure: TLSSocket } {
  const [outside, inside] = duplexPair()
  // The types lack `pskCallback` here.
  const options = { isServer: true, ...tls, pskCallback: () => key } as TLSSocketOptions
  const secure = new TLSSocket(inside, options)
  secure.on('error', () => outside.destroy()).on('close', () => outside.destroy())
  outside.on('error', () => {}).on('close', () => secure.destroy())
  return { outside, secure }
}
