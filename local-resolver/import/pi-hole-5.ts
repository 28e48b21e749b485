// Converts a Teleporter export of Pi-hole 5: tables in JSON, `setupVars.conf`, `pihole-FTL.conf` and `dnsmasq.d`.

import { Fault } from '../../base/fault.ts'
import { isObject } from '../../base/is-object.ts'
import { Conversion, type Converted } from './conversion.ts'
import { DnsmasqOptions } from './dnsmasq-options.ts'
import { anyNetwork, blockingOff } from './omissions.ts'
import {
  addReverseServer,
  allowCanaries,
  convertBlockingMode,
  convertLog,
  type ExportFiles,
  finishPiHole,
  reportMissing,
} from './pi-hole.ts'
import { type GravityTables, gravityTables } from './pi-hole-groups.ts'
import { domainTypes } from './pi-hole-rules.ts'
import { Section } from './section.ts'

/** Keys without an effect on answers. */
const ignored = new RegExp(
  '^(WEB|API_|DHCP_|INSTALL_|LIGHTTPD_|IPV[46]_ADDRESS|DNS_FQDN_REQUIRED|DNS_BOGUS_PRIV|DNSSEC|' +
    'PIHOLE_INTERFACE|CACHE_SIZE|TEMPERATURE|ADMIN_EMAIL|REV_SERVER|CONDITIONAL_FORWARDING|DEBUG_|RATE_LIMIT|' +
    'RESOLVE_IPV|DB(INTERVAL|IMPORT)|.*FILE$|.*DB$|MAXLOGAGE|MAXNETAGE|SOCKET_LISTENING|FTLPORT|NICE|DELAY_STARTUP|' +
    'IGNORE_LOCALHOST|AAAA_QUERY_ANALYSIS|ANALYZE_ONLY|PARSE_ARP_CACHE|NAMES_FROM_NETDB|REFRESH_HOSTNAMES|CHECK_|' +
    'SHOW_DNSSEC|EDNS0_ECS|BLOCK_(ESNI|TTL|IPV)|CNAME_DEEP_INSPECT|PIHOLE_PTR|ADDR2LINE|' +
    '(REPLY_ADDR|LOCAL_IPV)[46]|REPLY_WHEN_BUSY|REGEX_)',
)

const domainFiles = {
  'whitelist.exact.json': domainTypes.allow,
  'blacklist.exact.json': domainTypes.deny,
  'whitelist.regex.json': domainTypes.allowRegex,
  'blacklist.regex.json': domainTypes.denyRegex,
}

/** `archive` names the export in errors. Fault config/invalid. */
export function convertPiHole5(files: ExportFiles, archive: string): Converted {
  const conversion = new Conversion()
  const dnsmasq = new DnsmasqOptions(conversion)
  const setup = variablesIn(files, 'setupVars.conf', conversion)
  const ftl = variablesIn(files, 'pihole-FTL.conf', conversion)
  const generated = files.get('dnsmasq.d/01-pihole.conf')
  if (!generated && setup.keys().length === 0) reportMissing('forwarders', conversion)
  // Pi-hole generates the options of dnsmasq from these variables. If they differ, the options count.
  const hasServers = /^server=[^/]/m.test(generated ?? '')
  for (const key of setup.keys().filter(key => key.startsWith('PIHOLE_DNS_'))) {
    const servers = setup.text(key).split(';').filter(Boolean)
    if (!hasServers) for (const server of servers) dnsmasq.add(setup.placeOf(key), `server=${server}`)
  }
  addVariables(setup, dnsmasq)
  dnsmasq.addFolder(files)
  dnsmasq.addHosts('custom.list', files.get('custom.list')?.split('\n') ?? [])
  if (!setup.flag('BLOCKING_ENABLED', true)) conversion.omit(setup.placeOf('BLOCKING_ENABLED'), blockingOff)
  if (setup.text('DNSMASQ_LISTENING') === 'all')
    conversion.omit(setup.placeOf('DNSMASQ_LISTENING'), anyNetwork)
  allowCanaries(ftl.flag('MOZILLA_CANARY', true), ftl.flag('BLOCK_ICLOUD_PR', true), dnsmasq)
  convertBlockingMode(ftl, 'BLOCKINGMODE', conversion)
  // This switch concerns only pihole.log, and not the query log of the page.
  setup.ignore('QUERY_LOGGING')
  convertLog(ftl.number('PRIVACYLEVEL'), ftl.number('MAXDBDAYS'), conversion)
  for (const section of [setup, ftl]) {
    section.ignore(
      section
        .keys()
        .filter(key => ignored.test(key))
        .join(' '),
    )
    section.reportUnknownKeys()
  }
  return finishPiHole({ version: 5, tables: tablesIn(files, archive), files }, dnsmasq, conversion)
}

function addVariables(setup: Section, dnsmasq: DnsmasqOptions): void {
  const reverseServers = {
    REV_SERVER: ['CIDR', 'TARGET', 'DOMAIN'],
    CONDITIONAL_FORWARDING: ['CIDR', 'IP', 'DOMAIN'],
  }
  for (const [key, parts] of Object.entries(reverseServers)) {
    const fields = parts.map(part => setup.text(`${key}_${part}`))
    if (setup.flag(key)) addReverseServer(setup.placeOf(key), fields, dnsmasq)
  }
  const options = { PIHOLE_DOMAIN: 'domain', HOSTRECORD: 'host-record' }
  for (const [key, option] of Object.entries(options))
    if (setup.isSet(key)) dnsmasq.add(setup.placeOf(key), `${option}=${setup.text(key)}`)
  if (setup.flag('DHCP_ACTIVE')) dnsmasq.add(setup.placeOf('DHCP_ACTIVE'), 'dhcp-range')
}

function variablesIn(files: ExportFiles, name: string, conversion: Conversion): Section {
  const lines = (files.get(name) ?? '').matchAll(/^[ \t]*(?:export )?(\w+)[ \t]*=(.*)/gm)
  const values = [...lines].map(([, key, value]) => [
    key!.toUpperCase(),
    value!
      .replace(/\s+#.*/, '')
      .trim()
      .replace(/^(["'])(.*)\1$/, '$2'),
  ])
  return new Section(Object.fromEntries(values), `${name}: `, conversion.omissions)
}

function tablesIn(files: ExportFiles, archive: string): GravityTables | undefined {
  const rowsIn = (name: string): object[] | undefined => {
    const text = files.get(name)
    if (text === undefined) return undefined
    try {
      const rows: unknown = JSON.parse(text)
      if (Array.isArray(rows) && rows.every(isObject)) return rows
    } catch {
      // Reported below.
    }
    throw new Fault('config/invalid', `${archive}: ${name} is not a table in JSON`, {
      hint: 'Export the archive again in Pi-hole, under Settings > Teleporter.',
    })
  }
  const domainlist = Object.entries(domainFiles).flatMap(([name, type]) =>
    (rowsIn(name) ?? []).map(row => ({ ...row, type })),
  )
  if (domainlist.length === 0 && !files.has('adlist.json')) return undefined
  return { ...Object.fromEntries(gravityTables.map(table => [table, rowsIn(`${table}.json`)])), domainlist }
}
