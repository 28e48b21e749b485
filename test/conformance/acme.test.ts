// Certificates from pebble, which validates each type of challenge and rejects a fifth of the nonces; and an authority
// that fails.

import assert from 'node:assert/strict'
import { generateKeyPairSync, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { createServer as createHttpServer } from 'node:http'
import type { AddressInfo, Server } from 'node:net'
import { after, before, describe, test } from 'node:test'
import { createSecureContext, createServer as createTlsServer, type SecureContext } from 'node:tls'
import { isFault } from '../../base/fault.ts'
import { delay } from '../../base/io/clock.ts'
import { createSession } from '../../edge/acme/acme-session.ts'
import { openAcmeTransport } from '../../edge/acme/io/acme-http-client.ts'
import { thumbprint } from '../../edge/acme/jws.ts'
import { type Challenge, type ChallengeType, orderCertificate } from '../../edge/acme/order-certificate.ts'
import { challengeCertificate, createCsr, createKey, parseCertificate } from '../../edge/acme/x509.ts'
import { toolsMissing } from '../tools.ts'
import { type Pebble, startPebble } from './pebble.ts'

const missing = toolsMissing('pebble', 'openssl', 'curl')
const skip = missing && { skip: missing }

describe('certificates from an authority', skip || {}, () => {
  const stack = new AsyncDisposableStack()
  let pebble: Pebble
  const shown = new Map<string, Challenge>()
  let proof: SecureContext | undefined

  before(async () => {
    pebble = await startPebble({ badNonces: 20 }, stack)
    const web = createHttpServer((request, response) => {
      const found = shown.get(`${request.headers.host?.split(':')[0]}`)
      const isIt = found && request.url === `/.well-known/acme-challenge/${found.token}`
      response.writeHead(isIt ? 200 : 404).end(isIt ? found.keyAuthorization : '')
    })
    const secure = createTlsServer({
      ALPNProtocols: ['acme-tls/1'],
      // Node.js 24.21 loses the ALPN protocol if it requests another key share and has an SNICallback.
      ecdhCurve: 'X25519',
      SNICallback: (_name, done) => done(null, proof),
    })
    await listen(web, pebble.httpPort, stack)
    await listen(secure, pebble.tlsPort, stack)
  })
  after(() => stack.disposeAsync())

  const prepare = async (challenge: Challenge): Promise<() => void> => {
    const { type, host } = challenge
    if (type === 'http-01') shown.set(host, challenge)
    if (type === 'tls-alpn-01') {
      const { chain, key } = await challengeCertificate(challenge, Date.now())
      proof = createSecureContext({ cert: chain, key })
    }
    return () => {
      shown.delete(host)
      proof = undefined
    }
  }
  const order = async (
    names: string[],
    types: ChallengeType[],
    changes: { prepare?: typeof prepare; totalMs?: number } = {},
  ): Promise<{ chain: string; key: string }> => {
    const accountKey = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey
    const { directoryUrl, authorities } = pebble
    const talk = openAcmeTransport({ authorities })
    try {
      const session = createSession({
        directoryUrl,
        accountKey,
        send: talk.request,
        contact: [],
        now: Date.now,
      })
      const { csr, key } = await createCsr(names)
      const chain = await orderCertificate(session, {
        names,
        csr,
        types,
        prepare,
        thumbprint: thumbprint(accountKey),
        now: Date.now,
        pause: delay,
        totalMs: 60_000,
        onPlaced: async () => {},
        ...changes,
      })
      return { chain, key }
    } finally {
      talk.close()
    }
  }

  const ways: [type: ChallengeType, names: string[]][] = [
    ['http-01', ['example.test', 'www.example.test']],
    ['tls-alpn-01', ['tls.example.test']],
  ]
  for (const [type, names] of ways) {
    test(`${type} for ${names.join(' and ')}`, async () => {
      const { chain, key } = await order(names, [type])
      const certificate = new X509Certificate(chain)
      for (const name of names) assert.ok(certificate.checkHost(name), name)
      assert.doesNotThrow(() => createSecureContext({ cert: chain, key }))
      const issued = parseCertificate(chain)
      assert.deepEqual(issued.names.toSorted(), names.toSorted())
      assert.match(issued.certId ?? '', /^[\w-]+\.[\w-]+$/)
      assert.ok(issued.notAfter > Date.now() && issued.notBefore <= Date.now())
      assert.equal(shown.size, 0, 'nothing is left of the challenge')
    })
  }

  test('a certificate is revoked with its own key, without the account that ordered it', async t => {
    const issued = await order(['example.test'], ['http-01'])
    const talk = openAcmeTransport({ authorities: pebble.authorities })
    t.after(() => talk.close())
    const accountKey = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey
    const { directoryUrl } = pebble
    const session = createSession({
      directoryUrl,
      accountKey,
      send: talk.request,
      contact: [],
      now: Date.now,
    })
    await assert.rejects(session.revoke({ ...issued, key: await createKey() }), {
      code: 'certificate/refused',
    })
    await session.revoke(issued)
    const { Status, Reason } = await pebble.statusOf(new X509Certificate(issued.chain).serialNumber)
    assert.deepEqual([Status, Reason], ['Revoked', 1])
    // Every edge that had the key asks for the revocation.
    await session.revoke(issued)
  })

  test('an unanswered challenge is refused with the reason, and removed', async () => {
    let takenBack = 0
    const silent = async () => () => void takenBack++
    await assert.rejects(
      order(['silent.example.test'], ['http-01'], { prepare: silent }),
      error => isFault(error, 'certificate/refused') && /unauthorized|connection/.test(error.message),
    )
    assert.equal(takenBack, 1)
  })

  test('an authority that disappears during an order is unreachable, and the challenge is removed', async () => {
    await using own = new AsyncDisposableStack()
    const other = await startPebble({ badNonces: 0 }, own)
    const keep = pebble
    pebble = other
    let takenBack = 0
    try {
      const stopping = async () => {
        await other.stop()
        return () => void takenBack++
      }
      await assert.rejects(order(['a.example.test'], ['http-01'], { prepare: stopping }), error =>
        isFault(error, 'net/unreachable'),
      )
    } finally {
      pebble = keep
    }
    assert.equal(takenBack, 1)
  })
})

async function listen(server: Server, port: number, stack: AsyncDisposableStack): Promise<void> {
  server.listen(port, '127.0.0.1')
  await once(server, 'listening')
  assert.equal((server.address() as AddressInfo).port, port)
  stack.defer(() => new Promise(resolve => server.close(() => resolve())))
}
