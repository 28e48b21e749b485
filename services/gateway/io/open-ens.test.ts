import assert from 'node:assert/strict'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { toHex } from '../../../base/bytes.ts'
import { silentLog } from '../../../base/io/log.ts'
import { settingsFrom } from '../../../config/merge-settings.ts'
import { formatContentPath } from '../../../content/ipfs/content-path.ts'
import { serveJson } from '../../../registry-contract/ens/io/testing-ens.ts'
import { contentOf, offchainRequests, openEns } from './open-ens.ts'

test('off-chain look-ups reach private addresses and other ports only if the settings allow them', async () => {
  await using stack = new AsyncDisposableStack()
  const methods: string[] = []
  const { url } = stack.use(await serveJson(async request => methods.push(request.method!)))
  const requestWith = (values: object) =>
    offchainRequests({ settings: settingsFrom([{ source: 'test', values }]), stack })
  const ports = { 'origin.ports': new URL(url).port }
  const networks = { 'origin.privateNetworks': '127.0.0.1/32' }
  await assert.rejects(requestWith(ports)(url), /no public address/)
  await assert.rejects(requestWith(networks)(url), /port is not allowed/)
  const open = requestWith({ ...ports, ...networks })
  for (const invalid of ['x-batch-gateway:true', 'no URL'])
    await assert.rejects(open(invalid), /URL is invalid/)
  assert.deepEqual([await open(url), await open(url, '{}')], ['1', '2'])
  assert.deepEqual(methods, ['GET', 'POST'])
})

test('a record leads to IPFS or IPNS', () => {
  const pathOf = (hex?: string): string => {
    const contenthash = hex === undefined ? undefined : Buffer.from(hex, 'hex')
    return formatContentPath(contentOf({ name: 'a.eth', contenthash, block: 1, isProved: true, source: '' }))
  }
  assert.match(pathOf(`e30101701220${'a1'.repeat(32)}`), /^\/ipfs\/bafybei/)
  assert.equal(pathOf(`e50101700009${toHex(Buffer.from('a.example'))}`), '/ipns/a.example')
  assert.throws(() => pathOf(), { code: 'content/missing' })
  assert.throws(() => pathOf(`e40101fa011b20${'a1'.repeat(32)}`), { code: 'content/unsupported' })
})

test('a light client for ENS needs its own checkpoint', async () => {
  await using stack = new AsyncDisposableStack()
  const { path: folder } = stack.use(await mkdtempDisposable(join(tmpdir(), 'inxt-ens-')))
  const values = { 'ens.rpc': 'http://127.0.0.1:1', 'ens.beacon': 'http://127.0.0.1:1' }
  const settings = settingsFrom([{ source: 'test', values }])
  await assert.rejects(openEns({ settings, folder, log: silentLog, stack }), /also needs ens.checkpoint/)
})
