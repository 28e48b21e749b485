// Keys, certificate requests, TLS-ALPN-01 certificates, and the properties of an issued certificate.
//
// It uses @peculiar/x509 (node-forge does not support elliptic curves). That library is large and needed every few
// weeks, so this file is imported only on demand.

import { dayMs } from '../../base/time-units.ts'
import 'reflect-metadata'
import { createHash, createPrivateKey, webcrypto, X509Certificate } from 'node:crypto'
import * as x509 from '@peculiar/x509'
import { Fault } from '../../base/fault.ts'
import type { Certificate } from '../../base/io/tls-parameters.ts'
import type { Challenge } from './order-certificate.ts'

export const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const
/** id-pe-acmeIdentifier, RFC 8737 §3. */
const acmeIdentifier = '1.3.6.1.5.5.7.1.31'

export interface CertificateRequest {
  /** PKCS #10, DER. */
  readonly csr: Uint8Array
  /** PKCS #8, PEM. */
  readonly key: string
}

/** A new P-256 key and the request for `names`. */
export async function createCsr(names: readonly string[]): Promise<CertificateRequest> {
  const keys = await createKeys()
  const request = await x509.Pkcs10CertificateRequestGenerator.create({
    keys,
    signingAlgorithm: algorithm,
    extensions: [new x509.SubjectAlternativeNameExtension(names.map(value => ({ type: 'dns', value })))],
  })
  return { csr: new Uint8Array(request.rawData), key: await keyPem(keys) }
}

/** The self-signed certificate that answers a TLS-ALPN-01 challenge (RFC 8737 §3). */
export async function challengeCertificate(
  { host, keyAuthorization }: Pick<Challenge, 'host' | 'keyAuthorization'>,
  now: number,
): Promise<Certificate> {
  const keys = await createKeys()
  const digest = createHash('sha256').update(keyAuthorization).digest()
  // DER: an OCTET STRING of 32 bytes.
  const value = Uint8Array.from([0x04, 0x20, ...digest])
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: `CN=${host}`.slice(0, 64),
    keys,
    signingAlgorithm: algorithm,
    notBefore: new Date(now - dayMs),
    notAfter: new Date(now + dayMs),
    extensions: [
      new x509.SubjectAlternativeNameExtension([{ type: 'dns', value: host }]),
      new x509.Extension(acmeIdentifier, true, value),
    ],
  })
  return { chain: certificate.toString('pem'), key: await keyPem(keys) }
}

export interface CertificateInfo {
  readonly notBefore: number
  readonly notAfter: number
  /** ARI identifier (RFC 9773 §4.1); undefined without an authority key identifier. */
  readonly certId: string | undefined
  /** In lower case. */
  readonly names: readonly string[]
}

/** Parses the first certificate of a PEM chain. Throws Fault `certificate/refused` if that is invalid. Times in ms. */
export function parseCertificate(chain: string): CertificateInfo {
  try {
    // The parser of Node.js is many times faster than the library's, and a start reads every certificate.
    const certificate = new X509Certificate(chain)
    const authority = authorityKeyIdIn(certificate.raw)
    const serial = derInteger(certificate.serialNumber).toString('base64url')
    // Node.js escapes the commas within a name.
    const names = certificate.subjectAltName?.split(', ') ?? []
    return {
      notBefore: certificate.validFromDate.getTime(),
      notAfter: certificate.validToDate.getTime(),
      certId: authority && `${authority.toString('base64url')}.${serial}`,
      names: names.filter(name => name.startsWith('DNS:')).map(name => name.slice(4).toLowerCase()),
    }
  } catch (cause) {
    throw new Fault('certificate/refused', 'the authority returned no valid certificate', { cause })
  }
}

/** DER of id-ce-authorityKeyIdentifier, which is never critical, and the tag of its value (RFC 5280 §4.2.1.1). */
const authorityKeyStart = Buffer.from('0603551d2304', 'hex')

/** Finds the one field that Node.js does not expose: OCTET STRING { SEQUENCE { [0] keyIdentifier, … } }. */
function authorityKeyIdIn(der: Buffer): Buffer | undefined {
  const start = der.indexOf(authorityKeyStart)
  if (start < 0) return undefined
  const afterLength = (at: number): number => at + 1 + (der[at]! > 0x80 ? der[at]! - 0x80 : 0)
  const sequence = afterLength(start + authorityKeyStart.length)
  const field = afterLength(sequence + 1)
  return der[field] === 0x80 ? der.subarray(field + 2, field + 2 + der[field + 1]!) : undefined
}

/** The content octets of a positive INTEGER: 00 precedes a first octet above 7f (RFC 9773 §4.1). */
export function derInteger(hex: string): Buffer {
  const digits = hex.length % 2 === 0 ? hex : `0${hex}`
  return Buffer.from(/^[89a-f]/i.test(digits) ? `00${digits}` : digits, 'hex')
}

/** Whether `key` (PEM) belongs to the first certificate of the chain. */
export function keyMatches(chain: string, key: string): boolean {
  return new X509Certificate(chain).checkPrivateKey(createPrivateKey(key))
}

/** P-256, PKCS #8 in PEM. */
export async function createKey(): Promise<string> {
  return keyPem(await createKeys())
}

export function createKeys(): Promise<webcrypto.CryptoKeyPair> {
  return webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify'])
}

export async function keyPem({ privateKey }: webcrypto.CryptoKeyPair): Promise<string> {
  return x509.PemConverter.encode(await webcrypto.subtle.exportKey('pkcs8', privateKey), 'PRIVATE KEY')
}
