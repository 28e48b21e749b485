// The country of a client's network, from a database in the MMDB format: that of the operator (MaxMind, DB-IP, IPinfo),
// or the free one that is installed with the program.
//
// The installed one is read for the first client from the internet, since it takes 8 MB of memory. The countries of
// requests before it is ready are unknown.

import { readFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import type { Reader, Response } from 'mmdb-lib'
import { Fault } from '../../../base/fault.ts'
import { unreadable } from '../../../base/io/file.ts'
import type { Log } from '../../../base/io/log.ts'
import { isPrivateAddress } from '../../../base/ip-address.ts'
import { memoized } from '../../../edge/semantics/memoized.ts'

const installed = '@ip-location-db/geo-whois-asn-country-mmdb/geo-whois-asn-country.mmdb'

export interface CountryOf {
  (client: string): string | undefined
  /** Waits until the database is read. Fault config/unreadable if there is none. */
  awaited(client: string): string | undefined | Promise<string | undefined>
}
type Database = Reader<Response>

const addressOf = (client: string): string => client.replace(/\/.*/, '')
/** Such a client has no country that a caller could remember, so this is asked for each of its requests. */
const isLocal = memoized(
  client => isPrivateAddress(addressOf(client)) || /^(127\.|::1$|fe80)/i.test(addressOf(client)),
)

/**
 * `file` is that of the operator, or ''. Clients are addresses or networks. Faults: config/unreadable, config/invalid.
 */
export async function openCountries(file: string, log: Pick<Log, 'info'>): Promise<CountryOf> {
  let database = file === '' ? undefined : await openFile(file)
  let opening: Promise<void> | undefined
  const openInstalled = async (): Promise<void> => {
    try {
      database = await openFile(createRequire(import.meta.url).resolve(installed))
    } catch {
      log.info('no country database is installed: statistics of sites contain no countries')
    }
  }
  const countryOf = (client: string): string | undefined => {
    if (isLocal(client)) return undefined
    if (database === undefined) opening ??= openInstalled()
    return database && countryIn(database, addressOf(client))
  }
  const awaited: CountryOf['awaited'] = client => {
    if (database !== undefined) return countryOf(client)
    return (opening ??= openInstalled()).then(() => {
      if (database !== undefined) return countryOf(client)
      throw new Fault('config/unreadable', 'this edge has no database of countries')
    })
  }
  return Object.assign(countryOf, { awaited })
}

async function openFile(file: string): Promise<Database> {
  const { Reader } = await import('mmdb-lib')
  const content = await readFile(file).catch(cause => {
    throw unreadable(file, cause)
  })
  try {
    return new Reader(content)
  } catch (cause) {
    throw new Fault('config/invalid', `${file} is no database in the MMDB format`, { cause })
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
    // A text that is no address, or a damaged database.
    return undefined
  }
}
