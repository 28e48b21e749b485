// The header fields of a smoke test, and the file in which the owner of a site names its paths.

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

/** Whether the path names a part of a page, such as a script or an image. */
export const isAsset = (path: string): boolean =>
  /\.(m?js|css|map|wasm|webmanifest|png|jpe?g|gif|svg|webp|avif|ico|woff2?|[ot]tf|eot|mp[34]|webm)$/i.test(
    path,
  )
