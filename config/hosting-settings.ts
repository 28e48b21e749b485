// Settings of applications in containers: whether this machine runs those of others, and what they may use.

import { gib, mib, onOff, type SettingDefinition } from './setting-definition.ts'

export const hostingSettings = {
  'hosting.run': {
    ...onOff,
    default: 'off',
    description:
      'Whether this machine runs applications of others in containers. It needs Linux, root and Podman.',
    advice: 'Read docs/publishing/hosting.md first: all containers share the kernel of the machine.',
  },
  'hosting.processors': {
    default: 1,
    unit: 'count',
    min: 1,
    max: 1024,
    description: 'CPU cores for all applications together.',
    advice: 'Leave one core for the edge itself.',
  },
  'hosting.memoryBytesMax': {
    default: gib,
    unit: 'bytes',
    min: 64 * mib,
    max: 16_384 * gib,
    description: 'Memory for all applications together, temporary files included.',
    advice: 'Leave 1 GiB to the edge itself.',
  },
  'hosting.imageBytesMax': {
    default: 4 * gib,
    unit: 'bytes',
    min: mib,
    max: 1024 * gib,
    description: 'Maximum disk space for the unpacked images of one application.',
    advice: 'Raise it for large images.',
  },
  'hosting.internet': {
    ...onOff,
    default: 'off',
    description:
      'Whether applications may send requests to public servers, by an HTTP proxy and at the ports in origin.ports.',
    advice: 'Their requests come from your address. They never reach your own network.',
  },
  'hosting.volumeBytesMax': {
    default: gib,
    unit: 'bytes',
    min: mib,
    max: 1024 * gib,
    description:
      'Maximum disk space for the volumes of one application. Their copies and its other files each get the same.',
    advice: 'Raise it for large databases.',
  },
  'hosting.bytesPerSMax': {
    default: 125_000_000,
    unit: 'bytes',
    min: 10_000,
    max: 100_000_000_000,
    description:
      'Maximum bytes per second that an application may send. The same limit applies to receiving.',
    advice:
      'The machine advertises this rate in its offer, and other edges compare it with their measurements.',
  },
  'hosting.growMs': {
    default: 10_000,
    unit: 'ms',
    min: 1000,
    max: 3_600_000,
    description:
      'How long the machines of an application must be busy before it is started on one more machine.',
    advice: 'A lower value also reacts to short peaks.',
  },
  'hosting.shrinkMs': {
    default: 60_000,
    unit: 'ms',
    min: 1000,
    max: 86_400_000,
    description:
      'How long an application must have one machine more than it needs before that machine stops it.',
    advice: 'A restart takes some seconds, so use several times `hosting.growMs`.',
  },
} as const satisfies Record<string, SettingDefinition>
