// With `functions.storage=redis`, release 0.2.0 kept its values in a Redis server of the edge. This moves them into
// values.sqlite.
//
// The server has a hash `v:SITE NUL KEY` for each key, with the fields version, expires, metadata and value. The last
// two are encrypted with AES-256-GCM, as nonce (12) | text | tag (16).

import { spawn } from 'node:child_process'
import { createDecipheriv, hkdfSync } from 'node:crypto'
import { existsSync } from 'node:fs'
import { rename } from 'node:fs/promises'
import { join } from 'node:path'
import { utf8 } from '../base/bytes.ts'
import { Fault, withoutFault } from '../base/fault.ts'
import { delay } from '../base/io/clock.ts'
import { readIdentity } from '../overlay/io/identity.ts'
import { connectEngine } from '../services/key-value/io/engine-client.ts'
import { findEngine } from '../services/key-value/io/engine-process.ts'
import { openSqliteStore } from '../services/key-value/io/sqlite-store.ts'
import type { StoredValue } from '../services/key-value/value-store.ts'
import type { Migration } from './migration.ts'

/** Fault tool/missing or config/unreadable if there are such values and they cannot be read. */
export const importRedisFolder: Migration = async ({ folder, log }) => {
  const values = join(folder, 'values')
  // A later release created stores.sqlite after this import. If it has left the folder, the edge no longer used it.
  if (!existsSync(join(values, 'server.conf')) || existsSync(join(folder, 'stores.sqlite'))) return
  const identity = await readIdentity(join(folder, 'identity.pem'))
  if (identity === undefined) throw unreadable(`${values} is encrypted with identity.pem, which is missing`)
  // An Ed25519 signature is always the same, and nobody else can make it.
  const signature = identity.sign(utf8('inxt stored values'))
  const secret = Buffer.from(hkdfSync('sha256', signature, '', 'inxt stored values', 32))
  await using stack = new AsyncDisposableStack()
  const send = await startServer(values, stack)
  const limits = { bytesMax: 2 ** 40, siteBytesMax: 2 ** 40 }
  const store = await openSqliteStore({ path: join(folder, 'values.sqlite'), ...limits, now: Date.now })
  stack.defer(() => store.close())
  const copy = async (name: Buffer): Promise<void> => {
    const [site, ...rest] = `${name}`.slice(2).split('\0') as [string, ...string[]]
    const key = rest.join('\0')
    const fields = await send<(Buffer | null)[]>(['HMGET', name, 'version', 'expires', 'metadata', 'value'])
    if (fields[0]) await store.put(site, key, decrypted(secret, site, key, fields))
  }
  let cursor = '0'
  do {
    const [next, names] = await send<[Buffer, Buffer[]]>(['SCAN', cursor, 'MATCH', 'v:*', 'COUNT', '500'])
    await Promise.all(names.map(copy))
    cursor = `${next}`
  } while (cursor !== '0')
  await stack.disposeAsync()
  await rename(values, `${values}.imported`)
  log.info({ folder: `${values}.imported` }, 'the values of the Redis server are imported; delete its folder')
}

const unreadable = (what: string, cause?: unknown): Fault => new Fault('config/unreadable', what, { cause })

async function startServer(values: string, stack: AsyncDisposableStack) {
  const program = (await findEngine('auto'))?.path
  if (program === undefined) throw new Fault('tool/missing', `${values} needs redis-server in PATH`)
  const socket = join(values, 'socket')
  const args = [join(values, 'server.conf'), '--dir', values, '--unixsocket', socket]
  const child = spawn(program, args, { argv0: 'redis-server', stdio: 'ignore' })
  let hasEnded = false
  const ended = new Promise(resolve => child.once('close', resolve).once('error', resolve)).then(() => {
    hasEnded = true
  })
  stack.defer(() => {
    child.kill()
    return ended
  })
  while (!hasEnded) {
    const client = await connectEngine(socket).catch(withoutFault)
    const hasLoaded = (await client?.send(['DBSIZE']).catch(withoutFault)) !== undefined
    if (hasLoaded) return client!.send
    client?.close()
    await delay(50)
  }
  throw unreadable(`${program} does not start with ${values}`)
}

function decrypted(
  secret: Buffer,
  site: string,
  key: string,
  fields: readonly (Buffer | null)[],
): StoredValue {
  const [version, expires, metadata, value] = fields
  const head = { version: Number(version), expiresAt: expires?.length ? Number(expires) : undefined }
  const open = (part: string, box: Buffer | null | undefined): Buffer | undefined => {
    if (!box) return undefined
    const decipher = createDecipheriv('aes-256-gcm', secret, box.subarray(0, 12))
    decipher.setAAD(utf8(JSON.stringify([part, site, key, head.version, head.expiresAt ?? null])))
    try {
      return Buffer.concat([
        decipher.setAuthTag(box.subarray(-16)).update(box.subarray(12, -16)),
        decipher.final(),
      ])
    } catch (cause) {
      throw unreadable('a value of the Redis server was encrypted with the key of another edge', cause)
    }
  }
  return { ...head, metadata: open('metadata', metadata)?.toString(), value: open('value', value) }
}
