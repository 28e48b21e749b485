// TLS tested by scanners from Debian, and by hand-made handshakes for what no scanner tests.

import assert from 'node:assert/strict'
import { mkdtemp, readFile, stat } from 'node:fs/promises'
import { connect as connectBare } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { type ConnectionOptions, connect, type TLSSocket } from 'node:tls'
import { realClock } from '../../base/io/clock.ts'
import { silentLog } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import { type HttpServer, serveHttp } from '../../edge/io/server.ts'
import { type LocalAuthority, openLocalAuthority } from '../../edge/io/tls/local-authority.ts'
import type { Certificates } from '../../edge/tls/certificate-source.ts'
import { createTestIngress } from '../../edge/transcripts/testing-sites.ts'
import { ran } from '../harness/processes.ts'
import { removeFolder } from '../remove-folder.ts'
import { toolsMissing } from '../tools.ts'

const address = '127.0.0.1'
const scanners = ['sslscan', 'testssl', 'hexdump', 'curl'] as const

describe('TLS', () => {
  const meter = createMeter()
  let frames = (_rttMs: number): void => {}
  let folder: string
  let authority: LocalAuthority
  let server: HttpServer
  let impatient: HttpServer
  let requests = 0
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'inxt-tls-'))
    const ownNames = ['localhost', address] as const
    const serves = (name: string): boolean => name === 'welcome.inxt' || name === 'localhost'
    authority = await openLocalAuthority({ folder, suffixes: ['inxt'], ownNames, clock: realClock, serves })
    const certificates: Certificates = {
      find(name) {
        requests++
        return authority.find(name)
      },
      challenge: name => (name === 'challenged.inxt' ? challenge : undefined),
    }
    const challenge = await authority.find('welcome.inxt')
    const secure = { certificates, onHandshake: (_: string, rttMs: number) => frames(rttMs) }
    const limits = {
      headTimeoutMs: 10_000,
      lingerMs: 20,
      handshakesPerClientPerS: 1e5,
      handshakesPerClientBurst: 1e5,
    }
    const common = { address, port: 0, ingress: createTestIngress(), log: silentLog, meter }
    server = await serveHttp({ ...common, limits, secure })
    impatient = await serveHttp({ ...common, limits: { ...limits, headTimeoutMs: 400 }, secure })
  })
  after(async () => {
    await Promise.all([server.close(0), impatient.close(0)])
    await removeFolder(folder)
  })

  const shake = (options: ConnectionOptions): Promise<TLSSocket | Error> =>
    new Promise(resolve => {
      const all = {
        host: address,
        port: server.port,
        ca: authority.root,
        servername: 'welcome.inxt',
        ...options,
      }
      const socket = connect(all, () => resolve(socket))
      socket.once('error', resolve)
    })
  const shaken = async (options: ConnectionOptions): Promise<TLSSocket> => {
    const socket = await shake(options)
    if (socket instanceof Error) throw socket
    return socket
  }

  test('the root certificate is in the folder with a private key, and is the same at the next start', async () => {
    assert.equal(await readFile(join(folder, 'local-authority.pem'), 'utf8'), authority.root)
    assert.equal((await stat(join(folder, 'local-authority.key'))).mode & 0o777, 0o600)
    const options = {
      suffixes: ['inxt'],
      ownNames: ['localhost'] as const,
      clock: realClock,
      serves: () => true,
    }
    assert.equal((await openLocalAuthority({ folder, ...options })).root, authority.root)
  })

  for (const [offered, spoken] of [
    [['h2', 'http/1.1'], 'h2'],
    [['http/1.1', 'h2'], 'h2'],
    [['http/1.1'], 'http/1.1'],
  ] as const) {
    test(`with ${offered} offered, the server uses ${spoken}`, async () => {
      const socket = await shaken({ ALPNProtocols: [...offered] })
      assert.equal(socket.alpnProtocol, spoken)
      assert.equal(socket.authorized, true)
      assert.equal(socket.getProtocol(), 'TLSv1.3')
      socket.destroy()
    })
  }

  test('an unsupported protocol gets an alert', async () => {
    const error = await shake({ ALPNProtocols: ['spdy/3'] })
    assert.match(String(error), /no application protocol/)
  })

  test('a connection to the address gets the certificate of the edge itself', async () => {
    const socket = await shaken({ servername: '' })
    assert.match(socket.getPeerCertificate().subjectaltname ?? '', /IP Address:127\.0\.0\.1/)
    socket.destroy()
  })

  test('an unknown name gets an alert', async () => {
    for (const servername of ['evil.example', 'nobody.inxt', `${'a'.repeat(60)}.inxt`]) {
      assert.match(String(await shake({ servername })), /unrecognized.name/)
    }
  })

  test('older protocol versions and suites without forward secrecy or authentication are rejected', async () => {
    for (const options of [
      { maxVersion: 'TLSv1.1', minVersion: 'TLSv1', ciphers: 'DEFAULT@SECLEVEL=0' },
      { maxVersion: 'TLSv1.2', ciphers: 'ECDHE-ECDSA-AES128-SHA256:ECDHE-ECDSA-AES256-SHA' },
      { maxVersion: 'TLSv1.2', ciphers: 'AES128-GCM-SHA256' },
    ] as const) {
      assert.ok((await shake(options)) instanceof Error, JSON.stringify(options))
    }
  })

  for (const version of ['TLSv1.2', 'TLSv1.3'] as const) {
    test(`a ticket of ${version} saves the next handshake its signature`, async () => {
      const first = await shaken({ minVersion: version, maxVersion: version, ALPNProtocols: ['http/1.1'] })
      // Tickets of TLS 1.2 are part of the handshake, those of 1.3 follow it.
      const session =
        version === 'TLSv1.2'
          ? first.getSession()
          : new Promise<Buffer>(resolve => first.on('session', resolve))
      first.write('GET / HTTP/1.1\r\nHost: welcome.inxt\r\nConnection: close\r\n\r\n')
      first.resume()
      const again = await shaken({ minVersion: version, maxVersion: version, session: await session })
      assert.equal(again.isSessionReused(), true)
      again.destroy()
      first.destroy()
    })
  }

  test('an ACME challenge is answered by its own certificate for its own protocol, and then removed', async () => {
    const options = {
      servername: 'challenged.inxt',
      ALPNProtocols: ['acme-tls/1'],
      rejectUnauthorized: false,
    }
    const socket = await shaken(options)
    assert.equal(socket.alpnProtocol, 'acme-tls/1')
    await new Promise<void>(resolve => socket.once('close', () => resolve()).resume())
    assert.match(String(await shake({ ...options, servername: 'welcome.inxt' })), /unrecognized.name/)
  })

  test('the round trip of a handshake is reported', async () => {
    const measured = new Promise<number>(resolve => {
      frames = resolve
    })
    const socket = await shaken({})
    const rttMs = await measured
    socket.destroy()
    assert.ok(rttMs >= 0, `${rttMs} ms`)
  })

  test('a client that sends no hello, or garbage, is disconnected in time', async () => {
    const talk = (bytes: Buffer, { port } = impatient): Promise<string> =>
      new Promise(resolve => {
        const socket = connectBare(port, address)
        const parts: Buffer[] = []
        socket.on('data', (part: Buffer) => parts.push(part)).on('error', () => {})
        socket.once('close', () => resolve(Buffer.concat(parts).toString('hex')))
        socket.write(bytes)
      })
    assert.equal(await talk(Buffer.from('GET / HTTP/1.1\r\n\r\n'), server), '15030100020232')
    assert.equal(await talk(Buffer.from([22, 3, 1, 2, 0, 1, 0])), '')
    assert.equal(await talk(Buffer.alloc(0)), '')
  })

  test('a thousand handshakes for unknown names use no key and delay no other client', async () => {
    const before = requests
    const hello = await helloFor('nobody.inxt')
    const refused = Array.from({ length: 1000 }, () => {
      const socket = connectBare(server.port, address)
      socket.on('error', () => {}).resume()
      socket.write(hello)
      return new Promise<void>(resolve => socket.once('close', () => resolve()))
    })
    const socket = await shaken({})
    socket.destroy()
    await Promise.all(refused)
    assert.equal(requests - before, 1001)
    assert.ok((meter.read()['http.tls.unrecognizedName'] ?? 0) >= 1000)
  })

  describe('scanners', { skip: toolsMissing(...scanners) }, () => {
    test('sslscan reports no problem', async () => {
      const { stdout } = await ran('sslscan', [
        '--no-colour',
        `--sni-name=welcome.inxt`,
        `${address}:${server.port}`,
      ])
      assert.match(stdout, /TLSv1\.2 +enabled\nTLSv1\.3 +enabled/)
      for (const old of ['SSLv2', 'SSLv3', 'TLSv1.0', 'TLSv1.1'])
        assert.match(stdout, new RegExp(`${old} +disabled`))
      assert.match(stdout, /Session renegotiation not supported/)
      const accepted = [...stdout.matchAll(/^(?:Preferred|Accepted) +\S+ +\d+ bits +(\S+)/gm)].map(
        match => match[1]!,
      )
      assert.ok(accepted.length >= 5)
      assert.deepEqual(
        accepted.filter(suite => !/GCM|CHACHA20/.test(suite)),
        [],
      )
    })

    test('testssl.sh reports no problem of the server', async () => {
      const file = join(folder, 'testssl.json')
      const words = [
        '--quiet',
        '--color',
        '0',
        '--warnings=off',
        // Protocols, ciphers, forward secrecy, defaults, vulnerabilities. The rest takes two minutes.
        '-p',
        '-s',
        '-f',
        '-S',
        '-U',
        `--ip=${address}`,
        `--add-ca=${folder}/local-authority.pem`,
      ]
      const url = `https://welcome.inxt:${server.port}`
      await ran('testssl', [...words, `--jsonfile=${file}`, url], { timeoutMs: 400_000 })
      const all = JSON.parse(await readFile(file, 'utf8')) as {
        id: string
        severity: string
        finding: string
      }[]
      assert.ok(all.length > 60, `${all.length} findings in all`)
      // On a busy machine it closes the connection before the ticket arrives. Two tests above resume with a ticket.
      const isHasty = ({ id, finding }: { id: string; finding: string }): boolean =>
        id === 'sessionresumption_ticket' && finding.startsWith('check failed')
      const bad = all.filter(
        one => !['OK', 'INFO'].includes(one.severity) && !notOurs.has(one.id) && !isHasty(one),
      )
      assert.deepEqual(bad, [])
    })
  })

  /** The first message of a client, captured. */
  async function helloFor(servername: string): Promise<Buffer> {
    const { createServer } = await import('node:net')
    const catcher = createServer()
    await new Promise<void>(resolve => catcher.listen(0, address, resolve))
    const { port } = catcher.address() as { port: number }
    const caught = new Promise<Buffer>(resolve => {
      catcher.once('connection', socket => socket.on('error', () => {}).once('data', resolve))
    })
    const client = connect({ host: address, port, servername })
    client.on('error', () => {})
    const hello = await caught
    client.destroy()
    catcher.close()
    return hello
  }
})

/**
 * Findings about the test environment: no revocation, no DNS name, and features that this machine's openssl lacks. The
 * duration of HSTS is a setting, short by default.
 */
const notOurs = new Set(['engine_problem', 'cert_revocation', 'DNS_CAArecord', 'cert_trust', 'HSTS_time'])
