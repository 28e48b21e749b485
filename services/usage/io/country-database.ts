// The country of a client's network, from the database of `clients.countries`, or else from the edition of DB-IP's free
// one that is installed with the program.
//
// The installed one is read for the first client from the internet, since it takes 8 MB of memory. The countries of
// requests before it is ready are unknown.

import type { CountryDatabase } from '../../../base/api/edge.ts'
import { openOnce } from '../../../base/concurrency/open-once.ts'
import { Fault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { type Link, topic } from '../../../base/io/threads/link.ts'
import type { ThreadGroup } from '../../../base/io/threads/thread-group.ts'
import { isPrivateAddress } from '../../../base/ip-address.ts'
import { dayMs } from '../../../base/time-units.ts'
import { memoized } from '../../../edge/semantics/memoized.ts'
import {
  builtAtOf,
  type CountryFile,
  countryIn,
  installedEdition,
  openMemory,
  readCountryFile,
} from '../../io/country-file.ts'
import { type CountryContext, followCountryFile } from './follow-country-file.ts'

const dbIp = 'DB-IP'
/** Networks often change their owner, but rarely their country. */
const oldMs = 183 * dayMs
/** How long the database counts as used after a rule has asked it. */
const usedMs = 7 * dayMs
const reportUseMs = 3_600_000

export interface CountryOf {
  (client: string): string | undefined
  /** For rules. Waits until the database is read. Fault config/unreadable if there is none. */
  awaited(client: string): string | undefined | Promise<string | undefined>
}

export interface Countries extends CountryOf {
  /** Lets the threads call `openThreadCountries`. */
  share(group: ThreadGroup): void
  /** Returns the database if it is in memory. With `isNeeded`, it is otherwise read for later calls. */
  memory(isNeeded: boolean): SharedArrayBuffer | undefined
  /** Returns undefined if there is no database. */
  status(): CountryDatabase | undefined
}

/** Requests the database. The argument says whether to read the installed file now. */
const sharedDatabase = topic<boolean, SharedArrayBuffer | undefined>('countries.database')
const databaseChanged = topic<undefined, void>('countries.changed')
const usedByRule = topic<undefined, void>('countries.used')

const addressOf = (client: string): string => client.replace(/\/.*/, '')
/** Such a client has no country that a caller could remember, so this is asked for each of its requests. */
const isLocal = memoized(
  client => isPrivateAddress(addressOf(client)) || /^(127\.|::1$|fe80)/i.test(addressOf(client)),
)

/** Clients are addresses or networks. Faults: config/unreadable, config/invalid. */
export async function openCountries(context: CountryContext, dataFolder?: string): Promise<Countries> {
  const { file, builtAt: installedBuiltAt } = installedEdition()
  const groups: ThreadGroup[] = []
  let own: CountryFile | undefined
  let usedAt = Number.NEGATIVE_INFINITY
  let isLogged = false
  const openInstalled = () => openOnce(async () => readCountryFile(file ?? ''), realClock.now)
  let readInstalled = openInstalled()
  const open = async (isNeeded: boolean): Promise<CountryFile | undefined> => {
    if (own !== undefined || !isNeeded) return own
    try {
      const read = await readInstalled()
      return own ?? read
    } catch {
      if (!isLogged)
        context.log.info('no country database is installed: statistics of sites contain no countries')
      isLogged = true
      return own
    }
  }
  const noteUse = (): void => void (usedAt = Date.now())
  const { countryOf, refresh, memory } = lookUpIn(open, noteUse)
  const downloadError = await followCountryFile(context, dataFolder, async next => {
    own = next
    // Frees the memory of the installed one.
    readInstalled = openInstalled()
    await Promise.all([refresh(), ...groups.map(group => group.broadcast(databaseChanged, undefined))])
  })
  return Object.assign(countryOf, {
    memory,
    share(group: ThreadGroup) {
      groups.push(group)
      group.handle(sharedDatabase, async isNeeded => (await open(isNeeded))?.memory)
      group.handle(usedByRule, noteUse)
    },
    status() {
      if (own === undefined && file === undefined) return undefined
      const builtAt = own === undefined ? installedBuiltAt : builtAtOf(own)
      const now = Date.now()
      return {
        name: own === undefined ? dbIp : nameOf(own),
        builtAt,
        isOld: now - builtAt > oldMs,
        isUsedByRules: now - usedAt < usedMs,
        error: downloadError(),
      }
    },
  })
}

function nameOf({ reader }: CountryFile): string {
  const type = `${reader.metadata.databaseType}`.slice(0, 60)
  return /^db-?ip/i.test(type) ? dbIp : type
}

/** A thread reads the main thread's database in shared memory. */
export async function openThreadCountries(link: Link): Promise<CountryOf> {
  const open = async (isNeeded: boolean): Promise<CountryFile | undefined> => {
    const memory = await link.call(sharedDatabase, isNeeded)
    return memory && openMemory(memory)
  }
  const { countryOf, refresh } = lookUpIn(open, () => link.send(usedByRule, undefined))
  link.handle(databaseChanged, refresh)
  await refresh()
  return countryOf
}

function lookUpIn(open: (isNeeded: boolean) => Promise<CountryFile | undefined>, reportUse: () => void) {
  let database: CountryFile | undefined
  let reportAt = 0
  const load = openOnce(async (): Promise<void> => {
    database = await open(true)
    if (database === undefined) throw new Fault('config/unreadable', 'this edge has no country database')
  }, realClock.now)
  const countryOf = (client: string): string | undefined => {
    if (isLocal(client)) return undefined
    if (database === undefined) void load()
    return database && countryIn(database, addressOf(client))
  }
  const awaited: CountryOf['awaited'] = client => {
    const now = realClock.now()
    if (now >= reportAt) {
      reportAt = now + reportUseMs
      reportUse()
    }
    if (database !== undefined) return countryOf(client)
    return load().then(() => countryOf(client))
  }
  /** The previous database answers until the next is ready, so that no rule misses a request. */
  const refresh = async (): Promise<void> => {
    database = (await open(database !== undefined)) ?? database
  }
  const memory = (isNeeded: boolean): SharedArrayBuffer | undefined => {
    if (database === undefined && isNeeded) void load()
    return database?.memory
  }
  return { countryOf: Object.assign(countryOf, { awaited }), refresh, memory }
}
