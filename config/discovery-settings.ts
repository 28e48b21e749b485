// Settings of service discovery.

import type { SettingDefinition } from './setting-definition.ts'

export const discoverySettings = {
  'discovery.carriedMax': {
    default: 100,
    unit: 'count',
    min: 0,
    max: 10_000,
    description:
      'Maximum number of services behind NAT to which this edge forwards requests through a tunnel.',
    advice: 'Use 0 if your traffic is expensive. The owners of their sites pay for the traffic.',
  },
} as const satisfies Record<string, SettingDefinition>
