import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { challengeCertificate } from '../../../edge/acme/x509.ts'
import { encodeCertificate } from '../../../overlay/records/value-formats.ts'
import { currentCertificate } from './acme-account.ts'
import { CertificateIssuer } from './certificate-issuer.ts'

test('a certificate is issued elsewhere only if an edge announces it and hands it over', async () => {
  const host = 'shop.example.org'
  const certificate = utf8(
    JSON.stringify(await challengeCertificate({ host, keyAuthorization: 'any' }, Date.now())),
  )
  const isIssued = (publisher: string, text: string, isReachable: boolean): Promise<boolean> =>
    new CertificateIssuer({
      context: { folder: 'unused', settings: { 'domains.roots': '' } },
      network: {
        follower: {},
        overlay: {
          peer: 'self',
          records: { get: async () => [{ publisher, value: encodeCertificate(text) }] },
        },
      },
      edgesOf: () => [{ peer: 'self' }, { peer: 'other' }],
      requestFrom: async () =>
        isReachable ? certificate : Promise.reject(new Fault('net/unreachable', 'cut off')),
    } as never).isIssuedElsewhere(host)
  assert.equal(await isIssued('other', '', true), true)
  assert.equal(await isIssued('other', '', false), false)
  assert.equal(await isIssued('other', `${'a'.repeat(43)}.${'b'.repeat(43)}`, true), false)
  assert.equal(await isIssued('stranger', '', true), false)
})

test('edges that DNS names order first, and a refusal by another operator does not count for the others', async () => {
  const host = 'shop.example.org'
  const certificate = await challengeCertificate({ host, keyAuthorization: 'any' }, Date.now())
  for (const isPrivate of [false, true]) {
    const asked: string[] = []
    const issuer = new CertificateIssuer({
      context: { folder: 'unused', settings: { 'domains.roots': '' } },
      network: { follower: {}, overlay: { peer: 'self' } },
      isPrivate,
      edgesOf: () => [...'abcdefg'].map(peer => ({ peer })),
      namedFor: () => [{ peer: 'c' }, { peer: 'f' }],
      async requestFrom({ peer }: { peer: string }) {
        if (asked.push(peer) === 1) throw new Fault('certificate/refused', 'the authority cannot be reached')
        return utf8(JSON.stringify(certificate))
      },
    } as never)
    let pauses = 0
    issuer.account.adoptPause = async () => void pauses++
    const obtaining = issuer.obtain(host, undefined, assert.fail)
    if (isPrivate) await assert.rejects(obtaining, { code: 'certificate/refused' })
    else assert.deepEqual([(await obtaining)?.host, asked.sort()], [host, ['c', 'f']])
    assert.equal(pauses, Number(isPrivate))
  }
})

test('an edge without the copy of a partner does not keep the others from ordering', async () => {
  const host = 'shop.example.org'
  const ordered = currentCertificate(
    host,
    await challengeCertificate({ host, keyAuthorization: 'any' }, Date.now()),
  )
  const issuer = new CertificateIssuer({
    context: { folder: 'unused', settings: { 'domains.roots': '' } },
    network: { follower: {}, overlay: { peer: 'self', records: { get: async () => [], publish() {} } } },
    isPrivate: true,
    partners: { isMirrored: () => true },
    edgesOf: () => [{ peer: 'self' }, { peer: 'new' }],
    namedFor: () => [{ peer: 'new' }],
    requestFrom: () => Promise.reject(new Fault('certificate/refused', 'DNS does not list it for this host')),
  } as never)
  issuer.account.order = async () => ordered
  issuer.account.adoptPause = async () => {}
  assert.equal(await issuer.obtain(host, undefined, assert.fail), ordered)
})

test('an edge that cannot reach the authority reports that, not the refusal of the next edge', async () => {
  const unreachable = new Fault('net/unreachable', 'the authority has a self-signed certificate')
  for (const isPrivate of [false, true]) {
    const issuer = new CertificateIssuer({
      context: { folder: 'unused', settings: { 'domains.roots': '' } },
      network: { follower: {}, overlay: { peer: 'self', records: { get: async () => [], withdraw() {} } } },
      isPrivate,
      edgesOf: () => [{ peer: 'self' }, { peer: 'other' }],
      namedFor: () => [{ peer: 'self' }],
      requestFrom: () => Promise.reject(new Fault('certificate/refused', 'there is no certificate')),
    } as never)
    issuer.account.order = () => Promise.reject(unreachable)
    issuer.account.adoptPause = async () => {}
    await assert.rejects(issuer.obtain('shop.example.org', undefined, assert.fail), unreachable)
  }
})

