// Settings of the HTTP server: ports, and what a client may use.
//
// Only limits that depend on the machine or on its clients are settings; the others are constants in
// edge/io/http-limits.ts.

import { headBytesMax } from '../base/limits/head-sizes.ts'
import { kib, onOff, path, port, type SettingDefinition } from './setting-definition.ts'

export const httpSettings = {
  'http.port': {
    ...port,
    default: 8080,
    description: 'Port at which the edge listens for HTTP.',
    advice: 'Set 80 on a public edge; the process then needs the privilege to bind it.',
  },
  'http.tlsPort': {
    ...port,
    default: 0,
    description: 'Port at which the edge listens for HTTPS; 0 turns it off.',
    advice: 'Set 443 on a public edge, and certificates.authority.',
  },
  'http.publicPort': {
    ...port,
    default: 0,
    description: 'Port at which visitors and other edges reach http.port; 0 means the same port.',
    advice: 'Set 80 if a web server, a router or a container forwards that port to another one.',
  },
  'http.publicTlsPort': {
    ...port,
    default: 0,
    description: 'Port at which visitors and other edges reach http.tlsPort; 0 means the same port.',
    advice: 'Set 443 if a web server, a router or a container forwards that port to another one.',
  },
  'http.behind': {
    default: '',
    unit: 'switch',
    pattern: /^(nginx|caddy)?$/,
    expected: 'nginx, caddy, or empty',
    description: 'Web server on this machine that has ports 80 and 443, and passes visitors on to the edge.',
    advice: 'The option --behind of the set-up sets it, together with the ports.',
  },
  'http.http3Front': {
    ...path,
    description:
      'Path of Caddy 2.11.3 or later, which the edge then runs for HTTP/3. Empty turns HTTP/3 off.',
    advice: 'Open the HTTPS port for UDP too.',
  },
  'http.trustedProxies': {
    default: '',
    unit: 'list',
    pattern: /^$|^[0-9a-fA-F.:/]{1,50}(,[0-9a-fA-F.:/]{1,50}){0,255}$/,
    expected: 'addresses and networks such as 10.0.0.5,10.1.0.0/16, or empty',
    description:
      'Load balancers that may report the client address, by X-Forwarded-For or by the PROXY protocol.',
    advice:
      'A TCP passthrough load balancer needs http.proxyProtocol too, or visitors can spoof any address.',
  },
  'http.proxyProtocol': {
    ...onOff,
    default: 'off',
    description: 'Whether connections from http.trustedProxies begin with a PROXY protocol header.',
    advice: 'Turn it on behind a load balancer that does not terminate TLS. Versions 1 and 2 are accepted.',
  },
  'http.workers': {
    default: 0,
    unit: 'count',
    min: 0,
    max: 64,
    description:
      'Threads that serve HTTP and HTTPS. 0 is automatic: one, and from four cores on, up to 16 under load.',
    advice: 'More than one thread needs Linux. The threads share the caches and the limits.',
  },
  'http.connectionsMax': {
    default: 20_000,
    unit: 'count',
    min: 1,
    max: 100_000,
    description: 'Maximum number of open connections.',
    advice: 'Above 4,000, the edge uses at most two thirds of its limit of open files (ulimit -n) for them.',
  },
  'http.connectionsPerClientMax': {
    default: 1000,
    unit: 'count',
    min: 1,
    max: 100_000,
    description: 'Maximum number of connections from one IPv4 address or IPv6 /56.',
    advice: 'The default is enough for a company behind one address.',
  },
  'http.requestsPerClientPerS': {
    default: 1000,
    unit: 'count',
    min: 1,
    max: 1_000_000,
    description: 'Limit of requests per second from one client address. A burst may be five times as large.',
    advice: 'The default is enough for a company behind one address.',
  },
  'http.handshakesPerClientPerS': {
    default: 200,
    unit: 'count',
    min: 1,
    max: 100_000,
    description:
      'Limit of TLS handshakes per second from one client address. A burst may be five times as large.',
    advice: 'Handshakes are CPU-intensive. The limit keeps one client from occupying a core.',
  },
  'http.activeResponsesMax': {
    default: 20_000,
    unit: 'count',
    min: 1,
    max: 1_000_000,
    description:
      'Maximum number of concurrent responses. When three quarters are in use, each site is limited to an equal share.',
    advice: 'Each response holds one chunk of at most 256 KiB in memory.',
  },
  'http.headBytesMax': {
    default: headBytesMax,
    unit: 'bytes',
    min: 8000,
    max: 256 * kib,
    description: 'Maximum size of a request line with its header fields.',
    advice: 'The default admits the 64 KiB of cookies that single sign-on may need.',
  },
  'http.headTimeoutMs': {
    default: 10_000,
    unit: 'ms',
    min: 100,
    max: 600_000,
    description: 'Timeout for receiving the request line and the header fields, and for a TLS handshake.',
    advice: 'Lower it if clients hold connections open with incomplete requests.',
  },
  'http.idleTimeoutMs': {
    default: 30_000,
    unit: 'ms',
    min: 100,
    max: 86_400_000,
    description:
      'How long an upload may pause, or a client may read too slowly. The total time of a request is unlimited.',
    advice: 'Raise it for clients that pause, such as devices that send measurements over one long request.',
  },
  'http.keepAliveMs': {
    default: 75_000,
    unit: 'ms',
    min: 0,
    max: 86_400_000,
    description:
      'How long an idle connection stays open. If memory or descriptors are short, the idlest close after 15 s.',
    advice: 'Behind a load balancer, set it above the idle timeout of the load balancer.',
  },
  'http.rateMinBytesPerS': {
    default: 500,
    unit: 'bytes',
    min: 0,
    max: 1_000_000,
    description:
      'Minimum bytes per second. A response that a client reads more slowly for http.idleTimeoutMs is cut off.',
    advice: 'The default is a tenth of the speed of GPRS. With 0, slow clients stay connected.',
  },
  'http.drainMs': {
    default: 5000,
    unit: 'ms',
    min: 0,
    max: 1_800_000,
    description: 'How long a stopping edge waits for in-flight responses before it closes their connections.',
    advice: 'Raise it if the edge serves large downloads.',
  },
} as const satisfies Record<string, SettingDefinition>
