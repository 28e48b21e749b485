// The country of a client's network, from a database in the MMDB format: that of the operator (MaxMind, DB-IP, IPinfo),
// or the free one that is installed with the program.
//
// The installed one is read for the first client from the internet, since it takes 8 MB of memory. The countries of
// requests before it is ready are unknown.

import { readFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import type { Reader, Response } from 'mmdb-lib'
import { openOnce } from '../../../base/concurrency/open-once.ts'
import { Fault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { unreadable } from '../../../base/io/file.ts'
import type { Log } from '../../../base/io/log.ts'
import { type Link, topic } from '../../../base/io/threads/link.ts'
import type { ThreadGroup } from '../../../base/io/threads/thread-group.ts'
import { isPrivateAddress } from '../../../base/ip-address.ts'
import { memoized } from '../../../edge/semantics/memoized.ts'

const installed = '@ip-location-db/geo-whois-asn-country-mmdb/geo-whois-asn-country.mmdb'

export interface CountryOf {
  (client: string): string | undefined
  /** Waits until the database is read. Fault config/unreadable if there is none. */
  awaited(client: string): string | undefined | Promise<string | undefined>
}

export interface Countries extends CountryOf {
  /** Lets the threads call `openThreadCountries`. */
  share(group: ThreadGroup): void
}

type Database = Reader<Response>

interface OpenDatabase {
  readonly database: Database
  readonly memory: SharedArrayBuffer
}

/** Requests the database. The argument says whether to read the installed file now. */
const sharedDatabase = topic<boolean, SharedArrayBuffer | undefined>('countries.database')

const addressOf = (client: string): string => client.replace(/\/.*/, '')
/** Such a client has no country that a caller could remember, so this is asked for each of its requests. */
const isLocal = memoized(
  client => isPrivateAddress(addressOf(client)) || /^(127\.|::1$|fe80)/i.test(addressOf(client)),
)

/**
 * `file` is that of the operator, or ''. Clients are addresses or networks. Faults: config/unreadable, config/invalid.
 */
export async function openCountries(file: string, log: Pick<Log, 'info'>): Promise<Countries> {
  const own = file === '' ? undefined : await readCountryFile(file)
  let opening: Promise<OpenDatabase | undefined> | undefined
  let isLogged = false
  const read = openOnce(
    async () => readCountryFile(createRequire(import.meta.url).resolve(installed)),
    realClock.now,
  )
  const openInstalled = async (): Promise<OpenDatabase | undefined> => {
    try {
      return await read()
    } catch {
      if (!isLogged) log.info('no country database is installed: statistics of sites contain no countries')
      isLogged = true
      return undefined
    }
  }
  const open = async () => own ?? (opening = openInstalled())
  return Object.assign(lookUpIn(own, open), {
    share: (group: ThreadGroup) =>
      group.handle(sharedDatabase, async isNeeded => (await (isNeeded ? open() : (own ?? opening)))?.memory),
  })
}

/** A thread reads the main thread's database in shared memory. */
export async function openThreadCountries(link: Link): Promise<CountryOf> {
  const open = async (isNeeded = true): Promise<OpenDatabase | undefined> => {
    const memory = await link.call(sharedDatabase, isNeeded)
    return memory && openMemory(memory)
  }
  return lookUpIn(await open(false), open)
}

function lookUpIn(ready: OpenDatabase | undefined, open: () => Promise<OpenDatabase | undefined>): CountryOf {
  let database = ready?.database
  const openInstalled = openOnce(async (): Promise<void> => {
    database = (await open())?.database
    if (database === undefined) throw new Fault('config/unreadable', 'this edge has no country database')
  }, realClock.now)
  const countryOf = (client: string): string | undefined => {
    if (isLocal(client)) return undefined
    if (database === undefined) void openInstalled()
    return database && countryIn(database, addressOf(client))
  }
  const awaited: CountryOf['awaited'] = client => {
    if (database !== undefined) return countryOf(client)
    return openInstalled().then(() => countryOf(client))
  }
  return Object.assign(countryOf, { awaited })
}

async function openMemory(memory: SharedArrayBuffer): Promise<OpenDatabase> {
  const { Reader } = await import('mmdb-lib')
  return { memory, database: new Reader(Buffer.from(memory)) }
}

/** Faults: config/unreadable, config/invalid. */
export async function readCountryFile(file: string): Promise<OpenDatabase> {
  const content = await readFile(file).catch(cause => {
    throw unreadable(file, cause)
  })
  const memory = new SharedArrayBuffer(content.length)
  content.copy(new Uint8Array(memory))
  try {
    return await openMemory(memory)
  } catch (cause) {
    throw new Fault('config/invalid', `${file} is not an MMDB database`, { cause })
  }
}

/** Databases name the country in three ways. */
function countryIn(database: Database, address: string): string | undefined {
  try {
    const found = database.get(address) as { country?: unknown; country_code?: unknown } | null
    const { country, country_code } = found ?? {}
    const code = country_code ?? (country as { iso_code?: unknown } | undefined)?.iso_code ?? country
    return typeof code === 'string' && /^[A-Z]{2}$/.test(code) ? code : undefined
  } catch {
    // Not an IP address, or a damaged database.
    return undefined
  }
}
