// Deploy keys. Each is an account of its own, which the chain allows to change the content of one name. Edges allow
// it more only by its scopes. On an open network it pays its gas itself, so it gets a little ETH.

import { existsSync } from 'node:fs'
import { Fault, withoutFault } from '../../base/fault.ts'
import { amountText } from '../../base/text/token-amount.ts'
import { openKeyFile } from '../../registry-contract/built-in/io/key-file.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { setTextCall } from '../../registry-contract/io/text-records.ts'
import { zeroAddress } from '../../registry-contract/io/wallet/contract-reader.ts'
import { createKeystore, passphraseLengthMin } from '../../registry-contract/io/wallet/keystore.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { readWalletAddress } from '../../registry-contract/io/wallet/wallet-file.ts'
import {
  allScopes,
  formatScopes,
  type Scope,
  scopesKey,
} from '../../registry-contract/signed/access-rules.ts'
import { type AppliedChange, confirmAtEdges } from '../access/await-access-change.ts'
import { requireRight, scopesOf } from '../access/rights.ts'
import { createSteps } from '../operations/progress.ts'
import { labelOf, type SignedRequest } from '../operations/signed-request.ts'
import { openChainOf } from '../publish/publication-session.ts'
import { warnOfSource } from '../publish/source-warning.ts'
import { lastPublication } from '../team/live-publisher.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { type Step, sendSteps } from '../wallet/send-steps.ts'

export interface DeployKeyRequest extends SignedRequest {
  readonly site: string
  /** Output file for the key. An existing file is reused, so that the request can be retried. */
  readonly file: string
  /** Returns the passphrase for a new file. Only an open network needs it. */
  readonly keyPassphrase?: () => Promise<string>
  /** What the key may do besides publishing. Without it, the present key keeps its scopes, and a new one has none. */
  readonly scopes?: readonly string[] | undefined
  /** Balance to top the key up to, on an open network. Defaults to 0.01 ETH. */
  readonly gasWei?: bigint
}

export interface DeployKey {
  readonly address: string
  /** Balance for gas, as a decimal string. */
  readonly ethWei: string
  readonly scopes: readonly Scope[]
}

/** Has no `block` if nothing had to be sent. */
type Change = Partial<AppliedChange> & Pick<AppliedChange, 'unconfirmedEdges'>

export interface NewDeployKey extends Omit<DeployKey, 'ethWei'>, Change {}

export interface RevokedDeployKey extends Change {
  /** Null if the site had no deploy key. */
  readonly revoked: string | null
  /** Version published by the key, which stays live and can still read the secrets. */
  readonly liveVersion?: string | undefined
}

/** Lists the deploy key of a site, which has one at most. Faults: chain/*. */
export async function listDeployKeys(
  request: SignedRequest & { readonly site: string },
): Promise<DeployKey[]> {
  const name = await labelOf(request.site)
  await using chain = await openChainOf(request, request.network.edges)
  const address = await delegateOf(chain, name)
  if (address === undefined) return []
  const { eth } = await chain.balancesOf(address)
  return [{ address, ethWei: `${eth}`, scopes: await scopesOf(chain, name, address) }]
}

