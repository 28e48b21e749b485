// Seeded calls for worker.mjs. They avoid the differences that docs/features/functions.md lists, and the places where
// miniflare departs from Cloudflare's manual or from RFC 9110: responses without a lifetime, and conditions or ranges
// that are combined or meet another status than 200. Miniflare also compresses a body with Content-Encoding twice.

import { integerBelow, seededRandom } from '../../base/random.ts'

export const namespaces = ['KV', 'SESSIONS', 'S']

const keys = [
  ...[
    'a',
    'a/b',
    'a b+%2F?#',
    'a*[',
    'A',
    'Zoë',
    '漢',
    '😀',
    '\uff5e',
    'bulk/get',
    'user:1',
    '',
    '.',
    'a/../b',
  ],
  ...['S', 'S:', 'S:a', 'S;:a', 'S9', 'SESSIONS:a', 'SESSIONS:S:a', 'KV:a', 'inxt.kv:namespaces'],
  ...['k'.repeat(512), `S:${'k'.repeat(510)}`, 'é'.repeat(257)],
]
const texts = ['0123456789', '{"name":"Zoë"}', 'null', '5\r\nhello\r\n0\r\n\r\n', '漢'.repeat(3000)]
const metadata = [undefined, undefined, { name: 'Zoë à 😀' }, [1], 0, 'é'.repeat(511), 'é'.repeat(512)]
/** A valid `expirationTtl` would show the time of the run in lists. */
const expiries = [
  ...[2_140_000_000, 2_140_000_000, 1_700_000_000, 60, 0, -1].map(expiration => ({ expiration })),
  ...[-30, 0, 59].map(expirationTtl => ({ expirationTtl })),
]
const [earlier, changed, later] = [2020, 2021, 2037].map(year => new Date(Date.UTC(year, 0)).toUTCString())
const lifetimes = [
  ...['max-age=6000', 'public, max-age=6000', 'max-age=0, s-maxage=6000', 'max-age=6000, private=Set-Cookie'],
  ...['max-age=0', 'no-store', 'private, max-age=6000', 'no-cache, max-age=6000'],
].map(text => ({ 'cache-control': text }))
const conditions = [
  ...['0-1', '2-', '-3', '1-99999', '99999-'].map(range => ({ range: `bytes=${range}` })),
  ...['"a"', 'W/"a"', '"c", "b"', '*'].map(tags => ({ 'if-none-match': tags })),
  ...[earlier, changed, later].map(date => ({ 'if-modified-since': date })),
]

export function randomCalls(seed: number, count: number): object[] {
  const random = seededRandom(seed)
  const pick = <Item>(items: readonly Item[]): Item => items[integerBelow(random, items.length)]!
  const sometimes = (fields: object): object => pick([fields, {}, {}, {}])
  const form = (): string => pick(['text', 'bytes', 'stream'])

  function namespaceCall(): object {
    const method = pick(['put', 'put', 'get', 'getWithMetadata', 'delete', 'list'])
    const call = { namespace: pick(namespaces), method, key: pick(keys) }
    if (method === 'list') {
      const prefix = pick(['', '', 'S', 'S;', 'SESSIONS:', call.key])
      return { ...call, options: { prefix, limit: pick([undefined, 1, 2, 5, 0, -1, 1000, 1001]) } }
    }
    const options = { metadata: pick(metadata), ...sometimes(pick(expiries)) }
    if (method === 'put') return { ...call, text: pick(['', ...texts]), form: form(), options }
    const several = [pick(keys.slice(0, 13)), 'S:a', 'SESSIONS:a']
    const bulk = method !== 'delete' && sometimes({ key: pick([[], several, several, several]) })
    const type = pick(['text', 'text', 'json', 'arrayBuffer', 'stream'])
    return { ...call, type: pick([type, { type, cacheTtl: pick([undefined, -1, 0, 29]) }]), ...bulk }
  }

  function cacheCall(): object {
    const method = pick(['put', 'put', 'match', 'match', 'match', 'match', 'delete'])
    const path = pick(['a', 'a?b=é', 'x'.repeat(600), 'whole'])
    const call = { cache: pick([undefined, 'default', 'a:é']), method, url: `https://example.org/${path}` }
    const isWhole = path === 'whole'
    if (method !== 'put') return { ...call, headers: isWhole ? {} : pick([{}, pick(conditions)]) }
    const headers = {
      ...pick<object>([lifetimes[1]!, pick(lifetimes), pick(lifetimes), { expires: pick([earlier, later]) }]),
      ...pick([{}, { etag: pick(['"a"', 'W/"b"']), 'last-modified': changed }]),
      ...sometimes({ 'set-cookie': 'a=1' }),
      ...sometimes({ 'x-name': 'voilà', vary: pick(['accept', 'accept', '*']) }),
    }
    const options = { headers, status: isWhole ? pick([200, 206, 301, 404]) : 200 }
    return { ...call, headers: sometimes({ authorization: 'a' }), text: pick(texts), form: form(), options }
  }

  return Array.from({ length: count }, () => pick([namespaceCall, cacheCall])())
}
