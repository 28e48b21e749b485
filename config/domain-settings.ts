// Settings of custom domains: how the delegation of a domain is looked up, and how often.

import type { SettingDefinition } from './setting-definition.ts'

/** The addresses of a to m.root-servers.net come from IANA's root hints of 2024. IPv4 is listed first. */
const rootServers = [
  '198.41.0.4,170.247.170.2,192.33.4.12,199.7.91.13,192.203.230.10,192.5.5.241,192.112.36.4,198.97.190.53',
  '192.36.148.17,192.58.128.30,193.0.14.129,199.7.83.42,202.12.27.33',
  '2001:503:ba3e::2:30,2801:1b8:10::b,2001:500:2::c,2001:500:2d::d,2001:500:a8::e,2001:500:2f::f,2001:500:12::d0d',
  '2001:500:1::53,2001:7fe::53,2001:503:c27::2:30,2001:7fd::1,2001:500:9f::42,2001:dc3::35',
].join(',')

export const domainSettings = {
  'domains.roots': {
    default: rootServers,
    unit: 'address',
    pattern: /^[0-9a-f.:]{2,45}(,[0-9a-f.:]{2,45}){0,25}$/,
    expected: 'up to 26 IP addresses separated by commas',
    description: 'DNS root servers. The edge starts at them to look up the delegation of a domain.',
    advice: 'Change it only for a network with a DNS root of its own.',
  },
  'domains.countMax': {
    default: 10_000,
    unit: 'count',
    min: 0,
    max: 200_000,
    description: 'Maximum number of domains that are served, at 3 kB of memory each; 0 turns domains off.',
    advice: 'Raise it with the number of domains in the network.',
  },
  'domains.lookupsMax': {
    default: 16,
    unit: 'count',
    min: 1,
    max: 1000,
    description:
      'Maximum number of concurrent delegation lookups. Served and unconfirmed domains each have this limit.',
    advice: 'Each lookup has one open query at a time.',
  },
  'domains.perMinMax': {
    default: 300,
    unit: 'count',
    min: 1,
    max: 60_000,
    description: 'Limit of delegation lookups per minute for domains that are not served yet.',
    advice: 'With the default, the edge sends about 20 queries a second.',
  },
  'domains.refreshMinMs': {
    default: 300_000,
    unit: 'ms',
    min: 1000,
    max: 86_400_000,
    description: 'Minimum time between two delegation lookups of a served domain, however short its TTL.',
    advice: 'Lower it to notice changed name servers sooner.',
  },
  'domains.refreshMaxMs': {
    default: 3_600_000,
    unit: 'ms',
    min: 1000,
    max: 604_800_000,
    description: 'Maximum time between two delegation lookups of a served domain, however long its TTL.',
    advice: 'The edge stops serving a domain that moved away within this time. TTLs are often two days.',
  },
  'domains.retryMs': {
    default: 60_000,
    unit: 'ms',
    min: 100,
    max: 3_600_000,
    description: 'Delay before an unexpected result is checked again. It doubles with each lookup.',
    advice: 'It is also the first delay for a domain that is claimed but not delegated yet.',
  },
  'domains.graceMs': {
    default: 86_400_000,
    unit: 'ms',
    min: 0,
    max: 2_592_000_000,
    description: 'How long a domain is still served while the name servers of its parent do not answer.',
    advice: 'With the default, domains survive an outage of one day at their registry.',
  },
} as const satisfies Record<string, SettingDefinition>
