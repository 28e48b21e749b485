// The rules by which the owner of a name limits its deploy key and revokes passwords.
//
// They are text records of the name on chain (ENSIP-5), so no edge can withhold them, and a sale ends them.

/** What a deploy key may do in addition to publishing, which the contract allows every deploy key. */
export const scopeTexts = {
  logs: 'read its logs',
  statistics: 'read its statistics',
  secrets: 'list the names of its secrets, choose its trusted edges',
  values: 'use its key-value store',
  command: 'run commands in its application',
  purge: 'purge its cached responses',
} as const

export type Scope = keyof typeof scopeTexts
export const allScopes = Object.keys(scopeTexts) as readonly Scope[]

/** Names one record per deploy key, so that replacing a key never widens the old one's scopes. */
export const scopesKey = (address: string): string => `inxt.scopes.${address.toLowerCase()}`

export const formatScopes = (scopes: readonly Scope[]): string => ['publish', ...scopes].join(' ')

/** A key without a record was made before there were scopes, and has all of them. */
export function parseScopes(text: string): readonly Scope[] {
  return text === '' ? allScopes : allScopes.filter(scope => text.split(' ').includes(scope))
}

/** Record that counts how often the owner has revoked the passwords. */
export const generationKey = 'inxt.passwords'

/** Treats a non-numeric record as revoking every password. */
export function parseGeneration(text: string): number {
  return /^\d{0,9}$/.test(text) ? Number(text) : Number.POSITIVE_INFINITY
}
