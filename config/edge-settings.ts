// Settings of the edge as a whole: log, addresses, suffix, shutdown.

import { address, address6, gib, onOff, path, port, type SettingDefinition } from './setting-definition.ts'

export const edgeSettings = {
  'log.level': {
    default: 'info',
    unit: 'level',
    pattern: /^(silent|fatal|error|warn|info|debug|trace)$/,
    expected: 'silent, fatal, error, warn, info, debug or trace',
    description: 'Minimum severity of logged messages.',
    advice: 'The level info logs changes of state, but no clients. Use debug to find the cause of a problem.',
  },
  'log.file': {
    ...path,
    expected: 'a path; empty for standard error',
    description: 'File to which the log is appended. SIGHUP reopens it, for logrotate.',
    advice: 'Leave it empty under systemd or in a container, which collect standard error.',
  },
  'edge.address': {
    ...address,
    default: '127.0.0.1',
    description: 'IPv4 address that the edge announces to other edges and to clients. It also listens there.',
    advice: 'Set the public address of the machine. The default serves this machine only.',
  },
  'edge.ipv6': {
    ...address6,
    default: '',
    description:
      'IPv6 address at which the edge also serves clients. Edges communicate with each other over IPv4.',
    advice: 'Set it if the machine has a public IPv6 address.',
  },
  'edge.country': {
    default: '',
    unit: 'label',
    pattern: /^([A-Z]{2})?$/,
    expected: 'two capital letters, such as DE, or empty',
    description: 'Country of the machine (ISO 3166-1). Owners can restrict their sites to certain countries.',
    advice: 'Set the real country: other edges compare it with measured distances.',
  },
  'edge.location': {
    default: '',
    unit: 'label',
    pattern: /^(-?([1-8]?\d(\.\d{1,15})?|90), ?-?((1[0-7]\d|[1-9]?\d)(\.\d{1,15})?|180))?$/,
    expected: 'a latitude and a longitude in degrees, such as 50.1,8.7 or 40.7,-74, or empty',
    description: 'Location of the machine, from which DNS estimates its distance to visitors.',
    advice:
      'Set it if `inxt doctor` asks for it. The default is `edge.country`, or the GeoIP location of the address.',
  },
  'edge.contact': {
    default: '',
    unit: 'label',
    pattern: /^.{0,200}$/,
    expected: 'one line of up to 200 characters, or empty',
    description: "Operator's contact, which the start page of an open network shows to everybody.",
    advice: 'Set an email address or a URL for questions and abuse reports.',
  },
  'edge.listen': {
    default: '',
    unit: 'list',
    pattern: /^$|^[\da-f.:]+(,[\da-f.:]+)*$/,
    expected: 'IP addresses in lower case, separated by commas, or empty',
    description:
      'Addresses where the edge listens, if they differ from the announced edge.address and edge.ipv6.',
    advice: 'Set the private address behind 1:1 NAT, or 0.0.0.0 and :: in a container.',
  },
  'edge.mapPorts': {
    ...onOff,
    default: 'off',
    description: 'Whether the edge asks the router to forward its ports, by NAT-PMP or UPnP.',
    advice: 'Turn it on behind a home router, and set edge.address to the public address of the router.',
  },
  'edge.monthlyTrafficBytes': {
    default: 0,
    unit: 'bytes',
    min: 0,
    max: 1024 * 1024 * gib,
    description: 'Traffic that this server may send in a calendar month, such as 20TB; 0 for no limit.',
    advice: 'DNS prefers other edges while this one uses it up too fast. No visitor is ever refused for it.',
  },
  'admin.address': {
    default: '',
    unit: 'address',
    pattern: /^$|^(\d{1,3}\.){3}\d{1,3}$/,
    expected: 'an IPv4 address, or empty',
    description: 'Address of the admin interface: dashboard, health checks, metrics and the log level.',
    advice:
      'Empty means loopback. The interface has no authentication, so protect any other address with a firewall.',
  },
  'admin.port': {
    ...port,
    default: 9480,
    description: 'Port of the admin interface; 0 turns it off.',
    advice: 'Change it if several edges share an address.',
  },
  'edge.suffix': {
    default: 'inxt',
    unit: 'label',
    pattern: /^(?=.{1,180}$)[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?(\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*$/,
    expected: 'a domain in lower case, such as inxt.example.org, or a single label',
    description: 'DNS suffix of all registered sites: mysite is reached as mysite.inxt.',
    advice: 'Use the suffix of the contracts. If it is a public domain, sites open in every browser.',
  },
  'edge.shutdownDelayMs': {
    default: 95_000,
    unit: 'ms',
    min: 0,
    max: 600_000,
    description: 'How long an edge keeps serving after it has left DNS. The last serving edge stops at once.',
    advice: 'Use dns.addressTtlS plus 65 s, because Chromium keeps an answer for another minute.',
  },
} as const satisfies Record<string, SettingDefinition>
