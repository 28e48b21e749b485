// What the exports of Pi-hole 5 and 6 have in common.

import type { Conversion, Converted } from './conversion.ts'
import type { DnsmasqOptions } from './dnsmasq-options.ts'
import { blockingAddress } from './omissions.ts'
import { convertGroups, type GravityTables } from './pi-hole-groups.ts'
import type { Section } from './section.ts'

/** Texts by file name. Those of dnsmasq begin with `dnsmasq.d/`. */
export type ExportFiles = ReadonlyMap<string, string>

const knownFiles = new RegExp(
  '^(dnsmasq\\.d/.*|hosts|dhcp\\.leases|custom\\.list|setupVars\\.conf|pihole-FTL\\.(conf|db)|pihole\\.toml|' +
    '((adlist|domainlist|client)(_by_group)?|group|domain_audit|(white|black)list\\.(exact|regex))\\.json)$',
)

export function convertBlockingMode(section: Section, key: string, conversion: Conversion): void {
  const mode = section.text(key).toLowerCase()
  if (mode === 'nx' || mode === 'nxdomain') conversion.settings.blockedAnswer = 'nxdomain'
  else if (mode === 'nodata') conversion.settings.blockedAnswer = mode
  else if (mode.startsWith('ip')) conversion.omit(section.placeOf(key), blockingAddress)
  else if (mode !== '' && mode !== 'null') section.unreadable(key)
}

/** Every privacy level above 0 hides the names, which leaves nothing to log. A negative time means no limit. */
export function convertLog(privacyLevel = 0, days = 365, conversion: Conversion): void {
  conversion.setLog(privacyLevel === 0 ? 'clients' : 'off', days < 0 ? Number.POSITIVE_INFINITY : days)
}

export function addReverseServer(place: string, fields: readonly string[], dnsmasq: DnsmasqOptions): void {
  const [network = '', server = '', domain = ''] = fields
  if (network !== '') dnsmasq.add(place, `rev-server=${network},${server}`)
  if (domain !== '') dnsmasq.add(place, `server=/${domain}/${server}`)
}

/** The resolver blocks these names like Pi-hole, unless a rule allows them. */
export function allowCanaries(blocksFirefox: boolean, blocksRelay: boolean, dnsmasq: DnsmasqOptions): void {
  if (!blocksFirefox) dnsmasq.addRule('@@|use-application-dns.net^')
  if (!blocksRelay) for (const host of ['mask', 'mask-h2']) dnsmasq.addRule(`@@|${host}.icloud.com^`)
}

export function reportMissing(what: string, conversion: Conversion): void {
  conversion.omit('the export', {
    what: `The file does not contain the ${what}.`,
    hint: 'Import the whole archive that Pi-hole 5 or 6 exports under Settings > Teleporter.',
    isImportant: true,
  })
}

export function finishPiHole(
  { version, tables, files }: { version: number; tables: GravityTables | undefined; files: ExportFiles },
  dnsmasq: DnsmasqOptions,
  conversion: Conversion,
): Converted {
  dnsmasq.addHosts('/etc/hosts', files.get('hosts')?.split('\n') ?? [], true)
  dnsmasq.addLeases(files.get('dhcp.leases') ?? '')
  dnsmasq.finish()
  if (tables === undefined) reportMissing('lists, rules and clients', conversion)
  convertGroups(tables ?? {}, dnsmasq, conversion)
  const unknown = { what: 'The import does not know this file.', hint: 'Check whether you need its entries.' }
  for (const name of files.keys()) if (!knownFiles.test(name)) conversion.omit(name, unknown)
  return conversion.finish(`Pi-hole ${version}`)
}
