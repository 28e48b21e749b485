// The package's functions for the partners of a private network.

import { lazy } from '../../client/lazy-function.ts'

// ## Partners

const partners = () => import('./client/partners.ts')
export const invitePartner = lazy(partners, 'invitePartner')
export const addPartner = lazy(partners, 'addPartner')
export const listPartners = lazy(partners, 'listPartners')
export const readRecoveryKey = lazy(partners, 'readRecoveryKey')
export const setPartnerQuota = lazy(partners, 'setPartnerQuota')
export const takeFromPartner = lazy(partners, 'takeFromPartner')
export const removePartner = lazy(partners, 'removePartner')
export type {
  AddPartnerRequest,
  ChangedPartner,
  InvitePartnerRequest,
  PartnerInvitation,
  PartnerQuotaRequest,
  PartnerRequest,
  PartnerState,
  RecoveryKey,
  RecoveryKeyRequest,
  TakenCopy,
  TakeRequest,
} from './client/partners.ts'
