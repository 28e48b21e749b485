// What every publication needs: the account that pays, the edges, and the callbacks of its caller; and its last step,
// which points a name to content that edges store.

import type { CID } from 'multiformats/cid'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { readAhead } from '../../base/io/read-ahead.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import { defaultWalletFile } from '../../registry-contract/io/wallet/wallet-file.ts'
import type { VersionNote } from '../../registry-contract/signed/noted-versions.ts'
import { readRights, type SiteRights } from '../access/rights.ts'
import { findUnnamed } from '../checks/named-edges.ts'
import { type EdgeReport, edgeReports, requireLive } from '../edges/status.ts'
import { becomesEncrypted, keepEncrypted, type NextVersion } from '../encryption/keep-encrypted.ts'
import { actAsMember } from '../io/as-member.ts'
import { type EdgeMonitor, monitorEdges } from '../io/edge-monitor.ts'
import { PrivateEdges } from '../io/private-edges.ts'
import { readBlocksFrom } from '../io/read-blocks-from-edges.ts'
import { addressesOf, type Network, type NetworkEdge } from '../network/network-profile.ts'
import { createSteps, type OnProgress, type Steps } from '../operations/progress.ts'
import type { Ask, AsksFirst, ConsentQuestion } from '../operations/question.ts'
import { keepProtection } from '../rules/keep-protection.ts'
import type { TrustChoice } from '../trust/choose-edges.ts'
import { type ChainOptions, type OpenChain, type OpenWallet, openChain } from '../wallet/chain-access.ts'
import { noConsent } from '../wallet/cost-consent.ts'
import { answersWithRoot, awaitEdges, hasReadChange, type Resolution } from './confirm-by-dns.ts'
import { leavePartners } from './leave-partners.ts'
import {
  type Account,
  type ConfirmCost,
  cidOf,
  type OwnedName,
  ownName,
  pointName,
  requireNotReplaced,
} from './point-name.ts'
import { withPrivateRules } from './private-rules.ts'
import { askForReceipt, collectReceipts, type Receipts } from './receipts.ts'
import { siteUrls } from './site-urls.ts'
import { copiesNeeded, type Delivery } from './store-copies.ts'
import {
  keepVersions,
  type NextLiveVersion,
  type NoteList,
  readNoteList,
  versionHost,
} from './version-notes.ts'

export interface SessionOptions extends AsksFirst, Pick<TrustChoice, 'edges'> {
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
  /** Called before anything is spent, except on a devnet. Throw to cancel; return 'buy' to allow buying INXT. */
  readonly confirm?: ConfirmCost
  /** Called before a change that cannot be undone, or that weakens protection. Without it, the answer is no. */
  readonly ask?: Ask<ConsentQuestion>
  /** Allow a public version to replace an encrypted site. */
  readonly makePublic?: boolean | undefined
  /** Take the site's earlier versions offline, and delete their files. */
  readonly dropEarlier?: boolean | undefined
  /** Go live without a smoke test. */
  readonly skipTrial?: boolean | undefined
}

export interface LiveVersion extends Receipts {
  /** Expiry of the name, in ms since the epoch. */
  readonly nameExpiresAt: number
  readonly sequence: number
  /** Undefined if the name already pointed to this version. */
  readonly transaction: string | undefined
  readonly edges: readonly Resolution[]
  /** Addresses of the edges that failed during the publication. */
  readonly failedEdges: readonly string[]
  /** Addresses of the edges that know the version, but that DNS does not return for the site. */
  readonly unnamedEdges: readonly string[]
  readonly urls: readonly string[]
  /** URLs that serve this version for as long as the site retains it. */
  readonly versionUrls: readonly string[]
  /** Whether the URLs of earlier versions were disabled: on request, or because they lack a guard of this one. */
  readonly droppedEarlier: boolean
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
    onWarning: options.onWarning,
  })
}

/** What a publication learns from its files. */
export interface LocalVersion {
  readonly get: GetBlock
  /** Returns the edges that can take the version, the best first. */
  readonly chooseEdges: (reports: readonly EdgeReport[]) => readonly NetworkEdge[]
}

/**
 * Reads the state of the edges and of the site `label` in one round trip, while `preparing` runs. Faults: that of
 * `preparing`, net/unreachable, config/unreadable, chain/*, wallet/locked, in this order.
 */
