// Converts a Teleporter export of Pi-hole 6: `pihole.toml`, the tables of `gravity.db`, and `dnsmasq.d`.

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
import type { GravityTables } from './pi-hole-groups.ts'
import { Section } from './section.ts'

/** Keys without an effect on answers, and protections that the resolver always has. */
const ignored = {
  top: 'webserver files debug resolver',
  dns: `CNAMEdeepInspect blockESNI EDNS0ECS ignoreLocalhost showDNSSEC analyzeOnlyAandAAAA piholePTR replyWhenBusy
    blockTTL bogusPriv dnssec interface port localise cache reply rateLimit`,
  dhcp: 'start end router netmask leaseTime ipv6 rapidCommit multiDNS logging ignoreUnknownClients',
  database: 'DBimport DBinterval useWAL forceDisk network',
  misc: `nice delay_startup addr2line extraLogging readOnly normalizeCPU hide_dnsmasq_warn hide_connection_error
    check`,
}

export function convertPiHole6(
  toml: unknown,
  tables: GravityTables | undefined,
  files: ExportFiles,
): Converted {
  const conversion = new Conversion()
  const dnsmasq = new DnsmasqOptions(conversion)
  const top = new Section(toml, 'pihole.toml: ', conversion.omissions)
  if (!top.isSet('dns')) reportMissing('forwarders and local records', conversion)
  top.ignore(ignored.top)
  const sectionOf = (key: keyof typeof ignored): Section => {
    top.section(key).ignore(ignored[key])
    return top.section(key)
  }
  const dns = sectionOf('dns')
  const dhcp = sectionOf('dhcp')
  const database = sectionOf('database')
  const misc = sectionOf('misc')
  const addOptions = (section: Section, key: string, prefix: string): void => {
    for (const value of section.texts(key)) dnsmasq.add(section.placeOf(key), prefix + value)
  }
  addOptions(dns, 'upstreams', 'server=')
  addOptions(dns, 'cnameRecords', 'cname=')
  addOptions(dns, 'hostRecord', 'host-record=')
  addOptions(dhcp, 'hosts', 'dhcp-host=')
  addLocalNames(dns, dnsmasq)
  if (dhcp.flag('active')) dnsmasq.add(dhcp.placeOf('active'), 'dhcp-range')
  if (misc.flag('etc_dnsmasq_d')) dnsmasq.addFolder(files)
  addOptions(misc, 'dnsmasq_lines', '')
  if (!/^(local)?$/i.test(dns.text('listeningMode')))
    conversion.omit(dns.placeOf('listeningMode'), anyNetwork)
  const special = dns.section('specialDomains')
  special.ignore('designatedResolver')
  allowCanaries(special.flag('mozillaCanary', true), special.flag('iCloudPrivateRelay', true), dnsmasq)
  const blocking = dns.section('blocking')
  blocking.ignore('edns')
  if (!blocking.flag('active', true)) conversion.omit(blocking.placeOf('active'), blockingOff)
  convertBlockingMode(blocking, 'mode', conversion)
  // This switch concerns only pihole.log, and not the query log of the page.
  dns.ignore('queryLogging')
  convertLog(misc.number('privacylevel'), database.number('maxDBdays'), conversion)
  reportTimeServer(top, dhcp, conversion)
  top.reportUnknownKeys()
  return finishPiHole({ version: 6, tables, files }, dnsmasq, conversion)
}

function addLocalNames(dns: Section, dnsmasq: DnsmasqOptions): void {
  dnsmasq.addHosts(dns.placeOf('hosts'), dns.texts('hosts'))
  if (dns.flag('expandHosts')) dnsmasq.add(dns.placeOf('expandHosts'), 'expand-hosts')
  // `domain` was a text before it became a table.
  const table = isObject(dns.value('domain')) ? dns.section('domain') : undefined
  const domain = table?.text('name') ?? dns.text('domain')
  const isNeeded = dns.flag('domainNeeded')
  const isLocal = table?.flag('local', true) ?? isNeeded
  dnsmasq.add(dns.placeOf('domain'), `domain=${domain}`)
  if (isLocal) dnsmasq.add(dns.placeOf('domain'), `local=/${domain}/`)
  for (const entry of dns.texts('revServers')) {
    const [isActive, ...fields] = entry.split(',').map(field => field.trim())
    if (isActive === 'true') addReverseServer(dns.placeOf('revServers'), fields, dnsmasq)
  }
}

/** The time server is on by default, but devices only use it if the DHCP server announces it. */
function reportTimeServer(top: Section, dhcp: Section, conversion: Conversion): void {
  const ipv4 = new Section(top.value('ntp'), '', []).section('ipv4')
  if (!dhcp.flag('active') || !ipv4.flag('active')) return
  const hint = 'Let devices use the router or a public time server.'
  conversion.omit(top.placeOf('ntp'), { what: 'The resolver is not a time server.', hint })
}
