// `npm run test:long -- sign-in`: a server behind a tunnel, with middleware, an error page and single sign-on, on three
// edges. It needs curl, and conda-forge's oauth2-proxy in PATH. All servers listen on loopback.

import assert from 'node:assert/strict'
import { generateKeyPairSync, hash, sign } from 'node:crypto'
import { once } from 'node:events'
import { mkdir, writeFile } from 'node:fs/promises'
import { request } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { startOrigin } from '../edge/io/testing-proxy.ts'
import { startCommandProcess } from './e2e/command-process.ts'
import { allServe } from './e2e/suite-devnet.ts'
import { startDevnet } from './harness/launcher.ts'
import { freePorts, reservePlace } from './harness/place.ts'
import { inxtPath, ran, startProcess, until } from './harness/processes.ts'

const middleware = `export const onRequest = ({ request, next }) =>
  request.headers.get('user-agent') === 'Crawler' ? new Response('no', { status: 403 }) : next()`
/** RFC 6455 §1.3 */
const webSocketGuid = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11'

/** A minimal OpenID provider. The authorization code is the name of the user. */
async function startProvider(t: TestContext): Promise<string> {
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
  const encode = (json: object): string => Buffer.from(JSON.stringify(json)).toString('base64url')
  const { url } = await startOrigin(t, async (from, to) => {
    const issuer = `http://${from.headers.host}`
    const sub = new URLSearchParams(await text(from)).get('code')
    const claims = { iss: issuer, aud: 'home', sub, email: `${sub}@example.com`, exp: 2 ** 32 }
    const signed = `${encode({ alg: 'RS256' })}.${encode(claims)}`
    const token = `${signed}.${sign('sha256', Buffer.from(signed), privateKey).toString('base64url')}`
    const answers: Record<string, object> = {
      '/keys': { keys: [publicKey.export({ format: 'jwk' })] },
      '/token': { access_token: 'any', token_type: 'Bearer', id_token: token },
      '/.well-known/openid-configuration': {
        issuer,
        authorization_endpoint: `${issuer}/login`,
        token_endpoint: `${issuer}/token`,
        jwks_uri: `${issuer}/keys`,
      },
    }
    to.setHeader('Content-Type', 'application/json').end(JSON.stringify(answers[from.url!]))
  })
  return url
}

