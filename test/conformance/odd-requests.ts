// Requests that look odd, and that ordinary clients and applications send. A request that reaches an origin in another
// form through an edge than through nginx says how it differs, and why.

export interface OddRequest {
  readonly method: string
  readonly target: string
  readonly fields: readonly string[]
  /** Sent verbatim, so a chunked body includes its framing. */
  readonly body?: string
  readonly version?: string
  readonly differs?: Difference
}

/** `in` lists the parts that differ: method, target, body, or the name of a field. A request may also be lost. */
interface Difference {
  readonly in: string
  readonly why: string
}

const paths =
  String.raw`/a%2Fb /a%2fb /@scope%2Fname /c%2B%2B /c++ /a%3Bb /a;b /a;jsessionid=1F /a;v=1/b;w=2 // //a /a//b /a//
  /a///b/ /resize/https://img.example/a.png /caf%E9 /caf%C3%A9 /caf%c3%a9 /cafe%CC%81 /%FF%FE /%C0%AF /%F0%9F%98%80
  /a%20b /a+b /%25 /%252F /%2525 /%41 /%7Euser /~user /a%3Fb /a%23b /a%26b /a&b=c /a=b /a,b /a:b /:id /a@b /$metadata
  /Users('a')/Orders(1) /a!b /a*b /* /a'b /[1] /%5B1%5D /{id} /a|b /a^b /a"b /a<b> /a\b /a%5Cb /%09 /%0D%0A /%7F /.a
  /... /a./b.. /.well-known/security.txt /.well-known/acme-challenge/token /a.php/b/c /A/B /trailing/ /_redirects
  /_proxy.json /index.html /ipfs/x /inxt/status /wp-admin/ /a%2Eb /a%5Fb /%E2%80%8B /a.tar.gz/ /%3A%40
  /v2/a/blobs/sha256:0f /pkg.Service/Method`.split(/\s+/)

const queries =
  String.raw`? ?? ?a ?a= ?=a ?a=1&a=2 ?b=2&a=1 ?a&&b ?& ?a=1;b=2 ?a[]=1&a[]=2 ?a%5B%5D=1 ?a[b][c]=d ?q=a+b
  ?q=a%20b ?q=%2B ?q=%2b ?q=%E9 ?q=%C3%A9 ?q=100% ?q=%zz ?q=%00 ?next=/a/../b ?url=https://a.example/?b=c ?q={"a":1}
  ?q=a|b ?q=a\b ?q=<b> ?q='a' ?/path ?a=== ?$filter=a%20eq%201 ?utm_source=x ?format=raw`.split(/\s+/)

const fieldLists = [
  ['X-Empty:'],
  ['X-Space:   a  b  '],
  ['X-Tab: a\tb'],
  ['X-Twice: 1', 'X-Twice: 2'],
  ['X-A: 1', 'X-B: 2', 'X-A: 3'],
  ['x-lower: a', 'X-UPPER: B'],
  ['X-Latin: caf\xe9'],
  ['X-Utf8: caf\xc3\xa9'],
  ['X-Quote: "a, b"; c="\\""'],
  ['X-Colon: a: b'],
  [`X-Long: ${'x'.repeat(7000)}`],
  Array.from({ length: 60 }, (_, i) => `X-${i}: ${i}`),
  ['Cookie: a=1; b=2'],
  ['Cookie: a=1;b="x y";;c'],
  ['Cookie: a=1', 'Cookie: b=2'],
  ['Cookie: json={"a":[1,2]}'],
  ['Authorization: Basic YTpi'],
  ['Authorization: Bearer a.b.c'],
  ['Authorization: AWS4-HMAC-SHA256 Credential=a/b, SignedHeaders=host, Signature=c'],
  ['Accept: */*;q=0.8, text/html'],
  ['Accept: text/event-stream', 'Last-Event-ID: 7'],
  ['Accept-Encoding: gzip, deflate, br, zstd'],
  ['Accept-Encoding: identity;q=0'],
  ['Accept-Encoding:'],
  ['Accept-Language: de-CH,de;q=0.9'],
  ['Range: bytes=0-'],
  ['Range: bytes=-500'],
  ['Range: bytes=0-1,5-9'],
  ['Range: items=0-24'],
  ['Range: bytes=5-', 'If-Range: "a"'],
  ['If-Match: "a"'],
  ['If-Unmodified-Since: Sat, 01 Jan 2022 00:00:00 GMT'],
  ['Cache-Control: no-cache', 'Pragma: no-cache'],
  ['Cache-Control: max-age=0'],
  ['Origin: null'],
  ['Origin: https://a.example', 'Referer: https://a.example/?q=%2F'],
  ['User-Agent:'],
  ['Sec-CH-UA: "Not;A=Brand";v="8"', 'Sec-Fetch-Mode: navigate', 'Priority: u=0, i'],
  ['X-Requested-With: XMLHttpRequest', 'X-CSRFToken: a', 'X-HTTP-Method-Override: DELETE'],
  ['traceparent: 00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01'],
  ['Upgrade-Insecure-Requests: 1', 'DNT: 1'],
  ['Keep-Alive: timeout=5'],
  ['Content-Type: application/json'],
]

