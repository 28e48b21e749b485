// Settings of client locations: how edges near a client are found, and what is published about clients.

import { path, type SettingDefinition } from './setting-definition.ts'

export const clientSettings = {
  'clients.map': {
    ...path,
    description: 'File that assigns client networks to edges, one line "prefix = edges" each.',
    advice: 'Set it to override the measured distances for certain networks.',
  },
  'clients.countries': {
    ...path,
    description:
      'File or URL of the country database for rules and statistics, in the MMDB format, plain or with gzip.',
    advice: 'Set it if sites have country rules. A URL is downloaded every week, and may contain {month}.',
  },
  'clients.requestsPerSMax': {
    default: 0,
    unit: 'count',
    min: 0,
    max: 10_000_000,
    description:
      'HTTP requests per second above which DNS sends further clients to other edges; 0 for no limit.',
    advice: 'Set it if the network connection is the bottleneck. The CPU load is always considered.',
  },
  'clients.prefixesMax': {
    default: 8192,
    unit: 'count',
    min: 16,
    max: 1_000_000,
    description: 'Number of client networks whose location is kept in memory, about 1 kB each.',
    advice: 'Raise it if more networks than this use the edge within a few minutes.',
  },
  'clients.lookupsPerS': {
    default: 10,
    unit: 'count',
    min: 0,
    max: 1000,
    description:
      'Limit of requests per second to other edges for the locations of clients; 0 turns them off.',
    advice: 'It limits the lookups that queries with forged client networks can cause.',
  },
  'clients.cacheTtlMs': {
    default: 1_800_000,
    unit: 'ms',
    min: 1000,
    max: 86_400_000,
    description: 'How long the location of a client network is used before it is looked up again.',
    advice: 'Routes change by the hour, and locations are published once an hour.',
  },
  'clients.publishMs': {
    default: 3_600_000,
    unit: 'ms',
    min: 1000,
    max: 43_200_000,
    description: 'Interval at which measured client locations are published.',
    advice: 'A record lives for two intervals, so one failed publication leaves no gap.',
  },
  'clients.publishMax': {
    default: 256,
    unit: 'count',
    min: 0,
    max: 4096,
    description: 'Maximum number of client networks whose location is published; 0 publishes none.',
    advice: 'The networks with the most handshakes are chosen. The default publishes 18 kB per hour.',
  },
  'clients.samplesMin': {
    default: 8,
    unit: 'count',
    min: 1,
    max: 10_000,
    description: 'Number of samples before a client network is published.',
    advice: 'Several samples filter out congestion and hide single visitors.',
  },
} as const satisfies Record<string, SettingDefinition>
