// The program on Hardhat 3, a second implementation beside anvil: with the gas prices of Amsterdam, and as an
// OP chain with a block every 2 s. A real Safe owns the name.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { concat, HDNodeWallet, Interface, ZeroAddress, zeroPadValue } from 'ethers'
import { edgeApi } from '../../base/api/edge.ts'
import { delay } from '../../base/io/clock.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { devnetMnemonic } from '../../registry-contract/io/deployment/anvil.ts'
import { createRpc } from '../../registry-contract/io/json-rpc.ts'
import type { Call } from '../../registry-contract/io/wallet/contract-reader.ts'
import { createWallet, type Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { temporaryFolder } from '../harness/place.ts'
import { inxtPath, outputOf, ran, until } from '../harness/processes.ts'
import { enterPrivateNetwork } from '../private-network.ts'
import { downloads } from './downloads.ts'

enterPrivateNetwork()

const suffix = 'inxt.example.org'
const program = inxtPath
const { privateKey } = HDNodeWallet.fromPhrase(devnetMnemonic)

const chains = [
  {
    name: 'base-sepolia',
    net: '127.0.1',
    config: { chainId: 84_532, chainType: 'op', mining: { auto: true, interval: 2000 } },
  },
  {
    name: 'sepolia',
    net: '127.0.2',
    config: {
      chainId: 11_155_111,
      chainType: 'l1',
      hardfork: 'amsterdam',
      transactionGasCap: false,
      mining: { auto: true, interval: 12_000 },
    },
  },
]

/** Returns the address of a Safe with one signer, and a function by which that signer executes a call. */
async function createSafe(
  signer: Wallet,
): Promise<{ safe: string; execute: (call: Call) => Promise<unknown> }> {
  const folder = join(downloads, 'node_modules/@safe-global/safe-contracts/build/artifacts/contracts')
  const create = async (path: string, parameters = ''): Promise<{ address: string; calls: Interface }> => {
    const { abi, bytecode } = JSON.parse(
      await readFile(join(folder, `${path}.sol/${path.split('/').at(-1)}.json`), 'utf8'),
    )
    const { contract } = await signer.send({ data: bytecode + parameters })
    return { address: contract!, calls: new Interface(abi) }
  }
  const { address: singleton, calls } = await create('Safe')
  const handler = await create('handler/CompatibilityFallbackHandler')
  const { address: safe } = await create('proxies/SafeProxy', zeroPadValue(singleton, 32).slice(2))
  const setup = [[signer.address], 1, ZeroAddress, '0x', handler.address, ZeroAddress, 0, ZeroAddress]
  await signer.send({ to: safe, data: calls.encodeFunctionData('setup', setup) })
  // A signature of type 1 stands for the sender of the transaction.
  const approval = concat([zeroPadValue(signer.address, 32), zeroPadValue('0x', 32), '0x01'])
  const execute = ({ to, value = '0x0', data }: Call): Promise<unknown> => {
    const words = [to, value, data, 0, 0, 0, 0, ZeroAddress, ZeroAddress, approval]
    return signer.send({ to: safe, data: calls.encodeFunctionData('execTransaction', words) })
  }
  return { safe, execute }
}

describe('Hardhat', { concurrency: true }, () => {
  for (const { name, net, config } of chains)
    describe(name, { concurrency: false }, () => {
      const stack = new AsyncDisposableStack()
      const url = `http://${net}.1:8545`
      const rpc = createRpc({ url, timeoutMs: 60_000 })
      const addresses = [`${net}.2`, `${net}.3`]
      let folder: string
      const environment = (): string[] => [
        `XDG_CONFIG_HOME=${folder}`,
        `XDG_CACHE_HOME=${folder}/cache`,
        'INXT_PASSPHRASE=correct horse battery',
      ]
      const attempt = (line: string) =>
        ran('env', [...environment(), process.execPath, program, ...line.split(' ')], { cwd: folder })
      const inxt = async (line: string): Promise<string> => outputOf(await attempt(line), `inxt ${line}`)
      const start = (cwd: string, ...words: string[]): void => {
        const child = spawn('env', [...environment(), process.execPath, ...words], { cwd, stdio: 'ignore' })
        stack.defer(() => void child.kill('SIGKILL'))
      }
      const statuses = () =>
        Promise.all(addresses.map(address => callEdge({ address, httpPort: 80 }, edgeApi.status)))

      before(async () => {
        folder = await temporaryFolder('hardhat', stack)
        stack.defer(() => rpc.close())
        const networks = { node: { type: 'edr-simulated', ...config } }
        await writeFile(
          join(downloads, `${name}.config.js`),
          `export default ${JSON.stringify({ networks })}`,
        )
        const words = ['--config', `${name}.config.js`, 'node', '--hostname', `${net}.1`, '--network', 'node']
        start(downloads, 'node_modules/.bin/hardhat', ...words)
        await until('Hardhat answers', 120_000, () => rpc.call('eth_chainId', []))
        await writeFile(join(folder, 'key'), privateKey)
        await inxt('wallet import --from key')
        await mkdir(join(folder, 'site'))
        await writeFile(join(folder, 'site/index.html'), 'owned by a Safe')
      })
      after(() => stack.disposeAsync())

      test('a network is created, and two edges register', async () => {
        const create = `network create --chain ${name} --domain ${suffix} --rpc ${url} --yes`
        await inxt(create)
        assert.match(await inxt(create), /Nothing was changed/)
        for (const address of addresses) {
          await attempt(`edge init ${address} --address ${address} --https-port 0`)
          const operator = `0x${JSON.parse(await readFile(join(folder, address, 'operator.json'), 'utf8')).address}`
          await inxt(`wallet send ${operator} 1000 --currency inxt --yes`)
          await inxt(`wallet send ${operator} 0.1 --currency eth --yes`)
          start(
            folder,
            program,
            'edge',
            '--data',
            address,
            '--config',
            `${address}/edge.json`,
            '--set',
            'admin.port=0',
          )
        }
        await until('both edges serve', 180_000, async () =>
          (await statuses()).every(({ serving }) => serving.length === 2) ? true : undefined,
        )
      })

      test('a Safe registers a name, publishes, reads its statistics, and makes a deploy key', async () => {
        const { safe, execute } = await createSafe(
          await createWallet({ rpc, chainId: config.chainId, key: { privateKey } }),
        )
        await inxt(`wallet send ${safe} 100 --currency inxt --yes`)
        /** Runs a command and executes what it prints, until it prints a result. */
        const asSafe = async (line: string): Promise<number[]> => {
          const printed = JSON.parse(await inxt(`${line} --account ${safe}`))
          if (!Array.isArray(printed)) return []
          for (const call of printed) await execute(call)
          return [printed.length, ...(await asSafe(line))]
        }
        assert.deepEqual(await asSafe('publish site mysite'), [1, 2, 1])
        for (const address of addresses) {
          const { stdout } = await ran('curl', ['-sS', '-H', `Host: mysite.${suffix}`, `http://${address}/`])
          assert.equal(stdout, 'owned by a Safe')
        }
        await inxt(`stats mysite --account ${safe}`)
        assert.notEqual((await attempt('stats mysite')).code, 0, 'the signer alone is not the owner')
        assert.deepEqual(await asSafe('key deploy new mysite --eth 0'), [2])
        const revoke = JSON.parse(await inxt(`redis mysite --revoke --account ${safe}`))
        const { blockNumber } = (await execute(revoke[0])) as { blockNumber: number }
        await until('both edges have read a change of text records', 60_000, async () =>
          (await statuses()).every(({ chain }) => chain.height >= blockNumber) ? true : undefined,
        )
      })

      test('two edges together read the chain about every 20 s', async t => {
        const requests = async (): Promise<number> =>
          (await statuses())
            .flatMap(({ counts }) => Object.entries(counts))
            .reduce((sum, [key, count]) => sum + (key.startsWith('chain.requests.') ? count : 0), 0)
        const first = await requests()
        await delay(120_000)
        const count = (await requests()) - first
        t.diagnostic(`${count} requests in two minutes, which is ${720 * count} a day`)
        assert.ok(count > 0 && count <= 45, `${count} requests`)
        assert.ok((await statuses()).every(({ chain }) => chain.healthy))
      })
    })
})
