// The package's functions for the accounts of owners, and the earnings of edges.

import { lazy } from '../../client/lazy-function.ts'

// ## Payments on open networks

const account = () => import('./client/account-requests.ts')
export const readAccount = lazy(account, 'readAccount')
export const deposit = lazy(account, 'deposit')
export const setAccountRules = lazy(account, 'setAccountRules')
export const withdraw = lazy(account, 'withdraw')
export const cancelWithdrawal = lazy(account, 'cancelWithdrawal')
export const allowEdges = lazy(account, 'allowEdges')
export const dropEdges = lazy(account, 'dropEdges')
export const acceptSites = lazy(account, 'acceptSites')
export const reviewAccount = lazy(account, 'reviewAccount')
export type { AccountState } from './client/account-overview.ts'
export type {
  AllowRequest,
  ChangedAccount,
  ReviewRequest,
  RulesRequest,
} from './client/account-requests.ts'
export type { Review } from './client/review-edges.ts'
export type { AccountRequest } from './client/send-changes.ts'

// ## Earnings and bills

export const readEarnings = lazy(() => import('./client/earnings.ts'), 'readEarnings')
export const claimEarnings = lazy(() => import('./client/earnings.ts'), 'claimEarnings')
export const checkBills = lazy(() => import('./client/verify-bills.ts'), 'checkBills')
export type { CollectedEarnings, Earnings, EarningsRequest } from './client/earnings.ts'
export type { BillsRequest, VerifiedBill } from './client/verify-bills.ts'
