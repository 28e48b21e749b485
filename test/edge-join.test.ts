// The set-up up to the start of the edge. test/e2e/operating.test.ts covers the rest.

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { readdir, readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { writeProfile } from '../client/network/network-profile.ts'
import { devnetMnemonic } from '../registry-contract/io/deployment/anvil.ts'
import { type Devchain, startDevchain } from '../registry-contract/io/deployment/testing-chain.ts'
import { fundAccounts } from '../registry-contract/io/wallet/mint-tokens.ts'
import { runInxt, startInxt } from './harness/launcher.ts'
import { freePorts } from './harness/place.ts'

describe('edge join with the profile of an open network', () => {
  let chain: Devchain
  let ports: string[]
  const launch = () => ({ cwd: chain.folder, home: chain.folder })
  const place = (data: string): string[] => ['--data', data, '--address', '127.0.0.1', ...ports]
  const inxt = (...words: string[]) => runInxt(words, launch())
  const read = (path: string): Promise<string> => readFile(join(chain.folder, path), 'utf8')
  async function asFounder(...words: string[]): Promise<void> {
    const { code, stderr } = await inxt(
      ...words,
      '--network',
      'open.json',
      '--wallet',
      'founder.json',
      '--yes',
    )
    assert.equal(code, 0, stderr)
  }

  before(async () => {
    chain = await startDevchain()
    const names = ['dns.port', 'http.port', 'http.tlsPort', 'overlay.port']
    ports = (await freePorts(4)).map((port, i) => `--set=${names[i]}=${port}`)
    await writeProfile(join(chain.folder, 'open.json'), {
      rpc: chain.anvil.url,
      addresses: chain.addresses,
      edges: [],
    })
    await writeFile(
      join(chain.folder, 'founder.json'),
      JSON.stringify({ mnemonic: devnetMnemonic, account: 9 }),
    )
  })
  after(() => chain.stop())

  test('a second run keeps the wallet and every file, and a key of the endpoint stays private', async () => {
    const rpc = `${chain.anvil.url}/?key=5f1c9a7e3b2d4c60a8e19d7b6f403c25`
    const first = await inxt(
      'edge',
      'join',
      'open.json',
      ...place('one'),
      '--rpc',
      rpc,
      '--no-start',
      '--json',
    )
    const { wallet } = JSON.parse(first.stdout)
    assert.match(first.stderr, new RegExp(`${wallet}.*Send it 100 INXT for the stake and .* ETH`, 's'))
    assert.doesNotMatch(first.stdout + first.stderr, /faucet|shop|5f1c9a/)
    const settings = JSON.parse(await read('one/edge.json'))
    assert.deepEqual([settings['chain.rpc'], settings['chain.publicRpc']], [rpc, chain.anvil.url])
    const files = async () => {
      const names = await readdir(join(chain.folder, 'one'))
      return Promise.all(
        names.map(async name => [name, (await stat(join(chain.folder, 'one', name))).mtimeMs]),
      )
    }
    for (const name of ['edge.json', 'network.json', 'operator.json', 'operator.passphrase'])
      assert.equal((await stat(join(chain.folder, 'one', name))).mode & 0o007, 0, name)
    const written = await files()
    for (const source of [['open.json'], []]) {
      const { stdout } = await inxt('edge', 'join', ...source, '--data', 'one', '--no-start', '--json')
      assert.equal(JSON.parse(stdout).wallet, wallet)
    }
    assert.deepEqual(await files(), written)
  })

  test('the profile of other contracts is refused, and nothing is written', async () => {
    const addresses = { ...chain.addresses, chainId: 5 }
    await writeProfile(join(chain.folder, 'other.json'), { rpc: chain.anvil.url, addresses, edges: [] })
    const refusal = async (data: string) =>
      (await inxt('edge', 'join', 'other.json', ...place(data), '--no-start')).stderr
    assert.match(await refusal('one'), /belongs to another network/)
    assert.match(await refusal('two'), /chain 31337/)
    assert.ok(!existsSync(join(chain.folder, 'two')))
  })

  test('a missing or wrong endpoint is named, and replaces no working one', async () => {
    await writeProfile(join(chain.folder, 'bare.json'), { rpc: '', addresses: chain.addresses, edges: [] })
    const bare = await inxt('edge', 'join', 'bare.json', ...place('two'), '--no-start')
    assert.match(bare.stderr, /names no Ethereum endpoint/)
    const settings = await read('one/edge.json')
    const closed = `http://127.0.0.1:${(await freePorts(1))[0]}`
    const { code } = await inxt('edge', 'join', '--data', 'one', '--rpc', closed, '--no-start')
    assert.notEqual(code, 0)
    assert.equal(await read('one/edge.json'), settings)
  })

  test('--yes pays neither more than the price that it showed, nor more than its limit', async () => {
    const founder = await chain.wallet(9)
    await fundAccounts(founder, chain.addresses.contracts.InxtToken.address, [founder.address], 10n ** 21n)
    await asFounder('shop', '--price', '0.0001', '--add', '1000')
    const words = ['edge', 'join', '--data', 'one', '--foreground', '--yes']
    {
      await using limited = startInxt([...words, '--buy-limit', '0.001'], launch())
      await limited.printed(/with --buy-limit 0\.01\..*Waiting/s)
    }
    await using waiting = startInxt(words, launch())
    const [, wallet] = await waiting.printed(/this edge is (0x\w+).*the stake for 0\.01 ETH.*Waiting/s)
    await asFounder('shop', '--price', '0.0002')
    await asFounder('wallet', 'send', wallet!, '1', '--currency', 'eth')
    await waiting.printed(/cost of the stake has risen/)
    await using funded = startInxt([...words, '--buy-limit', '0.01'], launch())
    await funded.printed(/It has 0 INXT, 1 ETH.*with --buy-limit 0\.02\..*Waiting/s)
    assert.equal(await chain.rpc.call('eth_getTransactionCount', [wallet, 'latest']), '0x0')
  })
})