const sized = (body: string, ...fields: string[]) => ({
  body,
  fields: [...fields, `Content-Length: ${body.length}`],
})
const chunked = (body: string) => ({ body, fields: ['Transfer-Encoding: chunked'] })
const everyByte = String.fromCharCode(...Array.from({ length: 256 }, (_, i) => i))

const withBodies: readonly Omit<OddRequest, 'target'>[] = [
  { method: 'POST', ...sized('a=1&b=%2F+', 'Content-Type: application/x-www-form-urlencoded') },
  { method: 'POST', ...sized('') },
  { method: 'POST', ...sized('no type') },
  { method: 'POST', ...sized(everyByte, 'Content-Encoding: gzip') },
  {
    method: 'POST',
    ...sized('--x\r\n\r\na\r\n--x--\r\n', 'Content-Type: multipart/form-data; boundary="x"'),
  },
  { method: 'POST', ...sized('GET /inner HTTP/1.1\r\nHost: a\r\n\r\n') },
  { method: 'POST', ...sized('\0\0\0\0\0', 'Content-Type: application/grpc-web+proto') },
  { method: 'POST', ...chunked('1\r\na\r\n2\r\nbc\r\n0\r\n\r\n') },
  { method: 'POST', ...chunked('A;name=value\r\n0123456789\r\n0\r\n\r\n') },
  { method: 'POST', ...chunked('1\r\na\r\n0\r\nX-Sum: 1\r\n\r\n') },
  { method: 'POST', ...chunked('0\r\n\r\n') },
  { method: 'PUT', ...sized(everyByte.repeat(2000), 'Expect: 100-continue') },
  { method: 'PUT', ...sized('abc', 'Content-Range: bytes 0-2/9', 'If-None-Match: *') },
  { method: 'PATCH', ...sized('[]', 'Content-Type: application/json-patch+json') },
  { method: 'DELETE', ...sized('{"ids":[1]}') },
  { method: 'GET', ...sized('{"query":{}}') },
  { method: 'PROPFIND', ...sized('<propfind/>', 'Depth: 1') },
  { method: 'REPORT', ...sized('<calendar-query/>') },
  { method: 'QUERY', ...sized('select 1') },
  { method: 'MOVE', fields: ['Destination: http://shop.example/a%2Fb', 'Overwrite: F'] },
  { method: 'OPTIONS', fields: ['Origin: https://a.example', 'Access-Control-Request-Method: PUT'] },
  ...['HEAD', 'POST', 'DELETE', 'MKCOL', 'LOCK', 'PURGE'].map(method => ({ method, fields: [] })),
  { method: 'GET', fields: [], version: '1.0' },
]

const dots = {
  in: 'lost by the edge',
  why: 'A dot segment could leave the folder that a rule names. Clients remove them.',
}
const octets = {
  in: 'lost by nginx',
  why: 'nginx passes on bytes beyond ASCII, which this origin refuses. The edge percent-encodes them.',
}
const forged = (name: string) => ({ in: name, why: 'Origins trust this field, so a visitor may not set it.' })
const ofHop = (name: string) => ({
  in: name,
  why: 'The field is meant for the next hop only (RFC 9110 §7.6.1).',
})
const ofCache = (name: string) => ({ in: name, why: 'The cache asks for the whole response, to store it.' })

const differing: readonly Partial<OddRequest>[] = [
  ...['/a/../b', '/a/./b', '/a/%2e%2e/b', '/a%2F..%2Fb'].map(target => ({ target, differs: dots })),
  ...['/caf\xc3\xa9', '/raw?q=caf\xe9'].map(target => ({ target, differs: octets })),
  ...['CF-Connecting-IP', 'True-Client-IP', 'X-Client-IP', 'X-Original-URL', 'X-Forwarded-Port', 'Proxy'].map(
    name => ({
      fields: [`${name}: 1`],
      differs: forged(name.toLowerCase()),
    }),
  ),
  { fields: ['Connection: X-Hop', 'X-Hop: 1'], differs: ofHop('x-hop') },
  { fields: ['Proxy-Authorization: Basic YTpi'], differs: ofHop('proxy-authorization') },
  { fields: ['Proxy-Connection: keep-alive'], differs: ofHop('proxy-connection') },
  { fields: ['If-None-Match: W/"a"'], differs: ofCache('if-none-match') },
  { fields: ['If-Modified-Since: Sat, 01 Jan 2022 00:00:00 GMT'], differs: ofCache('if-modified-since') },
  {
    fields: ['TE: trailers'],
    differs: { in: 'te', why: 'The edge passes trailers on, and nginx does not.' },
  },
  { fields: ['X_Api_Key: a'], differs: { in: 'x_api_key', why: 'nginx drops names with an underscore.' } },
  { fields: ['X.Dot: a'], differs: { in: 'x.dot', why: 'nginx drops names with a dot.' } },
]

/** Requests with distinct URLs, so that none changes how the cache treats another. */
export const oddRequests: readonly OddRequest[] = [
  ...paths.map(target => ({ target })),
  ...queries.map(query => ({ target: `/search${query}` })),
  { target: `/${'long/'.repeat(800)}?${'a=1&'.repeat(800)}` },
  { target: 'http://shop.example/absolute?a=%2F' },
  ...fieldLists.map(fields => ({ fields })),
  ...withBodies,
  ...differing,
].map((request, i) => ({ method: 'GET', target: `/case/${i}`, fields: [], ...request }))
