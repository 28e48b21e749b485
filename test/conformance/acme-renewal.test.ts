// Renewal and interrupted orders with a real ACME server (pebble) behind a proxy that supports renewalInfo and
// can end the client between two requests.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { delay } from '../../base/io/clock.ts'
import { createMeter } from '../../base/meter.ts'
import { seededRandom } from '../../base/random.ts'
import { createSession } from '../../edge/acme/acme-session.ts'
import { CertificateManager, type StoredCertificate } from '../../edge/acme/certificate-manager.ts'
import { openAcmeTransport } from '../../edge/acme/io/acme-http-client.ts'
import { thumbprint } from '../../edge/acme/jws.ts'
import { orderCertificate } from '../../edge/acme/order-certificate.ts'
import { requestProposal } from '../../edge/acme/renewal.ts'
import { createCsr, parseCertificate } from '../../edge/acme/x509.ts'
import { temporaryFolder } from '../harness/place.ts'
import { projectRoot } from '../harness/processes.ts'
import { toolsMissing } from '../tools.ts'
import { type Info, orderPath, startProxy } from './acme-proxy.ts'
import { type Pebble, startPebble } from './pebble.ts'

const missing = toolsMissing('pebble', 'openssl', 'curl')
const validityS = 9000
const child = join(projectRoot, 'test', 'conformance', 'ordering.ts')

