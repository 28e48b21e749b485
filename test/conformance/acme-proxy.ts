// A proxy before pebble for tests that need more than pebble 2.4 (Debian's) offers: renewalInfo (RFC 9773), a CAA
// name, and a callback for each request, so that a client can be killed between two requests.
//
// Pebble takes its own address from the Host header, so its URLs lead through the proxy. Started as a program (folder,
// own port, pebble's port), the proxy suggests an immediate renewal of the first certificate that it is asked about,
// once the folder has a file `renew`. It knows no other certificate, and prints a line for each order. A further
// argument is the address of both servers.

import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import type { IncomingHttpHeaders } from 'node:http'
import { request as ask, createServer } from 'node:https'
import { join } from 'node:path'
import { poll } from '../../base/io/poll.ts'
import { usualAuthority } from '../../resolver/zone/caa.ts'

export interface ProxyOptions {
  readonly address?: string | undefined
  readonly port: number
  readonly pebblePort: number
  readonly certificateFile: string
  readonly keyFile: string
  /** Returns the renewalInfo response for a certificate (RFC 9773 §4.1). */
  readonly renewalInfo: (certId: string) => Info | Promise<Info>
  /** Called before a request is forwarded, with its path and the payload of a POST. */
  readonly onRequest: (path: string, payload: Readonly<Record<string, unknown>>) => void
}

export interface Info {
  readonly status: number
  readonly headers?: Readonly<Record<string, string>>
  readonly body: string
}

export const orderPath = '/order-plz'
const infoPath = '/renewal-info'

/** Returns the port on which the proxy listens. */
export async function startProxy(options: ProxyOptions, stack: AsyncDisposableStack): Promise<number> {
  const {
    address = '127.0.0.1',
    port,
    pebblePort,
    certificateFile,
    keyFile,
    renewalInfo,
    onRequest,
  } = options
  const tls = { cert: readFileSync(certificateFile), key: readFileSync(keyFile) }
  const server = createServer(tls, async (request, response) => {
    const path = `${request.url}`
    const body = await whole(request)
    onRequest(path, payloadOf(body))
    if (path.startsWith(`${infoPath}/`)) {
      const { status, headers, body } = await renewalInfo(path.slice(infoPath.length + 1))
      response.writeHead(status, headers).end(body)
      return
    }
    const { method, headers } = request
    const onward = ask({ port: pebblePort, host: address, path, method, headers, ca: tls.cert })
    onward.on('error', () => response.destroy())
    onward.on('response', async answer => {
      const text = await whole(answer)
      const bytes = path === '/dir' ? withInfo(text, headers) : text
      const { 'transfer-encoding': _, ...rest } = answer.headers
      response.writeHead(answer.statusCode!, { ...rest, 'content-length': bytes.length }).end(bytes)
    })
    onward.end(body)
  })
  server.listen(port, address)
  await once(server, 'listening')
  stack.defer(async () => {
    server.closeAllConnections()
    await new Promise(resolve => server.close(resolve))
  })
  return (server.address() as { port: number }).port
}

function withInfo(directory: Buffer, { host }: IncomingHttpHeaders): Buffer {
  const json = { ...JSON.parse(directory.toString()), renewalInfo: `https://${host}${infoPath}` }
  return Buffer.from(JSON.stringify({ ...json, meta: { ...json.meta, caaIdentities: [usualAuthority] } }))
}

async function whole(parts: AsyncIterable<Buffer>): Promise<Buffer> {
  const chunks: Buffer[] = []
  for await (const part of parts) chunks.push(part)
  return Buffer.concat(chunks)
}

function payloadOf(body: Buffer): Record<string, unknown> {
  if (body.length === 0) return {}
  const { payload } = JSON.parse(body.toString()) as { payload: string }
  return payload === '' ? {} : JSON.parse(Buffer.from(payload, 'base64url').toString())
}

if (import.meta.main) {
  const [folder, port, pebblePort, address] = process.argv.slice(2) as [string, string, string, string?]
  let first: string | undefined
  const renewalInfo = async (certId: string): Promise<Info> => {
    first ??= certId
    if (certId !== first) return { status: 404, body: '' }
    // An edge waits 30 s for the response, and a whole minute before it asks again.
    const isDue = await poll({ withinMs: 20_000, pauseMs: 100 }, () => existsSync(join(folder, 'renew')))
    const start = `${isDue ? 2000 : 9999}-01-01T00:00:00Z`
    const body = JSON.stringify({ suggestedWindow: { start, end: start } })
    return { status: 200, headers: { 'retry-after': '60' }, body }
  }
  const onRequest: ProxyOptions['onRequest'] = (path, payload) => {
    if (path === orderPath) console.log(`order ${JSON.stringify(payload)}`)
  }
  const own = { certificateFile: join(folder, 'pebble.pem'), keyFile: join(folder, 'pebble.key') }
  const ports = { port: Number(port), pebblePort: Number(pebblePort) }
  await startProxy({ ...own, ...ports, address, renewalInfo, onRequest }, new AsyncDisposableStack())
}
