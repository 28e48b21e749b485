// A network for tests of payments: the contracts with the production figures on a chain whose time the test moves, and
// edges that consist of their meter, their billing, and their routes on real sockets.

import { copyFile, mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { AbiCoder } from 'ethers/abi'
import { keccak256 } from 'ethers/crypto'
import { edgeApi, type WhyResponse } from '../base/api/edge.ts'
import { toHex } from '../base/bytes.ts'
import { ClockHistory } from '../base/clock-history.ts'
import { silentLog } from '../base/io/log.ts'
import { createMeter } from '../base/meter.ts'
import { readSettings } from '../config/io/read-settings.ts'
import { serve } from '../edge/serve-route.ts'
import { Billing, type Sender } from '../features/payments/service/billing.ts'
import { createSender } from '../features/payments/service/io/claim-sender.ts'
import { Ledger, openLedgerFile } from '../features/payments/service/io/ledger.ts'
import { type CopyParts, LedgerCopies } from '../features/payments/service/io/ledger-copies.ts'
import { reportRoutes } from '../features/payments/service/report-routes.ts'
import { statementRoute } from '../features/payments/service/statement-route.ts'
import type { ChannelService } from '../overlay/io/peer-channel.ts'
import { openSealedBox, sealBox } from '../overlay/io/sealed-box.ts'
import { type TestEdge, TestEdges } from '../overlay/io/testing-channel.ts'
import { publicKeyOf } from '../overlay/peer-id.ts'
import { type Addresses, networkIdOf } from '../registry-contract/deployment/contract-addresses.ts'
import { deploymentPresets } from '../registry-contract/deployment/parameters.ts'
import { viewsAt } from '../registry-contract/io/contract-signatures.ts'
import { devnetMnemonic } from '../registry-contract/io/deployment/anvil.ts'
import { createSend } from '../registry-contract/io/deployment/gas.ts'
import type { Send } from '../registry-contract/io/deployment/gas-payments.ts'
import { type Devchain, startDevchain } from '../registry-contract/io/deployment/testing-chain.ts'
import type { Wallet } from '../registry-contract/io/wallet/wallet.ts'
import { childNode } from '../registry-contract/names/label.ts'
import type { EdgeEntry } from '../registry-contract/names/registry-state.ts'
import { periodStart } from '../registry-contract/payments/bills.ts'
import { PaymentContracts } from '../registry-contract/payments/io/read-payments.ts'
import { parsePrices } from '../registry-contract/payments/prices.ts'
import { ContractOwners } from '../registry-contract/signed/contract-owners.ts'
import { operatorKey } from '../services/chain/operator-key.ts'
import { openUsageStore, type UsageStore } from '../services/usage/io/usage-store.ts'
import { serveRoutes } from './serve-routes.ts'

export const { periodS } = deploymentPresets.production.payments
export const prices = parsePrices('gb=0.01,gb-month=0.02,million-requests=0.3,cpu-hour=0.05')
export const httpPort = 39_380

export class PaymentNetwork implements AsyncDisposable {
  readonly stack = new AsyncDisposableStack()
  readonly channels = this.stack.use(new TestEdges())
  readonly edges: BillingEdge[] = []
  /** The edges see these owners of names. */
  readonly owners = new Map<string, string>()
  /** In seconds; always an hour into a period. */
  now = 0
  chain!: Devchain
  contracts!: PaymentContracts
  send!: Send

  /** Account `i` owns edge `i`. */
  async start(edgeCount: number): Promise<void> {
    this.chain = await startDevchain({}, undefined, deploymentPresets.production.payments)
    this.stack.defer(() => this.chain.stop())
    this.contracts = new PaymentContracts(this.chain)
    this.send = await createSend(this.chain)
    this.now = periodStart(Date.now() / 1000, periodS) + 3600
    await this.advance(1)
    for (let i = 0; i < edgeCount; i++) {
      const edge = new BillingEdge(this, await this.channels.add(), await this.chain.wallet(i), i)
      this.edges.push(edge)
      await edge.register()
    }
  }

  /** Moves the chain, and nothing else. */
  async advance(periods: number): Promise<void> {
    this.now += periods * periodS
    await this.chain.rpc.call('evm_setNextBlockTimestamp', [this.now])
    await this.chain.rpc.call('evm_mine', [])
  }

  /** The edges count at the end of the period, and settle an hour later. */
  async endPeriod(edges: readonly BillingEdge[]): Promise<void> {
    await this.advance(1)
    for (const { billing } of edges) {
      billing.count(this.now - 3600)
      await billing.settle(this.now)
    }
  }

  nodeOf(label: string): string {
    return childNode(this.chain.addresses.suffixNode, label)
  }

  async registerName(label: string, owner: Wallet): Promise<void> {
    const { address } = this.chain.addresses.contracts.NameRegistrar
    const words = [label, owner.address, 1, `0x${'5e'.repeat(32)}`, '0x']
    const data = keccak256(Buffer.from('commitmentOf(string,address,uint256,bytes32,bytes)')).slice(0, 10)
    const values = AbiCoder.defaultAbiCoder().encode(
      ['string', 'address', 'uint256', 'bytes32', 'bytes'],
      words,
    )
    await this.send(owner, 'InxtToken', 'approve', address, 10n ** 20n)
    await this.send(
      owner,
      'NameRegistrar',
      'commit',
      await owner.read({ to: address, data: data + values.slice(2) }),
    )
    await this.send(owner, 'NameRegistrar', 'register', ...words)
    this.owners.set(label, owner.address)
  }

  async transferName(label: string, from: Wallet, to: Wallet): Promise<void> {
    await this.send(from, 'NameRegistry', 'transferFrom', from.address, to.address, this.nodeOf(label))
    this.owners.set(label, to.address)
  }

  /** Returns the options of a command that uses this account. */
  async optionsOf(account: number): Promise<{ rpc: string; addresses: string; wallet: string }> {
    const wallet = join(this.chain.folder, `wallet-${account}.json`)
    await writeFile(wallet, JSON.stringify({ mnemonic: devnetMnemonic, account }))
    return { rpc: this.chain.anvil.url, addresses: join(this.chain.folder, 'addresses.json'), wallet }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stack.disposeAsync()
  }
}

interface EdgeChanges {
  readonly isFree?: boolean
  readonly addresses?: Addresses
  readonly rpc?: Pick<Devchain['rpc'], 'call'>
  readonly members?: CopyParts['members']
  readonly channel?: CopyParts['peers']['channel']
  readonly wrapSender?: (sender: Sender) => Sender
}

export class BillingEdge {
  readonly peerKey: string
  readonly address: string
  readonly folder: string
  readonly node: TestEdge
  readonly wallet: Wallet
  readonly #network: PaymentNetwork
  readonly #account: number
  readonly #services = new Map<string, ChannelService>()
  #running = new DisposableStack()
  entry = 0
  isExcluded = false
  hasLeft = false
  usage!: UsageStore
  ledger!: Ledger
  billing!: Billing
  registration!: EdgeEntry

  constructor(network: PaymentNetwork, node: TestEdge, wallet: Wallet, account: number) {
    this.#network = network
    this.#account = account
    this.node = node
    this.wallet = wallet
    this.peerKey = `0x${toHex(node.identity.publicKey)}`
    this.address = node.host.address.host
    this.folder = join(network.chain.folder, `edge-${account}`)
    network.stack.defer(() => this.stop())
  }

  async register(): Promise<void> {
    const { chain, contracts, stack, edges } = this.#network
    const { peerKey, address, node, wallet } = this
    const place = {
      peerKey,
      address,
      dnsPort: 53,
      httpPort,
      httpsPort: 0,
      overlayPort: node.host.address.port,
    }
    await (await chain.operator(this.#account)).registerEdge(place, node.identity.sign)
    this.entry = (await contracts.entryOf(peerKey, wallet.address)).entry
    const owner = wallet.address
    this.registration = { ...place, owner, operatorKey: owner, ipv6: '', stakeWei: 0n, withdrawableAt: 0 }
    const statement = statementRoute({
      contractOwners: new ContractOwners(viewsAt(chain.rpc), Date.now),
      networkId: networkIdOf(chain.addresses),
      ledger: async () => this.ledger,
      isOperator: account => account === wallet.address,
    })
    const reports = reportRoutes({
      contracts,
      prices,
      now: () => this.#network.now,
      entry: () => this.registration,
      sign: node.identity.sign,
    })
    const why = serve(edgeApi.why, () => explanationOf(edges))
    await serveRoutes(
      { ...statement, ...reports, ...why },
      { address, port: httpPort, identity: node.identity.key },
      stack,
    )
  }

  /** The node outlives a restart of the edge, so the services of the new start replace those of the last. */
  #restartable(): CopyParts['peers']['channel'] {
    const { channel } = this.node
    return {
      connect: (...all) => channel.connect(...all),
      listen: (name, service) => {
        const accept: ChannelService['accept'] = (...all) => this.#services.get(name)!.accept(...all)
        if (!this.#services.has(name)) channel.listen(name, { ...service, accept })
        this.#services.set(name, service)
      },
    }
  }

  /** Stops a running edge without a last count, as a crash does. */
  async start(changes: EdgeChanges = {}): Promise<void> {
    this.stop()
    const network = this.#network
    const { chain } = network
    const { folder, peerKey } = this
    const { identity, peer } = this.node
    await mkdir(folder, { recursive: true })
    await writeFile(join(folder, 'identity.pem'), identity.key.export({ type: 'pkcs8', format: 'pem' }))
    await copyFile((await network.optionsOf(this.#account)).wallet, join(folder, 'operator.json'))
    const log = silentLog
    this.usage = await openUsageStore({ folder, log, meter: createMeter(), now: () => 1000 * network.now })
    this.#running.adopt(this.usage, usage => usage.close())
    const database = this.#running.use(await openLedgerFile(folder))
    const peers: CopyParts['peers'] = {
      self: peer,
      channel: changes.channel ?? this.#restartable(),
      sign: identity.sign,
      seal: (to, plain, purpose) => sealBox(plain, publicKeyOf(to), purpose),
      open: (box, purpose) => openSealedBox(box, identity.key, purpose),
    }
    const members = changes.members ?? (() => network.edges.map(({ node }) => node))
    const { settings } = await readSettings({ preset: 'internet', set: [] })
    const readKey = () => operatorKey({ settings, folder, log }, chain.addresses)
    const sending = { endpoints: [chain.rpc], addresses: chain.addresses, readKey }
    const sender = createSender({ settings, folder }, sending)!
    const contracts = new PaymentContracts({
      rpc: changes.rpc ?? chain.rpc,
      addresses: changes.addresses ?? chain.addresses,
    })
    const ownerOf = (site: string) => network.owners.get(site)
    this.ledger = new Ledger(database, periodS)
    const date = (): number => 1000 * this.#network.now
    this.billing = new Billing({
      peerKey,
      clockHistory: new ClockHistory(date, date),
      periodS,
      prices: changes.isFree ? {} : prices,
      ledger: this.ledger,
      copies: new LedgerCopies({ database, peers, members, networkId: networkIdOf(chain.addresses), log }),
      contracts,
      usage: this.usage,
      sender: changes.wrapSender?.(sender) ?? sender,
      log,
      ownerOf,
      registeredOwner: () => (this.hasLeft ? undefined : this.wallet.address),
      passesAudits: () => !this.isExcluded,
    })
    this.billing.count(network.now)
  }

  stop(): void {
    this.#running.dispose()
    this.#running = new DisposableStack()
  }

  /** Only the identity and the wallet come back from a backup. */
  async loseDisk(): Promise<void> {
    this.stop()
    await rm(this.folder, { recursive: true, force: true })
  }

  serve(site: string, gb: number): void {
    this.usage.add({ service: 'traffic', site, unit: 'bytes', amount: gb * 1e9 })
  }
}

function explanationOf(edges: readonly BillingEdge[]): WhyResponse {
  const candidates = edges.map(({ address, node: { peer }, isExcluded: excluded }) => {
    const reputation = { score: 0.9, excluded, evidence: [] }
    return {
      address,
      peer,
      isChosen: true,
      reason: 'nearest',
      rttMs: 1,
      isMeasured: true,
      load: 0,
      reputation,
    }
  })
  return { name: 'www.inxt', client: '', source: '', addresses: [], candidates }
}
