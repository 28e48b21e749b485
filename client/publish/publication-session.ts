// What every publication needs: the account that pays, the edges, and the callbacks of its caller; and its last step,
// which points a name to content that edges store.

import type { CID } from 'multiformats/cid'
import { Fault, withoutFault } from '../../base/fault.ts'
import { formatCid } from '../../content/dag/cid.ts'
import { defaultWalletFile } from '../../registry-contract/io/wallet/wallet-file.ts'
import { findUnnamed } from '../checks/named-edges.ts'
import { becomesEncrypted, keepEncrypted, type NextVersion } from '../encryption/keep-encrypted.ts'
import { type EdgeMonitor, monitorEdges } from '../io/edge-monitor.ts'
import { PrivateEdges } from '../io/private-edges.ts'
import { addressesOf, type Network, type NetworkEdge } from '../network-profile.ts'
import { createSteps, type OnProgress, type Steps } from '../progress.ts'
import type { Ask, AsksFirst, ConsentQuestion } from '../question.ts'
import { keepProtection } from '../rules/keep-protection.ts'
import { type ChainOptions, type OpenWallet, openChain } from '../wallet/chain-access.ts'
import { noConsent } from '../wallet/cost-consent.ts'
import { answersWithRoot, awaitEdges, hasReadChange, type Resolution } from './confirm-by-dns.ts'
import { edgesIgnoringRules } from './earlier-edges.ts'
import {
  type Account,
  type ConfirmCost,
  type OwnedName,
  ownName,
  pointName,
  requirePointed,
} from './point-name.ts'
import { collectReceipts, type Receipts } from './receipts.ts'
import { siteUrls } from './site-urls.ts'
import { copiesNeeded, type Delivery } from './store-copies.ts'
import { keepVersions, type NextLiveVersion, versionHost } from './version-notes.ts'

export interface SessionOptions extends AsksFirst {
  readonly network: Network
  /** Timeout for each wait: for the copies, and for the confirmation. */
  readonly deadlineMs?: number
  /** The number of edges that must store a version before the name changes. The default is 2, or 1 with one edge. */
  readonly copies?: number | undefined
  readonly onProgress?: OnProgress
  readonly onWarning?: (text: string) => void
  /** Returns the passphrase of the wallet if its file is encrypted. */
  readonly passphrase?: (walletFile: string) => Promise<string>
  /** Opens an external wallet instead of the network profile's. */
  readonly openWallet?: OpenWallet | undefined
  /** Called for a transaction that an earlier run has sent, and that is not sent again. */
  readonly onEarlier?: ChainOptions['onEarlier']
  /** Called before anything is spent, except on a devnet. Throw an error to cancel. */
  readonly confirm?: ConfirmCost
  /** Called before a change that cannot be undone, or that weakens protection. Without it, the answer is no. */
  readonly ask?: Ask<ConsentQuestion>
  /** Allow a public version to replace an encrypted site. */
  readonly makePublic?: boolean | undefined
  /** Disable the URLs of the site's earlier versions. */
  readonly dropEarlier?: boolean | undefined
  /** Go live even if edges of an earlier release ignore the version's access rules. */
  readonly allowEarlierEdges?: boolean | undefined
  /** Go live without a smoke test. */
  readonly skipTrial?: boolean | undefined
}

export interface LiveVersion extends Receipts {
  /** Expiry of the name, in ms since the epoch. */
  readonly nameExpiresAt: number
  readonly sequence: number
  /** Undefined if the name already pointed to this root. */
  readonly transaction: string | undefined
  readonly edges: readonly Resolution[]
  /** Addresses of the edges that failed during the publication. */
  readonly failedEdges: readonly string[]
  /** Addresses of the edges that know the version, but that DNS does not name for the site. */
  readonly unnamedEdges: readonly string[]
  readonly urls: readonly string[]
  /** URLs that serve this version for as long as the site retains it. */
  readonly versionUrls: readonly string[]
  /** Whether the URLs of earlier versions were disabled: on request, or because they lack a guard of this one. */
  readonly droppedEarlier: boolean
  /** Addresses of edges that run an earlier release and ignore this version's `_proxy.json`. */
  readonly edgesWithoutRules: readonly string[]
}

const defaultDeadlineMs = 120_000

/** Faults: config/unreadable, chain/*. */
export async function openChainOf(options: SessionOptions, edges: readonly NetworkEdge[]) {
  const { network, passphrase = noPassphrase, openWallet, onEarlier } = options
  const walletFile = network.walletFile || defaultWalletFile()
  return openChain({
    rpc: network.rpc,
    edges,
    addresses: await addressesOf(network),
    walletFile,
    passphrase,
    openWallet,
    onEarlier,
  })
}

/** `edges` are the live ones. Faults: config/unreadable, chain/*, wallet/locked. */
export async function openSession(options: SessionOptions, edges: readonly NetworkEdge[]): Promise<Session> {
  const { network } = options
  const copies = copiesNeeded(network.edges.length, options.copies)
  await using stack = new AsyncDisposableStack()
  const chain = stack.use(await openChainOf(options, edges))
  const session = new Session(options, { chain, ...(await chain.openRegistrar()) }, edges, copies)
  stack.move()
  return session
}

