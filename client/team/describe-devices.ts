// Names devices and their keys, for lists and for the warnings about what ends with them.

import { printableText } from '../../base/text/printable-text.ts'
import { nameOf, stateOf } from '../../registry-contract/names/rights.ts'
import type { Roster } from '../../registry-contract/names/roster.ts'
import { formatKeyName } from '../keys/key-names.ts'

export const idOf = (account: string): string => account.slice(2, 10)

/** Names the devices of `Devices.linkedBy`, each with the keys that end with it. */
export function devicesLinkedBy(roster: Roster, accounts: readonly string[], spared?: string): string[] {
  return roster.devices.linkedBy(accounts, spared).map(({ name, member, account }) => {
    const keys = keysOf(roster, account)
    const details = keys.length === 0 ? idOf(account) : `${idOf(account)}; keys: ${keys.join(', ')}`
    return `${printableText(name)} of ${nameOf(roster, member)} (${details})`
  })
}

export function keysOf(roster: Roster, device: string): string[] {
  const tokens = roster.keys().filter(key => key.sponsor === device && stateOf(key, Date.now()) === 'valid')
  const deployKeys = roster.deployKeys().filter(key => key.sponsor === device && !key.isRevoked)
  return [
    ...tokens.map(({ name }) => name),
    ...deployKeys.map(({ label }) => formatKeyName({ kind: 'deploy', site: label })),
  ]
}
