// What every publication needs: the account that pays, the edges, and the callbacks of its caller; and its last step,
// which points a name to content that edges store.

import type { CID } from 'multiformats/cid'
import { Fault } from '../../base/fault.ts'
import { formatCid } from '../../content/dag/cid.ts'
import { defaultWalletFile } from '../../registry-contract/io/wallet/wallet-file.ts'
import { type EdgeMonitor, monitorEdges } from '../io/edge-monitor.ts'
import { addressesOf, type Network, type NetworkEdge } from '../network-profile.ts'
import { createSteps, type OnProgress, type Steps } from '../progress.ts'
import { type OpenWallet, openChain } from '../wallet/chain-access.ts'
import { awaitBlock, awaitRoot, type Resolution } from './confirm-by-dns.ts'
import { edgesIgnoringRules } from './earlier-edges.ts'
import { type Account, type ConfirmCost, type OwnedName, pointName, requirePointed } from './point-name.ts'
import { collectReceipts, type Receipts } from './receipts.ts'
import { siteUrls } from './site-urls.ts'
import { copiesNeeded } from './store-copies.ts'
import { keepVersions, type NextLiveVersion, versionHost } from './version-notes.ts'

export interface SessionOptions {
  readonly network: Network
  /** The limit applies to each wait: for the copies, and for the confirmation. */
  readonly deadlineMs?: number
  /** The number of edges that must store a version before the name changes. The default is 2, or 1 with one edge. */
  readonly copies?: number | undefined
  readonly onProgress?: OnProgress
  /** Returns the passphrase of the wallet if its file is encrypted. */
  readonly passphrase?: (walletFile: string) => Promise<string>
  /** Replaces the wallet of the network profile: one whose key is elsewhere. */
  readonly openWallet?: OpenWallet | undefined
  /** Called before anything is spent, except on a devnet. Throw an error to cancel. */
  readonly confirm?: ConfirmCost
  /** A version that everybody can read may replace an encrypted site. */
  readonly makePublic?: boolean | undefined
  /** The earlier versions of the site lose their addresses. */
  readonly dropEarlier?: boolean | undefined
  /** A version goes live although edges of an earlier release ignore its access rules. */
  readonly allowEarlierEdges?: boolean | undefined
}

export interface Session extends AsyncDisposable {
  readonly suffix: string
  readonly account: Account
  readonly monitor: EdgeMonitor
  /** These edges were live at the start. */
  readonly edges: readonly NetworkEdge[]
  /** This list includes the edges that did not answer. */
  readonly allEdges: readonly NetworkEdge[]
  readonly steps: Steps
  readonly deadlineMs: number
  readonly copies: number
  readonly confirm: ConfirmCost
  readonly allowsEarlierEdges: boolean
}

const defaultDeadlineMs = 120_000

/** Faults: config/unreadable, chain/*, wallet/locked. */
export async function openSession(options: SessionOptions, edges: readonly NetworkEdge[]): Promise<Session> {
  const { network, passphrase = noPassphrase, confirm = noConsent, openWallet } = options
  const copies = copiesNeeded(network.edges.length, options.copies)
  await using stack = new AsyncDisposableStack()
  const monitor = stack.use(monitorEdges(edges))
  const addresses = await addressesOf(network)
  const walletFile = network.walletFile || defaultWalletFile()
  const wallet = { walletFile, passphrase, openWallet }
  const chain = stack.use(await openChain({ rpc: network.rpc, addresses, ...wallet }))
  const account = { chain, ...(await chain.openRegistrar()) }
  const steps = createSteps(options.onProgress)
  const { deadlineMs = defaultDeadlineMs } = options
  const opened = stack.move()
  return {
    suffix: network.suffix,
    account,
    monitor,
    edges,
    allEdges: network.edges,
    steps,
    deadlineMs,
    copies,
    confirm,
    allowsEarlierEdges: options.allowEarlierEdges === true,
    [Symbol.asyncDispose]: () => opened.disposeAsync(),
  }
}

async function noPassphrase(walletFile: string): Promise<string> {
  throw new Fault('wallet/locked', `${walletFile} is encrypted, and there is no passphrase for it`)
}

async function noConsent(): Promise<void> {
  throw new Fault('wallet/refused', 'Nothing was sent: there is no `confirm` function to accept the cost.')
}

export interface LiveVersion extends Receipts {
  /** The term of the name ends then, in ms since the epoch. */
  readonly nameExpiresAt: number
  readonly sequence: number
  /** It is undefined if the name pointed to this root already. */
  readonly transaction: string | undefined
  readonly edges: readonly Resolution[]
  /** The edges at these addresses failed during the publication. */
  readonly failedEdges: readonly string[]
  readonly urls: readonly string[]
  /** These URLs show this version for as long as the site keeps it. */
  readonly versionUrls: readonly string[]
  /** The earlier versions have lost their addresses: on request, or because they lack a guard of this one. */
  readonly droppedEarlier: boolean
  /** The edges at these addresses run an earlier release, and ignore the `_proxy.json` of this version. */
  readonly edgesWithoutRules: readonly string[]
}

/**
 * Points the name to `root`, and returns when every live edge answers with it. Faults: publish/conflict,
 * publish/discloses, publish/timeout, chain/*, net/unreachable.
 */
export async function goLive(
  session: Session,
  name: OwnedName,
  root: CID,
  keeping: Omit<NextLiveVersion, 'root'> = {},
): Promise<LiveVersion> {
  const { account, monitor, edges, steps, deadlineMs } = session
  const edgesWithoutRules = await edgesIgnoringRules(session, root)
  const kept = await keepVersions(session, name, { ...keeping, root: formatCid(root) })
  const ownHost = versionHost(formatCid(root), name.label, session.suffix)
  const change = await steps.step(`${name.label} points to the new content`, () =>
    pointName(account, name, root),
  )
  const { blockNumber, hasZone, ...pointed } = change
  const host = `${name.label}.${session.suffix}`
  const confirmation = { monitor, deadlineMs, what: formatCid(root) }
  const onWait = (): Promise<void> => requirePointed(account, name.label, root)
  // With a zone of the owner's, DNS answers come from that zone, so wait until the edges have read the block instead.
  const resolutions = hasZone
    ? await awaitBlock(confirmation, blockNumber, steps)
    : await awaitRoot({ ...confirmation, onWait }, { host, root: formatCid(root) }, steps)
  const live = monitor.live()
  return {
    ...pointed,
    // Also edges that did not answer at the start are queried, so that the result names every edge that is missing.
    ...(await collectReceipts(session.allEdges, name.label, formatCid(root))),
    edges: resolutions,
    failedEdges: edges.filter(edge => !live.includes(edge)).map(({ address }) => address),
    urls: siteUrls(host, live),
    versionUrls: ownHost === undefined ? [] : siteUrls(ownHost, kept.edges),
    droppedEarlier: kept.droppedEarlier,
    edgesWithoutRules,
  }
}
