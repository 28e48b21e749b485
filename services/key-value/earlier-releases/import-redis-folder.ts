// With `functions.storage=redis`, release 0.2.0 kept its values in a Redis server of the edge. This moves them into
// the file once. Delete it with the support for that release.
//
// The server has a hash `v:SITE NUL KEY` for each key, with the fields version, expires, metadata and value. The last
// two are encrypted with AES-256-GCM, as nonce (12) | text | tag (16).

import { spawn } from 'node:child_process'
import { createDecipheriv, hkdfSync } from 'node:crypto'
import { readFile, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { utf8 } from '../../../base/bytes.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { delay } from '../../../base/io/clock.ts'
import type { Host } from '../../host.ts'
import { findEngine } from '../io/engine-process.ts'
import type { StoredValue, ValueStore } from '../value-store.ts'

export type ImportHost = Pick<Host, 'settings' | 'folder' | 'log'> & {
  readonly peers: Pick<Host['peers'], 'sign'>
}

/** Fault config/unreadable if there are such values and they cannot be read. */
export async function importRedisFolder(
  { settings, folder, log, peers }: ImportHost,
  store: ValueStore,
): Promise<void> {
  const wanted = settings['functions.storage']
  const values = join(folder, 'values')
  const configuration = join(values, 'server.conf')
  if (wanted === 'file' || !(await readFile(configuration).catch(() => false))) return
  // An Ed25519 signature is always the same, and nobody else can make it.
  const key = hkdfSync('sha256', peers.sign(utf8('inxt stored values')), '', 'inxt stored values', 32)
  const secret = Buffer.from(key)
  try {
    await using server = await startServer(wanted, values)
    let cursor = '0'
    do {
      const [next, names] = await server.send<[Buffer, Buffer[]]>([
        'SCAN',
        cursor,
        'MATCH',
        'v:*',
        'COUNT',
        '500',
      ])
      const copy = async (name: Buffer): Promise<void> => {
        const [site, ...rest] = `${name}`.slice(2).split('\0') as [string, ...string[]]
        const fields = await server.send<(Buffer | null)[]>([
          'HMGET',
          name,
          'version',
          'expires',
          'metadata',
          'value',
        ])
        if (fields[0])
          await store.put(site, rest.join('\0'), decrypted(secret, site, rest.join('\0'), fields))
      }
      await Promise.all(names.map(copy))
      cursor = `${next}`
    } while (cursor !== '0')
  } catch (cause) {
    throw new Fault(
      'config/unreadable',
      `the values in ${values} cannot be read: ${(cause as Error).message}`,
      {
        cause,
        hint: 'Keep the server of functions.storage installed for this start, or move the folder away.',
      },
    )
  }
  await rename(values, `${values}.imported`)
  log.info(
    { folder: `${values}.imported` },
    'moved the values of the Redis server into the file; delete its folder',
  )
}

async function startServer(wanted: string, values: string) {
  const { connectEngine } = await import('../io/engine-keys.ts')
  const program = wanted === 'redis' ? (await findEngine('auto'))?.path : wanted
  if (program === undefined) throw new Error('there is no redis-server')
  const socket = join(values, 'socket')
  const args = [join(values, 'server.conf'), '--dir', values, '--unixsocket', socket]
  const child = spawn(program, args, { argv0: 'redis-server', stdio: 'ignore' })
  let hasEnded = false
  const ended = new Promise(resolve => child.once('close', resolve).once('error', resolve)).then(() => {
    hasEnded = true
  })
  const stop = (): Promise<void> => {
    child.kill()
    return ended
  }
  while (!hasEnded) {
    const client = await connectEngine(socket).catch(withoutFault)
    const hasLoaded = (await client?.send(['DBSIZE']).catch(withoutFault)) !== undefined
    if (hasLoaded) return { send: client!.send, [Symbol.asyncDispose]: stop }
    client?.close()
    await delay(50)
  }
  throw new Error(`${program} does not start`)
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
      throw new Error('a value was encrypted with the key of another edge', { cause })
    }
  }
  return { ...head, metadata: open('metadata', metadata)?.toString(), value: open('value', value) }
}
