// The command's rounds with the certificate managers of several edges. Pebble takes part in the soak test.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../base/fault.ts'
import { createMeter } from '../base/meter.ts'
import { seededRandom } from '../base/random.ts'
import { replaceTlsKeys } from '../client/theft/replace-tls-keys.ts'
import { authorityError } from '../edge/acme/acme-session.ts'
import { CertificateManager, type StoredCertificate } from '../edge/acme/certificate-manager.ts'
import { ChallengeFault } from '../edge/acme/order-certificate.ts'
import { ExposedKeys } from '../services/certificates/io/exposed-keys.ts'

const hosts = Array.from({ length: 30 }, (_, i) => `site${i}.test`)

/** The first edge orders, and the others fetch from it. */
async function openNetwork(refusal = new Fault('certificate/refused', 'rate limit')) {
  const authority = { now: 0, orders: 0, refuses: '', revoked: new Set<string>() }
  const issue = (host: string, chain: string): StoredCertificate => {
    return { host, chain, key: chain, certId: undefined, notBefore: Date.now(), notAfter: Date.now() + 1e9 }
  }
  const edges: { manager: CertificateManager; keys: ExposedKeys; reopen(): Promise<ExposedKeys> }[] = []
  const addEdge = async (certificates: readonly StoredCertificate[]): Promise<void> => {
    const [orderer] = edges
    const manager = new CertificateManager({
      isServed: host => hosts.includes(host),
      async obtain(host, old, begin) {
        await orderer?.keys.beforeSharing(host)
        if (orderer) return orderer.manager.all().find(one => one.host === host && one.chain !== old?.chain)
        await begin()
        if (authority.refuses === host) throw refusal
        return issue(host, `new ${++authority.orders}`)
      },
      isCauseGone: async () => false,
      proposalFor: async () => undefined,
      challenge: () => undefined,
      store: async () => {},
      remove: async () => {},
      now: () => authority.now,
      calendarNow: Date.now,
      after: () => () => {},
      random: seededRandom(1),
      meter: createMeter(),
      onFailed() {},
      ordersPerHourMax: 100,
      handshakeWaitMs: 0,
    })
    manager.restore(certificates)
    const disk = new Map<string, unknown>()
    const reopen = () =>
      ExposedKeys.open({
        manager,
        files: {
          read: async () => disk,
          write: async (name, value) => void disk.set(name, value),
          remove: async name => void disk.delete(name),
        },
        async revoke({ chain }) {
          assert.ok(
            !edges.some(edge => edge.manager.inUse().some(one => one.chain === chain)),
            'still served',
          )
          if (authority.refuses === chain) throw new Fault('net/unreachable', 'no answer')
          authority.revoked.add(chain)
        },
      })
    edges.push({ manager, keys: await reopen(), reopen })
  }
  const old = [...hosts, 'unserved.test'].map(host => issue(host, `old ${host}`))
  for (let i = 0; i < 3; i++) await addEdge(old)
  const unfinishedAfter = async (block: number): Promise<string[]> => {
    const outcomes = await replaceTlsKeys(
      body => Promise.all(edges.map(async ({ keys }) => (body ? keys.replace(body) : keys.list()))),
      block,
    )
    assert.equal(outcomes.length, old.length)
    return outcomes.flatMap(({ subject, state, text }) => (state === 'done' ? [] : `${subject}: ${text}`))
  }
  return { authority, edges, addEdge, unfinishedAfter }
}

test('each key is replaced once for each removal, also if an edge joins between two runs', async () => {
  const { authority, edges, addEdge, unfinishedAfter } = await openNetwork()
  assert.deepEqual(await unfinishedAfter(7), [])
  assert.ok(edges.every(({ manager }) => manager.all().every(({ chain }) => chain.startsWith('new'))))
  await addEdge(edges[0]!.manager.all())
  assert.deepEqual(await unfinishedAfter(7), [])
  assert.deepEqual([authority.orders, authority.revoked.size], [30, 31])
  assert.deepEqual(await unfinishedAfter(9), [])
  assert.deepEqual([authority.orders, authority.revoked.size], [60, 61])
})

test('a refused order or revocation is reported, and finished after a restart', async () => {
  const { authority, edges, unfinishedAfter } = await openNetwork()
  authority.refuses = 'site3.test'
  assert.deepEqual(await unfinishedAfter(7), ['site3.test: an edge still uses the old key: rate limit'])
  Object.assign(authority, { now: 600_000, refuses: 'old site3.test' })
  assert.deepEqual(await unfinishedAfter(7), [
    'site3.test: the old certificate is not revoked yet: no answer',
  ])
  authority.refuses = ''
  for (const edge of edges) edge.keys = await edge.reopen()
  assert.deepEqual(await unfinishedAfter(7), [])
  assert.deepEqual([authority.orders, authority.revoked.size], [30, 31])
})

const acmeError = (type: string): Fault =>
  authorityError('https://ca.test/1', { status: 200 }, { type: `urn:ietf:params:acme:error:${type}` })

test('a validation that may have reached the removed server is explained, and a later run finishes', async () => {
  for (const refusal of [
    new ChallengeFault('tls-alpn-01', acmeError('connection')),
    new ChallengeFault('http-01', acmeError('unauthorized')),
    new ChallengeFault('dns-01', acmeError('dns')),
  ]) {
    const { authority, unfinishedAfter } = await openNetwork(refusal)
    authority.refuses = 'site3.test'
    const [text = ''] = await unfinishedAfter(7)
    assert.match(text, /DNS still points to the removed server\. Remove its records, wait/)
    assert.ok(text.endsWith(`The authority reported: ${refusal.message}`), text)
    Object.assign(authority, { now: 600_000, refuses: '' })
    assert.deepEqual(await unfinishedAfter(7), [])
  }
})

test('a refused account or a CAA record is not blamed on the removed server', async () => {
  for (const refusal of [acmeError('unauthorized'), new ChallengeFault('http-01', acmeError('caa'))]) {
    const { authority, unfinishedAfter } = await openNetwork(refusal)
    authority.refuses = 'site3.test'
    assert.deepEqual(await unfinishedAfter(7), [
      `site3.test: an edge still uses the old key: ${refusal.message}`,
    ])
  }
})
