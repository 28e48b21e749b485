// What surrounds an open network: a chain, the founder's zone at Knot, a resolver, and a certificate authority.
//
// Edges refuse blocks from the future. The chain therefore begins a year ago, and jumps towards the present.

import type { ChildProcess } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { anvilBinary } from '../../registry-contract/io/deployment/foundry.ts'
import { answers } from '../conformance/namespace.ts'
import { DomainLab, resolverAddress } from '../e2e/domain-lab.ts'
import { authorityAddress, authorityResolver, startHttps } from '../e2e/https-lab.ts'
import { type Launch, runInxt } from '../harness/launcher.ts'
import { outputOf, type Ran, stopProcess, until } from '../harness/processes.ts'
import { chainAddress, endpointsPort, nodePort } from './endpoint-models.ts'

export const suffix = 'inxt.founder.com'
export const parentAddress = '52.1.1.1'
export const chainId = 20263
export const yearDays = 364

const dayS = 86_400
const endpointsProgram = fileURLToPath(new URL('./endpoints.ts', import.meta.url))
const founderZone = `founder NS ns.founder.com.\nns.founder A ${parentAddress}\n`

export class World {
  readonly lab: DomainLab
  readonly #beganAt = Math.floor(Date.now() / 1000)
  #resolver: ChildProcess | undefined
  #day = 0

  private constructor(lab: DomainLab) {
    this.lab = lab
  }

  static async open(stack: AsyncDisposableStack, edgeAddresses: readonly string[]): Promise<World> {
    const addresses = [parentAddress, chainAddress, authorityAddress, authorityResolver, ...edgeAddresses]
    const world = new World(await DomainLab.withoutEdges(stack, '', addresses))
    await world.#startChain()
    await world.#startParent()
    await world.delegateDomain('')
    await world.lab.startResolver(authorityResolver)
    await world.#restartResolver()
    await startHttps(world.lab.namespace)
    return world
  }

  get day(): number {
    return this.#day
  }

  /** Returns the options with which `inxt` runs on a machine that shares no files with the others. */
  machine(name: string): Launch {
    const { launch, folder } = this.lab.namespace
    const variables = [`NODE_EXTRA_CA_CERTS=${join(folder, 'roots.pem')}`, 'INXT_PASSPHRASE=a year of a test']
    return { ...launch, inside: [...launch.inside, 'env', ...variables], home: join(folder, name) }
  }

  try(machine: string, command: string): Promise<Ran> {
    return runInxt(command.split(' '), this.machine(machine))
  }

  async type(machine: string, command: string): Promise<string> {
    return outputOf(await this.try(machine, command), `${machine}: inxt ${command}`)
  }

  /** Creates the wallet of a person who has ETH, and no INXT. */
  async newWallet(machine: string): Promise<string> {
    const { address } = JSON.parse(await this.type(machine, 'wallet new --json'))
    await this.giveEth(address)
    return address
  }

  async giveEth(address: string, wei = 10n ** 18n): Promise<void> {
    await this.#call('anvil_setBalance', [address, `0x${wei.toString(16)}`])
  }

  /** Returns the last block before the jump. The visitor's resolver forgets everything, as no TTL lasts for days. */
  async passDays(days: number): Promise<string> {
    const block = await this.#call('eth_blockNumber', [])
    this.#day += days
    await this.#call('passDays', [days])
    await this.#restartResolver()
    return block as string
  }

  async setEndpointLimits(isOn: boolean): Promise<void> {
    await this.#call('setLimits', [isOn])
  }

  async countRequests(url: string): Promise<number> {
    return (await this.#call('countRequests', [url])) as number
  }

  async countEdgeEvents(afterBlock: string): Promise<number> {
    const { contracts } = JSON.parse(
      await readFile(join(this.lab.namespace.folder, `${chainId}.json`), 'utf8'),
    )
    const fromBlock = `0x${(Number(afterBlock) + 1).toString(16)}`
    const logs = await this.#call('eth_getLogs', [{ fromBlock, address: contracts.EdgeRegistry.address }])
    return (logs as unknown[]).length
  }

  /** Sets the NS records of `example.com`. */
  delegateDomain(records: string): Promise<void> {
    return this.lab.setParent(founderZone + records)
  }

  /** Returns the addresses of the suffix's name servers in the founder's zone. */
  async delegatedAddresses(): Promise<string[]> {
    return [...(await this.#delegatedHosts()).keys()].sort()
  }

  /** Whether the edge at `judge` answers for the name server at `address`, which keeps it in the founder's zone. */
  async vouchesFor(judge: string, address: string): Promise<boolean> {
    const host = (await this.#delegatedHosts()).get(address)
    return host !== undefined && (await this.lab.dig(judge, '+norec', '+short', host, 'A')).includes(address)
  }

  /** Requests the start page as a browser does: through the resolver, by HTTPS, and at each address in turn. */
  async visit(host: string): Promise<string> {
    const words = `-fsS --noproxy * --max-time 20 --cacert roots.pem https://${host}/`
    return outputOf(await this.lab.namespace.run('curl', words.split(' ')), `a visit to ${host}`)
  }

  /** Returns the names of the suffix's name servers, by address. */
  async #delegatedHosts(): Promise<Map<string, string>> {
    const glue = await this.lab.dig(parentAddress, '+norec', '+noall', '+additional', suffix, 'NS')
    return new Map([...glue.matchAll(/^(\S+).*\sA\s+(\S+)/gm)].map(([, host, address]) => [address!, host!]))
  }

  async #call(method: string, params: readonly unknown[]): Promise<unknown> {
    const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params })
    const words = ['-fsS', '--noproxy', '*', '--json', body, `http://${chainAddress}:${endpointsPort}/`]
    const { error, result } = JSON.parse(outputOf(await this.lab.namespace.run('curl', words), method))
    if (error !== undefined) throw new Error(`${method}: ${error.message}`)
    return result
  }

  async #startChain(): Promise<void> {
    const words = `--silent --host ${chainAddress} --port ${nodePort} --chain-id ${chainId}`
    const start = ['--timestamp', `${this.#beganAt - yearDays * dayS}`]
    await this.lab.namespace.start('chain', anvilBinary(), [...words.split(' '), ...start])
    await this.lab.namespace.start('endpoints', process.execPath, [endpointsProgram])
    await until('the chain answers', 60_000, () => this.#call('eth_chainId', []).then(() => true))
  }

  async #startParent(): Promise<void> {
    const { namespace } = this.lab
    const secret = randomBytes(32).toString('base64')
    await namespace.file('timer.key', `key "timer" { algorithm hmac-sha256; secret "${secret}"; };\n`)
    const records = `$TTL 3600\n@ SOA ns hostmaster 1 3600 600 1209600 5\n@ NS ns\nns A ${parentAddress}\n`
    const settings = `server:
  listen: ${parentAddress}@53
  rundir: "${namespace.folder}"
database:
  storage: "${namespace.folder}"
key:
  - id: timer
    algorithm: hmac-sha256
    secret: ${secret}
acl:
  - id: timer
    key: timer
    action: update
zone:
  - domain: founder.com
    file: "${await namespace.file('founder.com.zone', records)}"
    acl: timer
`
    await namespace.start('parent', 'knotd', ['-c', await namespace.file('parent.conf', settings)])
    await answers(namespace, 'parent', parentAddress, 'founder.com')
  }

  async #restartResolver(): Promise<void> {
    if (this.#resolver !== undefined) await stopProcess(this.#resolver)
    this.#resolver = await this.lab.startResolver(resolverAddress, 0, dayS)
  }
}
