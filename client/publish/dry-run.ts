// `inxt publish --dry-run`: what a publication would change and cost. Nothing is uploaded or sent, and no
// passphrase is needed.

import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { amountText } from '../../base/text/token-amount.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import { estimateCommit, estimateGas, readGasPrice } from '../../registry-contract/io/wallet/fees.ts'
import { readPrice } from '../../registry-contract/io/wallet/name-transactions.ts'
import { readWalletAddress } from '../../registry-contract/io/wallet/wallet-file.ts'
import { graceMs } from '../../registry-contract/names/name-expiry.ts'
import { publishingRefusal, readRights, type SiteRights } from '../access/rights.ts'
import { keepEncrypted } from '../encryption/keep-encrypted.ts'
import { findChangedImmutable } from '../gate/changed-immutable.ts'
import { checkFiles, inspectCommit } from '../gate/check-version.ts'
import { passGate } from '../gate/gate.ts'
import { checkEnvironment } from '../gate/other-environment.ts'
import { findReturningCode } from '../gate/returning-code.ts'
import { readBlocksFrom } from '../io/read-blocks-from-edges.ts'
import { openToRead } from '../network/open-to-read.ts'
import { createSteps } from '../operations/progress.ts'
import { describeWeakening } from '../rules/keep-protection.ts'
import { planRemovedPages } from '../smoke-test/plan-removed-pages.ts'
import type { RemovedPage } from '../smoke-test/removed-pages.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { type Expense, layer1Fee } from '../wallet/gas-cost.ts'
import { compareVersions, type FileChange } from './compare-versions.ts'
import { type FolderRequest, type FolderSummary, importFor, summaryOf } from './hash-and-upload.ts'
import { liveVersion } from './live-version.ts'
import { cidOf, pointingExpense, registrationExpense } from './point-name.ts'
import { localTree } from './read-local-folder.ts'
import { readNotes } from './version-notes.ts'

export interface PublicationPlan extends FolderSummary {
  /** `unknown` if there is no wallet whose address can be read without its passphrase. */
  readonly ownership: 'free' | 'yours' | 'taken' | 'unknown'
  /** Why the team does not allow the wallet to publish. */
  readonly refusal?: string
  /** Differences between the folder and the live version. */
  readonly changes: readonly FileChange[]
  /** Pages that had visitors during the last day, and would get status 404 or 410. */
  readonly removedPages: readonly RemovedPage[]
  readonly expenses: readonly Expense[]
  /** Estimate at the current gas price, including the layer 1 fee. */
  readonly gasWei: bigint
  /** In 1e-18 INXT. */
  readonly rentWei: bigint
}

/**
 * `isLive` is false for a preview. `publisher` is the account that publishes; by default that of the wallet's file.
 * Faults as those of `publishFolder`, as far as they show before anything is sent.
 */