test('the next edge of a team orders and renews only if the first cannot reach the authority', async () => {
  const host = 'shop.example.org'
  const old = currentCertificate(
    host,
    await challengeCertificate({ host, keyAuthorization: 'any' }, Date.now()),
  )
  const ordered = { ...old, chain: 'ordered' }
  const obtain = (outage: string | undefined, held?: typeof old, own?: typeof old) => {
    const manager = { findExact: () => held, failureOf: () => 'rejected', awaitsDns: () => false }
    const issuerOf = (peer: string): CertificateIssuer =>
      new CertificateIssuer({
        context: { folder: 'unused', settings: { 'domains.roots': '' } },
        network: { follower: {}, overlay: { peer, records: { get: async () => [], publish() {} } } },
        isPrivate: true,
        edgesOf: () => [{ peer: 'first' }, { peer: 'next' }],
        namedFor: () => [{ peer: 'first' }],
        requestFrom: () => first.share(host, manager, 0),
      } as never)
    const [first, next] = [issuerOf('first'), issuerOf('next')]
    first.account.outageOf = async () => outage
    next.account.order = async () => ordered
    next.account.adoptPause = async () => {}
    return next.obtain(host, own, assert.fail)
  }
  assert.equal(await obtain('no route'), ordered)
  assert.equal(await obtain('no route', old, old), ordered)
  assert.deepEqual(await obtain('no route', old), old)
  assert.equal(await obtain(undefined, old, old), undefined)
  await assert.rejects(obtain(undefined), /rejected/)
})

test('an edge that cannot write leaves the order to the next one, and tries itself only as the last', async () => {
  const host = 'shop.example.org'
  const ordered = currentCertificate(
    host,
    await challengeCertificate({ host, keyAuthorization: 'any' }, Date.now()),
  )
  for (const isPrivate of [false, true])
    for (const handicap of ['the disk is full', undefined]) {
      const events: string[] = []
      let isNextUp = true
      const manager = {
        findExact: (_: string, waitMs: number) => void events.push(`waits ${waitMs}`),
        failureOf: () => undefined,
        awaitsDns: () => false,
      }
      const issuerOf = (peer: string): CertificateIssuer => {
        const records = { get: async () => [], publish() {}, withdraw() {} }
        const issuer = new CertificateIssuer({
          context: { folder: 'unused', settings: { 'domains.roots': '' } },
          network: { follower: {}, overlay: { peer, records } },
          isPrivate,
          handicap: () => (peer === 'full' ? handicap : undefined),
          edgesOf: () => [{ peer: 'full' }, { peer: 'next' }],
          namedFor: () => [{ peer: 'full' }],
          async requestFrom() {
            if (peer === 'next') return full.share(host, manager, 25_000)
            if (!isNextUp) throw new Fault('net/unreachable', 'down')
            return utf8(JSON.stringify(await next.obtain(host, undefined, assert.fail)))
          },
        } as never)
        issuer.account.outageOf = async () => undefined
        issuer.account.adoptPause = async () => {}
        issuer.account.order = async () => {
          events.push(`${peer} orders`)
          return peer === 'next' ? ordered : Promise.reject(new Fault('store/full', 'no space left'))
        }
        return issuer
      }
      const [full, next] = [issuerOf('full'), issuerOf('next')]
      assert.deepEqual(await full.obtain(host, undefined, assert.fail), ordered)
      assert.deepEqual(events.splice(0), [...(handicap ? [] : ['full orders']), 'waits 0', 'next orders'])
      isNextUp = false
      await assert.rejects(full.obtain(host, undefined, assert.fail), { code: 'store/full' })
    }
})

test('a blocked edge gets the renewal from the next one, but a rejection stands', async () => {
  const host = 'shop.example.org'
  const renewed = currentCertificate(
    host,
    await challengeCertificate({ host, keyAuthorization: 'any' }, Date.now()),
  )
  const old = { ...renewed, notAfter: renewed.notAfter - 1000 }
  const issuer = new CertificateIssuer({
    context: { folder: 'unused', settings: { 'domains.roots': '' } },
    network: { follower: {}, overlay: { peer: 'self', records: { get: async () => [], withdraw() {} } } },
    edgesOf: () => [{ peer: 'self' }, { peer: 'other' }],
    namedFor: () => [{ peer: 'self' }],
    requestFrom: async () => utf8(JSON.stringify(renewed)),
  } as never)
  issuer.account.order = () => Promise.reject(new Fault('certificate/refused', 'status 403'))
  issuer.account.outageOf = async () => 'status 403'
  assert.deepEqual(await issuer.obtain(host, old, assert.fail), renewed)
  issuer.account.outageOf = async () => undefined
  await assert.rejects(issuer.obtain(host, old, assert.fail), { code: 'certificate/refused' })
})

test('a team asks all its edges, because only the last may have an account', async () => {
  const host = 'shop.example.org'
  const certificate = await challengeCertificate({ host, keyAuthorization: 'any' }, Date.now())
  let asked = 0
  const issuer = new CertificateIssuer({
    context: { folder: 'unused', settings: { 'domains.roots': '' } },
    network: { follower: {}, overlay: { peer: 'self' } },
    isPrivate: true,
    edgesOf: () => [...'abcde'].map(peer => ({ peer })),
    namedFor: () => [],
    async requestFrom() {
      if (++asked < 5) throw new Fault('net/unreachable', 'externalAccountRequired')
      return utf8(JSON.stringify(certificate))
    },
  } as never)
  issuer.account.adoptPause = async () => {}
  assert.equal((await issuer.obtain(host, undefined, assert.fail))?.host, host)
})

test('a test restore begins no order', async () => {
  const { account } = new CertificateIssuer({
    context: { folder: 'unused', settings: { 'domains.roots': '' } },
    network: { follower: {} },
    mayBeTestRestore: () => true,
  } as never)
  await assert.rejects(
    account.order('shop.example.org', undefined, () => assert.fail()),
    /a test restore orders and revokes no certificate/,
  )
})
