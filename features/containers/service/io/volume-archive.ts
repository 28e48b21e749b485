// Archives of volumes and of other files: plain, or compressed and encrypted, and then named by their hash.
//
//   version = 1 (1) | nonce (12) | AES-256-GCM of a compressed tar archive | tag (16)
//
// `tar` runs in the user namespace of the application. So a hostile archive can create no devices here, and no files
// outside the volume.

import { spawn } from 'node:child_process'
import { createCipheriv, createDecipheriv, createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createReadStream, createWriteStream } from 'node:fs'
import { open, rename, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { createGunzip, createGzip } from 'node:zlib'
import { Fault } from '../../../../base/fault.ts'
import { firstUser, userCount } from '../privileged/container-users.ts'
import { limitBytes } from './limit-bytes.ts'
import { endOf } from './run-tool.ts'

const version = 1
const headBytes = 13
const tagBytes = 16

/** Starts a process in a user namespace with the users of applications. Fault app/failed. */
export async function openUserNamespace(): Promise<{ readonly pid: number } & Disposable> {
  const child = spawn('unshare', ['--user', 'sh', '-c', 'echo; read line'], {
    stdio: ['pipe', 'pipe', 'ignore'],
  })
  try {
    await Promise.race([once(child.stdout, 'data'), once(child, 'close')])
    for (const map of ['uid_map', 'gid_map'])
      await writeFile(`/proc/${child.pid}/${map}`, `0 ${firstUser} ${userCount}`)
  } catch (cause) {
    child.kill()
    throw new Fault('app/failed', 'this machine cannot create a user namespace', { cause })
  }
  return { pid: child.pid!, [Symbol.dispose]: () => void child.kill() }
}

/** Passes an archive of `folder` to `read`. `pid` has the users of the application. Fault app/failed. */
export async function archiveVolume(
  pid: number,
  folder: string,
  read: (archive: Readable) => Promise<void>,
): Promise<void> {
  const child = tarIn(pid, folder, ['--create', '--sparse', '.'])
  await Promise.all([read(child.stdout), endOf(child, tarFailure)]).finally(() => child.kill())
}

/** Makes a copy of an archive in `folder`, and returns its hash, which is the name of the file. */
export async function encryptArchive(archive: string, key: Uint8Array, folder: string): Promise<string> {
  const nonce = randomBytes(headBytes - 1)
  const cipher = createCipheriv('aes-256-gcm', key, nonce)
  const draft = `${archive}.copy`
  const hash = createHash('sha256')
  const hashed = async function* (parts: AsyncIterable<Uint8Array>) {
    const head = Buffer.concat([Buffer.of(version), nonce])
    hash.update(head)
    yield head
    for await (const part of parts) {
      hash.update(part)
      yield part
    }
    const tag = cipher.getAuthTag()
    hash.update(tag)
    yield tag
  }
  const output = createWriteStream(draft, { mode: 0o600 })
  await pipeline(createReadStream(archive), createGzip({ level: 1 }), cipher, hashed, output)
  const name = hash.digest('hex')
  await rename(draft, join(folder, name))
  return name
}

/** Fault bytes/malformed for a copy that was made with another key or changed, bytes/too-large above `bytesMax`. */
export async function decryptArchive(
  copy: string,
  key: Uint8Array,
  archive: string,
  bytesMax: number,
): Promise<void> {
  const { size } = await stat(copy)
  await using file = await open(copy, 'r')
  try {
    const ends = Buffer.alloc(headBytes + tagBytes)
    await file.read(ends, 0, headBytes, 0)
    await file.read(ends, headBytes, tagBytes, Math.max(0, size - tagBytes))
    if (size < headBytes + tagBytes || ends[0] !== version) throw malformed()
    const decipher = createDecipheriv('aes-256-gcm', key, ends.subarray(1, headBytes))
    decipher.setAuthTag(ends.subarray(headBytes))
    const limited = limitBytes(bytesMax, 'the copy of a volume')
    const input = createReadStream(copy, { start: headBytes, end: size - tagBytes - 1 })
    await pipeline(input, decipher, createGunzip(), limited, createWriteStream(archive, { mode: 0o600 }))
  } catch (error) {
    await rm(archive, { force: true })
    if (error instanceof Fault) throw error
    throw malformed()
  }
}

/** Writes the files of an archive to an empty folder. */
export async function extractVolume(
  pid: number,
  archive: Readable,
  folder: string,
  options: readonly string[] = [],
): Promise<void> {
  const child = tarIn(pid, folder, ['--extract', '--same-permissions', ...options])
  child.stdout.resume()
  // tar ends after the last file, before it has read the zeros behind it. Its exit code says whether it worked.
  const written = pipeline(archive, child.stdin).catch(() => {})
  await Promise.all([written, endOf(child, tarFailure)])
}

function malformed(): Fault {
  return new Fault('bytes/malformed', 'the copy of a volume has another key, or was changed')
}

/** With these options, `nsenter` runs a program as root of the application. */
export function asRootOf(pid: number): string[] {
  return ['--user', '--target', `${pid}`, '--setuid', '0', '--setgid', '0']
}

function tarIn(pid: number, folder: string, args: readonly string[]) {
  const all = [...asRootOf(pid), 'tar', '--numeric-owner', '--file', '-', ...args]
  return spawn('nsenter', all, { cwd: folder })
}

function tarFailure(text: string): string {
  return `the files of a volume cannot be copied: ${text.slice(-500)}`
}
