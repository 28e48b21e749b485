// `inxt publish --dry-run`: what a publication would change and cost. Nothing is uploaded, sent or signed, so no
// passphrase is needed.

import { isFault } from '../../base/fault.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { readPrice, registrationGas } from '../../registry-contract/io/wallet/name-transactions.ts'
import { readGasPrice } from '../../registry-contract/io/wallet/wallet.ts'
import { defaultWalletFile, readWalletAddress } from '../../registry-contract/io/wallet/wallet-file.ts'
import { keepEncrypted } from '../encryption/keep-encrypted.ts'
import { readBlocksFrom } from '../io/read-blocks-from-edges.ts'
import { addressesOf } from '../network-profile.ts'
import { type OpenChain, openChain } from '../wallet/chain-access.ts'
import type { Expense } from '../wallet/gas-cost.ts'
import { compareVersions, type FileChange } from './compare-versions.ts'
import { type FolderRequest, type FolderSummary, importFor, summaryOf } from './hash-and-upload.ts'
import { cidOf, contentGas } from './point-name.ts'
import { localTree } from './read-local-folder.ts'

export interface PublicationPlan extends FolderSummary {
  /** `unknown` if there is no wallet whose address can be read without its passphrase. */
  readonly ownership: 'free' | 'yours' | 'taken' | 'unknown'
  /** The folder is compared with the live version. */
  readonly changes: readonly FileChange[]
  readonly expenses: readonly Expense[]
  /** The estimate uses the current gas price. */
  readonly gasWei: bigint
  /** The unit is 1e-18 INXT. */
  readonly rentWei: bigint
}

/**
 * `isLive` is false for a preview. `publisher` is the account that publishes; by default that of the wallet's file.
 * Faults as those of `publishFolder`, as far as they show before anything is sent.
 */
export async function planPublication(
  request: FolderRequest,
  isLive: boolean,
  publisher?: string,
): Promise<PublicationPlan> {
  const { name, imported, edges } = await importFor(request)
  const { network } = request
  const addresses = await addressesOf(network)
  const walletFile = network.walletFile || defaultWalletFile()
  const unused = async (): Promise<string> => ''
  await using chain = await openChain({ rpc: network.rpc, addresses, walletFile, passphrase: unused })
  await keepEncrypted(chain, edges, {
    name,
    version: imported,
    makePublic: request.makePublic,
    publisher: undefined,
  })
  const record = await readName(chain.reader, addresses, name)
  const isFree = (await chain.reader.now()) * 1000 >= record.expiresAt
  const live = isFree ? undefined : cidOf(record.contenthash)
  using blocks = readBlocksFrom(edges)
  const changes = await compareVersions(
    { root: live === undefined ? undefined : parseCid(live), get: blocks.get },
    localTree(imported),
  )
  const isPointed = isLive && live !== summaryOf(name, imported).root
  const expenses = await expensesOf(chain, name, isFree, isPointed)
  const gas = expenses.reduce((sum, expense) => sum + BigInt(expense.gas), 0n)
  return {
    ...summaryOf(name, imported),
    ownership: isFree ? 'free' : await ownershipOf(chain, [record.owner, record.delegate], publisher),
    changes,
    expenses,
    gasWei: gas * (await readGasPrice(chain.rpc)).now,
    rentWei: expenses.reduce((sum, { inxt }) => sum + inxt, 0n),
  }
}

async function expensesOf(
  { reader, addresses }: OpenChain,
  name: string,
  isFree: boolean,
  isPointed: boolean,
): Promise<Expense[]> {
  const expenses: Expense[] = []
  if (isFree) {
    const { rent, premium } = await readPrice(reader, addresses, name, 1)
    const { commit, register } = registrationGas(false)
    expenses.push({ what: `register ${name} for a year`, gas: commit + register, inxt: rent + premium })
  }
  if (isPointed) expenses.push({ what: `point ${name} to the new content`, gas: contentGas, inxt: 0n })
  return expenses
}

async function ownershipOf(
  chain: OpenChain,
  publishers: readonly string[],
  publisher: string | undefined,
): Promise<PublicationPlan['ownership']> {
  try {
    // A wallet without an address in its file is one of a devnet, which needs no passphrase.
    const address =
      publisher ?? (await readWalletAddress(chain.walletFile)) ?? (await chain.openWallet()).address
    return publishers.includes(address.toLowerCase()) ? 'yours' : 'taken'
  } catch (error) {
    if (!isFault(error)) throw error
    return 'unknown'
  }
}
