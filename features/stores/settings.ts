// The settings of the engines of stores. config/function-settings.ts has the settings that other parts read too.

import { path, type SettingDefinition } from '../../config/setting-definition.ts'

export const settings = {
  'redis.processesMax': {
    default: 64,
    unit: 'count',
    min: 1,
    max: 10_000,
    description: 'Maximum number of stores whose engine runs at this edge at a time.',
    advice: 'Each takes about 10 MB, plus the values of its site. It stops after a minute without clients.',
  },
  'redis.serversFile': {
    ...path,
    description:
      'A JSON file that names your own Valkey or Redis server for some sites, such as {"shop": "redis://HOST:6379"}.',
    advice: 'Give all edges of these sites the same file. The server is then their store.',
  },
} as const satisfies Record<string, SettingDefinition>