export async function openSession(
  options: SessionOptions,
  label: string,
  preparing?: Promise<LocalVersion>,
): Promise<Session> {
  const { network } = options
  const readReports = readAhead(() => edgeReports(network))
  const opening = openChainOf(withPromptsAfter(preparing, options), network.edges).then(chain => {
    const channel = chain.addresses.builtIn && openChannelOnce(chain)
    channel?.().catch(() => {})
    return { chain, channel, rights: readAhead(() => readRights(chain, label)) }
  })
  opening.catch(() => {})
  try {
    const local = await preparing
    const reports = await readReports()
    const edges = local?.chooseEdges(reports) ?? requireLive(reports).map(({ edge }) => edge)
    const copies = copiesNeeded(network.edges.length, options.copies)
    const early = await opening
    // Only a few edges are asked for events that an endpoint cannot list, so these must be live.
    const chain = { ...early.chain, edges }
    const channel = early.channel ?? openChannelOnce(chain)
    const account = { chain, ...(await chain.openRegistrar()) }
    const rights = await early.rights()
    return new Session(options, { account, edges, reports, copies, channel, local, rights, label })
  } catch (error) {
    opening.then(({ chain }) => chain[Symbol.asyncDispose]()).catch(() => {})
    throw error
  }
}

/** Delays the wallet's prompts until `work` has succeeded, because its progress would overwrite them. */
function withPromptsAfter(work: Promise<unknown> | undefined, options: SessionOptions): SessionOptions {
  const { passphrase = noPassphrase, openWallet } = options
  const done = Promise.resolve(work)
  return {
    ...options,
    passphrase: file => done.then(() => passphrase(file)),
    openWallet: openWallet && ((rpc, chainId) => done.then(() => openWallet(rpc, chainId))),
  }
}

function openChannelOnce(chain: OpenChain): () => Promise<PrivateEdges> {
  let opening: Promise<PrivateEdges> | undefined
  return () => (opening ??= PrivateEdges.open(chain))
}

interface SessionStart extends Pick<Session, 'account' | 'edges' | 'reports' | 'copies' | 'channel'> {
  readonly label: string
  readonly rights: SiteRights
  readonly local: LocalVersion | undefined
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
  /** What all edges answered at the start. */
  readonly reports: readonly EdgeReport[]
  /** Whether the network is a private team, which shows its notes and previews only to members. */
  readonly isTeam: boolean
  /** Reads the blocks of stored versions, and those of the folder. */
  readonly blocks: { readonly get: GetBlock }
  /** Returns the channel to the edges for grants that name a holder. Throws the Faults of the chain. */
  readonly channel: () => Promise<PrivateEdges>
  /** The site's record and rights at the start. */
  readonly rights: SiteRights
  readonly #options: SessionOptions
  /** Stored versions whose rule files `blocks` decrypts. */
  readonly #roots: CID[]
  #earlyNotes: (() => Promise<NoteList>) | undefined

  constructor(
    options: SessionOptions,
    { account, edges, reports, copies, channel, rights, local, label }: SessionStart,
  ) {
    const { chain, wallet } = account
    this.account = account
    this.edges = edges
    this.reports = reports
    this.channel = channel
    this.rights = rights
    this.isTeam = chain.addresses.builtIn !== undefined && rights.team.rosterOf() !== undefined
    if (this.isTeam && wallet.signsUnasked) actAsMember(chain, wallet, channel())
    const stored = chain.stack.use(readBlocksFrom(edges, chain))
    const live = cidOf(rights.record.contenthash)
    this.#roots = live === undefined ? [] : [parseCid(live)]
    const get = withPrivateRules({ chain, edges, name: label }, stored.get, this.#roots)
    this.blocks = { get: async cid => (await local?.get(cid).catch(withoutFault)) ?? get(cid) }
    this.monitor = monitorEdges(edges, reports)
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
    beforeRegistration?: () => Promise<void>,
  ): Promise<OwnedName> {
    const { account, edges, rights } = this
    const { makePublic } = this.#options
    if (!('blocks' in next.version)) this.#roots.push(next.version)
    if (isLive && !rights.isFree && account.wallet.signsUnasked)
      this.#earlyNotes = readAhead(() => readNoteList(account.chain, this.monitor.live(), next.name, rights))
    await keepEncrypted(
      account.chain,
      edges,
      { ...next, makePublic, publisher: account.wallet.address },
      { ...this.blocks, rights },
    )
    const encrypts = isLive && (await becomesEncrypted(account.chain, edges, next))
    const root = 'blocks' in next.version ? next.version.root : next.version
    const { onWarning } = this.#options
    const terms = { onWarning, known: rights, action: isLive ? 'publish' : 'publish-previews' } as const
    await beforeRegistration?.()
    const owned = await ownName(
      account,
      next.name,
      isLive ? root : undefined,
      this.confirm,
      this.steps,
      terms,
    )
    return { ...owned, becomesEncrypted: encrypts === true, mayBecomeEncrypted: encrypts !== false }
  }

  /** Returns the notes of the site, without another round trip if they were read ahead. */
  async notes(label: string): Promise<VersionNote[]> {
    const reading =
      this.#earlyNotes?.() ?? readNoteList(this.account.chain, this.monitor.live(), label, this.rights)
    return (await reading).notes
  }

  /** Asks before `next` replaces a version that has stronger access rules. Fault rule/weakens. */
  keepProtection(name: OwnedName, next: NextVersion['version']): Promise<void> {
    return keepProtection(this.#options, {
      chain: this.account.chain,
      edges: this.monitor.live(),
      name,
      next,
      blocks: this.blocks,
    })
  }

