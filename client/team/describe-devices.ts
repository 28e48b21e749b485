// Names devices and their keys, for lists and for the warnings about what ends with them.

import { printableText } from '../../base/text/printable-text.ts'
import { idOf } from '../../registry-contract/names/devices.ts'
import { nameOf, stateOf } from '../../registry-contract/names/rights.ts'
import type { Roster } from '../../registry-contract/names/roster.ts'
import { formatKeyName } from '../keys/key-names.ts'

/** Names the devices of `Devices.linkedBy`, each with the keys that end with it. */
export function devicesLinkedBy(roster: Roster, accounts: readonly string[], spared?: string): string[] {
  return roster.devices.linkedBy(accounts, spared).map(({ name, member, account }) => {
    const keys = keysOf(roster, account)
    const details = keys.length === 0 ? idOf(account) : `${idOf(account)}; keys: ${keys.join(', ')}`
    return `${printableText(name)} of ${nameOf(roster, member)} (${details})`
  })
}

/** Names the present members who joined with an invitation of the devices, or of somebody who joined that way. */
export function membersInvitedBy(roster: Roster, devices: readonly string[]): string[] {
  const invited = new Set<string>()
  const invitations = new Set<string | undefined>()
  for (const event of roster.history) {
    if (event.kind === 'opened' && (devices.includes(event.by) || invited.has(roster.memberOf(event.by))))
      invitations.add(event.key)
    if (event.kind !== 'joined') continue
    if (invitations.has(event.invitation)) invited.add(event.account)
    else invited.delete(event.account)
  }
  return roster
    .members()
    .filter(({ account, isRemoved }) => !isRemoved && invited.has(account))
    .map(({ account, isEdge, role }) => `${nameOf(roster, account)} (${isEdge ? 'edge' : role})`)
}

export function keysOf(roster: Roster, device: string): string[] {
  const tokens = roster.keys().filter(key => key.sponsor === device && stateOf(key, Date.now()) === 'valid')
  const deployKeys = roster.deployKeys().filter(key => key.sponsor === device && !key.isRevoked)
  return [
    ...tokens.map(({ name }) => name),
    ...deployKeys.map(({ label }) => formatKeyName({ kind: 'deploy', site: label })),
  ]
}
