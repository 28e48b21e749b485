// Settings of applications in containers: whether this machine runs those of others, and what they may use.

import { gib, mib, onOff, path, type SettingDefinition } from '../../config/setting-definition.ts'

export const settings = {
  'hosting.run': {
    ...onOff,
    default: 'off',
    description:
      'Whether this machine runs other users’ applications in containers, with the engine in hosting.engine.',
    advice:
      '`sudo inxt edge join --hosting` turns it on, and installs what is needed (docs/features/container-hosts.md).',
  },
  'hosting.engine': {
    default: 'podman',
    unit: 'label',
    pattern: /^(podman|kubernetes)$/,
    expected: 'podman or kubernetes',
    description: 'What runs the containers: Podman on this machine, which needs Linux, or a cluster.',
    advice:
      'docs/features/container-hosts.md says what a cluster needs. Volumes do not move to the other engine.',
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
    default: 'auto',
    unit: 'switch',
    pattern: /^(auto|on|off)$/,
    expected: 'auto, on or off',
    description:
      'Whether applications reach other servers. In a private network they open any TCP connection, unless it is off.',
    advice:
      'On adds an HTTP proxy to the ports in origin.ports. Direct connections also reach origin.privateNetworks.',
  },
  'hosting.volumeBytesMax': {
    default: gib,
    unit: 'bytes',
    min: mib,
    max: 1024 * gib,
    description:
      'Maximum disk space for the volumes of one application, and for its other files. Copies get twice as much.',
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
  'hosting.kubeconfig': {
    ...path,
    description: 'The kubeconfig file of the cluster. Its current context is used.',
    advice: 'Leave it empty if the edge runs in a pod and uses its service account.',
  },
  'hosting.registry': {
    default: '',
    unit: 'url',
    pattern: /^$|^(http:\/\/)?[\w.-]{1,100}(:\d{1,5})?(\/[a-z0-9._-]{1,40}){0,3}$/,
    expected: 'a registry with an optional path, such as registry.example.org/inxt',
    description: 'The edge pushes the images of applications here, and the nodes of the cluster pull them.',
    advice:
      'Keep it private, because it also gets private images. Put http:// before a registry without TLS.',
  },
  'hosting.registryAuth': {
    ...path,
    description: 'A file in the format of Docker’s config.json with the login for hosting.registry.',
    advice: 'The edge also gives it to the nodes as a pull secret, so it must have no other logins.',
  },
  'hosting.storageClass': {
    default: '',
    unit: 'label',
    pattern: /^[a-z0-9.-]{0,253}$/,
    expected: 'the name of a StorageClass, or empty',
    description: 'The StorageClass of new volumes in the cluster. If it is empty, the default class applies.',
    advice: 'No other machine has a copy of these volumes, so choose replicated storage.',
  },
  'hosting.helperImage': {
    default: 'docker.io/library/busybox:1.37.0-musl',
    unit: 'url',
    pattern: /^[\w.-][\w./:@-]{0,300}$/,
    expected: 'the name of an image',
    description:
      'An image with a statically linked /bin/busybox, which fills, exports and imports volumes in the cluster.',
    advice: 'Name a copy in your own registry if the nodes cannot pull from Docker Hub.',
  },
  'hosting.userNamespaces': {
    ...onOff,
    description: 'Whether pods in the cluster have user IDs of their own (hostUsers: false).',
    advice:
      'It needs Kubernetes 1.33 with containerd 2 or CRI-O. Without it, root in a container is root on the node.',
  },
} as const satisfies Record<string, SettingDefinition>
