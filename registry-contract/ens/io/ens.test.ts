import assert from 'node:assert/strict'
import { json } from 'node:stream/consumers'
import { after, before, describe, test } from 'node:test'
import { AbiCoder, concat, dnsEncode, keccak256, Wallet } from 'ethers'
import { toHex } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { startAnvil } from '../../io/deployment/anvil.ts'
import { createRpc, type Rpc } from '../../io/json-rpc.ts'
import { EndpointPool } from '../endpoint-pool.ts'
import { Ens, type EnsOptions } from './ens.ts'
import { deployEns, relayEndpoint, serveJson, type TestEns } from './testing-ens.ts'

const hashOf = (byte: string): string => `0xe30101701220${byte.repeat(32)}`
const [honest, forged] = [hashOf('a1'), hashOf('b2')]

describe('ENS', () => {
  const stack = new AsyncDisposableStack()
  let chain: Rpc
  let contracts: TestEns
  const warnings: string[] = []

  const connect = (url: string): Rpc => stack.adopt(createRpc({ url, timeoutMs: 60_000 }), rpc => rpc.close())
  const relay = async (change: Parameters<typeof relayEndpoint>[1]) =>
    connect(stack.use(await relayEndpoint(chain.url, change)).url)
  const truthful = () => relay((_, answer) => answer)
  const liar = () => relay((_, answer) => answer.replaceAll('a1a1', 'b2b2'))
  const withoutProofs = () =>
    relay((method, answer) => (method === 'eth_getProof' ? '{"error":{"message":"not offered"}}' : answer))
  const ensOver = (endpoints: readonly Rpc[], options: Partial<EnsOptions> = {}): Ens =>
    new Ens({
      pool: new EndpointPool(endpoints, Date.now, host => warnings.push(host)),
      chainId: 31_337,
      universalResolver: contracts.universalResolver,
      async request(url, body) {
        const response = await fetch(url, body === undefined ? {} : { method: 'POST', body }).catch(() => {
          throw new Fault('net/unreachable', 'no answer')
        })
        return response.text()
      },
      ...options,
    })
  const contentOf = async (ens: Ens, name: string): Promise<string | undefined> => {
    const { contenthash } = await ens.lookUp(name)
    return contenthash && `0x${toHex(contenthash)}`
  }

  before(async () => {
    const anvil = stack.adopt(await startAnvil({ port: 0 }), started => started.stop())
    chain = connect(anvil.url)
    contracts = await deployEns(chain)
    for (const name of ['site.eth', 'blog.site.eth', '🚀🚀🚀.eth', 'straße.eth'])
      await contracts.setContent(name, honest)
    await contracts.setContent('empty.eth', '0x')
    await contracts.setResolver('odd.eth', 'BlockHashResolver', honest)
  })
  after(() => stack.disposeAsync())

  test('a name is normalised and proved, and so is its absence', async () => {
    const ens = ensOver([chain])
    for (const name of [
      'site.eth',
      'Blog.SITE.eth.',
      'xn--158haa.eth',
      '🚀\ufe0f🚀🚀.eth',
      'xn--strae-oqa.eth',
    ])
      assert.equal(await contentOf(ens, name), honest, name)
    for (const name of ['nobody.eth', 'empty.eth', 'other.site.eth']) {
      const { contenthash, isProved } = await ens.lookUp(name)
      assert.deepEqual([contenthash, isProved], [undefined, true], name)
    }
    assert.match((await ens.lookUp('site.eth')).source, /^storage proof at block \d+, header from 1 of 1 /)
    for (const name of [
      's\u0456te.eth',
      'a_b.eth',
      'ab--c.eth',
      'a..eth',
      'xn--a.eth',
      `${'a'.repeat(300)}.eth`,
    ])
      await assert.rejects(ens.lookUp(name), { code: 'name/invalid' }, name)
  })

  test('a forged proof is reported, and another endpoint gives the true one', async () => {
    const first = await liar()
    const ens = ensOver([first, chain, await withoutProofs()])
    assert.equal(await contentOf(ens, 'site.eth'), honest)
    assert.equal((await ens.lookUp('site.eth')).isProved, true)
    assert.deepEqual(warnings.splice(0), [first.host])
  })

  test('a silent endpoint is asked once', async () => {
    let requests = 0
    const silent = await relay(() => assert.fail(`request ${++requests}`))
    const ens = ensOver([silent, chain, await truthful()])
    for (const name of ['site.eth', 'odd.eth', 'site.eth']) assert.equal(await contentOf(ens, name), honest)
    assert.equal(requests, 1)
  })

  test('a majority decides where nothing can be proved', async () => {
    const ens = ensOver([await liar(), chain, await truthful()])
    assert.equal(await contentOf(ens, 'odd.eth'), honest)
    assert.match((await ens.lookUp('odd.eth')).source, /^quorum of 2 of 3 .* hash of an earlier block$/)
    const plain = ensOver([await liar(), await withoutProofs(), await withoutProofs()])
    assert.equal(await contentOf(plain, 'site.eth'), honest)
    assert.equal(await contentOf(plain, 'nobody.eth'), undefined)
    assert.match((await plain.lookUp('site.eth')).source, /^quorum .* no endpoint gave a valid proof$/)
    await assert.rejects(ensOver([await liar(), chain]).lookUp('odd.eth'), /2 endpoints must agree/)
  })

  test('a lack of gas here is not taken for a failure of the contract', async () => {
    await contracts.setResolver('busy.eth', 'BusyResolver')
    const { contenthash, source } = await ensOver([chain]).lookUp('busy.eth')
    assert.equal(`0x${toHex(contenthash!)}`, honest)
    assert.match(source, /^quorum .* needs more than \d+ gas$/)
  })

  test('with a light client, endpoints that all lie get no vote', async () => {
    const lightClient = () => new EndpointPool([chain], Date.now, () => {}).newest()
    await assert.rejects(ensOver([await liar()], { lightClient }).lookUp('site.eth'), {
      code: 'proof/invalid',
    })
  })

  test('a chain without ENS is named', async () => {
    const ens = ensOver([chain], { universalResolver: `0x${'12'.repeat(20)}` })
    await assert.rejects(ens.lookUp('site.eth'), /no contract at 0x1212/)
  })

  test('the contract checks the answers of an off-chain server', async () => {
    const signer = Wallet.createRandom()
    const broken = stack.use(await serveJson(async () => ({ data: 'nothing' })))
    const server = stack.use(
      await serveJson(async request => {
        const name =
          request.method === 'GET' ? request.url!.slice(1) : ((await json(request)) as { data: string }).data
        const { v, r, s } = signer.signingKey.sign(keccak256(concat([name, honest])))
        const hash = name === dnsEncode('forged.get.eth') ? forged : honest
        return {
          data: AbiCoder.defaultAbiCoder().encode(['bytes', 'uint8', 'bytes32', 'bytes32'], [hash, v, r, s]),
        }
      }),
    )
    await contracts.setResolver(
      'get.eth',
      'OffchainResolver',
      [broken.url, `${server.url}/{data}`],
      signer.address,
    )
    await contracts.setResolver('post.eth', 'OffchainResolver', [server.url], signer.address)
    await contracts.setResolver('many.eth', 'OffchainResolver', Array(20).fill(broken.url), signer.address)
    const ens = ensOver([chain])
    for (const name of ['a.get.eth', 'b.post.eth']) assert.equal(await contentOf(ens, name), honest)
    assert.match(
      (await ens.lookUp('get.eth')).source,
      /^storage proof .*; off-chain answer of 127.0.0.1:\d+, /,
    )
    assert.equal(await contentOf(ensOver([await withoutProofs()]), 'a.get.eth'), honest)
    await assert.rejects(ens.lookUp('forged.get.eth'), { code: 'chain/reverted' })
    await assert.rejects(ens.lookUp('many.eth'), /more than 8 off-chain requests/)
  })
})
