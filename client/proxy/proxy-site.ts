// The two files of a site that only forwards to its origin.

import { Fault } from '../../base/fault.ts'
import { originNameOf, parseProxyFile, proxyFileName } from '../../edge/sites/proxy-file.ts'

/** docs/publishing/proxy.md describes the settings. */
export interface ProxySite {
  readonly origin: string
  readonly host?: string | undefined
  readonly tlsName?: string | undefined
  readonly ca?: string | undefined
  readonly http2?: boolean | undefined
  readonly fallbacks?: readonly string[] | undefined
  /** True for round-robin; `address` sends each client to the same server. */
  readonly balance?: boolean | 'address' | undefined
  /** How long a request waits for an origin that accepts no connection: seconds, or a time such as `10s`. */
  readonly restartWait?: number | string | undefined
  /** Header fields of every request to the origin. The values are public. */
  readonly headers?: Readonly<Record<string, string>> | undefined
  /** A health check such as `http:/health status=200`, or `none`. */
  readonly check?: string | undefined
  readonly healthPath?: string | undefined
  /** True, false, or the address of an edge. A new site of a private network gets true. */
  readonly shield?: boolean | string | undefined
  /** Number of requests that each edge sends to the origin at once. */
  readonly concurrency?: number | undefined
}

/** Precedes a hash of an imported origin in `_redirects`. Such a file stays private, whatever it forwards to later. */
export const importComment = '# inxt domain import '

/** Tunnels and applications have no address. A loopback address names another server at each edge. */
export const isRemote = (origin: string): boolean =>
  /^https?:\/\/(?!127\.|localhost(:|$)|\[::1\])/.test(URL.parse(origin)?.origin ?? '')

/** Returns the origin as `_redirects` has it. Fault input/invalid. */
export function requireOrigin(text: string): string {
  const url = originNameOf(text)
  if (url !== undefined) return url
  throw new Fault('input/invalid', 'the origin must be a scheme, a host and optionally a port', {
    hint: 'Write it like https://origin.example.com, without a path, a user name or a password.',
  })
}

/** Returns the text of each file by its name. Fault input/invalid. */
export function proxySiteFiles(
  { origin, ...settings }: ProxySite,
  cache: readonly object[] = [],
): ReadonlyMap<string, string> {
  const url = requireOrigin(origin)
  // An origin reached over HTTPS assumes that all visitors use HTTPS, so its cookies would not reach HTTP visitors.
  const file = {
    httpsOnly: url.startsWith('https:') || undefined,
    origins: { [url]: settings },
    cache,
    access: [],
  }
  const json = `${JSON.stringify(file, null, 2)}\n`
  const { errors } = parseProxyFile(json)
  if (errors.length > 0)
    throw new Fault(
      'input/invalid',
      errors.map(({ what }) => what.replace(/^origins\[.*?"\]\./, '')).join('\n'),
    )
  return new Map([
    ['_redirects', `/* ${url}/:splat 200!\n`],
    [proxyFileName, json],
  ])
}
