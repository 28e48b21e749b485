// Converts `AdGuardHome.yaml` of any schema version. Later versions have moved keys, so each is read in all its places.

import { parseIpNetwork } from '../../base/ip-address.ts'
import { isObject } from '../../base/is-object.ts'
import { localNetworksWord } from '../../resolver/io/allowed-clients.ts'
import { nameText } from '../../resolver/wire/name.ts'
import { privateReverseZones } from '../recursive/local-domains.ts'
import { convertClients, readProtections } from './adguard-clients.ts'
import { convertRewrites, readRules } from './adguard-rules.ts'
import { hoursIn, readServices } from './adguard-services.ts'
import { Conversion, type Converted } from './conversion.ts'
import { anyNetwork, blockingAddress, blockingOff, dhcpServer, type Problem } from './omissions.ts'
import { Section } from './section.ts'

/** Keys without an effect on answers: those of the web interface, the process, caches and timeouts. */
const ignored = {
  top: `http bind_host bind_port beta_bind_port users auth_name auth_pass auth_attempts block_auth_min language theme
    debug_pprof web_session_ttl rlimit_nofile os log log_file log_compress log_localtime log_max_backups log_max_size
    log_max_age verbose statistics schema_version`,
  dns: `bind_host bind_hosts port statistics_interval querylog_size_memory querylog_memsize ratelimit
    ratelimit_subnet_len_ipv4 ratelimit_subnet_len_ipv6 refuse_any bootstrap_dns bootstrap_prefer_ipv6 all_servers
    fastest_addr fastest_timeout upstream_mode upstream_timeout trusted_proxies cache_enabled cache_size cache_ttl_min
    cache_ttl_max cache_optimistic cache_optimistic_answer_ttl cache_optimistic_max_age enable_dnssec max_goroutines
    handle_ddr private_networks dns64_prefixes serve_http3 use_http3_upstreams serve_plain_dns hostsfile_enabled
    pending_requests resolve_clients local_domain_name autohost_tld ratelimit_whitelist`,
  filtering: `blocking_ipv4 blocking_ipv6 blocked_response_ttl parental_block_host safebrowsing_block_host cache_time
    parental_sensitivity safebrowsing_cache_size safesearch_cache_size parental_cache_size filters_update_interval
    safe_fs_patterns max_http_size`,
  querylog: 'dir_path size_memory',
  list: 'name id',
}

const firewallSets: Problem = {
  what: 'The resolver does not fill the address sets of a firewall.',
  hint: 'Check the firewall and routing rules that use these sets.',
}

const admittedById: Problem = {
  what: 'The resolver admits clients only by their address or network, and not by a ClientID.',
  hint: 'Add the networks of those devices to `allow`.',
  isImportant: true,
}

/** Keys of `dns` without a counterpart, which matter only if they are set. */
const unsupported: Readonly<Record<string, Problem>> = {
  disallowed_clients: {
    what: 'The resolver has no list of refused clients.',
    hint: 'Name only networks without these clients in `allow`.',
    isImportant: true,
  },
  bogus_nxdomain: {
    what: 'The resolver does not block answers by their address.',
    hint: 'Use a forwarder that does not forge answers, or none.',
  },
  aaaa_disabled: {
    what: 'The resolver does not withhold IPv6 addresses.',
    hint: 'If IPv6 does not work in your network, switch it off in the router.',
  },
  use_dns64: {
    what: 'DNS64 has no switch.',
    hint: 'The resolver uses it by itself if its machine has NAT64 and no IPv4.',
  },
  ipset: firewallSets,
  ipset_file: firewallSets,
}

export function isAdguardHome(content: unknown): boolean {
  if (!isObject(content)) return false
  const dns = content['dns']
  const hasUpstreams = isObject(dns) && 'upstream_dns' in dns
  return hasUpstreams || ['schema_version', 'coredns', 'user_rules', 'filters'].some(key => key in content)
}

