// Settings of the DNS server: ports, answers, response rate limiting (RRL), connections.

import { path, port, type SettingDefinition } from './setting-definition.ts'

export const dnsSettings = {
  'dns.port': {
    ...port,
    default: 5300,
    description: 'Port for DNS over UDP and TCP.',
    advice: 'Set 53 on a public edge; the process then needs the privilege to bind it.',
  },
  'dns.tlsPort': {
    ...port,
    default: 0,
    description: 'Port for DNS over TLS (RFC 7858); 0 turns it off.',
    advice: 'The standard port is 853. Needs dns.certificateFile and dns.keyFile.',
  },
  'dns.httpsPort': {
    ...port,
    default: 0,
    description: 'Port for DNS over HTTPS (RFC 8484); 0 turns it off.',
    advice: 'The standard port is 443. Needs dns.certificateFile and dns.keyFile.',
  },
  'dns.certificateFile': {
    ...path,
    expected: 'the path of a PEM certificate chain; required with dns.tlsPort or dns.httpsPort',
    description: 'Certificate chain for DNS over TLS and HTTPS. The file is reloaded when it changes.',
    advice: 'Use a certificate for the host name under which clients configure this server.',
  },
  'dns.keyFile': {
    ...path,
    expected: 'the path of the PEM key of that chain',
    description: 'Private key of dns.certificateFile. The file is reloaded when it changes.',
    advice: 'Make it readable only by the edge.',
  },
  'dns.addressTtlS': {
    default: 30,
    unit: 's',
    min: 0,
    max: 3600,
    description: 'TTL of the edge addresses in answers. Clients may keep trying a dead edge for this long.',
    advice: 'A lower value moves clients sooner, but causes more queries.',
  },
  'dns.addressesMax': {
    default: 4,
    unit: 'count',
    min: 1,
    max: 16,
    description: 'Number of edge addresses in one answer.',
    advice: 'With four, a client has three alternatives, and the answer fits into any packet.',
  },
  'dns.udpBytesMax': {
    default: 1232,
    unit: 'bytes',
    min: 512,
    max: 4096,
    description: 'Maximum size of an answer over UDP. Larger answers are truncated and fetched over TCP.',
    advice:
      'The default fits the smallest IPv6 MTU (1280 bytes, less 48 for headers), so answers are not fragmented.',
  },
  'dns.answerCacheMax': {
    default: 16_384,
    unit: 'count',
    min: 0,
    max: 1_000_000,
    description: 'Number of combinations of edges whose address records are kept encoded.',
    advice: 'Each takes up to 1 kB. Edges are selected for every query, so no answer is ever outdated.',
  },
  'dns.clientSubnet': {
    default: 'use',
    unit: 'label',
    pattern: /^(use|ignore)$/,
    expected: 'use or ignore',
    description: 'Whether edges are selected for the client subnet that a resolver sends (RFC 7871).',
    advice:
      'With ignore, edges are selected for the address of the resolver, which may be far from the client.',
  },
  'dns.cookieSecret': {
    default: '',
    unit: 'label',
    pattern: /^(|([0-9a-f]{2}){16,64})$/,
    expected: '16 to 64 bytes in lower-case hexadecimal, or empty',
    isSecret: true,
    description:
      'Secret for DNS cookies (RFC 7873). If it is empty, the edge chooses a random one at each start.',
    advice: 'Set the same value on all servers that share one address.',
  },
  'dns.nsid': {
    default: '',
    unit: 'label',
    pattern: /^[\x20-\x7e]{0,128}$/,
    expected: 'up to 128 printable ASCII characters',
    description: 'Server identifier that clients can request (RFC 5001). If it is empty, none is sent.',
    advice: 'Set it to distinguish servers that share one address.',
  },
  'dns.rrl.responsesPerS': {
    default: 200,
    unit: 'count',
    min: 0,
    max: 1_000_000,
    description:
      'Limit of identical UDP responses per second to one /24 or /56 without a valid cookie; 0 for no limit.',
    advice: 'Resolvers cache answers, so normal traffic stays far below the limit. NSD has the same default.',
  },
  'dns.rrl.prefixResponsesPerS': {
    default: 0,
    unit: 'count',
    min: 0,
    max: 1_000_000,
    description:
      'Limit of all UDP responses per second to one /24 or /56 without a valid cookie; 0 for no limit.',
    advice: 'It is off by default, because a large resolver asks for many different names.',
  },
  'dns.rrl.slip': {
    default: 1,
    unit: 'count',
    min: 0,
    max: 10,
    description: 'Every nth response above the limit is sent truncated instead of dropped; 0 drops all.',
    advice: 'A truncated response lets a real client retry over TCP and is useless for amplification.',
  },
  'dns.rrl.bucketsLog2': {
    default: 16,
    unit: 'count',
    min: 4,
    max: 24,
    description: 'Size of the two rate-limit tables: 2^n buckets of 16 bytes each.',
    advice: 'The default takes 2 MB and tracks 65,536 networks at a time.',
  },
  'dns.workers': {
    default: 0,
    unit: 'count',
    min: 0,
    max: 64,
    description:
      'Threads for DNS over UDP. 0 is automatic: one thread on up to three cores, otherwise up to five threads.',
    advice: 'More than one thread needs the UDP add-on (docs/installation.md).',
  },
  'dns.tcpConnectionsMax': {
    default: 1000,
    unit: 'count',
    min: 1,
    max: 100_000,
    description: 'Maximum number of open DNS connections (TCP, TLS, HTTPS).',
    advice: 'Each connection takes about 10 kB of memory.',
  },
  'dns.tcpIdleMs': {
    default: 10_000,
    unit: 'ms',
    min: 100,
    max: 600_000,
    description: 'Time after which an idle DNS connection is closed.',
    advice: 'RFC 7766 §6.2.3 recommends a few seconds.',
  },
  'dns.logPer1000': {
    default: 0,
    unit: 'count',
    min: 0,
    max: 1000,
    description: 'How many of 1,000 queries are logged, each with the network of its client.',
    advice: 'Raise it for a short time to see what clients query. Every line is a disk write.',
  },
  'dns.statistics': {
    default: 'on',
    unit: 'label',
    pattern: /^(on|off)$/,
    expected: 'on or off',
    description:
      'Whether queries are counted by domain, type, response code and name, without client addresses.',
    advice: 'With off, `inxt domain queries` lacks the figures of this edge, and says so.',
  },
  'dns.signingKeysFolder': {
    ...path,
    expected: 'a folder made by `inxt domain zone keys --make`, or empty for unsigned answers',
    description: 'Folder of the DNSSEC keys with which the edge signs answers for the suffix online.',
    advice: 'Set it only if one operator runs all edges: the keys can sign any record of the suffix.',
  },
} as const satisfies Record<string, SettingDefinition>
