// An Ethereum endpoint, the contracts on its chain, and the wallet that signs.
//
// Before anything is read or signed, the endpoint must belong to the chain of the addresses, and our contracts must be
// at those addresses: a transaction that is signed for a wrong chain or sent to a wrong address is lost.

import { Fault, withoutFault } from '../../base/fault.ts'
import type { EdgeEndpoint } from '../../base/io/edge-client.ts'
import { offerKey } from '../../base/io/key-proofs.ts'
import { isEdgeUrls } from '../../registry-contract/built-in/edge-urls.ts'
import { EdgeRpc } from '../../registry-contract/built-in/io/edge-rpc.ts'
import { followAgain } from '../../registry-contract/built-in/io/follow-edges.ts'
import { offerWalletFile } from '../../registry-contract/built-in/io/offer-keys.ts'
import { readAccess } from '../../registry-contract/built-in/public-methods.ts'
import type { Addresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { confirmContracts } from '../../registry-contract/io/deployment/confirm-contracts.ts'
import { createRpcs, type Rpc, type RpcOptions } from '../../registry-contract/io/json-rpc.ts'
import { createReader, type Reader } from '../../registry-contract/io/wallet/contract-reader.ts'
import { NameTransactions } from '../../registry-contract/io/wallet/name-transactions.ts'
import { inxtOf } from '../../registry-contract/io/wallet/pay-with-permit.ts'
import { withTeams } from '../../registry-contract/io/wallet/team-transactions.ts'
import { createWallet, type Wallet, type WalletOptions } from '../../registry-contract/io/wallet/wallet.ts'
import { readWalletKey, sentFolderFor } from '../../registry-contract/io/wallet/wallet-file.ts'
import type { Team } from '../../registry-contract/names/team.ts'
import { firstAnswer } from '../../registry-contract/sync/first-answer.ts'
import { isConfirmedChain } from '../io/first-reads.ts'

export type OpenWallet = (rpc: Rpc, chainId: number) => Promise<Wallet>

export type Patience = Pick<RpcOptions, 'rateWaitMsMax'>

export interface ChainOptions {
  readonly patience?: Patience | undefined
  /** Endpoints are separated by commas. The first one is used, and all of them confirm block headers. */
  readonly rpc: string
  readonly addresses: Addresses
  /** Edges that supply the lists of an open network. */
  readonly edges?: readonly EdgeEndpoint[]
  readonly walletFile: string
  /** Opens an external wallet instead of the wallet file. */
  readonly openWallet?: OpenWallet | undefined
  /** Called once for an encrypted wallet, when something must be signed. */
  readonly passphrase: (walletFile: string) => Promise<string>
  /** Called for a transaction sent by an earlier run. */
  readonly onEarlier?: WalletOptions['onEarlier']
  /** Called for history that neither an edge nor the endpoint has, and while a change waits for a new sequencer. */
  readonly onWarning?: ((text: string) => void) | undefined
}

export interface OpenChain extends AsyncDisposable {
  /** The endpoint that requests are sent to. */
  readonly rpc: Rpc
  readonly endpoints: readonly Rpc[]
  readonly addresses: Addresses
  readonly edges: readonly EdgeEndpoint[]
  readonly onWarning?: ChainOptions['onWarning']
  /** The whole team of a private network, set by an operation that reads many domains and changes nothing. */
  readonly team?: Team | undefined
  readonly walletFile: string
  /** Reads contracts without an account. */
  readonly reader: Reader
  balancesOf(address: string): Promise<{ eth: bigint; inxt: bigint }>
  openWallet(): Promise<Wallet>
  /** Returns the wallet that was opened last, which saves a second passphrase, or else opens it. */
  usedWallet(): Promise<Wallet>
  /** Resources disposed together with the chain. */
  readonly stack: AsyncDisposableStack
  openRegistrar(): Promise<{ wallet: Wallet; registrar: NameTransactions }>
}

/** Faults: input/invalid, chain/mismatch, chain/unreachable. */
export async function openChain(options: ChainOptions): Promise<OpenChain> {
  const { addresses, walletFile, passphrase, onEarlier } = options
  const { chainId } = addresses
  const endpoints = openEndpoints(
    await followAgain(addresses, options.rpc),
    options.patience,
    options.onWarning,
  )
  const close = async (): Promise<void> => {
    await Promise.all(endpoints.map(endpoint => endpoint.close()))
  }
  // A command stays with one endpoint, because others may not know its pending transactions.
  const rpc = await firstAnswer(endpoints, async endpoint => {
    if (!isConfirmedChain(addresses, options.rpc))
      await confirmContracts(endpoint, addresses, ['NameRegistry', 'NameRegistrar', 'InxtToken'])
    return endpoint
  }).catch(async error => {
    await close()
    throw error
  })
  let lastWallet: Wallet | undefined
  const stack = new AsyncDisposableStack()
  stack.defer(close)
  const openOwn = async (): Promise<Wallet> => {
    if (options.openWallet !== undefined) return options.openWallet(rpc, chainId)
    const key = await readWalletKey(walletFile, { chainId, passphrase: () => passphrase(walletFile) })
    return createWallet({ rpc, chainId, key, sentFolder: sentFolderFor(chainId), onEarlier })
  }
  const openWallet = async (): Promise<Wallet> => (lastWallet = withTeams(await openOwn(), addresses))
  if (addresses.builtIn !== undefined && !(await offerWalletFile(addresses, walletFile)))
    await offerIfDenied(rpc, openWallet).catch(withoutFault)
  return {
    rpc,
    endpoints,
    addresses,
    edges: options.edges ?? [],
    onWarning: options.onWarning,
    walletFile,
    reader: createReader({ rpc, chainId }),
    openWallet,
    async balancesOf(address) {
      const reader = createReader({ rpc, chainId, address })
      const [eth, inxt] = await Promise.all([
        reader.balance(),
        inxtOf(reader, addresses.contracts.InxtToken.address, address),
      ])
      return { eth, inxt }
    },
    async openRegistrar() {
      const wallet = await openWallet()
      return { wallet, registrar: new NameTransactions({ wallet, addresses }) }
    },
    usedWallet: async () => lastWallet ?? openWallet(),
    stack,
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  }
}

/** An encrypted or external wallet may prompt, so it signs only if the network needs that. */
async function offerIfDenied(rpc: Rpc, openWallet: () => Promise<Wallet>): Promise<void> {
  if ((await readAccess(rpc)) !== 'denied') return
  const wallet = await openWallet()
  offerKey(wallet.address, text => wallet.sign(text))
}

/** Fault input/invalid for anything but http and https URLs separated by commas. */
export function openEndpoints(
  list: string,
  patience?: Patience,
  onWarning?: ChainOptions['onWarning'],
): Rpc[] {
  if (isEdgeUrls(list)) return [new EdgeRpc(list, onWarning)]
  const urls = list.split(',').map(url => url.trim())
  if (list === '') {
    throw new Fault('input/invalid', 'the profile of the network names no Ethereum endpoint', {
      hint: 'Specify your own with --rpc URL. `inxt network add PROFILE --rpc URL` keeps it for all commands.',
    })
  }
  // The text is not quoted, because a key cannot be found in a malformed URL.
  const wrong = urls.findIndex(url => !/^https?:\/\/\S+$/.test(url) || !URL.canParse(url))
  if (wrong >= 0)
    throw new Fault(
      'input/invalid',
      `--rpc: ${urls.length > 1 ? `entry ${wrong + 1}` : 'this'} is not an http or https URL`,
    )
  // An edge retries with the next block, but a command would fail at the first lost request.
  return createRpcs(list, { retryPausesMs: [100, 500, 1000], ...patience })
}