test('a server behind a router', async t => {
  await using stack = new AsyncDisposableStack()
  const place = stack.use(await reservePlace())
  const file = (name: string): string => join(place.folder, name)
  process.env['HOME'] = place.folder
  const network = await stack.use(await startDevnet(place)).network()
  const commands = stack.adopt(startCommandProcess(), one => one.stop())
  const { edges } = network
  const site = `https://home.inxt:${edges[0]!.httpsPort}`
  await allServe(network)

  const wordsOf = (line: string): string[] => [...line.split(' '), '--data', file('.inxt')]
  async function inxt(line: string): Promise<string> {
    const { code, stdout, stderr } = await commands.run(wordsOf(line))
    assert.equal(code, 0, stdout + stderr)
    return stdout + stderr
  }
  async function start(program: string, words: string[], isReady: (output: string) => Promise<boolean>) {
    const { output, stop } = stack.use(startProcess([program, ...words], { stopSignal: 'SIGINT' }))
    await until(program, 60_000, async () => (await isReady(output())) || assert.fail(output()))
    return stop
  }
  async function curl(url: string, flags: string[] = [], { address } = edges[0]!) {
    const usual = [
      '-sk',
      '--noproxy',
      '*',
      '--connect-to',
      `::${address}:`,
      '-w',
      '%{stderr}%{http_code} %{redirect_url}',
    ]
    const { stdout, stderr } = await ran('curl', [...usual, ...flags, new URL(url, site).href])
    return { status: Number(stderr.slice(0, 3)), location: stderr.slice(4), body: stdout }
  }
  /** Returns the request as the origin has seen it. */
  async function echo(...words: Parameters<typeof curl>): Promise<Record<string, string>> {
    const { status, body } = await curl(...words)
    assert.equal(status, 200, body)
    return JSON.parse(body)
  }
  async function checkWebSockets(): Promise<void> {
    const upgrade = { connection: 'Upgrade', upgrade: 'websocket', 'sec-websocket-version': '13' }
    const headers = { ...upgrade, host: 'home.inxt', 'sec-websocket-key': btoa('sixteen-bytes-xx') }
    for (const { address: host, httpsPort: port } of edges) {
      const deadline = { signal: AbortSignal.timeout(30_000) }
      const sent = request({ host, port, headers, rejectUnauthorized: false, agent: false }).end()
      const [, socket] = await once(sent, 'upgrade', deadline)
      socket.write(Buffer.from([0x81, 0x81, 0, 0, 0, 0, 0x61]))
      assert.equal(`${(await once(socket, 'data', deadline))[0].subarray(2)}`, 'https')
      const closed = once(origin.server, 'left', deadline)
      socket.destroy()
      await closed
    }
  }

  async function checkLargeHeads(): Promise<void> {
    const session = Array.from({ length: 16 }, (_, i) => `part${i}=`.padEnd(4096, 'a'))
    const headers = { host: 'home.inxt', cookie: session.join('; ') }
    const options = { path: '/session', headers, maxHeaderSize: 1 << 20, rejectUnauthorized: false }
    for (const { address: host, httpsPort: port } of edges) {
      const [response] = await once(request({ ...options, host, port, agent: false }).end(), 'response')
      assert.deepEqual([response.resume().statusCode, response.headers['set-cookie']], [200, session])
    }
  }

  const origin = await startOrigin(t, async (from, to) => {
    const { headers, method, url } = from
    to.setHeader('Cache-Control', url!.startsWith('/private/') ? 'max-age=600' : 'no-store')
    to.setHeader('Content-Type', 'application/json')
    // Edges check visited paths again, without cookies.
    if (url === '/session' && headers.cookie) to.setHeader('Set-Cookie', headers.cookie.split('; '))
    to.end(JSON.stringify({ ...headers, method, url, body: await text(from) }))
  })
  origin.server.on('upgrade', ({ headers }, socket) => {
    const accept = hash('sha1', headers['sec-websocket-key'] + webSocketGuid, 'base64')
    const scheme = Buffer.from(`${headers['x-forwarded-proto']}`)
    socket.write(
      `HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: ${accept}\r\n\r\n`,
    )
    socket.once('data', () => socket.write(Buffer.from([0x81, scheme.length, ...scheme])))
    socket.on('error', () => {}).on('end', () => socket.destroy())
    socket.on('close', () => origin.server.emit('left'))
  })
  const originPort = new URL(origin.url).port
  const register = `service register nas --type inxt-origin --port ${originPort} --under home --through-edge`
  const openTunnel = () =>
    start(process.execPath, [inxtPath, ...wordsOf(register)], async output => {
      if (!output.includes('tunnel:nas\n')) return false
      return (await Promise.all(edges.map(edge => curl('/', [], edge)))).every(({ status }) => status === 200)
    })

  await t.test('shows the error page of its owner while there is no tunnel', async () => {
    await inxt(`proxy home tunnel:nas --folder ${file('site')}`)
    await writeFile(file('down.html'), 'Back soon')
    assert.match(await inxt(`proxy home --error-page ${file('down.html')}`), /502.*tunnel nas\.home/)
    assert.deepEqual(await curl('/'), { status: 502, location: '', body: 'Back soon' })
  })

  await t.test('is reached from every edge, and only through its site', async () => {
    const close = await openTunnel()
    await close()
    for (const edge of edges) assert.equal((await curl('/', [], edge)).body, 'Back soon')
    await openTunnel()
    const large = 'a'.repeat(3_000_000)
    await writeFile(file('large'), large)
    for (const edge of edges) {
      const { host, body } = await echo('/form', ['-d', `@${file('large')}`], edge)
      assert.deepEqual([host, body === large], [new URL(site).host, true])
      for (const other of ['nas.home.inxt', '-origin.nas.home.inxt']) {
        const { status } = await curl(`http://home.inxt:${edge.httpPort}/`, ['-H', `Host: ${other}`], edge)
        assert.ok(status >= 400 && status < 500, `${other}: ${status}`)
      }
    }
    await checkWebSockets()
    await checkLargeHeads()
    assert.match(await inxt('proxy stranger tunnel:nas.home'), /answers 502/)
  })

  await t.test('sees the same requests with middleware as without', async () => {
    const kinds = [
      [],
      ['--http1.1', '--compressed', '-b', 'a=1', '-H', 'Via: 1.1 squid'],
      ['--compressed', '-d', 'a'.repeat(5000)],
    ]
    const all = () => Promise.all(kinds.map(flags => echo('/a%20b?c=%2F', flags)))
    const without = await all()
    await mkdir(file('site/functions'))
    await writeFile(file('site/functions/_middleware.js'), middleware)
    await inxt(`publish ${file('site')} home`)
    assert.equal((await curl('/', ['-A', 'Crawler'])).status, 403)
    assert.deepEqual(await all(), without)
    await checkWebSockets()
    await checkLargeHeads()
  })

  await t.test('knows its users through oauth2-proxy', async () => {
    const service = `127.0.0.1:${await freePorts(1)}`
    const provider = await startProvider(t)
    await writeFile(file('users'), `bob:{SHA}${hash('sha1', 'right', 'base64')}\n`)
    const options = [
      `--http-address=${service} --reverse-proxy --set-xauthrequest --whitelist-domain=home.inxt:*`,
      `--htpasswd-file=${file('users')} --email-domain=* --cookie-secret=${'s'.repeat(32)}`,
      `--provider=oidc --oidc-issuer-url=${provider} --client-id=home --client-secret=any`,
    ]
    const stop = await start(
      'oauth2-proxy',
      options.join(' ').split(' '),
      async () => (await fetch(`http://${service}/ping`)).ok,
    )
    const field = 'x-auth-request-user'
    const flags = `--service-path /oauth2/ --sign-in /oauth2/start?rd= --copy-header ${field}`
    await inxt(`rule add home auth http://${service}/oauth2/auth --path /private/* ${flags}`)
    const forged = ['-H', `${field}: root`]
    const as = (user: string): string[] => ['-b', file(user), '-c', file(user), ...forged]
    const page = '/private/page?a=1&b=2'
    assert.equal((await echo('/public', forged))[field], undefined)
    const follow = async (url: string): Promise<string> => (await curl(url, as('ann'))).location
    const asked = new URL(await follow(await follow(page))).searchParams
    assert.equal(asked.get('redirect_uri'), `${site}/oauth2/callback`)
    const state = encodeURIComponent(asked.get('state')!)
    assert.equal(await follow(`/oauth2/callback?code=ann&state=${state}`), site + page)
    await curl('/oauth2/sign_in', [...as('bob'), '-d', 'username=bob&password=right'])
    for (const edge of edges)
      for (const user of ['ann', 'bob']) assert.equal((await echo(page, as(user), edge))[field], user)
    await curl('/oauth2/sign_out', as('ann'))
    assert.equal((await curl(page, as('ann'))).status, 302)
    await stop()
    assert.equal((await curl(page, as('bob'))).status, 502)
  })
})
