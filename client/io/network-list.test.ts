import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { getCACertificates, setDefaultCACertificates } from 'node:tls'
import { isFault } from '../../base/fault.ts'
import { createTestCertificate } from '../../base/io/testing-certificate.ts'
import { startDevchain } from '../../registry-contract/io/deployment/testing-chain.ts'
import { writeNetwork, writeProfile } from '../network/network-profile.ts'
import { addNetwork, listNetworks, openDevnet, rememberDevnet } from './network-list.ts'

/** Until the test ends. */
function useSettings(t: TestContext, folder: string): void {
  const settings = process.env['XDG_CONFIG_HOME']
  process.env['XDG_CONFIG_HOME'] = folder
  t.after(() => {
    if (settings === undefined) delete process.env['XDG_CONFIG_HOME']
    else process.env['XDG_CONFIG_HOME'] = settings
  })
}

test('finds a devnet that runs in another folder', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-networks-'))
  t.after(() => rm(folder, { recursive: true }))
  useSettings(t, join(folder, 'settings'))
  const elsewhere = join(folder, 'nothing')
  const network = {
    version: 1,
    suffix: 'inxt',
    rpc: 'http://127.0.0.1:1',
    walletFile: '',
    edges: [],
  } as const
  const write = (chainPid: number): Promise<void> =>
    writeNetwork(join(folder, 'devnet'), { ...network, addressesFile: 'addresses.json', chainPid })
  await write(process.pid)
  await assert.rejects(openDevnet(elsewhere), {
    code: 'config/unreadable',
    hint: /with sudo.* add --data.*inxt edge restore/,
  })
  await rememberDevnet(join(folder, 'devnet'))
  assert.equal((await openDevnet(elsewhere)).chainPid, process.pid)
  // No process has this number on Linux.
  await write(2 ** 30)
  await assert.rejects(openDevnet(elsewhere), error => isFault(error, 'config/unreadable'))
})

test('without a devnet, the error names a network that was added and not chosen', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-networks-'))
  t.after(() => rm(folder, { recursive: true }))
  useSettings(t, folder)
  await mkdir(join(folder, 'inxt', 'networks'), { recursive: true })
  await writeFile(join(folder, 'inxt', 'networks', 'cdn.example.org.json'), '{}')
  await assert.rejects(openDevnet(join(folder, 'nothing')), { hint: /inxt network use cdn\.example\.org/ })
})

test('without a network, the error names an empty INXT_KEY', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-networks-'))
  t.after(() => rm(folder, { recursive: true }))
  useSettings(t, folder)
  process.env['INXT_KEY'] = ''
  t.after(() => delete process.env['INXT_KEY'])
  await assert.rejects(openDevnet(join(folder, 'nothing')), { meaning: /INXT_KEY is empty/ })
})

test('a profile that cannot be downloaded has a cause, and a way without HTTPS', async () => {
  await assert.rejects(addNetwork('https://127.0.0.1:1/network.json', {}), {
    message: /network\.json: \S/,
    hint: /inxt network show/,
  })
})

test('the address of a start page leads to the profile that its domain publishes', async t => {
  const { key, chain } = createTestCertificate('cdn.example.org')
  const trusted = getCACertificates()
  setDefaultCACertificates([chain])
  t.after(() => setDefaultCACertificates(trusted))
  const paths: unknown[] = []
  await using server = createServer({ key, cert: chain }, ({ url }, response) => {
    paths.push(url)
    response.end('<!doctype html>')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const origin = `https://127.0.0.1:${(server.address() as AddressInfo).port}`
  for (const path of ['/', '/page'])
    await assert.rejects(addNetwork(origin + path, {}), { code: 'state/broken' })
  assert.deepEqual(paths, ['/', '/.well-known/inxt-network.json', '/page'])
})

test('whoever adds a network learns which token its names are paid with', async t => {
  const chain = await startDevchain()
  t.after(() => chain.stop())
  useSettings(t, chain.folder)
  const profile = join(chain.folder, 'profile.json')
  await writeProfile(profile, { rpc: chain.anvil.url, addresses: chain.addresses, edges: [] })
  const { name, token } = await addNetwork(profile, { name: 'example' })
  const { address } = chain.addresses.contracts.InxtToken
  assert.deepEqual([name, token], ['example', { chainId: 31_337, address, name: 'INXT' }])
  assert.deepEqual(await listNetworks(), ['example'])
})
