// A network on a chain of its own, from its profile alone: two operators, a publisher with a wallet, and no devnet.

import assert from 'node:assert/strict'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { HDNodeWallet } from 'ethers/wallet'
import type { Network } from '../../client/network/network-profile.ts'
import { type Anvil, devnetMnemonic, startAnvil } from '../../registry-contract/io/deployment/anvil.ts'
import { startInxt } from '../harness/launcher.ts'
import { type Place, reservePlace } from '../harness/place.ts'
import { inxtPath, type Ran, ran, type Started, until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { toolsMissing } from '../tools.ts'

const chainId = 20_262

describe('a network on a chain of its own', { skip: toolsMissing('dig', 'curl') }, () => {
  let place: Place
  let chain: Anvil
  const edges: Started[] = []
  const file = (name: string): string => join(place.folder, name)
  const environment = (): NodeJS.ProcessEnv => ({
    ...process.env,
    XDG_CONFIG_HOME: file('config'),
    XDG_CACHE_HOME: file('cache'),
    INXT_PASSPHRASE: 'correct horse battery',
  })

  const inxt = async (...words: string[]): Promise<Ran> => {
    const env = Object.entries(environment()).flatMap(([name, value]) => (value ? [`${name}=${value}`] : []))
    const result = await ran('env', [...env, process.execPath, inxtPath, ...words], { cwd: place.folder })
    assert.equal(result.code, 0, `inxt ${words.join(' ')}: ${result.stderr}`)
    return result
  }
  const port = (name: keyof Place['ports']): number => place.ports[name]
  const address = (number: number): string => place.address(number)

  /** An encrypted wallet with the key of a test account; returns its address. */
  async function importWallet(account: number): Promise<string> {
    const key = HDNodeWallet.fromPhrase(devnetMnemonic, undefined, `m/44'/60'/0'/0/${account}`)
    await writeFile(file('key'), key.privateKey)
    await inxt('wallet', 'import', '--from', file('key'), '--wallet', file(`wallet-${account}.json`))
    return key.address
  }

  function startEdge(number: number): void {
    const settings = {
      'edge.address': address(number),
      'edge.shutdownDelayMs': 0,
      'dns.port': port('dns'),
      'http.port': port('http'),
      'overlay.port': port('overlay'),
      ...(number > 1 && { 'overlay.bootstrap': `${address(1)}:${port('overlay')}` }),
      'chain.rpc': chain.url,
      'chain.addresses': file(`${chainId}.json`),
      'chain.wallet': file(`wallet-${number}.json`),
    }
    const set = Object.entries(settings).map(entry => entry.join('='))
    edges.push(
      startInxt(['edge', '--preset', 'devnet', '--data', file(`edge-${number}`)], {
        set,
        env: environment(),
      }),
    )
  }

  before(async () => {
    place = await reservePlace()
    chain = await startAnvil({ port: port('chain'), chainId })
    const wallet = ['--wallet', file('wallet-0.json'), '--yes']
    await importWallet(0)
    await inxt(
      'network',
      'deploy',
      '--rpc',
      chain.url,
      '--preset',
      'devnet',
      '--out',
      place.folder,
      ...wallet,
    )
    await inxt('network', 'add', file(`${chainId}-network.json`), '--name', 'private')
    await inxt('network', 'use', 'private')
    for (const account of [1, 2]) {
      await inxt('wallet', 'send', await importWallet(account), '10000', ...wallet)
      startEdge(account)
    }
  })
  after(async () => {
    for (const edge of edges) await edge.stop()
    await chain?.stop()
    await place?.remove()
  })

  test('the edges are found through the registry, and a site is published to them', async () => {
    await until('both edges serve', 180_000, async () => {
      const { stdout } = await inxt('status', '--json')
      const { edges } = JSON.parse(stdout) as { edges: { serving?: string[] }[] }
      return edges.length === 2 && edges.every(({ serving }) => serving?.length === 2) ? true : undefined
    })
    await mkdir(file('site'))
    await writeFile(file('site/index.html'), 'on a chain of its own')
    const publish = ['publish', file('site'), 'mysite', '--wallet', file('wallet-0.json'), '--json']
    const refused = await ran('env', [
      '-u',
      'INXT_PASSPHRASE',
      process.execPath,
      inxtPath,
      ...publish,
      '--network',
      file('config/inxt/networks/private.json'),
    ])
    assert.match(refused.stderr, /no prompt is possible/)
    const { stdout, stderr } = await inxt(...publish, '--yes')
    assert.match(stderr, /register mysite for a year[\s\S]*total/)
    assert.equal((JSON.parse(stdout) as { edges: unknown[] }).edges.length, 2)
    const profile = JSON.parse(await readFile(file('config/inxt/networks/private.json'), 'utf8')) as Network
    assert.equal(profile.suffix, 'inxt')
    const { body } = await fetchSite({ address: address(2), httpPort: port('http') }, 'mysite.inxt', '/')
    assert.equal(body.toString(), 'on a chain of its own')
  })
})
