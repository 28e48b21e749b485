// Public names that have private addresses on purpose. The protection against DNS rebinding leaves them alone.

import { isWithin, labelCount, type Name, parseName } from '../../resolver/wire/name.ts'
import type { RecordData } from '../../resolver/wire/rdata.ts'

const mediaAndStorage = 'plex.direct myunraid.net unraid.net direct.quickconnect.to myfritz.net ts.net'
const development = `test ddev.site lndo.site localtest.me lvh.me vcap.me nip.io sslip.io traefik.me local.gd
  localhost.direct localhost.localstack.cloud backloop.dev`
/** Windows expects a private address here in its check of the connection. */
const connectionChecks = 'dns.msftncsi.com'

const domains = [mediaAndStorage, development, connectionChecks].join(' ').split(/\s+/).map(parseName)

export function mayBePrivate(name: Name): boolean {
  return domains.some(domain => isWithin(name, domain))
}

/**
 * A mail server puts an address or a domain before the domain of a DNSBL, and reads the verdict from addresses in
 * 127.0.0.0/8 (RFC 5782). No list needs 127.0.0.1 for a listed sender, and local programs listen there. A public
 * address beside them would let a page load from there, and then fall back to the device.
 */
export function isDnsblAnswer(name: Name, records: readonly RecordData[]): boolean {
  return labelCount(name) >= 4 && records.every(data => data.kind === 'address' && isVerdict(data.bytes))
}

function isVerdict(address: Uint8Array): boolean {
  return address.length === 4 && address[0] === 127 && address.join('.') !== '127.0.0.1'
}
