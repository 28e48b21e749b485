// A folder with the keys and the key ring of one zone, readable by its owner only.
//
// A key is written before the key ring that names it, and never replaces another key, so a crash loses no key. Until
// then, an empty file marks it as unfinished. Nothing signs with such a key, so the next command can set it aside.
// A private key file that other users can read is rejected, as ssh does.

import { generateKeyPair, type KeyObject, randomBytes } from 'node:crypto'
import { chmod, readdir, rename, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import {
  makeFolder,
  readOptionalText,
  readTextFile,
  syncFolder,
  unreadable,
  unwritten,
  writeNewSecret,
  writeWhole,
} from '../../../base/io/file.ts'
import type { Name } from '../../wire/name.ts'
import { type Algorithm, keyPairOptions, privateKeyBytes } from '../algorithms.ts'
import { type PublicKey, type SigningKey, signingKey } from '../dnskey.ts'
import {
  fileNameOf,
  keyFileName,
  parsePrivateFile,
  parsePublicFile,
  privateFile,
  privateFileBytesMax,
  publicFile,
  sealedFile,
} from '../key-file.ts'
import { importKeys, type KeyFiles } from '../key-import.ts'
import { algorithmOf, type Keyring, keyringText, parseKeyring } from '../keyring.ts'
import type { KeyState, Role } from '../rollover.ts'

/** Callbacks for reading an encrypted key and for generating one. Undefined stores a new key unencrypted. */
export interface Passphrases {
  forOpening(file: string): Promise<string>
  forSealing(): Promise<string | undefined>
}

const ringBytesMax = 1024 * 1024
const publicFileBytesMax = 4096
const unfinished = '.unfinished'

export type KeyFolder = ReturnType<typeof openKeyFolder>
/** What signing and rollovers need, wherever the keys are. */
export type KeyStore = Pick<KeyFolder, 'readKey' | 'readSecret' | 'makeKey' | 'writeRing'>

/** Counts the files of other signers too. Fault config/unreadable. */
export async function hasKeyFiles(folder: string): Promise<boolean> {
  return (await filesIn(folder)).some(name => /(keyring\.json|\.key|\.private|\.pem)$/.test(name))
}

export function openKeyFolder(folder: string, zone: Name, passphrases: Passphrases) {
  const ringFile = join(folder, `${fileNameOf(zone)}keyring.json`)
  const openKey = async (algorithm: Algorithm, tag: number) => {
    const file = join(folder, `${keyFileName(zone, algorithm, tag)}.private`)
    const { secret, algorithm: own } = parsePrivateFile(await readPrivate(file), file)
    return {
      file,
      own,
      open: typeof secret === 'function' ? secret(await passphrases.forOpening(file)) : secret,
    }
  }
  return {
    folder,
    /** Clears up after a crash or a full disk. The caller must have the lock of the folder. Faults as `readRing`. */
    async recover(): Promise<void> {
      const marked = await listKeys(folder, zone, unfinished)
      if (marked.length === 0) return
      const text = await readOptionalText(ringFile, ringBytesMax)
      const listed = text === undefined ? [] : namesIn(parseKeyring(text, ringFile), zone)
      for (const name of marked) if (!listed.includes(name)) await setAside(folder, name)
      await unmark(folder, marked)
    },
    /** Returns the private key as `signingKey` takes it. Throws the Faults of `readKey`. */
    readSecret: async (algorithm: Algorithm, tag: number) => (await openKey(algorithm, tag)).open,
    /**
     * Builds the ring from the key files of another signer if there is none. Returns undefined if the zone has no keys
     * yet. Faults: state/broken, config/unreadable, config/invalid.
     */
    async readRing(): Promise<Keyring | undefined> {
      const text = await readOptionalText(ringFile, ringBytesMax)
      if (text !== undefined) return parseKeyring(text, ringFile)
      const names = await listKeys(folder, zone)
      const marked = await listKeys(folder, zone, unfinished)
      const finished = names.filter(name => !marked.includes(name))
      const files = await Promise.all(finished.map(name => readKeyFiles(folder, zone, name)))
      return importKeys(zone, files, Math.floor(Date.now() / 1000))
    },
    /** Returns the file names of keys that `ring` does not list. */
    async unlistedKeys(ring: Keyring): Promise<readonly string[]> {
      const listed = namesIn(ring, zone)
      return (await listKeys(folder, zone)).filter(name => !listed.includes(name))
    },
    async writeRing(ring: Keyring): Promise<void> {
      await ensureFolder(folder)
      await writeWhole(ringFile, keyringText(ring), { file: 0o600 })
      const listed = namesIn(ring, zone)
      const marked = await listKeys(folder, zone, unfinished)
      await unmark(
        folder,
        marked.filter(name => listed.includes(name)),
      )
    },
    /** Generates a key whose tag is not in `tags`. */
    async makeKey(algorithm: Algorithm, role: Role, ttlS: number, tags: readonly number[]) {
      await ensureFolder(folder)
      const passphrase = await passphrases.forSealing()
      for (;;) {
        const secret = await generateSecret(algorithm)
        const key = signingKey(zone, role !== 'zsk', algorithm, secret)
        // Two keys may have the same tag, but validators must then try both.
        if (tags.includes(key.tag)) continue
        const name = keyFileName(zone, algorithm, key.tag)
        // The mark must never apply to a key that was there before.
        if ((await filesIn(folder)).some(other => other.startsWith(name))) continue
        const randomness = { salt: randomBytes(32), nonce: randomBytes(12) }
        const text =
          passphrase === undefined
            ? privateFile(algorithm, secret)
            : sealedFile(algorithm, secret, passphrase, randomness)
        const file = join(folder, name)
        await writeNewSecret(`${file}${unfinished}`, '').catch(cause => {
          throw unwritten(`${file}${unfinished}`, cause)
        })
        await writeNewSecret(`${file}.private`, text).catch(cause => {
          throw unwritten(`${file}.private`, cause)
        })
        await writeWhole(`${file}.key`, publicFile(key, role, ttlS), { file: 0o600 })
        return key
      }
    },
    /** Stores an existing key. Fault config/invalid if another key has its file name. */
    async addKey(key: PublicKey, secret: Uint8Array, role: Role, ttlS: number): Promise<void> {
      const { algorithm, tag } = key
      const name = keyFileName(zone, algorithm, tag)
      const file = join(folder, name)
      if (!(await filesIn(folder)).includes(`${name}.private`))
        await writeWhole(`${file}.private`, privateFile(algorithm, secret), { file: 0o600 })
      const stored = signingKey(zone, role !== 'zsk', algorithm, (await openKey(algorithm, tag)).open)
      if (Buffer.compare(stored.bytes, key.bytes) !== 0)
        throw new Fault('config/invalid', `${file}.private contains another key`, {
          hint: 'Use an empty folder.',
        })
      await writeWhole(`${file}.key`, publicFile(key, role, ttlS), { file: 0o600 })
    },
    /** Needs no passphrase. Faults: config/unreadable, config/invalid. */
    async readPublic(algorithm: Algorithm, tag: number): Promise<PublicKey> {
      const file = join(folder, `${keyFileName(zone, algorithm, tag)}.key`)
      const text = await readTextFile(file, publicFileBytesMax)
      return requireTag(parsePublicFile(text, zone, file), algorithm, tag, file)
    },
    /** Faults: config/unreadable, config/invalid, wallet/locked. */
    async readKey(algorithm: Algorithm, role: Role, tag: number): Promise<SigningKey> {
      const { file, own, open } = await openKey(algorithm, tag)
      return requireTag(signingKey(zone, role !== 'zsk', own, open), algorithm, tag, file)
    },
  }
}

function namesIn(ring: Keyring, zone: Name): string[] {
  return ring.keys.map(key => keyFileName(zone, algorithmOf(ring, key), key.tag))
}

async function setAside(folder: string, name: string): Promise<void> {
  for (const file of [`${name}.key`, `${name}.private`]) {
    await rename(join(folder, file), join(folder, `${file}.unused`)).catch((cause: NodeJS.ErrnoException) => {
      if (cause.code !== 'ENOENT') throw unwritten(join(folder, file), cause)
    })
  }
}

async function unmark(folder: string, names: readonly string[]): Promise<void> {
  if (names.length === 0) return
  try {
    // A power cut must neither keep a key without its mark, nor bring back the mark of a key that is in use.
    await syncFolder(folder)
    for (const name of names) await rm(join(folder, `${name}${unfinished}`), { force: true })
    await syncFolder(folder)
  } catch (cause) {
    throw unwritten(folder, cause)
  }
}

function filesIn(folder: string): Promise<string[]> {
  return readdir(folder).catch((cause: NodeJS.ErrnoException) => {
    if (cause.code === 'ENOENT') return []
    throw unreadable(folder, cause)
  })
}

/** Returns the names of the key files of `zone`, without their extension. */
async function listKeys(folder: string, zone: Name, extension = '.key'): Promise<string[]> {
  const start = `K${fileNameOf(zone)}+`
  const isOurs = (name: string): boolean =>
    name.startsWith(start) && /^\d{3}\+\d{5}$/.test(name.slice(start.length))
  return (await filesIn(folder))
    .filter(name => name.endsWith(extension))
    .map(name => name.slice(0, -extension.length))
    .filter(isOurs)
    .sort()
}

async function readKeyFiles(folder: string, zone: Name, name: string): Promise<KeyFiles> {
  const file = join(folder, `${name}.key`)
  const text = (await readOptionalText(file, publicFileBytesMax)) ?? ''
  const privateText = (await readOptionalText(join(folder, `${name}.private`), privateFileBytesMax)) ?? ''
  return { key: parsePublicFile(text, zone, file), text: `${text}\n${privateText}` }
}

export function generateSecret(algorithm: Algorithm): Promise<Uint8Array> {
  const { type, options } = keyPairOptions(algorithm)
  return new Promise((resolve, reject) => {
    const done = (error: Error | null, _publicKey: KeyObject, privateKey: KeyObject): void =>
      error === null ? resolve(privateKeyBytes(privateKey)) : reject(error)
    generateKeyPair(type as 'rsa', options as { modulusLength: number }, done)
  })
}

/** Reads the keys of a ring that are not removed, each with its state. */
export async function readKeys(
  keys: KeyStore,
  ring: Keyring,
): Promise<{ state: KeyState; key: SigningKey }[]> {
  const found: { state: KeyState; key: SigningKey }[] = []
  for (const state of ring.keys) {
    if (state.state === 'removed') continue
    found.push({ state, key: await keys.readKey(algorithmOf(ring, state), state.role, state.tag) })
  }
  return found
}

function requireTag<Key extends PublicKey>(key: Key, algorithm: Algorithm, tag: number, file: string): Key {
  if (key.tag === tag && key.algorithm === algorithm) return key
  throw new Fault('config/invalid', `${file} contains key ${key.tag}, not ${tag}`, {
    hint: 'It is the key of another zone or role. Restore the right file.',
  })
}

async function ensureFolder(folder: string): Promise<void> {
  try {
    if (await makeFolder(folder, 0o700)) await chmod(folder, 0o700)
  } catch (cause) {
    throw unwritten(folder, cause)
  }
}

async function readPrivate(file: string): Promise<string> {
  const text = await readTextFile(file, privateFileBytesMax)
  const { mode } = await stat(file)
  if (process.platform !== 'win32' && (mode & 0o077) !== 0) {
    throw new Fault('config/unreadable', `other users can read ${file}`, {
      hint: 'If nobody has read it, run chmod 600. Otherwise replace the key.',
    })
  }
  return text
}