  /** Takes a site from the partners of the network, unless `root` is a static version. */
  leavePartners(name: string, root: string): Promise<void> {
    const reports = this.reports.filter(({ edge }) => !this.monitor.hasFailed(edge.address))
    return leavePartners({ name, root, wallet: this.account.wallet, reports }, this.#options.onWarning)
  }

  /**
   * Points the name to `cid`, and returns when every live edge answers with it. `ensureStored` is a `copiesCheck`.
   * Faults: its own, publish/conflict, publish/discloses, publish/timeout, chain/*, net/unreachable.
   */
  async goLive(
    name: OwnedName,
    cid: CID,
    ensureStored: () => Promise<void>,
    { isUndo, ...keeping }: Omit<NextLiveVersion, 'root'> & { readonly isUndo?: boolean } = {},
  ): Promise<LiveVersion> {
    const { account, monitor, edges, steps } = this
    const { network } = this.#options
    const { label } = name
    const root = formatCid(cid)
    await this.leavePartners(label, root)
    await ensureStored()
    // A wallet may take long to sign the list. From then on, the list keeps the version.
    const noting = this.#keepVersions(name, { ...keeping, root }).then(kept =>
      ensureStored().then(() => kept),
    )
    // It may fail before `pointName` awaits it.
    noting.catch(() => {})
    const { blockNumber, hasZone, ...pointed } = await steps.step(
      `${label} points to the ${isUndo ? 'last version again' : 'new content'}`,
      () => pointName(account, name, cid, noting),
    )
    const kept = await noting
    // A publication that has lost against this one may have replaced the list in between.
    if ((kept.isContested || kept.droppedEarlier) && account.wallet.signsUnasked)
      await this.#keepVersions(name, { ...keeping, root })
    const host = `${label}.${network.suffix}`
    const onWait = (): Promise<void> => requireNotReplaced(account, label, cid, pointed.sequence)
    const change = { name: label, what: root, isPrivate: account.chain.addresses.builtIn !== undefined }
    // The edges of a private network have the block by now, so their receipts come together with the answers of DNS.
    const early = new Map(
      (change.isPrivate ? monitor.live() : []).map(edge => [edge, askForReceipt(edge, label, root)]),
    )
    // With a zone of the owner's, DNS answers come from that zone, so wait until the edges have read the block instead.
    const resolutions = hasZone
      ? await awaitEdges(this, change, edge => hasReadChange(edge, label, { ...pointed, blockNumber }))
      : await awaitEdges(this, change, edge => answersWithRoot(edge, host, root), onWait)
    const live = monitor.live()
    const ownHost = versionHost(root, label, network.suffix)
    const [receipts, unnamedEdges] = await Promise.all([
      // Also edges that did not answer at the start are queried, so that the result names every edge that is missing.
      collectReceipts(network.edges, label, root, live, early),
      findUnnamed(live, label),
    ])
    return {
      ...pointed,
      ...receipts,
      unnamedEdges,
      edges: resolutions,
      failedEdges: edges.filter(edge => !live.includes(edge)).map(({ address }) => address),
      urls: siteUrls(host, live),
      versionUrls: ownHost === undefined ? [] : siteUrls(ownHost, kept.edges),
      droppedEarlier: kept.droppedEarlier,
    }
  }

  /** Uses the notes that were read ahead only once, because each change of the name adds a note. */
  async #keepVersions(name: OwnedName, next: NextLiveVersion) {
    const early = this.#earlyNotes
    this.#earlyNotes = undefined
    const keep = async (list: NoteList, isContested = false) => ({
      ...(await keepVersions(this, name, next, list)),
      isContested,
    })
    if (name.isNew) return keep({ notes: [], listedAt: [] })
    try {
      if (early !== undefined) return await keep({ ...(await early()), isEarly: true })
    } catch (error) {
      if (!isFault(error, 'publish/conflict')) throw error
    }
    return keep(await readNoteList(this.account.chain, this.monitor.live(), name.label), early !== undefined)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.monitor[Symbol.dispose]()
    await this.account.chain[Symbol.asyncDispose]()
  }
}

export async function noPassphrase(walletFile: string): Promise<string> {
  throw new Fault('wallet/locked', `${walletFile} is encrypted, and there is no passphrase for it`)
}
