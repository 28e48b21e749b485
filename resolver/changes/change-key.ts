// Keys that sign changes. One secret serves both protocols: it is the TSIG secret for RFC 2136 and transfers, and the
// Ed25519 key follows from it. So a bridge or an edge that checks a TSIG can sign the change in the name of that key.

import { hkdfSync, sign, verify } from 'node:crypto'
import { toHex } from '../../base/bytes.ts'
import { privateKeyFrom, publicBytesOf, publicKeyFrom } from '../../base/ed25519.ts'
import { Fault } from '../../base/fault.ts'
import { isSupported } from '../dnssec/algorithms.ts'
import { type KeyPair, type PublicKey, type SigningKey, signingKey } from '../dnssec/dnskey.ts'
import { type TsigKey, tsigAlgorithms } from '../transfer/tsig.ts'
import { foldCase, type Name, parseName } from '../wire/name.ts'
import type { Grant } from './change.ts'

/** Signs changes, as the owner or as a key. */
export interface Author {
  /** `owner`, or the id of a key. */
  readonly by: string
  readonly certificate?: string | undefined
  /** Where a key signs: at an edge, or in a client. */
  readonly via?: string | undefined
  sign(text: string): Promise<string>
}

export const viaClient = 'client'

export function keyAuthor(secret: Uint8Array, certificate?: string, via = viaClient): Author {
  const seed = Buffer.from(hkdfSync('sha256', secret, '', 'inxt key for changes of DNS records', 32))
  const key = privateKeyFrom(seed)
  return {
    by: toHex(publicBytesOf(key)),
    certificate,
    via,
    sign: async text => sign(null, Buffer.from(text), key).toString('hex'),
  }
}

export function isSignedByKey(id: string, text: string, signature: string): boolean {
  try {
    const key = publicKeyFrom(Buffer.from(id, 'hex'))
    return verify(null, Buffer.from(text), key, Buffer.from(signature, 'hex'))
  } catch {
    return false // the id is not a key
  }
}

export const keyAlgorithm = 'hmac-sha256'

/** Returns the statement of BIND's configuration for a TSIG key. */
export function keyStatement(name: string, secret: Uint8Array, algorithm = keyAlgorithm): string {
  const base64 = Buffer.from(secret).toString('base64')
  return `key "${name}" {\n\talgorithm ${algorithm};\n\tsecret "${base64}";\n};\n`
}

export type TsigIdentity = NonNullable<Grant['tsig']>

export function tsigIdentityOf({ name, tsig }: Pick<Grant, 'name' | 'tsig'>, domain: string): TsigIdentity {
  return tsig ?? { name: `${name}.${domain}`, algorithm: keyAlgorithm }
}

/** Fault name/invalid, also if the name of the key does not fit below the domain. */
export function tsigKeyOf(identity: TsigIdentity, secret: Uint8Array): TsigKey {
  const algorithm = parseName(identity.algorithm)
  if (!tsigAlgorithms.has(algorithm))
    throw new Fault('name/invalid', `${identity.algorithm} is not a TSIG algorithm`)
  return { name: foldCase(parseName(identity.name)), algorithm, secret }
}

/** Returns the data of the DNSKEY record. It is also the id of the secret of a zone-signing key. */
export function dnskeyText({ flags, algorithm, bytes }: PublicKey): string {
  return `${flags} 3 ${algorithm} ${Buffer.from(bytes).toString('base64')}`
}

/** Returns undefined unless `secret` is the private part of the DNSKEY record `id`. */
export function keyOfSecret(id: string, apex: Name, secret: Uint8Array): (SigningKey & KeyPair) | undefined {
  const algorithm = Number(id.split(' ')[2])
  try {
    const key = isSupported(algorithm)
      ? signingKey(apex, id.startsWith('257 '), algorithm, secret)
      : undefined
    return key && dnskeyText(key) === id ? key : undefined
  } catch {
    return undefined // OpenSSL has errors of its own, such as for a scalar of zero
  }
}
