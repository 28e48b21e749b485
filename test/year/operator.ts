// An operator of an open network, who has a server and some ETH, and knows nobody.

import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { EdgeStatus } from '../../base/api/edge.ts'
import { authorityUrl } from '../e2e/https-lab.ts'
import { startInxt } from '../harness/launcher.ts'
import { outputOf, type Started, stopProcess } from '../harness/processes.ts'
import { endpointUrl, modelOf } from './endpoint-models.ts'
import type { World } from './world.ts'

/** Each operator has a network of its own, as payments and the delegation expect. */
export const addressOf = (number: number): string => `${60 + number}.1.1.1`

export class Operator implements AsyncDisposable {
  readonly name: string
  address: string
  wallet = ''
  readonly #world: World
  readonly #settings: readonly string[]
  #edge: Started | undefined

  constructor(world: World, number: number, settings: readonly string[] = []) {
    this.name = `operator-${number}`
    this.address = addressOf(number)
    this.#world = world
    // All servers share one loopback interface, and 96 blocks of this chain would take minutes.
    this.#settings = [
      `admin.port=${9480 + number}`,
      'chain.finalBlocks=2',
      `certificates.authority=${authorityUrl}`,
      `chain.rpc=${endpointUrl(modelOf(number), this.name)}`,
      'payments.prices=gb=0.01',
      ...settings,
    ]
  }

  /** The two commands of the manual: `edge join`, and a transfer of ETH to the wallet that it prints. */
  async join(network: string): Promise<void> {
    const edge = this.#start([network, '--yes', '--buy-limit', '0.5'])
    this.wallet = (await edge.printed(/earns nothing.*wallet of this edge is (0x\w{40})/s))[1]!
    await this.#world.giveEth(this.wallet)
    await edge.printed(/This server is an edge of/)
  }

  /** The old server is lost at once, and its data folder starts at another address. */
  async move(address: string): Promise<void> {
    await this.switchOff()
    this.address = address
    await this.#start([]).printed(/This server is an edge of/)
  }

  /** The edge leaves the registry, and runs on until `switchOff`. After the unbonding period, it returns the stake. */
  async leave(): Promise<void> {
    await this.#world.type(this.name, `edge leave ${this.files} --yes`)
  }

  async switchOff(): Promise<void> {
    if (this.#edge === undefined) return
    await stopProcess(this.#edge.child, 'SIGKILL')
  }

  /** Whether the edge has saved the daily draw, which names its attesters. */
  async hasDraw(): Promise<boolean> {
    return JSON.parse(await readFile(join(this.#data, 'proved-names.json'), 'utf8')).draw.seed !== ''
  }

  async status(): Promise<EdgeStatus> {
    return JSON.parse(await this.request('/inxt/status'))
  }

  async request(path: string, host = this.address): Promise<string> {
    const words = ['-fsS', '--noproxy', '*', '--max-time', '20', '--connect-to', `::${this.address}:`]
    const url = `${host === this.address ? 'http' : 'https'}://${host}${path}`
    return outputOf(
      await this.#world.lab.namespace.run('curl', [...words, '--cacert', 'roots.pem', url]),
      url,
    )
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.switchOff()
  }

  /** Options with which a command finds this edge. */
  get files(): string {
    return `--data ${this.#data} --config ${this.#data}/edge.json`
  }

  get #data(): string {
    return join(this.#world.lab.namespace.folder, this.name, 'data')
  }

  #start(args: readonly string[]): Started {
    const place = ['--address', this.address, '--listen', this.address, '--data', this.#data, '--foreground']
    const launch = { ...this.#world.machine(this.name), set: this.#settings }
    this.#edge = startInxt(['edge', 'join', ...args, ...place], launch)
    return this.#edge
  }
}
