// Settings of service discovery.

import type { SettingDefinition } from '../../config/setting-definition.ts'

export const settings = {
  'discovery.carriedMax': {
    default: 100,
    unit: 'count',
    min: 0,
    max: 10_000,
    description:
      'Maximum number of services behind NAT to which this edge forwards requests through a tunnel.',
    advice: 'Use 0 if your traffic is expensive. The owners of their sites pay for the traffic.',
  },
  'discovery.tcpPorts': {
    default: '21000-21999',
    unit: 'list',
    pattern: /^([1-9]\d{3,4}-[1-9]\d{3,4})?$/,
    expected: 'a range of ports such as 21000-21999, or empty',
    description: 'Ports that this edge opens for TCP services behind NAT, one for each service.',
    advice: 'Open them in your firewall, or leave the setting empty to forward web servers only.',
  },
} as const satisfies Record<string, SettingDefinition>
