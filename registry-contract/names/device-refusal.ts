// Says who may create a link for a device, use one, and revoke a device (devices.ts).

import { dayMs } from '../../base/time-units.ts'
import { signerOfText } from '../signed/signed-text.ts'
import { type DeviceChange, deviceLinkMs, deviceText, endedLinkText } from './devices.ts'
import { nameOf, type Rights, refusalOf } from './rights.ts'
import type { Roster } from './roster.ts'

/** For each member. Every edge keeps all devices and links in memory. */
const devicesMax = 20
const linksPerDayMax = 50

/** Returns the cause in words, or undefined if `by` may. */
export function deviceRefusal(
  team: Rights,
  by: string,
  change: DeviceChange,
  now: number,
): string | undefined {
  const roster = team.rosterOf()!
  if (change.kind === 'deviceAdded') return additionRefusal(team, by, change, now)
  if (change.kind === 'deviceRevoked') {
    const device = roster.devices.get(change.account)
    if (device === undefined) return 'there is no such device'
    // A thief may have signed out a stolen device after linking another.
    const isDone = device.isRevoked && roster.devices.linkedBy([device.account], by).length === 0
    return (
      actingRefusal(team, by, device.member, now) ?? (isDone ? 'the device is revoked already' : undefined)
    )
  }
  if (roster.devices.link(change.key) !== undefined) return 'this link exists already'
  const recent = roster.devices.linksOf(change.member).filter(({ expiresAt }) => expiresAt > now - dayMs)
  return (
    linkRefusal(team, by, change.member, now) ??
    (recent.length < linksPerDayMax ? undefined : `a member gets at most ${linksPerDayMax} links a day`)
  )
}

/** Whether a link admits a device now. The rights of its creator count at each use. */
export function isOpenLink(roster: Roster, key: string, now: number): boolean {
  const link = roster.devices.link(key)
  if (link === undefined || link.isEnded || now >= link.expiresAt) return false
  // A sequencer whose clock is far ahead must not create a link that lasts until then.
  if (link.expiresAt - now > 2 * deviceLinkMs) return false
  const creator = roster.member(link.by)
  return creator?.account === link.member || creator?.role === 'administrator'
}

function actingRefusal(team: Rights, by: string, member: string, now: number): string | undefined {
  const sender = team.rosterOf()!.member(by)
  if (sender?.account === member && !sender.isRemoved) return undefined
  return refusalOf(team, by, 'administer', { owner: by }, now)
}

function linkRefusal(team: Rights, by: string, account: string, now: number): string | undefined {
  const roster = team.rosterOf()!
  const refusal = actingRefusal(team, by, account, now)
  if (refusal !== undefined) return refusal
  const member = roster.member(account)
  if (member?.account !== account || member.isRemoved) return 'there is no such member'
  const name = nameOf(roster, account)
  if (member.isEdge && roster.memberOf(by) !== account)
    return `${name} is an edge, and only that server can link a device to itself`
  if (roster.devices.validOf(account).length >= devicesMax)
    return `${name} has ${devicesMax} devices, and must revoke one first`
  return undefined
}

function additionRefusal(
  team: Rights,
  by: string,
  { account, key, signature }: Extract<DeviceChange, { kind: 'deviceAdded' }>,
  now: number,
): string | undefined {
  const roster = team.rosterOf()!
  if (account !== by || signerOfText(deviceText(account), signature) !== key)
    return 'the signature is not valid'
  if (!isOpenLink(roster, key, now)) return endedLinkText
  const isKnown = (roster.member(account) ?? roster.key(account)) !== undefined
  return isKnown ? 'this account is or was a member, a device or a key' : undefined
}
