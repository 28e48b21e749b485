// A process that sends requests over HTTP/2 as browsers do: with their header fields, cookies and referrers, to many
// hosts, and with the ETags of earlier responses. h2load sends the same fields and host with every request.

import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from 'node:http2'

export interface BrowserLoad {
  readonly origin: string
  readonly servername: string
  readonly requests: readonly (readonly [host: string, path: string])[]
  /** Whether a URL is requested with the ETag of its last response. */
  readonly revalidates?: boolean
  /** Set to act as a load balancer at this address, whose clients take turns. */
  readonly balancer?: { readonly address: string; readonly clientCount: number }
  /** Set to request ranges of this length, at random places of a file of this size. */
  readonly ranges?: { readonly lengthBytes: number; readonly fileBytes: number }
  readonly seconds: number
}

const connections = 16
const streams = 8
/** The window of a stream in Chromium. */
const windowBytes = 6 * 1024 * 1024
const browserFields = {
  'sec-ch-ua-platform': '"Linux"',
  'user-agent': 'Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0',
  'sec-ch-ua': '"Chromium";v="140", "Not=A?Brand";v="24"',
  'sec-ch-ua-mobile': '?0',
  accept: '*/*',
  'sec-fetch-site': 'same-origin',
  'sec-fetch-mode': 'no-cors',
  'sec-fetch-dest': 'script',
  'accept-encoding': 'gzip, deflate, br, zstd',
  'accept-language': 'en-GB,en;q=0.9,de;q=0.8',
  priority: 'u=1',
}

/** ETags by URL. They last from round to round. */
const tags = new Map<string, string>()
let sent = 0

/** Returns an address of 100.64.0.0/10 (RFC 6598). */
const clientAddress = (index: number): string =>
  `100.${64 + (index >> 16)}.${(index >> 8) & 255}.${index & 255}`

function randomRange({ lengthBytes, fileBytes }: NonNullable<BrowserLoad['ranges']>): string {
  const start = randomInt(fileBytes - lengthBytes)
  return `bytes=${start}-${start + lengthBytes - 1}`
}

async function send(session: ClientHttp2Session, visitor: number, load: BrowserLoad): Promise<void> {
  const [host, path] = load.requests[sent++ % load.requests.length]!
  const tag = load.revalidates ? tags.get(host + path) : undefined
  const stream = session.request({
    ':authority': host,
    ':path': path,
    ...browserFields,
    referer: `https://${host}/page-${sent >> 8}`,
    cookie: [`_ga=GA1.1.${visitor}73912.1766000000`, `session=${visitor}f3a9c1e07b2d4865a1c3`, 'consent=1'],
    ...(tag !== undefined && { 'if-none-match': tag }),
    ...(load.ranges && { range: randomRange(load.ranges) }),
    ...(load.balancer && { 'x-forwarded-for': clientAddress(sent % load.balancer.clientCount) }),
  })
  const [[fields]] = await Promise.all([once(stream, 'response'), once(stream.resume(), 'end')])
  const { ':status': status, etag } = fields as IncomingHttpHeaders
  // A server may send another coding of the file, which has another tag.
  const isRight =
    Number(status) === 304 ? tag !== undefined : Number(status) === (load.ranges ? 206 : 200) && etag !== tag
  if (!isRight) throw new Error(`${host}${path} was answered with ${status}`)
  if (load.revalidates && etag !== undefined) tags.set(host + path, etag)
}

process.on('message', async (load: BrowserLoad) => {
  const before = sent
  const endsAt = performance.now() + 1000 * load.seconds
  const visitors = Array.from({ length: connections }, async (_, visitor) => {
    const session = connect(load.origin, {
      servername: load.servername,
      ...(load.ranges && { settings: { initialWindowSize: windowBytes } }),
      rejectUnauthorized: false,
      ...(load.balancer && { localAddress: load.balancer.address }),
    })
    if (load.ranges) session.once('connect', () => session.setLocalWindowSize(windowBytes))
    await Promise.all(
      // A player requests one range after the other.
      Array.from({ length: load.ranges ? 1 : streams }, async () => {
        while (performance.now() < endsAt) await send(session, visitor, load)
      }),
    )
    session.close()
  })
  await Promise.all(visitors)
  process.send!(sent - before)
})
