// Key files in the format of BIND's `dnssec-keygen`, so that a zone can move to another signer and back.
//
// The private key may be encrypted with a passphrase: scrypt slows down guessing, AES-256-GCM detects a wrong
// passphrase. Only this program reads an encrypted key; other signers reject the file because it has no PrivateKey
// field.

import { createCipheriv, createDecipheriv, createPrivateKey, scryptSync, type webcrypto } from 'node:crypto'
import { concatBytes, utf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { types } from '../wire/codes.ts'
import { type Name, nameText } from '../wire/name.ts'
import { recordText } from '../wire/presentation.ts'
import {
  type Algorithm,
  algorithmText,
  isRsa,
  isSupported,
  parsePrivateKey,
  privateKeyBytes,
} from './algorithms.ts'
import { dataOf } from './canonical-form.ts'
import { dnskeyBytes, type PublicKey, readDnskey } from './dnskey.ts'

/** One encryption needs a random salt of 32 octets and a nonce of 12. */
export interface SealRandomness {
  readonly salt: Uint8Array
  readonly nonce: Uint8Array
}

/** scrypt with N = 2^cost, r = 8, p = 1. A cost of 17 takes 128 MiB and about half a second. */
const defaultCost = 17
const costMax = 20
const tagBytes = 16
/** An encrypted RSA key of 4096 bits takes 3.3 kB. */
export const privateFileBytesMax = 8192
const sealWord = 'scrypt-aes256gcm'

/** `Kexample.com.+013+12345`; characters that are unsafe in a file name are written as `%XX`. */
export function keyFileName(zone: Name, algorithm: Algorithm, tag: number): string {
  const number = (value: number, digits: number): string => String(value).padStart(digits, '0')
  return `K${fileNameOf(zone)}+${number(algorithm, 3)}+${number(tag, 5)}`
}

/** The zone's name in a form that is safe as part of a file name. */
export function fileNameOf(zone: Name): string {
  return nameText(zone).replace(
    /[^a-z0-9._-]/g,
    octet => `%${octet.charCodeAt(0).toString(16).padStart(2, '0')}`,
  )
}

/** Returns the `.key` file: a comment and the DNSKEY record. */
export function publicFile(key: PublicKey, role: string, ttlS: number): string {
  const record = {
    name: key.zone,
    type: types.DNSKEY,
    class: 1,
    ttlS,
    data: dataOf(types.DNSKEY, dnskeyBytes(key)),
  }
  return `; ${role}, key tag ${key.tag}, of ${nameText(key.zone)}\n${recordText(record)}\n`
}

/** Reads the DNSKEY record of a `.key` file. Throws Fault `config/invalid`. */
export function parsePublicFile(text: string, zone: Name, file: string): PublicKey {
  // ldns-keygen writes a comment behind the record.
  const record = text.slice(0, 4096).replace(/;.*/g, '').replace(/[()]/g, ' ')
  const [, flags, algorithm, base64] =
    /\sDNSKEY\s+(\d+)\s+3\s+(\d+)\s+([A-Za-z0-9+/=\s]+)$/.exec(record) ?? []
  const head = Uint8Array.of(Number(flags) >> 8, Number(flags), 3, Number(algorithm))
  const key = readDnskey(zone, concatBytes([head, Buffer.from(base64 ?? '', 'base64')]))
  if (key === undefined) throw invalidFile(file, 'contains no DNSKEY record of a supported algorithm')
  return key
}

function fileHead(algorithm: Algorithm): string {
  return `Private-key-format: v1.3\nAlgorithm: ${algorithm} (${algorithmText(algorithm)})\n`
}

/** Field names of an RSA key in BIND's files and in a JSON Web Key. */
const rsaFields = {
  Modulus: 'n',
  PublicExponent: 'e',
  PrivateExponent: 'd',
  Prime1: 'p',
  Prime2: 'q',
  Exponent1: 'dp',
  Exponent2: 'dq',
  Coefficient: 'qi',
} as const

/** Returns the `.private` file without encryption. */
export function privateFile(algorithm: Algorithm, secret: Uint8Array): string {
  if (!isRsa(algorithm)) {
    return `${fileHead(algorithm)}PrivateKey: ${Buffer.from(secret).toString('base64')}\n`
  }
  const jwk = parsePrivateKey(algorithm, secret).export({ format: 'jwk' })
  const lines = Object.entries(rsaFields).map(
    ([field, part]) => `${field}: ${Buffer.from(jwk[part]!, 'base64url').toString('base64')}\n`,
  )
  return fileHead(algorithm) + lines.join('')
}

/** Returns the encrypted `.private` file. */
export function sealedFile(
  algorithm: Algorithm,
  secret: Uint8Array,
  passphrase: string,
  { salt, nonce }: SealRandomness,
  cost = defaultCost,
): string {
  const cipher = createCipheriv('aes-256-gcm', deriveKey(passphrase, salt, cost), nonce)
  cipher.setAAD(utf8(fileHead(algorithm)))
  const box = concatBytes([cipher.update(secret), cipher.final(), cipher.getAuthTag()])
  const words = [salt, nonce, box].map(part => Buffer.from(part).toString('base64'))
  return `${fileHead(algorithm)}Sealed: ${sealWord} ${cost} ${words.join(' ')}\n`
}

function deriveKey(passphrase: string, salt: Uint8Array, cost: number): Uint8Array {
  // Node's default limit is 32 MiB.
  return scryptSync(passphrase.normalize('NFKC'), salt, 32, {
    N: 2 ** cost,
    r: 8,
    p: 1,
    maxmem: 2 ** (cost + 11),
  })
}

export interface PrivateKeyFile {
  readonly algorithm: Algorithm
  /** The private key, or a function that decrypts it. */
  readonly secret: Uint8Array | ((passphrase: string) => Uint8Array)
}

/** Throws Fault `config/invalid`, which names `file` and never shows its content. */
export function parsePrivateFile(text: string, file: string): PrivateKeyFile {
  const fields = new Map<string, string>()
  for (const line of text.slice(0, privateFileBytesMax).split('\n')) {
    const [, word, value] = /^([A-Za-z0-9-]+): *(.*?)\s*$/.exec(line) ?? []
    if (word !== undefined) fields.set(word, value!)
  }
  const algorithm = Number(/^\d+/.exec(fields.get('Algorithm') ?? '')?.[0])
  if (!fields.get('Private-key-format')?.startsWith('v1.'))
    throw invalidFile(file, 'is not a private key file')
  if (!isSupported(algorithm)) {
    throw invalidFile(file, `has the unsupported algorithm ${fields.get('Algorithm') ?? '(none)'}`)
  }
  if (fields.has('Label'))
    throw invalidFile(file, 'refers to a key in a hardware module, which is not supported')
  const sealed = fields.get('Sealed')
  if (sealed !== undefined) return { algorithm, secret: decrypter(sealed, algorithm, file) }
  const secret = isRsa(algorithm) ? rsaSecret(fields) : decode(fields.get('PrivateKey'))
  if (secret === undefined || secret.length === 0) throw invalidFile(file, 'contains no private key')
  return { algorithm, secret }
}

/** Returns undefined if a field is missing or wrong. */
function rsaSecret(fields: ReadonlyMap<string, string>): Uint8Array | undefined {
  const key: webcrypto.JsonWebKey = { kty: 'RSA' }
  for (const [field, part] of Object.entries(rsaFields)) {
    key[part] = Buffer.from(decode(fields.get(field))).toString('base64url')
  }
  try {
    return privateKeyBytes(createPrivateKey({ key, format: 'jwk' }))
  } catch {
    return undefined
  }
}

function decode(base64: string | undefined): Uint8Array {
  return Uint8Array.from(Buffer.from(base64 ?? '', 'base64'))
}

function invalidFile(file: string, what: string): Fault {
  return new Fault('config/invalid', `${file} ${what}`, {
    hint: 'Restore the file from a backup, or use the right folder.',
  })
}

function decrypter(sealed: string, algorithm: Algorithm, file: string): (passphrase: string) => Uint8Array {
  const [word, costText, ...parts] = sealed.split(' ')
  const cost = /^\d{1,2}$/.test(costText ?? '') ? Number(costText) : 0
  const [salt, nonce, box] = parts.map(part => Buffer.from(part, 'base64'))
  const isValid =
    word === sealWord && cost >= 1 && cost <= costMax && salt?.length === 32 && nonce?.length === 12
  const secretBytes = (box?.length ?? 0) - tagBytes
  if (!isValid || box === undefined || secretBytes <= 0)
    throw invalidFile(file, 'is encrypted in an unknown format')
  return passphrase => {
    const decipher = createDecipheriv('aes-256-gcm', deriveKey(passphrase, salt!, cost), nonce!)
    decipher.setAAD(utf8(fileHead(algorithm)))
    decipher.setAuthTag(box.subarray(secretBytes))
    try {
      return concatBytes([decipher.update(box.subarray(0, secretBytes)), decipher.final()])
    } catch (cause) {
      throw new Fault('wallet/locked', `the passphrase does not decrypt ${file}`, {
        hint: 'Use the passphrase that was chosen when the key was made.',
        cause,
      })
    }
  }
}
