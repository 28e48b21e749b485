// A private network in one process, for tests: real ledgers and replicas, whose messages a test can block.
//
// A process creates each kind of network once and keeps its files in memory. Every test starts its edges on a copy.

import { generateKeyPairSync, type KeyObject, sign } from 'node:crypto'
import { cp, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as v from 'valibot'
import { Fault } from '../../../base/fault.ts'
import { eventually } from '../../../base/io/eventually.ts'
import type { Addresses } from '../../deployment/contract-addresses.ts'
import type { Rpc, RpcAnswer } from '../../io/json-rpc.ts'
import { createEdgeTransactions } from '../../io/wallet/edge-transactions.ts'
import { createWallet, type Wallet } from '../../io/wallet/wallet.ts'
import type { TeamChange } from '../../names/team-change.ts'
import { type ChainPeer, noHash } from '../blocks.ts'
import { edgeUrls } from '../edge-urls.ts'
import type { Role } from '../invitation.ts'
import { openEnvelope, peerKeyOf } from '../signatures.ts'
import type { ServerAddress } from '../whereabouts.ts'
import { ChainCopy } from './chain-copy.ts'
import { createChain } from './create-chain.ts'
import { resultOf } from './edge-rpc.ts'
import type { Transport } from './exchange.ts'
import { Ledger } from './ledger.ts'
import { Members, type NewInvitation, newInvitation } from './members.ts'
import { replaceStaleRegistration } from './replace-stale-registration.ts'
import { Replica } from './replica.ts'

/** Messages are instant here, so only the wait for an unreachable edge is shortened. */
const times = {
  holdMs: 2000,
  answerMs: 60_000,
  retryMs: 50,
  surveyMs: 60_000,
  patienceMs: 10_000,
  goneMs: 600_000,
}

const confirmation = v.object({ hash: v.string() })

let accountCount = 0
export const newPrivateKey = (): string => `0x${(++accountCount).toString(16).padStart(64, '0')}`

interface EdgeKeys {
  readonly key: KeyObject
  readonly privateKey: string
}

function newEdgeKeys(): EdgeKeys {
  return { key: generateKeyPairSync('ed25519').privateKey, privateKey: newPrivateKey() }
}

interface SavedEdge extends EdgeKeys {
  /** Contents by file name. */
  readonly files: ReadonlyMap<string, Buffer>
}

interface SavedNetwork extends Pick<TestNetwork, 'addresses' | 'invitations'> {
  readonly edges: readonly SavedEdge[]
}

/** By number of edges and changes of the team. */
const savedNetworks = new Map<string, Promise<SavedNetwork>>()

export class TestEdge implements ChainPeer {
  readonly key: KeyObject
  readonly peerKey: string
  readonly privateKey: string
  readonly httpPort = 80
  readonly logged: string[] = []
  readonly times = { ...times }
  readonly folder: string
  readonly #network: TestNetwork
  #stopped = new AbortController()
  #onRequest: ((to: ServerAddress) => void) | undefined
  address: string
  isRunning = false
  /** Whether the edge has heard enough others since its start to confirm blocks. */
  hasCaughtUp = false
  /** Edges listed by the parent zone or the overlay. */
  possibleEdges: readonly TestEdge[] = []
  ledger!: Ledger
  copy!: ChainCopy
  replica!: Replica

  constructor(network: TestNetwork, number: number, { key, privateKey } = newEdgeKeys()) {
    this.key = key
    this.peerKey = peerKeyOf(key)
    this.privateKey = privateKey
    this.#network = network
    this.address = `192.0.2.${number}`
    this.folder = join(network.folder, `${number}`)
  }

  get place() {
    const { peerKey, address, httpPort } = this
    return { peerKey, address, dnsPort: 53, httpPort, overlayPort: 4001 }
  }

  get rpc(): Rpc {
    const request = (method: string, params: readonly unknown[]): Promise<RpcAnswer> =>
      method === 'eth_sendRawTransaction'
        ? this.#send(`${params[0]}`, true)
        : this.ledger.query(method, params, this.copy.confirmed.number)
    const call: Rpc['call'] = async (method, params) => resultOf(await request(method, params), method)
    return { url: edgeUrls([this]), host: this.address, request, call, async close() {} }
  }

  /** Returns a wallet that sends through this edge. */
  wallet(privateKey = this.privateKey): Promise<Wallet> {
    return createWallet({ rpc: this.rpc, chainId: this.#network.addresses.chainId, key: { privateKey } })
  }

  openLedger(folder = this.folder): Promise<Ledger> {
    const { chainId, builtIn, contracts } = this.#network.addresses
    return Ledger.open({
      folder,
      chainId,
      ...builtIn!,
      edgeRegistry: contracts.EdgeRegistry.address,
      key: this.key,
    })
  }

  async start(): Promise<void> {
    const note = (...values: unknown[]): void => void this.logged.push(`${values.at(-1)}`)
    const log = { info: note, warn: note, error: note }
    const roleFile = join(this.folder, 'role.json')
    const bootstrap = this.#network.edges
    this.#stopped = new AbortController()
    this.hasCaughtUp = false
    const ledger = (this.ledger = await this.openLedger())
    const copy = await ChainCopy.open({ ledger, roleFile, self: this.peerKey, bootstrap, log, onBlocks() {} })
    this.copy = copy
    this.replica = new Replica({
      copy,
      ledger,
      key: this.key,
      place: { address: this.address, httpPort: this.httpPort },
      transport: this.#transport(),
      possibleEdges: async known =>
        this.possibleEdges.flatMap(({ address, httpPort }) =>
          known.includes(address) ? [] : { address, httpPort },
        ),
      log,
      times: this.times,
    })
    if (!copy.isEdge(this.peerKey)) await this.replica.download()
    this.isRunning = true
    await this.replica.start()
  }

  async stop(): Promise<void> {
    if (!this.isRunning) return
    this.isRunning = false
    this.#stopped.abort()
    await this.replica.stop()
    await this.ledger.close()
  }

  /** Breaks off a request. A sequencer notices a stop between two requests only after `holdMs` and `answerMs`. */
  stopDuringRequestTo(other: TestEdge): Promise<void> {
    return new Promise(resolve => {
      this.#onRequest = ({ address }) => {
        if (address !== other.address) return
        this.#onRequest = undefined
        resolve(this.stop())
      }
    })
  }

  /** Copies the disk. The returned function stops the edge and puts that copy in place. */
  async snapshot(): Promise<() => Promise<void>> {
    const saved = await mkdtemp(`${this.folder}-`)
    await this.copy.settled()
    await cp(this.folder, saved, { recursive: true, filter: path => !/sqlite|\.half$/.test(path) })
    return async () => {
      await this.stop()
      await rm(this.folder, { recursive: true })
      await cp(saved, this.folder, { recursive: true })
    }
  }

  async #send(transaction: string, mayForward: boolean): Promise<RpcAnswer> {
    const dryRun = await this.ledger.attempt(transaction)
    const { copy, replica } = this
    const parts = { copy, replica, addresses: this.#network.addresses, openWallet: () => this.wallet() }
    return (
      (await replaceStaleRegistration(parts, transaction, dryRun)) ??
      replica.send(transaction, dryRun, mayForward)
    )
  }

  #transport(): Transport {
    const reach = ({ address }: ServerAddress): TestEdge => {
      const other = this.#network.edges.find(edge => edge.address === address && edge.isRunning)
      if (other !== undefined && !this.#network.isCut(this, other)) return other
      throw new Fault('net/unreachable', `${address} does not answer`)
    }
    return {
      sync: async (to, request, { signal }) => {
        this.#onRequest?.(to)
        this.hasCaughtUp ||= openEnvelope(request, 'sync-request', confirmation).hash !== noHash
        const response = await reach(to)
          .replica.answerSync(request, signal, read => read())
          .finally(() => reach(to))
        if (signal.aborted || this.#stopped.signal.aborted) throw new Fault('net/unreachable', 'aborted')
        return response
      },
      forward: async (to, transaction) => reach(to).#send(transaction, false),
    }
  }
}

const newFolder = (): Promise<string> => mkdtemp(join(tmpdir(), 'inxt-built-in-'))

export class TestNetwork implements AsyncDisposable {
  readonly folder: string
  readonly edges: TestEdge[] = []
  /** Created together with the chain. */
  readonly invitations: Record<Role, NewInvitation>
  addresses!: Addresses
  isCut: (from: TestEdge, to: TestEdge) => boolean = () => false

  private constructor(folder: string, invitations: TestNetwork['invitations']) {
    this.folder = folder
    this.invitations = invitations
  }

  /** Starts a network of one edge. Networks with the same changes have the same keys and the same block 0. */
  static async found(changes: readonly TeamChange[] = []): Promise<TestNetwork> {
    return TestNetwork.#start(await TestNetwork.#saved(1, changes))
  }

  /** Starts a network whose first edge is the sequencer, and waits until every other one can confirm its blocks. */
  static async withEdges(count: number): Promise<TestNetwork> {
    const network = await TestNetwork.#start(await TestNetwork.#saved(count, []))
    await network.#level()
    return network
  }

  static #saved(count: number, changes: readonly TeamChange[]): Promise<SavedNetwork> {
    const kind = JSON.stringify([count, changes])
    const saved =
      savedNetworks.get(kind) ?? (count === 1 ? TestNetwork.#create(changes) : TestNetwork.#grow(count))
    savedNetworks.set(kind, saved)
    return saved
  }

  static async #create(changes: readonly TeamChange[]): Promise<SavedNetwork> {
    const roles = { edge: newInvitation('edge', 1, 10), publisher: newInvitation('publisher', 1, 10) }
    await using network = new TestNetwork(await newFolder(), roles)
    const first = new TestEdge(network, 1)
    const { folder, key, privateKey, place } = first
    const invitations = Object.values(roles)
    const newChain = {
      folder,
      suffix: 'cdn.test',
      key,
      privateKey,
      name: 'one',
      place,
      invitations,
      changes,
    }
    // A thread would load the EVM again for each network.
    network.addresses = await createChain(newChain)
    network.edges.push(first)
    return await network.#save()
  }

  static async #grow(count: number): Promise<SavedNetwork> {
    await using network = await TestNetwork.withEdges(count - 1)
    await network.addEdge(network.edges[0]!)
    await network.#level()
    return await network.#save()
  }

  static async #start({ addresses, invitations, edges }: SavedNetwork): Promise<TestNetwork> {
    const network = new TestNetwork(await newFolder(), { ...invitations })
    network.addresses = structuredClone(addresses)
    for (const [index, saved] of edges.entries()) {
      const edge = new TestEdge(network, index + 1, saved)
      await mkdir(edge.folder, { mode: 0o700 })
      for (const [name, content] of saved.files) await writeFile(join(edge.folder, name), content)
      network.edges.push(edge)
    }
    for (const edge of network.edges) await edge.start()
    return network
  }

  async #save(): Promise<SavedNetwork> {
    await Promise.all(this.edges.map(edge => edge.stop()))
    const edges: SavedEdge[] = []
    for (const { key, privateKey, folder } of this.edges) {
      const files = new Map<string, Buffer>()
      for (const name of await readdir(folder)) files.set(name, await readFile(join(folder, name)))
      edges.push({ key, privateKey, files })
    }
    return { addresses: this.addresses, invitations: this.invitations, edges }
  }

  #level(): Promise<void> {
    const first = this.edges[0]!
    const isLevel = ({ copy, replica }: TestEdge) =>
      copy.tip.hash === first.copy.tip.hash && !replica.obstacle()
    return eventually('the copies are equal', () =>
      this.edges.every(edge => isLevel(edge) && (edge === first || edge.hasCaughtUp)),
    )
  }

  /** `staleKey` is the peer key of an edge that the new one replaces. */
  async addEdge(through: TestEdge, address?: string, staleKey?: string): Promise<TestEdge> {
    const edge = new TestEdge(this, this.edges.length + 1)
    edge.address = address ?? edge.address
    const wallet = await through.wallet(edge.privateKey)
    await this.members(wallet).join(wallet, this.invitations.edge, 'edge', edge.address, staleKey)
    this.edges.push(edge)
    await edge.start()
    await this.register(edge, through)
    return edge
  }

  async register(edge: TestEdge, through = edge): Promise<void> {
    const wallet = await through.wallet(edge.privateKey)
    const transactions = createEdgeTransactions({ wallet, addresses: this.addresses })
    await transactions.registerEdge(edge.place, bytes => sign(null, bytes, edge.key))
  }

  members(reader: Wallet): Members {
    return new Members(reader, this.addresses)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.edges.map(edge => edge.stop()))
    await rm(this.folder, { recursive: true })
  }
}
