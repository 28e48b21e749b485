import assert from 'node:assert/strict'
import { createRequire } from 'node:module'
import { test } from 'node:test'
import { isFault } from '../../../base/fault.ts'
import { eventually } from '../../../base/io/eventually.ts'
import { silentLog } from '../../../base/io/log.ts'
import { openCountries } from './country-database.ts'

const installed = createRequire(import.meta.url).resolve(
  '@ip-location-db/geo-whois-asn-country-mmdb/geo-whois-asn-country.mmdb',
)

test('finds the country of an address in the installed database and in that of the operator', async () => {
  for (const file of ['', installed]) {
    const countryOf = await openCountries(file, silentLog)
    await eventually('the database is open', () => countryOf('91.198.174.192') !== undefined)
    // Wikimedia in Amsterdam, RIPE NCC, and addresses that are in no country.
    const rows = {
      '91.198.174.192': 'NL',
      '2001:67c:2e8::/56': 'NL',
      '127.0.0.1': undefined,
      '10.1.2.3': undefined,
    }
    for (const [address, country] of Object.entries(rows)) assert.equal(countryOf(address), country, address)
  }
})

test('rejects a file that is not a database', async () => {
  await assert.rejects(openCountries(import.meta.filename, silentLog), error =>
    isFault(error, 'config/invalid'),
  )
})