export async function planPublication(
  request: FolderRequest & { readonly findsRemovedPages?: boolean },
  isLive: boolean,
  publisher?: string,
): Promise<PublicationPlan> {
  const { name, imported, edges } = await importFor(request)
  await using chain = await openToRead(request.network, request.openWallet)
  await keepEncrypted(chain, edges, {
    name,
    version: imported,
    makePublic: request.makePublic,
    publisher: undefined,
    sameKey: request.newKey ? undefined : request.siteKey,
  })
  const rights = await readRights(chain, name)
  const { record, isFree } = rights
  if (isFree) await requireReleased(chain, name, record)
  const live = isFree ? undefined : await liveVersion(edges, name, record.contenthash)
  using blocks = readBlocksFrom(edges, chain)
  const next = { ...localTree(imported), root: imported.root, flaws: imported.flaws }
  const account = publisher ?? (await readWalletAddress(chain.walletFile).catch(withoutFault))
  const site = {
    name,
    chain,
    edges,
    rights,
    account,
    get: blocks.get,
    notes: () => readNotes(chain, edges, name),
  }
  const unasked = { ...request, askFirst: undefined }
  const commit = { root: formatCid(next.root), commit: request.source?.commit }
  await checkFiles(site, next, isLive, unasked)
  if (isLive) await checkEnvironment(site, next, unasked)
  if (isLive) await passGate(await inspectCommit(site, commit, request), unasked)
  const liveTree = { root: live === undefined ? undefined : parseCid(live), get: blocks.get }
  const changes = await compareVersions(liveTree, localTree(imported))
  if (isLive && !isFree && !request.siteKey) {
    const returning = await findReturningCode(changes, next, blocks.get, site.notes).catch(withoutFault)
    await passGate(await findChangedImmutable(changes, liveTree, returning), unasked)
  }
  if (isLive && !isFree) {
    const change = { chain, edges, name: { label: name, contenthash: record.contenthash }, next: imported }
    for (const line of await describeWeakening(request, change))
      await createSteps(request.onProgress).note(line)
  }
  const isPointed = isLive && (isFree || cidOf(record.contenthash) !== summaryOf(name, imported).root)
  const isSearched = request.findsRemovedPages && isPointed && live !== undefined && !request.siteKey
  const removedPages = isSearched ? await planRemovedPages(request, edges, name, next) : []
  const expenses = await expensesOf(chain, name, isFree, isPointed)
  const gas = expenses.reduce((sum, expense) => sum + BigInt(expense.gas), 0n)
  const gasPrice = await readGasPrice(chain.rpc, chain.addresses.chainId)
  return {
    ...summaryOf(name, imported),
    ...(await ownershipOf(chain, rights, publisher, isLive)),
    changes,
    removedPages,
    expenses,
    gasWei: gas * gasPrice.now + layer1Fee({ expenses, gasPrice }),
    rentWei: expenses.reduce((sum, { inxt }) => sum + inxt, 0n),
  }
}

/** In its grace period, an expired name can only be renewed. The contract quotes the highest premium for it. */
async function requireReleased(
  { reader, addresses }: OpenChain,
  name: string,
  { owner, expiresAt }: SiteRights['record'],
): Promise<void> {
  if (expiresAt === 0 || addresses.builtIn || 1000 * (await reader.now()) >= expiresAt + graceMs) return
  const { rent } = await readPrice(reader, addresses, name, 1)
  const day = (at: number): string => new Date(at).toISOString().slice(0, 10)
  throw new Fault('name/taken', `the registration of ${name} expired on ${day(expiresAt)}`, {
    meaning: `It belongs to ${owner} until ${day(expiresAt + graceMs)}, and cannot be published before a renewal.`,
    hint: `If it is yours, renew it for ${amountText(rent)} INXT a year: inxt name renew ${name}`,
  })
}

async function expensesOf(
  { rpc, reader, addresses }: OpenChain,
  name: string,
  isFree: boolean,
  isPointed: boolean,
): Promise<Expense[]> {
  const expenses: Expense[] = []
  const commitGas = await estimateCommit(call => estimateGas(rpc, reader.address, call), addresses)
  if (isFree) {
    const { rent, premium } = await readPrice(reader, addresses, name, 1)
    expenses.push(registrationExpense(name, commitGas, rent + premium))
  }
  if (isPointed) expenses.push(pointingExpense(name, commitGas))
  return expenses
}

async function ownershipOf(
  chain: OpenChain,
  rights: SiteRights,
  publisher: string | undefined,
  isLive: boolean,
): Promise<Pick<PublicationPlan, 'ownership' | 'refusal'>> {
  const { isFree, roster } = rights
  if (isFree && roster === undefined) return { ownership: 'free' }
  try {
    // A wallet without an address in its file is one of a devnet, which needs no passphrase.
    const address =
      publisher ?? (await readWalletAddress(chain.walletFile)) ?? (await chain.openWallet()).address
    const refusal = publishingRefusal(rights, address, isLive ? 'publish' : 'publish-previews')
    if (refusal === undefined) return { ownership: isFree ? 'free' : 'yours' }
    return { ownership: 'taken', ...(roster && { refusal }) }
  } catch (error) {
    if (!isFault(error)) throw error
    return { ownership: isFree ? 'free' : 'unknown' }
  }
}
