// The limits of the processes of functions. config/function-settings.ts has the settings that other parts read too.

import { mib, type SettingDefinition } from '../../config/setting-definition.ts'

export const settings = {
  'functions.processesMax': {
    default: 64,
    unit: 'count',
    min: 1,
    max: 10_000,
    description: 'Maximum number of sites whose functions run at a time. Previews count as sites.',
    advice: 'A process also needs free memory to start.',
  },
  'functions.processorMs': {
    default: 50,
    unit: 'ms',
    min: 1,
    max: 30_000,
    description:
      'CPU time per second for the streams of a site in an open network. ' +
      'In any network, a request that uses twenty times as much without yielding ends its process.',
    advice: 'Raise it for functions with long computations.',
  },
  'functions.memoryBytesMax': {
    default: 128 * mib,
    unit: 'bytes',
    min: 16 * mib,
    max: 4096 * mib,
    description:
      'Memory for the functions of one site, without the runtime. ' +
      'Above it, new requests wait; at four times as much, the process ends.',
    advice: 'Raise it for sites that need more.',
  },
  'functions.requestsMax': {
    default: 64,
    unit: 'count',
    min: 1,
    max: 10_000,
    description:
      'Maximum number of requests that wait for a response from the functions of one site. ' +
      'The same limit applies to their outgoing requests.',
    advice: 'Raise it for functions that wait for slow servers.',
  },
  'functions.tcpPorts': {
    default: '3306,5432,6379-6380,6543,26257,27017',
    unit: 'list',
    pattern: /^\d{1,5}(-\d{1,5})?(,\d{1,5}(-\d{1,5})?){0,63}$/,
    expected: 'ports and ranges of ports such as 5432,6379-6380',
    description:
      'Ports of public servers to which functions may open TCP connections, in addition to origin.ports.',
    advice: 'Set it to 0 to allow none. Do not allow the ports of mail servers.',
  },
  'functions.idleMs': {
    default: 60_000,
    unit: 'ms',
    min: 1000,
    max: 86_400_000,
    description: 'Idle time after which the process of a site is stopped.',
    advice: 'The next request then starts a new process, which takes about 0.1 s.',
  },
} as const satisfies Record<string, SettingDefinition>
