import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer, type RequestListener, type Server } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { type TestContext, test } from 'node:test'
import type { TLSSocket } from 'node:tls'
import { parseCheck } from '../../../base/health-checks/check-definition.ts'
import { type ProbedServer, probeServer } from './probe-server.ts'

const address = '127.0.0.1'
const host = 'app.shop.test'

async function listen(t: TestContext, server: Pick<Server, 'listen' | 'close' | 'closeAllConnections'>) {
  const listening = server.listen(0, address)
  await once(listening, 'listening')
  t.after(() => server.close().closeAllConnections())
  return (listening.address() as AddressInfo).port
}

/** The timeout is long for a machine under load; a server that refuses is known at once. */
async function resultAt(port: number, check: string, more: Partial<ProbedServer> = {}): Promise<string> {
  const { state, reason } = await probeServer(
    { address, port, host, ...more },
    { timeoutS: 20, ...parseCheck(check) },
  )
  return `${state} ${reason}`.trim()
}

test('HTTP asks for the host, and judges status and text', async t => {
  const answer: RequestListener = ({ url, headers }, response) => {
    if (url === '/hangs') return
    const isKnown = headers.host?.startsWith(url === '/old' ? address : host)
    response.statusCode = !isKnown ? 404 : url === '/down' ? 503 : 200
    response.write('all ')
    response.end(`ok, ${headers['user-agent']}`)
  }
  const port = await listen(t, createServer(answer))
  assert.equal(await resultAt(port, 'http:/ text="all ok, inxt-health-check"'), 'healthy')
  assert.equal(await resultAt(port, 'http:/down status=503'), 'healthy')
  assert.match(await resultAt(port, 'http:/down'), /^failing it answered 503 for http:\/\/app/)
  assert.match(await resultAt(port, 'http:/ text=gone'), /^failing .* lacks the text "gone"/)
  assert.match(await resultAt(port, 'http:/ host=other.test'), /^failing it answered 404/)
  assert.match(await resultAt(port, 'http:/old'), /^failing/)
  assert.match(
    await resultAt(port, 'http:/old', { mayAskAddress: true }),
    /^healthy it passes only with its address/,
  )
  assert.equal(await resultAt(port, 'http:/hangs timeout=1'), 'failing it did not answer within 1 s')
  assert.match(await resultAt(port, 'https:/'), /^failing TLS failed/)
})

test('a redirect to the own HTTPS address is followed at the same server', async t => {
  const words = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -subj /CN=a'
  const pem = execFileSync('openssl', words.split(' '), { stdio: ['ignore', 'pipe', 'ignore'] })
  const secure = createSecureServer({ key: pem, cert: pem }, ({ url, socket }, response) => {
    response.writeHead((socket as TLSSocket).servername === host && url === '/up' ? 200 : 502).end()
  })
  const securePort = await listen(t, secure)
  const redirect: RequestListener = ({ url }, response) => {
    const to = url === '/away' ? 'login.test' : host
    const path = url === '/moved' ? '/heating/off' : url
    response.writeHead(301, { location: `https://${to}:${securePort}${path}` }).end()
  }
  const port = await listen(t, createServer(redirect))
  assert.equal(await resultAt(port, 'http:/up'), 'healthy')
  assert.match(await resultAt(port, 'http:/broken'), /^failing after a redirect to HTTPS, it answered 502/)
  assert.equal(await resultAt(port, 'http:/broken status=301'), 'healthy')
  assert.equal(await resultAt(port, 'http:/away'), 'healthy')
  assert.equal(await resultAt(port, 'http:/moved'), 'healthy')
  assert.match(await resultAt(securePort, 'https:/up verify=yes'), /^failing self-signed/)
})

test('TCP and UDP fail at a closed port', async () => {
  const socket = createSocket('udp4').on('message', (_, from) => socket.send('x', from.port, from.address))
  const server = createServer().listen(0, address)
  await Promise.all([once(socket.bind(0, address), 'listening'), once(server, 'listening')])
  const [tcp, udp] = [(server.address() as AddressInfo).port, socket.address().port]
  const results = () => Promise.all([resultAt(tcp, 'tcp'), resultAt(udp, 'udp')])
  assert.deepEqual(await results(), ['healthy', 'healthy'])
  await Promise.all([once(socket.close(), 'close'), once(server.close(), 'close')])
  assert.deepEqual(await results(), [`failing port ${tcp} is closed`, `failing port ${udp} is closed`])
})
