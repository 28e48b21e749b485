// Where this edge stores the values of sites: in a file, or in a Redis server that it starts (`functions.storage`).

import { createSecretKey, hkdfSync } from 'node:crypto'
import { access } from 'node:fs/promises'
import { join } from 'node:path'
import { utf8 } from '../../../base/bytes.ts'
import { isFault } from '../../../base/fault.ts'
import type { EdgeContext } from '../../../daemon/edge-context.ts'
import type { Sign } from '../../../overlay/signature.ts'
import { createOwnerShares } from '../storage-quota.ts'
import type { ValueStore } from '../value-store.ts'
import { findRedisServer, startLocalRedis } from './local-redis-process.ts'
import { openSqliteStore } from './sqlite-store.ts'

const pageKeys = 500

interface Limits {
  readonly siteBytesMax: number
  readonly shareOf: (site: string) => number
  readonly now: () => number
}

/** Faults: config/unreadable, state/locked. */
export async function openValueStore(
  context: EdgeContext,
  sign: Sign,
  ownerOf: (label: string) => string | undefined,
): Promise<ValueStore> {
  const { settings, log, stack } = context
  let store: ValueStore | undefined
  const limits: Limits = {
    siteBytesMax: settings['functions.storeBytesMax'],
    shareOf: createOwnerShares({
      ownerOf,
      bytesMax: settings['functions.diskBytesMax'],
      now: Date.now,
      sites: () => store?.sites() ?? [],
    }),
    now: Date.now,
  }
  const server = await openWantedServer(context, limits, sign)
  store = server ?? (await openFile(context, limits))
  log.info(
    { storage: server === undefined ? 'file' : 'Redis server' },
    'opened the store for values of sites',
  )
  stack.defer(() => store.close())
  return store
}

function openFile({ settings, log, folder }: EdgeContext, limits: Limits): Promise<ValueStore> {
  return openSqliteStore({
    ...limits,
    path: join(folder, 'values.sqlite'),
    bytesMax: settings['functions.diskBytesMax'],
    onBroken: event =>
      log.error(event, 'the stored values of sites were damaged: restoring them from other edges'),
  })
}

/** Undefined if the operator wants none, and if it does not start, which is logged. */
async function openWantedServer(
  context: EdgeContext,
  limits: Limits,
  sign: Sign,
): Promise<ValueStore | undefined> {
  const { settings, log } = context
  const wanted = settings['functions.storage']
  if (wanted === 'file') return undefined
  const inFile = 'values of sites are stored in a file'
  const program = await findRedisServer(wanted === 'redis' ? '' : wanted)
  if (program === undefined) {
    log.warn({ wanted, setting: 'functions.storage' }, `there is no such Redis server: ${inFile}`)
    return undefined
  }
  try {
    return await openServer(context, limits, program, sign)
  } catch (error) {
    if (!isFault(error)) throw error
    log.warn({ what: error.message, program }, `the Redis server does not start: ${inFile}`)
    return undefined
  }
}

async function openServer(
  context: EdgeContext,
  limits: Limits,
  program: string,
  sign: Sign,
): Promise<ValueStore> {
  const { settings, folder, log, stack } = context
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
  const secret = hkdfSync('sha256', sign(utf8('inxt stored values')), '', 'inxt stored values', 32)
  const opening = openLocalRedisStore({
    ...limits,
    socket: engine.socket,
    secret: createSecretKey(Buffer.from(secret)),
  })
  opening.catch(() => engine.close())
  const store = await opening
  if (store.sites().length === 0) await copyFile(context, limits, store)
  return store
}

/** Takes over what the edge stored before the setting was changed. */
async function copyFile(context: EdgeContext, limits: Limits, store: ValueStore): Promise<void> {
  const exists = await access(join(context.folder, 'values.sqlite')).then(
    () => true,
    () => false,
  )
  if (!exists) return
  const file = await openFile(context, limits)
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