export class Session implements Delivery, AsyncDisposable {
  readonly account: Account
  /** Edges that were live at the start. */
  readonly edges: readonly NetworkEdge[]
  readonly monitor: EdgeMonitor
  readonly steps: Steps
  readonly copies: number
  readonly deadlineMs: number
  readonly confirm: ConfirmCost
  readonly #options: SessionOptions
  #channel: Promise<PrivateEdges> | undefined

  constructor(options: SessionOptions, account: Account, edges: readonly NetworkEdge[], copies: number) {
    this.account = account
    this.edges = edges
    this.monitor = monitorEdges(edges)
    this.steps = createSteps(options.onProgress)
    this.copies = copies
    this.deadlineMs = options.deadlineMs ?? defaultDeadlineMs
    this.confirm = options.confirm ?? noConsent
    this.#options = options
  }

  /**
   * Makes sure that the version discloses no encrypted site, and that the wallet may publish it. `isLive` says whether
   * the name will point to it, which costs gas. Faults: those of `keepEncrypted` and `ownName`.
   */
  async prepareName(
    next: Pick<NextVersion, 'name' | 'version' | 'sameKey'>,
    isLive: boolean,
  ): Promise<OwnedName> {
    const { account, edges } = this
    const { makePublic } = this.#options
    await keepEncrypted(account.chain, edges, { ...next, makePublic, publisher: account.wallet.address })
    const clearsFirst = isLive && (await becomesEncrypted(account.chain, edges, next))
    const root = 'blocks' in next.version ? next.version.root : next.version
    const { onWarning } = this.#options
    const terms = { clearsFirst, onWarning, action: isLive ? 'publish' : 'publish-previews' } as const
    return ownName(account, next.name, isLive ? root : undefined, this.confirm, this.steps, terms)
  }

  /** Returns the way to the edges for grants that name a holder. Throws the Faults of the chain. */
  channel(): Promise<PrivateEdges> {
    return (this.#channel ??= PrivateEdges.open(this.account.chain))
  }

  /** Asks before `next` replaces a version that has stronger access rules. Fault rule/weakens. */
  keepProtection(name: OwnedName, next: NextVersion['version']): Promise<void> {
    return keepProtection(this.#options, {
      chain: this.account.chain,
      edges: this.monitor.live(),
      name,
      next,
    })
  }

  /**
   * Points the name to `cid`, and returns when every live edge answers with it. Faults: publish/conflict,
   * publish/discloses, publish/timeout, chain/*, net/unreachable.
   */
  async goLive(
    name: OwnedName,
    cid: CID,
    { isUndo, ...keeping }: Omit<NextLiveVersion, 'root'> & { readonly isUndo?: boolean } = {},
  ): Promise<LiveVersion> {
    const { account, monitor, edges, steps } = this
    const { network, allowEarlierEdges = false } = this.#options
    const { label } = name
    const root = formatCid(cid)
    const edgesWithoutRules = await edgesIgnoringRules(this, cid, allowEarlierEdges || isUndo === true)
    const kept = await keepVersions(this, name, { ...keeping, root })
    const { blockNumber, hasZone, ...pointed } = await steps.step(
      `${label} points to the ${isUndo ? 'last version again' : 'new content'}`,
      () => pointName(account, name, cid),
    )
    const host = `${label}.${network.suffix}`
    const onWait = (): Promise<void> => requirePointed(account, label, cid)
    const change = { name: label, what: root, isPrivate: account.chain.addresses.builtIn !== undefined }
    // With a zone of the owner's, DNS answers come from that zone, so wait until the edges have read the block instead.
    const resolutions = hasZone
      ? await awaitEdges(this, change, edge => hasReadChange(edge, label, { ...pointed, blockNumber }))
      : await awaitEdges(this, change, edge => answersWithRoot(edge, host, root), onWait)
    const live = monitor.live()
    const ownHost = versionHost(root, label, network.suffix)
    return {
      ...pointed,
      // Also edges that did not answer at the start are queried, so that the result names every edge that is missing.
      ...(await collectReceipts(network.edges, label, root, live)),
      unnamedEdges: await findUnnamed(live, label),
      edges: resolutions,
      failedEdges: edges.filter(edge => !live.includes(edge)).map(({ address }) => address),
      urls: siteUrls(host, live),
      versionUrls: ownHost === undefined ? [] : siteUrls(ownHost, kept.edges),
      droppedEarlier: kept.droppedEarlier,
      edgesWithoutRules,
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.monitor[Symbol.dispose]()
    const channel = await this.#channel?.catch(withoutFault)
    await channel?.[Symbol.asyncDispose]()
    await this.account.chain[Symbol.asyncDispose]()
  }
}

export async function noPassphrase(walletFile: string): Promise<string> {
  throw new Fault('wallet/locked', `${walletFile} is encrypted, and there is no passphrase for it`)
}
