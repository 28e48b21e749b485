// The private key of a peer, created at the first start and kept on disk.
//
// The file is PKCS #8 in PEM with mode 0600, readable by `openssl pkey`. It is written under a temporary name
// and then linked to its final name, so a crash leaves either a complete file or none. An unreadable file is
// never replaced: a new key would be a new peer without the reputation of the old one.

import { createPrivateKey, generateKeyPairSync, type KeyObject, randomBytes, sign } from 'node:crypto'
import { link, readFile, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import { privateKeyFromRaw } from '@libp2p/crypto/keys'
import { concatBytes } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { makeFolder, syncFolder, unreadable, writeNewSecret } from '../../base/io/file.ts'
import { type PeerId, peerIdOf } from '../peer-id.ts'
import type { Sign } from '../signature.ts'

export type Identity = {
  readonly id: PeerId
  /** 32 raw bytes. */
  readonly publicKey: Uint8Array
  readonly key: KeyObject
  readonly privateKey: ReturnType<typeof privateKeyFromRaw>
  readonly sign: Sign
}

const fileBytesMax = 4096

/** Reads the key file or creates it. Throws `state/broken` or `config/unreadable`; both name the file. */
export async function openIdentity(path: string): Promise<Identity> {
  const kept = await readIdentity(path)
  if (kept !== undefined) return kept
  await create(path)
  const made = await readIdentity(path)
  if (made === undefined)
    throw new Fault('config/unreadable', `the identity file ${path} was deleted while it was created`)
  return made
}

/** Returns undefined if the file does not exist. Throws the same Faults as `openIdentity`. */
export async function readIdentity(path: string): Promise<Identity | undefined> {
  const kept = await read(path)
  return kept === undefined ? undefined : identityOf(parse(kept, path))
}

async function read(path: string): Promise<string | undefined> {
  try {
    const text = await readFile(path, 'utf8')
    if (text.length > fileBytesMax) throw broken(path)
    return text
  } catch (error) {
    if (error instanceof Fault) throw error
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw unreadable(path, error)
  }
}

async function create(path: string): Promise<void> {
  const { privateKey } = generateKeyPairSync('ed25519')
  const draft = `${path}.${randomBytes(6).toString('hex')}`
  try {
    await makeFolder(dirname(path))
    await writeNewSecret(draft, privateKey.export({ type: 'pkcs8', format: 'pem' }))
    // `link` fails if the file exists, where `rename` would replace it. If two processes start together, both
    // use the first key.
    await link(draft, path).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EEXIST') throw error
    })
    await syncFolder(dirname(path))
  } catch (error) {
    throw new Fault('config/unreadable', `the identity file ${path} cannot be written`, { cause: error })
  } finally {
    await rm(draft, { force: true })
  }
}

function parse(text: string, path: string): KeyObject {
  try {
    const key = createPrivateKey(text)
    if (key.asymmetricKeyType === 'ed25519') return key
  } catch {
    // Reported below, with the file name.
  }
  throw broken(path)
}

export function identityOf(key: KeyObject): Identity {
  const { d, x } = key.export({ format: 'jwk' })
  const publicKey = Uint8Array.from(Buffer.from(x!, 'base64url'))
  const privateKey = privateKeyFromRaw(concatBytes([Buffer.from(d!, 'base64url'), publicKey]))
  return {
    id: peerIdOf(publicKey),
    publicKey,
    key,
    privateKey,
    sign: bytes => Uint8Array.from(sign(null, bytes, key)),
  }
}

function broken(path: string): Fault {
  return new Fault('state/broken', `the identity file ${path} does not contain an Ed25519 private key`, {
    hint: 'Restore it from a backup with `inxt edge repair --from BACKUP`. A new key makes a new edge.',
  })
}
