// Settings of origin pull: connections to origins, which origins are allowed, and the shared cache.

import { gib, mib, onOff, type SettingDefinition } from './setting-definition.ts'

export const cacheSettings = {
  'origin.proxy': {
    ...onOff,
    description: 'Whether the rules of a site may make this edge send requests to other hosts.',
    advice: 'Turn it off to serve only the published files of such sites.',
  },
  'origin.defaultCheck': {
    default: 'auto',
    unit: 'label',
    pattern: /^(auto|on|off)$/,
    expected: 'auto, on or off',
    description:
      'Whether the edges of a private network check origins that have no health check of their own. ' +
      'With auto, they do.',
    advice: 'Give all edges the same value. For one origin, set `"check": "none"` in `_proxy.json`.',
  },
  'origin.connectionsMax': {
    default: 256,
    unit: 'count',
    min: 1,
    max: 10_000,
    description:
      'Maximum number of concurrent requests to one origin. Further requests wait. ' +
      'Long-running responses do not count.',
    advice: 'Lower it if origins are small servers that accept few connections.',
  },
  'origin.passHost': {
    ...onOff,
    default: 'off',
    description:
      "Whether the origin of `inxt serve proxy` receives the visitor's Host header instead of its own name.",
    advice: 'Turn it on if the origin serves several hosts or builds URLs from Host.',
  },
  'origin.restartWaitMs': {
    default: 0,
    unit: 'ms',
    min: 0,
    max: 60_000,
    description: 'How long a request of `inxt serve proxy` waits for an origin that accepts no connection.',
    advice: 'Set it to the duration of a restart. Sites of a network use restartWait in _proxy.json instead.',
  },
  'origin.connectMs': {
    default: 5000,
    unit: 'ms',
    min: 50,
    max: 60_000,
    description: 'Timeout for connecting to an origin.',
    advice: 'The default allows for two lost SYN packets (1 s, then 2 s).',
  },
  'origin.headMs': {
    default: 100_000,
    unit: 'ms',
    min: 100,
    max: 3_600_000,
    description: 'Timeout until an origin begins its response.',
    advice: 'The default allows for long polls. Raise it for origins that compute even longer.',
  },
  'origin.idleMs': {
    default: 300_000,
    unit: 'ms',
    min: 1000,
    max: 86_400_000,
    description: 'Timeout between two parts of a response from an origin.',
    advice: 'Event streams can be silent for minutes.',
  },
  'origin.backoffMs': {
    default: 500,
    unit: 'ms',
    min: 0,
    max: 60_000,
    description:
      'Backoff after a failed connection to an origin. It doubles with each failure while it is below 1 s.',
    advice: 'A recovered origin is used again after this delay.',
  },
  'origin.requestsPerSiteMax': {
    default: 256,
    unit: 'count',
    min: 1,
    max: 100_000,
    description:
      'Maximum number of concurrent requests to the origins of one site. Further requests wait. ' +
      'Long-running ones do not count.',
    advice: 'It keeps one site from using all connections of the edge.',
  },
  'origin.waitingPerSiteMax': {
    default: 4096,
    unit: 'count',
    min: 0,
    max: 100_000,
    description:
      'Maximum number of queued origin requests per site. Each waits up to 30 s for the site’s limit, ' +
      'and up to origin.headMs for its turn at a busy origin.',
    advice:
      'With 0, requests beyond origin.requestsPerSiteMax get 503 at once, ' +
      'and clients do not take turns at a busy origin.',
  },
  'origin.bufferBytesMax': {
    default: 100 * mib,
    unit: 'bytes',
    min: 0,
    max: 4 * gib,
    description: 'Largest upload or response that the edge buffers between a slow visitor and an origin.',
    advice:
      'Larger bodies are streamed, and occupy the origin for as long as they take. An upload without a length is ' +
      'buffered up to half of its site’s free share of origin.bufferTotalBytesMax. 0 turns buffering off.',
  },
  'origin.bufferTotalBytesMax': {
    default: 2 * gib,
    unit: 'bytes',
    min: mib,
    max: 1024 * gib,
    description:
      'Disk space for all buffered uploads and responses. Buffers always leave 512 MiB of the disk free.',
    advice: 'Raise it if many visitors transfer large files at once.',
  },
  'origin.streamsPerSiteMax': {
    default: 14_000,
    unit: 'count',
    min: 1,
    max: 1_000_000,
    description: 'Maximum number of long polls, event streams, WebSockets and long downloads of one site.',
    advice:
      'Keep it below three quarters of http.activeResponsesMax, to leave capacity for the pages of the site.',
  },
  'origin.ports': {
    default: '80,443',
    unit: 'list',
    pattern: /^\d{1,5}(-\d{1,5})?(,\d{1,5}(-\d{1,5})?){0,63}$/,
    expected: 'ports and ranges of ports such as 80,443,8000-8999',
    description: 'Allowed origin ports.',
    advice: 'Publishers choose the origin: do not allow ports of mail servers and databases.',
  },
  'origin.privateNetworks': {
    default: '',
    unit: 'list',
    pattern: /^$|^[0-9a-fA-F.:]+\/\d{1,3}(,[0-9a-fA-F.:]+\/\d{1,3}){0,63}$/,
    expected: 'networks such as 10.1.0.0/16,fd00::/8, or empty',
    description: 'Private networks in which origins are allowed. Public addresses are always allowed.',
    advice: 'Leave it empty unless you trust all publishers, because their sites can reach these networks.',
  },
  'cache.bytesMax': {
    default: 128 * mib,
    unit: 'bytes',
    min: mib,
    max: 256 * gib,
    description: 'Memory for cached origin responses. One body can use an eighth of it.',
    advice: 'Raise it if origins often receive the same requests again.',
  },
  'cache.diskBytesMax': {
    default: 8 * gib,
    unit: 'bytes',
    min: 0,
    max: 1024 * gib,
    description:
      'Disk space for cached responses of 256 KiB or more, which leave a fifth of the disk free. Up to a quarter of ' +
      'it holds copies of the smaller ones, for the next start.',
    advice:
      'Raise it if origins have large files. With 0, the cache is only in memory, and a restart empties it.',
  },
  'cache.heuristicPercent': {
    default: 0,
    unit: 'count',
    min: 0,
    max: 100,
    description:
      'How long a response without a stated lifetime is cached, in percent of the time since Last-Modified.',
    advice:
      "Leave it at 0 unless all responses of your origins are public: one user's file could reach another.",
  },
  'cache.heuristicMaxS': {
    default: 86_400,
    unit: 's',
    min: 0,
    max: 31_536_000,
    description: 'Longest lifetime that cache.heuristicPercent gives a response.',
    advice: 'With the default, a correction is visible after a day at the latest.',
  },
  'cache.setCookie': {
    ...onOff,
    default: 'off',
    description: 'Whether responses with Set-Cookie are cached if the origin states their lifetime.',
    advice:
      'Every visitor then gets the same cookie. Turn it on only if no cookie of your origins identifies a visitor.',
  },
  'cache.staleOnErrorS': {
    default: 86_400,
    unit: 's',
    min: 0,
    max: 31_536_000,
    description: 'How long a response whose lifetime has ended is still served while its origin fails.',
    advice: 'The default leaves a day to repair the origin. With 0, visitors see the error at once.',
  },
} as const satisfies Record<string, SettingDefinition>
