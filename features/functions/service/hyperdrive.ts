// Requires TLS of the connections to a Hyperdrive database, as Cloudflare does.

import type { FunctionOptions } from '../../../services/function-files/options-file.ts'

/** Matches a URL that turns TLS off, or whose server is on the same machine. */
export const withoutTls =
  /[?&]ssl-?mode=disabled?(&|$)|^\w+:\/\/([^/]*@)?(localhost|127\.[\d.]+|\[::1\])(:\d+)?(\/|$)/i

/** Returns `HOST:PORT` of the servers that need TLS. `env` has the secrets. */
export function serversWithTls({ hyperdrive = [], env }: FunctionOptions): string[] {
  return hyperdrive.flatMap(name => {
    const url = URL.parse(`${env[name]}`)
    if (url === null || withoutTls.test(url.href)) return []
    return `${url.hostname}:${url.port || (url.protocol === 'mysql:' ? 3306 : 5432)}`.toLowerCase()
  })
}

/** Whether the bytes are PostgreSQL's SSLRequest or CancelRequest, or MySQL's SSLRequest, which precede TLS. */
export function mayPrecedeTls(bytes: Buffer): boolean {
  return bytes.length <= 36 && /^(0000000804d2162f$|0000001004d2162e|20000001|$)/.test(bytes.toString('hex'))
}