describe('renewal and interruption', missing ? { skip: missing } : {}, () => {
  const stack = new AsyncDisposableStack()
  let pebble: Pebble
  let directoryUrl: string
  let folder: string
  let renewalInfo: (certId: string) => Info
  let onRequest: Parameters<typeof startProxy>[0]['onRequest']
  let orders: Readonly<Record<string, unknown>>[]
  const accountKey = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey

  before(async () => {
    folder = await temporaryFolder('acme', stack)
    pebble = await startPebble({ badNonces: 0, validityS }, stack)
    const port = await startProxy(
      {
        port: 0,
        pebblePort: Number(new URL(pebble.directoryUrl).port),
        ...pebble.own,
        renewalInfo: certId => renewalInfo(certId),
        onRequest(path, payload) {
          if (path === orderPath) orders.push(payload)
          onRequest(path, payload)
        },
      },
      stack,
    )
    directoryUrl = `https://127.0.0.1:${port}/dir`
  })
  after(() => stack.disposeAsync())

  /** A certificate manager with an adjustable clock that orders by HTTP-01. */
  async function openManager(host: string, own: AsyncDisposableStack) {
    let aheadMs = 0
    let shown = 0
    let answer = ''
    const web = createServer((_request, response) => response.end(answer)).listen(
      pebble.httpPort,
      '127.0.0.1',
    )
    await once(web, 'listening')
    own.defer(async () => {
      web.closeAllConnections()
      await new Promise(resolve => web.close(resolve))
    })
    const talk = openAcmeTransport({ authorities: pebble.authorities })
    own.defer(async () => talk.close())
    const session = createSession({
      directoryUrl,
      accountKey,
      send: talk.request,
      contact: [],
      now: Date.now,
    })
    const failures: Error[] = []
    const certificates = new CertificateManager({
      isServed: name => name === host,
      isCauseGone: async () => false,
      now: () => Date.now() + aheadMs,
      calendarNow: () => Date.now() + aheadMs,
      async obtain(_host, old, begin): Promise<StoredCertificate> {
        await begin()
        const { csr, key } = await createCsr([host])
        const chain = await orderCertificate(session, {
          names: [host],
          csr,
          thumbprint: thumbprint(accountKey),
          types: ['http-01'] as const,
          prepare: async ({ keyAuthorization }) => {
            shown++
            answer = keyAuthorization
            return () => {}
          },
          ...(old?.certId && { replaces: old.certId }),
          now: Date.now,
          pause: delay,
          totalMs: 60_000,
          onPlaced: async () => {},
        })
        return { host, chain, key, ...parseCertificate(chain) }
      },
      proposalFor: ({ certId }) => requestProposal(session, certId, Date.now),
      challenge: () => undefined,
      store: async () => {},
      remove: async () => {},
      after: (ms, action) => {
        const timer = AbortSignal.timeout(ms)
        timer.addEventListener('abort', action)
        return () => timer.removeEventListener('abort', action)
      },
      random: seededRandom(1),
      meter: createMeter(),
      ordersPerHourMax: 100,
      handshakeWaitMs: 60_000,
      onFailed: (_host, error) => failures.push(error),
    })
    /** Moves the clock to `share` of the certificate's lifetime and waits for the renewal that follows. */
    const at = async (current: StoredCertificate, share: number): Promise<StoredCertificate> => {
      aheadMs = current.notBefore + share * (current.notAfter - current.notBefore) - Date.now()
      certificates.reconcile()
      await idle(certificates)
      assert.deepEqual(failures, [])
      return (await certificates.find(host)) as StoredCertificate
    }
    return {
      certificateManager: certificates,
      at,
      shown: () => shown,
      first: async () => (await certificates.find(host)) as StoredCertificate,
    }
  }
  /** Resolves when no order and no request for renewalInfo is running. */
  const idle = async (certificates: CertificateManager): Promise<void> => {
    while (certificates.counts().busy > 0) await delay(5)
  }

  test('an early renewal that the authority asks for names the replaced certificate', async () => {
    await using own = new AsyncDisposableStack()
    orders = []
    const authorizations = new Set<string>()
    onRequest = path => path.startsWith('/authZ/') && authorizations.add(path)
    let revoked = ''
    const later = new Date(Date.now() + 0.7 * validityS * 1000).toISOString()
    renewalInfo = certId => {
      const start = certId === revoked ? new Date().toISOString() : later
      return { ...windowed(start, start), headers: { 'retry-after': '60' } }
    }
    const { at, shown, first } = await openManager('revoked.example.test', own)
    const old = await first()
    assert.equal(await at(old, 0.3), old, 'nothing is due')
    revoked = old.certId!
    assert.equal(await at(old, 0.31), old, 'the suggestion is used now')
    const renewed = await at(old, 0.311)
    assert.notEqual(renewed.certId, old.certId)
    assert.equal(shown(), authorizations.size, 'each authorization had a challenge of its own')
    assert.deepEqual(
      orders.map(({ replaces }) => replaces),
      [undefined, old.certId],
    )
  })

  const hostile: [what: string, info: Info][] = [
    ['the year 9999', windowed('9999-01-01T00:00:00Z', '9999-12-31T00:00:00Z')],
    ['an end before its start', windowed('2026-01-02T00:00:00Z', '2026-01-01T00:00:00Z')],
    ['objects for instants', { status: 200, body: '{"suggestedWindow":{"start":{"toString":1},"end":[]}}' }],
    ['a body of 4 MiB', { status: 200, body: `{"x":"${'x'.repeat(4 << 20)}"}` }],
    ['an error for ever', { status: 503, headers: { 'retry-after': '99999999' }, body: '' }],
    ['HTML', { status: 200, body: '<html>' }],
  ]
  for (const [i, [what, info]] of hostile.entries()) {
    test(`an authority that suggests ${what} changes nothing but the time`, async () => {
      await using own = new AsyncDisposableStack()
      orders = []
      onRequest = () => {}
      renewalInfo = () => info
      const { at, first } = await openManager(`hostile${i}.example.test`, own)
      const old = await first()
      assert.equal(await at(old, 0.6), old, 'it is too early')
      assert.notEqual((await at(old, 0.96)).certId, old.certId)
      assert.equal(orders.length, 2)
    })
  }

  test('an authority that always suggests an immediate renewal gets one order per fiftieth of a lifetime', async () => {
    await using own = new AsyncDisposableStack()
    orders = []
    onRequest = () => {}
    renewalInfo = () => windowed('2000-01-01T00:00:00Z', '2000-01-01T00:00:00Z')
    const { at, first } = await openManager('again.example.test', own)
    const old = await first()
    for (const share of [0.005, 0.01, 0.015]) assert.equal(await at(old, share), old)
    assert.notEqual(await at(old, 0.021), old)
    assert.equal(orders.length, 2)
  })

  /** Runs the process that orders until it ends, or kills it at the request `endsAt`. */
  async function runOrder(
    place: string,
    host: string,
    endsAt?: RegExp,
    endCode = 0,
    types = 'http-01',
  ): Promise<string> {
    const trust = pebble.own.certificateFile
    const words = [child, place, directoryUrl, trust, `${pebble.httpPort}`, host, types]
    const running = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'ignore'] })
    onRequest = path => {
      if (endsAt?.test(path)) running.kill('SIGKILL')
    }
    let printed = ''
    running.stdout.on('data', chunk => (printed += chunk))
    const [code, signal] = await once(running, 'close')
    assert.deepEqual([code, signal], endsAt === undefined ? [endCode, null] : [null, 'SIGKILL'])
    return printed
  }

  async function openPlace(name: string): Promise<string> {
    orders = []
    const place = join(folder, `place-${name}`)
    await mkdir(place)
    const { privateKey } = generateKeyPairSync('ed25519')
    await writeFile(join(place, 'account.pem'), accountKey.export({ type: 'sec1', format: 'pem' }))
    await writeFile(join(place, 'identity.pem'), privateKey.export({ type: 'pkcs8', format: 'pem' }))
    return place
  }

  test('a failed type of challenge is followed by another one', async () => {
    const host = 'fallback.example.test'
    const printed = await runOrder(await openPlace('fallback'), host, undefined, 0, 'tls-alpn-01,http-01')
    assert.deepEqual(parseCertificate(printed.slice(printed.indexOf('-----'))).names, [host])
    assert.equal(orders.length, 2)
  })

  const stages: [when: string, endsAt: RegExp, ordersInAll: number][] = [
    ['its order arrived', /^\/order-plz/, 2],
    ['its request was handed in', /^\/finalize-order\//, 1],
    ['its certificate was asked for', /^\/certZ\//, 1],
  ]
  for (const [i, [when, endsAt, ordersInAll]] of stages.entries()) {
    const places = ordersInAll === 1 ? 'no order' : 'another order, and counts'
    test(`killed when ${when}, the next run places ${places}`, async () => {
      const place = await openPlace(`${i}`)
      const host = `killed${i}.example.test`
      assert.deepEqual(JSON.parse(await runOrder(place, host, endsAt)), [])
      const sealed = await readFile(join(place, 'orders', `${host}.sealed`))
      assert.ok(!sealed.includes('PRIVATE KEY'), 'nothing lies in the clear')
      const [begun, ...chain] = (await runOrder(place, host)).split('\n')
      const [attempt] = JSON.parse(begun!)
      assert.deepEqual([attempt.host, attempt.tries, attempt.isPlaced], [host, 1, ordersInAll === 1])
      assert.deepEqual(parseCertificate(chain.join('\n')).names, [host])
      assert.equal(orders.length, ordersInAll)
    })
  }

  test('an order that was killed after its challenge was announced is abandoned and counted', async () => {
    const place = await openPlace('announced')
    const host = 'announced.example.test'
    await runOrder(place, host, /^\/chalZ\//)
    const [placed] = JSON.parse((await runOrder(place, host, undefined, 1)).split('\n')[0]!)
    assert.deepEqual([placed.tries, placed.isPlaced], [1, true])
    const [refused] = JSON.parse((await runOrder(place, host)).split('\n')[0]!)
    assert.deepEqual([refused.tries, refused.isPlaced], [1, false])
    const [stored] = JSON.parse((await runOrder(place, host)).split('\n')[0]!)
    assert.equal(stored.tries, 0, 'what was stored counts for the hour alone')
    assert.equal(orders.length, 3)
  })
})

function windowed(start: string, end: string): Info {
  return { status: 200, body: JSON.stringify({ suggestedWindow: { start, end } }) }
}
