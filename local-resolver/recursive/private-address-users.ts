// Well-known domains whose public names have private addresses on purpose. The protection against DNS rebinding leaves
// them alone.

import { isWithin, type Name, parseName } from '../../resolver/wire/name.ts'

const mediaAndStorage = 'plex.direct myunraid.net unraid.net direct.quickconnect.to myfritz.net ts.net'
const development = `test ddev.site lndo.site localtest.me lvh.me vcap.me nip.io sslip.io traefik.me local.gd
  localhost.direct localhost.localstack.cloud backloop.dev`
/** Windows expects a private address here in its check of the connection. */
const connectionChecks = 'dns.msftncsi.com'
/** Mail servers read the verdict of a DNSBL from an address in 127.0.0.0/8 (RFC 5782). */
const mailLists = `spamhaus.org spamhaus.net spamcop.net barracudacentral.org surbl.org uribl.com dnswl.org
  mailspike.net spameatingmonkey.net psbl.surriel.com uceprotect.net abusix.zone blocklist.de dronebl.org
  senderscore.com rspamd.com junkemailfilter.com`

const domains = [mediaAndStorage, development, connectionChecks, mailLists]
  .join(' ')
  .split(/\s+/)
  .map(parseName)

export function mayBePrivate(name: Name): boolean {
  return domains.some(domain => isWithin(name, domain))
}
