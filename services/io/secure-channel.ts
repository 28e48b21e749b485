// An encrypted connection to an edge through its HTTP port. Machines behind routers use it for their tunnels. Edges
// use overlay/io/peer-channel.ts with each other.
//
// The connection begins as an HTTP request with `Upgrade`. Its Authorization field contains a fresh key, encrypted for
// the asked edge and signed by the asking one. TLS with that key (RFC 4279) follows, so no certificate is needed.

import { randomBytes } from 'node:crypto'
import { concatBytes, utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { isJustSigned } from '../../base/signed-texts.ts'

export interface ChannelKeys {
  readonly self: string
  readonly sign: (bytes: Uint8Array) => Uint8Array
  /** Whether the signature is that of `edge`, which is alive. */
  readonly verify: (edge: string, bytes: Uint8Array, signature: Uint8Array) => boolean
  readonly seal: (to: string, text: Uint8Array, purpose: string) => Uint8Array
  readonly open: (box: Uint8Array, purpose: string) => Uint8Array
  readonly now: () => number
}

const purpose = 'application'
const keyBytes = 32

export function requestChannel(
  { self, sign, seal, now }: Pick<ChannelKeys, 'self' | 'sign' | 'seal' | 'now'>,
  to: string,
  application: string,
): { readonly authorization: string; readonly key: Uint8Array } {
  const key = randomBytes(keyBytes)
  const at = Math.round(now())
  const box = seal(to, key, purpose)
  const parts = [box, sign(signedBytes(self, to, application, at, box))]
  const texts = parts.map(part => Buffer.from(part).toString('base64url'))
  return { authorization: [self, at, ...texts].join('~'), key }
}

/** Returns the key, and the edge that asks. Faults access/denied, bytes/malformed. */
export function acceptChannel(
  { self, verify, open, now }: Pick<ChannelKeys, 'self' | 'verify' | 'open' | 'now'>,
  authorization: string,
  application: string,
): { readonly key: Uint8Array; readonly from: string } {
  const [from = '', time, sealed = '', signature = ''] = authorization.split('~')
  const at = Number(time)
  const box = Buffer.from(sealed, 'base64url')
  const signed = signedBytes(from, self, application, at, box)
  if (
    !isJustSigned('request of a peer over HTTP', at, now()) ||
    !verify(from, signed, Buffer.from(signature, 'base64url'))
  )
    throw new Fault('access/denied', 'the request has no valid signature of an edge')
  return { key: open(box, purpose), from }
}

function signedBytes(from: string, to: string, application: string, at: number, box: Uint8Array): Uint8Array {
  return concatBytes([utf8(`inxt application\n${from}\n${to}\n${application}\n${at}\n`), box])
}
