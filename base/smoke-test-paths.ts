// Which paths a smoke test may request, and the file in which the owner of a site names them.

export const smokeTestAgent = 'inxt-smoke-test'
const plainFields = { accept: 'text/html,*/*', 'user-agent': smokeTestAgent }

/**
 * Calls `send` with the header fields of a smoke test. A cache forwards a request with If-Match (RFC 9111 §4.3.2), so
 * no stored copy hides a broken origin. Some applications refuse the condition, and are asked again without it.
 */
export async function sendAsSmokeTest<Answer extends { readonly status: number | null }>(
  send: (fields: Readonly<Record<string, string>>) => Promise<Answer>,
): Promise<Answer> {
  const answer = await send({ ...plainFields, 'if-match': '*' })
  return answer.status === 412 ? send(plainFields) : answer
}

/** In the root of a version, with one path on each line. */
export const smokeTestFile = '_smoke-test'
export const namedPathsMax = 20
export const pathLengthMax = 200

/** An absolute path of RFC 3986 without a query. */
const pathPattern = /^\/(?!\/)([\w\-.~!$&'()*+,;=:@/]|%[\da-f]{2})*$/i

export const isPlainPath = (path: string): boolean => path.length <= pathLengthMax && pathPattern.test(path)

/** Returns the paths of a `_smoke-test` file, and what is wrong with its other lines. */
export function parseNamedPaths(text: string): { paths: string[]; errors: string[] } {
  const lines = text
    .split('\n')
    .map(line => line.trim())
    .filter(line => line !== '' && !line.startsWith('#'))
  const paths = [...new Set(lines.filter(isPlainPath))]
  const errors = lines
    .filter(line => !isPlainPath(line))
    .map(
      line =>
        `${JSON.stringify(line.slice(0, 80))} must be a URL-encoded path without a query, such as /about`,
    )
  if (paths.length > namedPathsMax) errors.push(`it has ${paths.length} paths; the limit is ${namedPathsMax}`)
  return { paths: paths.slice(0, namedPathsMax), errors }
}

/** Applications often change something on a GET of these, although RFC 9110 §9.2.1 forbids it. */
const actionWords = [
  '(log|sign)[-_]?(out|off)|(un)?subscribe|confirm|verify|(de)?activate|approve|cancel|toggle|vote|send',
  'delete|destroy|remove|drop|clear|flush|purge|reset|restart|shutdown',
  'cron|webhooks?|callback|trigger|run|seed|migrate|install',
]
const actions = new RegExp(`^(wp-)?(${actionWords.join('|')})(\\.\\w+)?$`)
/** What scanners ask for. A site that answers every path with its start page has none of these. */
const probes = /^(\.|xmlrpc\.php|wp-(login|admin|config)|phpmyadmin|phpinfo|cgi-bin)|\.(env|bak|sql|ini|old)$/
/** A long run of letters and digits, or a UUID. */
const token = /(?=[a-z]*\d)[a-z\d]{20}|[\da-f]{8}(-[\da-f]{4}){3}/

/** Whether a GET of the path may well change something. */
export const isAction = (path: string): boolean =>
  path
    .toLowerCase()
    .split('/')
    .some(segment => actions.test(segment))

/** Whether a path that visitors chose may be requested again without the owner's consent. */
export function isSafeToRequest(path: string): boolean {
  if (!isPlainPath(path) || /%(2[5ef]|[0-13-7][\da-f])/i.test(path)) return false
  const segments = path.toLowerCase().split('/')
  return !isAction(path) && !segments.some(one => probes.test(one) || token.test(one))
}

/** Returns the target of a redirect, if a smoke test may follow it from the page at `url`. */
export function redirectToFollow(url: string, location: string | undefined): URL | undefined {
  const page = URL.parse(url)
  const next = location ? URL.parse(location, url) : null
  if (page === null || next === null || next.hostname !== page.hostname || next.search !== '')
    return undefined
  return next.pathname === page.pathname || isSafeToRequest(next.pathname) ? next : undefined
}

/** Whether the path names a part of a page, such as a script or an image. */
export const isAsset = (path: string): boolean =>
  /\.(m?js|css|map|wasm|webmanifest|png|jpe?g|gif|svg|webp|avif|ico|woff2?|[ot]tf|eot|mp[34]|webm)$/i.test(
    path,
  )
