// The deposit from which the owner of sites pays the edges of an open network, and the terms on which they may bill it.

import { Fault } from '../../../base/fault.ts'
import type { UnpaidCause } from '../../../base/text/unpaid-text.ts'
import { refuseEmpty } from '../../../client/operations/optional-lists.ts'
import {
  labelOf,
  type SignedRequest,
  signerAddress,
  withWallet,
} from '../../../client/operations/signed-request.ts'
import { openChainOf } from '../../../client/publish/publication-session.ts'
import { payingTeam } from '../../../client/team/change-open-team.ts'
import { requireAddress } from '../../../client/wallet/parse-address.ts'
import { outlierFactor } from '../../../registry-contract/payments/choose-edges.ts'
import { type AccountState, overviewOf } from './account-overview.ts'
import { debtWarnings, goneEdgeWarnings, refusalWarnings } from './account-warnings.ts'
import { type AccountPlan, OwnerAccount } from './owner-account.ts'
import type { Review } from './review-edges.ts'
import { type AccountRequest, sendAsOwner, sendAsTeam } from './send-changes.ts'

export interface RulesRequest extends AccountRequest {
  /** Maximum that edges may bill per day, in 1e-18 INXT. */
  readonly dailyMax?: bigint | undefined
}

type Allowance = Parameters<OwnerAccount['allow']>[0]

export interface AllowRequest extends AccountRequest, Allowance {
  /** Raise the terms of the named edges, or else of those that refuse a site, to the usage that they state. */
  readonly isCovering?: boolean
}

export interface ChangedAccount extends AccountState {
  /** Undefined if nothing had to change. */
  readonly transaction: string | undefined
}

export interface ReviewRequest extends Omit<AccountRequest, 'team'> {
  /** Multiple of the other edges' bills at which an edge counts as an outlier. */
  readonly factor?: number
  /** Stop edges with problems from billing the account. */
  readonly drop?: boolean
  /** Receives the findings before any edge is dropped. */
  readonly onReview?: ((review: Review) => void) | undefined
}

/** Returns the account at `address`, or else that of the signer. Faults: input/invalid, chain/*. */
export async function readAccount(
  request: SignedRequest & { readonly address?: string | undefined },
): Promise<AccountState> {
  await using chain = await openChainOf(request, request.network.edges)
  const payer =
    request.address === undefined
      ? await signerAddress(request, chain)
      : requireAddress(request.address, 'an address')
  const account = await OwnerAccount.read(chain, payer.toLowerCase())
  const state = await overviewOf(account)
  const more = await Promise.all([
    debtWarnings(account),
    refusalWarnings(chain, state),
    goneEdgeWarnings(account, state),
  ])
  return { ...state, warnings: [...state.warnings, ...more.flat()] }
}

/** Adds `amount`, in 1e-18 INXT, to the account. Faults: input/invalid, wallet/*, chain/*. */
export function deposit(request: RulesRequest & { readonly amount: bigint }): Promise<ChangedAccount> {
  return change(request, account => account.deposit(request.amount, request.dailyMax), 'balance')
}

/** Changes the daily maximum. Faults as `deposit`. */
export function setAccountRules(request: RulesRequest): Promise<ChangedAccount> {
  return change(
    request,
    account => (request.dailyMax === undefined ? [] : account.setDailyMax(request.dailyMax)),
    'daily-max',
  )
}

/**
 * Announces a withdrawal. Without `amount`, executes the due one, or announces the full balance. Faults as `deposit`.
 */
export function withdraw(
  request: AccountRequest & { readonly amount?: bigint | undefined },
): Promise<ChangedAccount> {
  return change(request, account => account.withdraw(request.amount))
}

/** Cancels an announced withdrawal. Faults as `deposit`. */
export function cancelWithdrawal(request: AccountRequest): Promise<ChangedAccount> {
  return change(request, account => account.cancelWithdrawal())
}

/** Chooses the edges that may bill the account. Faults as `deposit`. */
export async function allowEdges(request: AllowRequest): Promise<ChangedAccount> {
  refuseEmpty('named', request.named, 'a new choice of all edges')
  if (!request.isCovering) return change(request, account => account.allow(request))
  const { coverUsage } = await import('./cover-usage.ts')
  return change(request, account => coverUsage(account, request.named))
}

/** Revokes the right of edges, given by address or entry, to bill the account. Faults as `deposit`. */
export function dropEdges(
  request: AccountRequest & { readonly edges: readonly string[] },
): Promise<ChangedAccount> {
  return change(request, account => account.drop(request.edges))
}

/** Lets the account pay for these sites. Faults as `deposit`. */
export function acceptSites(
  request: AccountRequest & { readonly sites: readonly string[] },
): Promise<ChangedAccount> {
  return change(request, async account => account.accept(await Promise.all(request.sites.map(labelOf))))
}

/** Compares the bills of the edges. `dropped` has the entries of those that it has dropped. Faults as `deposit`. */
export async function reviewAccount(
  request: ReviewRequest,
): Promise<Review & { readonly dropped: readonly number[] }> {
  const { factor = outlierFactor } = request
  if (factor < 2) throw new Fault('input/invalid', `--factor ${factor}: it must be at least 2`)
  // The encrypted channel takes long to load, and the other functions do not need it.
  const { reviewEdges } = await import('./review-edges.ts')
  await using chain = await openChainOf(request, request.network.edges)
  const wallet = await chain.openWallet()
  const account = await OwnerAccount.read(chain, wallet.address)
  const review = await reviewEdges(account, wallet, factor)
  request.onReview?.(review)
  for (const warning of await refusalWarnings(chain, await overviewOf(account))) request.onWarning?.(warning)
  const dropped = review.edges.flatMap(({ entry, cap, problems }) =>
    request.drop && cap > 0n && problems.length > 0 ? entry : [],
  )
  if (dropped.length > 0)
    await sendAsOwner(account, wallet, [await account.drop(dropped.map(String))], request)
  return { ...review, dropped }
}

/** If the change `ends` one cause of refusals, the result warns of the others. */
function change(request: AccountRequest, plan: AccountPlan, ends?: UnpaidCause): Promise<ChangedAccount> {
  return withWallet(request, async (chain, wallet) => {
    const payer =
      request.team === undefined ? wallet.address : await payingTeam(chain, request.team, wallet.address)
    const account = await OwnerAccount.read(chain, payer)
    const send = payer === wallet.address ? sendAsOwner : sendAsTeam
    const transaction = await send(account, wallet, [await plan(account)].flat(), request)
    const changed = await OwnerAccount.read(chain, payer)
    const state = await overviewOf(changed)
    // An external wallet would ask for another signature.
    const debts = ends === 'balance' && !request.openWallet ? await debtWarnings(changed, wallet) : []
    const remaining = ends ? await refusalWarnings(chain, state, ends) : []
    return { ...state, warnings: [...state.warnings, ...debts, ...remaining], transaction }
  })
}
