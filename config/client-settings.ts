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
      'File or URL of the country database for DNS, rules and statistics, in the MMDB format, plain or with gzip.',
    advice:
      'Set it for country rules, or if `inxt doctor` asks. A URL is downloaded every week, and may contain {month}.',
  },
  'clients.requestsPerSMax': {
    default: 0,
    unit: 'count',
    min: 0,
    max: 10_000_000,
    description:
      'HTTP requests per second above which DNS sends further clients to other edges; 0 for no limit.',
    advice: 'Set it for a bottleneck that the edge cannot see. The CPU and a full link always count.',
  },
  'clients.spareMs': {
    default: 25,
    unit: 'ms',
    min: 0,
    max: 10_000,
    description: 'How much farther than the nearest edge a second one in a DNS answer may be.',
    advice: 'With 1s, every answer has a spare for a dead edge, and half of all visits go to that spare.',
  },
  'clients.prefixesMax': {
    default: 8192,
    unit: 'count',
    min: 16,
    max: 1_000_000,
    description: 'Number of client networks whose area is cached, about 200 bytes each.',
    advice: 'Raise it if more networks than this use the edge within a few minutes.',
  },
  'clients.cacheTtlMs': {
    default: 1_800_000,
    unit: 'ms',
    min: 1000,
    max: 86_400_000,
    description: 'How long the round trips of another edge are used before they are requested again.',
    advice: 'Edges also send their round trips whenever they publish them.',
  },
  'clients.publishMs': {
    default: 3_600_000,
    unit: 'ms',
    min: 1000,
    max: 43_200_000,
    description: 'Interval at which an edge sends its round trips to the other edges.',
    advice: 'The first measurements of an area are sent within seconds.',
  },
  'clients.publishMax': {
    default: 256,
    unit: 'count',
    min: 0,
    max: 4096,
    description: 'Maximum number of areas whose round trip is sent to other edges; 0 sends none.',
    advice: 'The areas with the most client networks are chosen. Each takes about 20 bytes.',
  },
} as const satisfies Record<string, SettingDefinition>
