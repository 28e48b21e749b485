// Reads TSIG keys in the format of BIND's `tsig-keygen`, which Knot and NSD can use too, so both servers share one
// file.
//
//   key "inxt-secondary" { algorithm hmac-sha256; secret "base64"; };
//
// Secrets are not accepted on the command line, where every process of the machine could read them.

import { Fault } from '../../base/fault.ts'
import { foldCase, parseName } from '../wire/name.ts'
import { type TsigKey, tsigAlgorithms } from './tsig.ts'

/** RFC 8945 §8 recommends a secret as long as the MAC; HMAC itself is safe with half. */
const secretBytesMin = 16

/** Returns all keys of a file in its order. Throws Fault `config/invalid`, whose message never contains a secret. */
export function parseTsigKeys(text: string, file: string): TsigKey[] {
  // Base64 can contain `//`, so a comment must begin a line or follow a space.
  const comments = /\/\*[\s\S]*?(?:\*\/|((?![\s\S])))|(?<=^|\s)(?:#|\/\/).*$/gm
  const bare = text.replace(comments, (comment, unclosed) => (unclosed === undefined ? '' : comment))
  const keys: TsigKey[] = []
  const rest = bare.replace(
    /\bkey\s+"?([^\s"{;]+)"?\s*\{([^{}]*)\}\s*;/g,
    (_, name: string, body: string) => {
      keys.push(keyOf(name, body, file))
      return ''
    },
  )
  if (rest.trim() !== '' || keys.length === 0) {
    throw new Fault('config/invalid', `${file}: must contain only key "name" { algorithm …; secret "…"; };`, {
      hint: 'tsig-keygen NAME creates such a file.',
    })
  }
  return keys
}

function keyOf(name: string, body: string, file: string): TsigKey {
  const bad = (what: string): Fault => new Fault('config/invalid', `${file}: key ${name} ${what}`)
  const [, word] = /\balgorithm\s+"?([\w.-]+)"?\s*;/.exec(body) ?? []
  const [, base64] = /\bsecret\s+"?([A-Za-z0-9+/]+={0,2})"?\s*;/.exec(body) ?? []
  if (word === undefined || base64 === undefined) throw bad('lacks its algorithm, or a secret in base64')
  const algorithm = foldCase(parseName(word))
  if (!tsigAlgorithms.has(algorithm))
    throw bad('has an unsupported algorithm: use hmac-sha256, hmac-sha384 or hmac-sha512')
  const secret = Uint8Array.from(Buffer.from(base64, 'base64'))
  if (secret.length < secretBytesMin) throw bad(`has a secret of less than ${secretBytesMin} octets`)
  return { name: foldCase(parseName(name)), algorithm, secret }
}