export function convertAdguardHome(content: unknown): Converted {
  const conversion = new Conversion()
  const top = new Section(content, '', conversion.omissions)
  const dns = top.section(top.isSet('coredns') ? 'coredns' : 'dns')
  const filtering = top.isSet('filtering') ? top.section('filtering') : dns
  top.ignore(ignored.top)
  dns.ignore(`${ignored.dns} ${ignored.filtering}`)
  filtering.ignore(ignored.filtering)
  convertUpstreams(dns, conversion)
  convertLog(top.section('querylog'), dns, conversion)
  convertFiltering(top, dns, filtering, conversion)
  convertBlockingMode(filtering, conversion)
  convertAllowedClients(dns, conversion)
  reportUnsupported(top, dns, conversion)
  top.reportUnknownKeys()
  return conversion.finish('AdGuard Home')
}

function convertUpstreams(dns: Section, conversion: Conversion): void {
  const { forwarders } = conversion
  const linesOf = (key: string): string[] => dns.texts(key).filter(line => !line.startsWith('#'))
  const add = (key: string, domainsIfNone?: readonly string[]): void => {
    for (const line of linesOf(key)) {
      const [, domains, servers = line] = /^\[\/(.*?)\/\]\s*(.+)$/.exec(line) ?? []
      for (const server of servers.replace(/\s+#.+/, '').split(/\s+/))
        forwarders.add(dns.placeOf(key), server, domains?.split('/') ?? domainsIfNone)
    }
  }
  const file = dns.text('upstream_dns_file')
  if (file === '') add('upstream_dns')
  else {
    // AdGuard Home then ignores `upstream_dns`.
    dns.ignore('upstream_dns')
    const hint = 'Copy its lines into upstream_dns, empty upstream_dns_file, and import again.'
    conversion.omit(
      dns.placeOf('upstream_dns_file'),
      { what: 'The forwarders are in another file.', hint },
      file,
    )
    forwarders.miss(dns.placeOf('upstream_dns_file'))
  }
  for (const line of linesOf('fallback_dns')) forwarders.addFallback(dns.placeOf('fallback_dns'), line)
  dns.ignore('local_ptr_upstreams')
  if (dns.flag('use_private_ptr_resolvers', true))
    add('local_ptr_upstreams', privateReverseZones.map(nameText))
}

function convertLog(log: Section, dns: Section, conversion: Conversion): void {
  log.ignore(ignored.querylog)
  const isOn = log.flag('enabled', dns.flag('querylog_enabled', true))
  const isSaved = log.flag('file_enabled', dns.flag('querylog_file_enabled', true))
  // Early versions count days, without a unit.
  const hours = hoursIn((log.text('interval') || dns.text('querylog_interval')).replace(/^\d+$/, '$&d'))
  const level = dns.flag('anonymize_client_ip') ? 'names' : 'clients'
  conversion.setLog(isOn ? level : 'off', isSaved ? hours && hours / 24 : 0)
  dns.ignore('querylog_interval')
  const hidden = log.texts('ignored').filter(name => name !== '|.^' && name !== '.')
  if (!log.flag('ignored_enabled', true) || !isOn) return
  const problem = {
    what: 'Names cannot be left out of the query log.',
    hint: 'Set `queryLog: off` if they must not be logged.',
    isImportant: true,
  }
  for (const name of hidden) conversion.omit(log.placeOf('ignored'), problem, name)
}

function convertFiltering(top: Section, dns: Section, filtering: Section, conversion: Conversion): void {
  const isPaused = filtering.isSet('protection_disabled_until')
  if (!filtering.flag('protection_enabled', true) && !isPaused)
    conversion.omit(filtering.placeOf('protection_enabled'), blockingOff)
  const lists = ['filters', 'whitelist_filters'].flatMap(key =>
    top.sections(key).flatMap(list => {
      list.ignore(ignored.list)
      return conversion.list(key, list.text('url'), key !== 'filters', list.flag('enabled')) ?? []
    }),
  )
  if (readProtections(filtering, conversion)) conversion.settings.safeSearch = true
  Object.assign(conversion.settings, readServices(filtering, conversion))
  const refused = dns
    .texts('blocked_hosts')
    .filter(host => !/^(version\.bind|id\.server|hostname\.bind)$/.test(host))
  const refusals = refused.map(host => `${/^[\w.-]+$/.test(host) ? `|${host}^` : host}$dnsrewrite=REFUSED`)
  const rules = readRules(top.placeOf('user_rules'), top.texts('user_rules'), conversion)
  const forAll = [
    ...readRules(dns.placeOf('blocked_hosts'), refusals, conversion).map(({ text }) => text),
    ...convertRewrites(filtering, conversion),
  ]
  const isFiltered = filtering.flag('filtering_enabled', true)
  convertClients(top, { lists, rules, forAll, isFiltered }, conversion)
  reportServiceOrder(conversion)
}

/** In AdGuard Home, every exception also lifts the block of a service. */
function reportServiceOrder(conversion: Conversion): void {
  const { settings } = conversion
  const all = [settings, ...(settings.clients ?? [])]
  const hasAllowList = settings.unblock?.some(list => !settings.disabledLists?.includes(list))
  const hasException = ({ rules = [] }: (typeof all)[number]): boolean =>
    rules.some(rule => rule.startsWith('@@'))
  const differs =
    (hasAllowList && all.some(one => one.blockServices?.length || one.schedules?.length)) ||
    (all.some(hasException) && all.some(one => one.schedules?.length)) ||
    (hasException(settings) && settings.clients?.some(one => one.blockServices?.length))
  if (!differs) return
  conversion.omit('blocked_services', {
    what: 'Blocked services now win against allow lists, and those of a schedule or client against exceptions.',
    hint: 'If a blocked service needs an exception, add it to the rules of that schedule or client.',
  })
}

function convertBlockingMode(filtering: Section, conversion: Conversion): void {
  const mode = filtering.text('blocking_mode').toLowerCase()
  const hasAddress = /[^0.:]/.test(filtering.text('blocking_ipv4') + filtering.text('blocking_ipv6'))
  if (mode === 'nxdomain' || mode === 'refused') conversion.settings.blockedAnswer = mode
  else if (!['', 'default', 'null_ip', 'custom_ip'].includes(mode)) filtering.unreadable('blocking_mode')
  else if (mode === 'custom_ip' && hasAddress)
    conversion.omit(filtering.placeOf('blocking_mode'), blockingAddress)
}

function convertAllowedClients(dns: Section, conversion: Conversion): void {
  const place = dns.placeOf('allowed_clients')
  conversion.settings.allow = dns.texts('allowed_clients').flatMap(text => {
    const bits = parseIpNetwork(text)?.bits
    if (bits === undefined) {
      // A ClientID is not shown, because it admits its holder.
      conversion.omit(place, admittedById)
      return []
    }
    if (bits > 0) return text
    // Otherwise the remaining entries could exclude the home network.
    conversion.omit(place, anyNetwork, text)
    return localNetworksWord
  })
}

function reportUnsupported(top: Section, dns: Section, conversion: Conversion): void {
  for (const [key, problem] of Object.entries(unsupported))
    if (dns.isSet(key)) conversion.omit(dns.placeOf(key), problem)
  // These sections have many more keys, which mean nothing without the feature.
  const isEnabled = (section: Section, key: string): boolean => {
    const value = section.value(key)
    return new Section(isObject(value) ? value : { enabled: value }, '', []).flag('enabled')
  }
  if (isEnabled(top, 'dhcp')) {
    const leases = ' They are in data/leases.json of AdGuard Home; add their names to `localRecords`.'
    conversion.omit('dhcp', { ...dhcpServer, hint: dhcpServer.hint + leases })
  }
  if (isEnabled(top, 'tls')) {
    conversion.omit('tls', {
      what: 'Encrypted DNS for your devices is not set up, because keys are not copied.',
      hint: 'Set `dot`, `doh`, `tlsCert` and `tlsKey`. The resolver does not serve QUIC or DNSCrypt.',
      isImportant: true,
    })
  }
  if (isEnabled(dns, 'edns_client_subnet')) {
    conversion.omit(dns.placeOf('edns_client_subnet'), {
      what: "The resolver does not tell forwarders a client's subnet.",
      hint: 'If downloads become slow, choose a forwarder near you.',
    })
  }
  if (top.isSet('http_proxy')) {
    conversion.omit('http_proxy', {
      what: 'The proxy for downloads is not carried over.',
      hint: 'Check with `inxt resolver status` that the lists arrive.',
    })
  }
}
