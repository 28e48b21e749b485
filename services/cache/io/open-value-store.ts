// Where this edge stores the values of sites: in a file, or in a Redis server that it starts (`functions.storage`).

import { createSecretKey, hkdfSync } from 'node:crypto'
import { access } from 'node:fs/promises'
import { join } from 'node:path'
import { utf8 } from '../../../base/bytes.ts'
import { isFault } from '../../../base/fault.ts'
import type { Host } from '../../host.ts'
import { createOwnerShares } from '../storage-quota.ts'
import type { ValueStore } from '../value-store.ts'
import { findRedisServer, startLocalRedis } from './local-redis-process.ts'
import { openSqliteStore } from './sqlite-store.ts'

const pageKeys = 500

type StoreHost = Pick<Host, 'settings' | 'folder' | 'log' | 'stack' | 'date'> & {
  readonly sites: Pick<Host['sites'], 'ownerOf'>
  readonly peers: Pick<Host['peers'], 'sign'>
}

interface Limits {
  readonly siteBytesMax: number
  readonly shareOf: (site: string) => number
  readonly now: () => number
}

/** Faults: config/unreadable, state/locked. */
export async function openValueStore(host: StoreHost): Promise<ValueStore> {
  const { settings, log, stack } = host
  let store: ValueStore | undefined
  const limits: Limits = {
    siteBytesMax: settings['functions.storeBytesMax'],
    shareOf: createOwnerShares({
      ownerOf: host.sites.ownerOf,
      bytesMax: settings['functions.diskBytesMax'],
      now: host.date,
      sites: () => store?.sites() ?? [],
    }),
    now: host.date,
  }
  const server = await openWantedServer(host, limits)
  store = server ?? (await openFile(host, limits))
  log.info(
    { storage: server === undefined ? 'file' : 'Redis server' },
    'opened the store for values of sites',
  )
  stack.defer(() => store.close())
  return store
}

function openFile({ settings, log, folder }: StoreHost, limits: Limits): Promise<ValueStore> {
  return openSqliteStore({
    ...limits,
    path: join(folder, 'values.sqlite'),
    bytesMax: settings['functions.diskBytesMax'],
    onBroken: event =>
      log.error(event, 'the stored values of sites were damaged: restoring them from other edges'),
  })
}

/** Returns undefined if the operator wants no server, or if it does not start, which is logged. */
async function openWantedServer(host: StoreHost, limits: Limits): Promise<ValueStore | undefined> {
  const { settings, log } = host
  const wanted = settings['functions.storage']
  if (wanted === 'file') return undefined
  const inFile = 'values of sites are stored in a file'
  const program = await findRedisServer(wanted === 'redis' ? '' : wanted)
  if (program === undefined) {
    log.warn({ wanted, setting: 'functions.storage' }, `there is no such Redis server: ${inFile}`)
    return undefined
  }
  try {
    return await openServer(host, limits, program)
  } catch (error) {
    if (!isFault(error)) throw error
    log.warn({ what: error.message, program }, `the Redis server does not start: ${inFile}`)
    return undefined
  }
}

async function openServer(host: StoreHost, limits: Limits, program: string): Promise<ValueStore> {
  const { settings, folder, log, stack } = host
  // Only an edge with this option needs the library.
  const { openLocalRedisStore } = await import('./local-redis-store.ts')
  const engine = await startLocalRedis({
    program,
    folder: join(folder, 'values'),
    bytesMax: settings['functions.diskBytesMax'],
    onExit: reason => log.warn({ reason }, 'the Redis server of this edge ended and starts again'),
  })
  stack.defer(() => engine.close())
  // An Ed25519 signature is always the same, and nobody else can make it.
  const secret = hkdfSync('sha256', host.peers.sign(utf8('inxt stored values')), '', 'inxt stored values', 32)
  const opening = openLocalRedisStore({
    ...limits,
    socket: engine.socket,
    secret: createSecretKey(Buffer.from(secret)),
  })
  opening.catch(() => engine.close())
  const store = await opening
  if (store.sites().length === 0) await copyFile(host, limits, store)
  return store
}

/** Takes over what the edge stored before the setting was changed. */
async function copyFile(host: StoreHost, limits: Limits, store: ValueStore): Promise<void> {
  const exists = await access(join(host.folder, 'values.sqlite')).then(
    () => true,
    () => false,
  )
  if (!exists) return
  const file = await openFile(host, limits)
  try {
    for (const site of file.sites()) {
      for (let after: string | undefined = ''; after !== undefined; ) {
        const keys = await file.list(site, { prefix: '', after, countMax: pageKeys })
        for (const { key } of keys) {
          const value = await file.get(site, key)
          if (value !== undefined) await store.put(site, key, value)
        }
        after = keys.length < pageKeys ? undefined : keys.at(-1)!.key
      }
    }
  } finally {
    await file.close()
  }
}
