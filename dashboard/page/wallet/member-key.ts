// The key of a member who joined on this page, or of a linked device. Only the storage of the browser has it.

import { hexOf } from '../format-text.ts'

export interface MemberKey {
  readonly version: 1
  readonly privateKey: string
}

const itemOf = (suffix: string): string => `inxt-member-${suffix}`

export function readMemberKey(suffix: string): MemberKey | undefined {
  return parseMemberKey(localStorage.getItem(itemOf(suffix)) ?? '')
}

export function newMemberKey(): MemberKey {
  return { version: 1, privateKey: hexOf(crypto.getRandomValues(new Uint8Array(32))) }
}

/** The key is stored before it joins, so that no invitation is spent on a key that is lost. */
export function openMemberKey(suffix: string): MemberKey {
  const known = readMemberKey(suffix)
  if (known !== undefined) return known
  const key = newMemberKey()
  localStorage.setItem(itemOf(suffix), JSON.stringify(key))
  void navigator.storage?.persist().catch(() => {})
  return key
}

export const forgetMemberKey = (suffix: string): void => localStorage.removeItem(itemOf(suffix))

/** Names the suffix whose key signs in by itself, until the member signs out. */
const stayItem = 'inxt-stay-signed-in'

export const staySignedIn = (suffix: string): void => localStorage.setItem(stayItem, suffix)

export const staySignedOut = (): void => localStorage.removeItem(stayItem)

export function keyToResume(): MemberKey | undefined {
  const suffix = localStorage.getItem(stayItem)
  return suffix === null ? undefined : readMemberKey(suffix)
}

/** Reads the format of `inxt network join`. Returns undefined for any other text. */
export function parseMemberKey(text: string): MemberKey | undefined {
  const privateKey = /"privateKey":\s*"(0x[0-9a-f]{64})"/i.exec(text)?.[1]?.toLowerCase()
  return privateKey === undefined ? undefined : { version: 1, privateKey }
}