/** Lets the key in a file publish a site, in place of its present deploy key. Faults: access/denied, wallet/*. */
export async function createDeployKey(request: DeployKeyRequest): Promise<NewDeployKey> {
  const { gasWei = 10n ** 16n } = request
  const asked = request.scopes && requireScopes(request.scopes)
  const name = await labelOf(request.site)
  await using chain = await openChainOf(request, request.network.edges)
  const before = await delegateOf(chain, name)
  const { wallet, registrar } = await chain.openRegistrar()
  await requireRight(chain, wallet.address, 'manage', name)
  const isPrivate = isPrivateNetwork(chain.addresses)
  const address = isPrivate ? (await openKeyFile(request.file)).address : await openKeystore(request)
  const steps: Step[] = []
  const present = await scopesOf(chain, name, address)
  // The present key keeps its scopes. The first deployment of the contracts cannot limit any key.
  const isKept = before === address || chain.addresses.contracts.NameResolver === undefined
  const scopes = asked ?? (isKept ? present : [])
  // The limit comes first, because a key without a record has all scopes.
  if (scopes.join() !== present.join()) {
    const call = setTextCall(chain.addresses, name, scopesKey(address), formatScopes(scopes))
    steps.push({ what: `give ${address} the scopes: ${formatScopes(scopes)}`, call })
  }
  if (before !== address) {
    const replaced = before === undefined ? '' : `, instead of ${before}`
    const call = await registrar.calls.setDelegate(name, address)
    steps.push({ what: `let ${address} publish ${name}${replaced}`, call })
  }
  const missingWei = gasWei - (await chain.balancesOf(address)).eth
  if (missingWei > 0n && !isPrivate) {
    const what = `send ${amountText(missingWei)} ETH to it, for gas`
    steps.push({ what, call: { to: address, data: '0x', value: `0x${missingWei.toString(16)}` } })
  }
  const change = await carryOut(chain, wallet, steps, request)
  if (before !== undefined && before !== address) await warnOfSource(chain, name, request.onWarning)
  return { address, scopes, ...change }
}

async function openKeystore({ file, keyPassphrase }: DeployKeyRequest): Promise<string> {
  const address = existsSync(file) ? await readWalletAddress(file) : undefined
  if (address !== undefined) return address
  const passphrase = (await keyPassphrase?.()) ?? ''
  if (passphrase.length >= passphraseLengthMin) return createKeystore({ file, passphrase })
  throw new Fault('input/invalid', `The passphrase of the key has ${passphrase.length} characters.`, {
    hint: `Choose at least ${passphraseLengthMin} characters; several words are best.`,
  })
}

/** Revokes the deploy key of a site, if it has one. Faults: access/denied, wallet/*, chain/*. */
export async function revokeDeployKey(
  request: SignedRequest & { readonly site: string },
): Promise<RevokedDeployKey> {
  const name = await labelOf(request.site)
  await using chain = await openChainOf(request, request.network.edges)
  const revoked = await delegateOf(chain, name)
  if (revoked === undefined) return { revoked: null, unconfirmedEdges: [] }
  const { wallet, registrar } = await chain.openRegistrar()
  await requireRight(chain, wallet.address, 'manage', name)
  const call = await registrar.calls.setDelegate(name, zeroAddress)
  const change = await carryOut(
    chain,
    wallet,
    [{ what: `stop ${revoked} from publishing ${name}`, call }],
    request,
  )
  await warnOfSource(chain, name, request.onWarning)
  // The key is already revoked, so an unreachable chain is not an error.
  const last = await lastPublication(chain, name).catch(error => {
    withoutFault(error)
    request.onWarning?.(`It is unknown who published the live version. Check \`inxt history ${name}\`.`)
  })
  return { revoked, ...change, liveVersion: last?.by === revoked ? last.root : undefined }
}

function requireScopes(typed: readonly string[]): readonly Scope[] {
  const words = typed.flatMap(text => text.split(','))
  const unknown = words.find(word => !['publish', 'all', ...allScopes].includes(word))
  if (unknown !== undefined) {
    throw new Fault('input/invalid', `--scope: there is no scope ${JSON.stringify(unknown)}`, {
      hint: `The scopes are publish, ${allScopes.join(', ')} and all.`,
    })
  }
  return allScopes.filter(scope => words.includes(scope) || words.includes('all'))
}

async function delegateOf({ reader, addresses }: OpenChain, name: string): Promise<string | undefined> {
  const { delegate } = await readName(reader, addresses, name)
  return delegate === zeroAddress ? undefined : delegate
}

async function carryOut(
  chain: OpenChain,
  wallet: Wallet,
  steps: readonly Step[],
  request: SignedRequest,
): Promise<Change> {
  if (steps.length === 0) return { unconfirmedEdges: [] }
  const receipts = await sendSteps(request, wallet, steps)
  return confirmAtEdges(chain, receipts.at(-1)!.blockNumber, createSteps(request.onProgress))
}
