// Links, lists and revokes the devices of members (docs/design/private-networks.md).

import { Fault } from '../../base/fault.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { newInvitation } from '../../registry-contract/built-in/io/members.ts'
import { noEdgeDefaults } from '../../registry-contract/built-in/new-edge-defaults.ts'
import { teamCall } from '../../registry-contract/built-in/team-changes.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { type Device, deviceLinkMs, idOf } from '../../registry-contract/names/devices.ts'
import { deviceNameOf, endOfMember, nameOf } from '../../registry-contract/names/rights.ts'
import type { Roster } from '../../registry-contract/names/roster.ts'
import { type AppliedChange, confirmAtEdges } from '../access/await-access-change.ts'
import { deniedByTeam } from '../access/rights.ts'
import { createSteps } from '../operations/progress.ts'
import { type SignedRequest, withWallet } from '../operations/signed-request.ts'
import { devicesLinkedBy, keysOf, membersInvitedBy } from './describe-devices.ts'
import { dashboardUrl, invitationText } from './invitations.ts'
import { findMember, listMembers, requireRoster, type TeamChain } from './members.ts'

export interface DeviceLinkRequest extends SignedRequest {
  /** The name or the account of another member, for whom an administrator acts. */
  readonly member?: string | undefined
}

export interface CreatedDeviceLink {
  /** Secret for `joinNetwork`. It is the URL of the team's dashboard, if the network has one. */
  readonly link: string
  /** Name of the member. */
  readonly member: string
  /** In ms since the epoch. */
  readonly expiresAt: number
}

export interface ListedDevice {
  /** The start of the account. */
  readonly id: string
  readonly account: string
  readonly name: string
  /** Name of the member. */
  readonly member: string
  /** Whether it is the signer. */
  readonly isCurrent: boolean
  /** In ms since the epoch. */
  readonly addedAt: number
  /** The member or the device that created its link. */
  readonly linkedBy: string
  /** API tokens and deploy keys that it created, which are revoked with it. Names as for `revokeKey`. */
  readonly keys: readonly string[]
  /** Valid devices that it linked, also through others, with their keys. The signer is left out. */
  readonly linkedDevices: readonly string[]
}

export interface RevokeDeviceRequest extends SignedRequest {
  /** Name, id or account of the device. */
  readonly device: string
  /** Keeps the devices that it linked. A device that revokes itself always does. */
  readonly keepsLinked?: boolean | undefined
}

export interface RevokedDevice extends ListedDevice, Partial<AppliedChange> {
  /** Whether `linkedDevices` stay valid. */
  readonly keepsLinked: boolean
  /** Members and edges who came in through its invitations, also indirectly. They stay. */
  readonly invitedMembers: readonly string[]
  /** False if the device was revoked already. */
  readonly isChanged: boolean
}

/**
 * Creates a link that admits one device within 15 minutes, and replaces the member's earlier link. Faults:
 * access/denied, input/invalid, edge/failed, chain/*.
 */
export function createDeviceLink(request: DeviceLinkRequest): Promise<CreatedDeviceLink> {
  return withWallet(request, async (chain, wallet) => {
    const list = await listMembers(chain)
    const other = request.member === undefined ? undefined : findMember(list.members, request.member)
    return sendDeviceLink(chain, wallet, other?.account)
  })
}

/** Without `account`, the link is for the signer's member. Faults: access/denied, and those of the chain. */
export async function sendDeviceLink(
  chain: TeamChain,
  wallet: Wallet,
  account?: string,
): Promise<CreatedDeviceLink> {
  const member = account ?? (await readRoster(chain)).memberOf(wallet.address.toLowerCase())
  const { key, secret } = newInvitation('publisher', 0, 1)
  await wallet.send(teamCall({ kind: 'deviceLinkCreated', key, member }))
  const [roster, dashboard, text] = await Promise.all([
    readRoster(chain),
    dashboardUrl(chain),
    invitationText(chain, { role: 'publisher', secret, ...noEdgeDefaults }),
  ])
  return {
    // Browsers send a fragment to no server, also not in a Referer header.
    link: dashboard === undefined ? text : `${dashboard}#device/${text}`,
    member: nameOf(roster, member),
    expiresAt: roster.devices.link(key)?.expiresAt ?? Date.now() + deviceLinkMs,
  }
}

/** Lists the valid devices of the signer's member, and for an administrator all. Faults: input/invalid, chain/*. */
export function listDevices(request: SignedRequest): Promise<ListedDevice[]> {
  return withWallet(request, async (chain, wallet) =>
    devicesFor(await readRoster(chain), wallet.address, 'valid'),
  )
}

/**
 * Revokes a device, with the keys, invitations and devices that it created. Returns when the edges have applied the
 * change. Faults: access/denied, input/invalid, chain/*.
 */
export function revokeDevice(request: RevokeDeviceRequest): Promise<RevokedDevice> {
  return withWallet(request, async (chain, wallet) => {
    const roster = await readRoster(chain)
    const valid = devicesNamed(devicesFor(roster, wallet.address, 'valid'), request.device)
    const revoked = devicesNamed(devicesFor(roster, wallet.address, 'revoked'), request.device)
    const unfinished = request.keepsLinked ? [] : revoked.filter(one => one.linkedDevices.length > 0)
    const [found, ...others] = valid.length > 0 ? valid : unfinished
    if (others.length > 0) {
      const accounts = [found!, ...others].map(({ account, member }) => `${account} (${member})`)
      throw new Fault('input/invalid', `${quoted(request.device)} names ${accounts.length} devices`, {
        hint: `Name one of their accounts instead: ${accounts.join(', ')}`,
      })
    }
    const withInvited = (device: ListedDevice) => ({
      ...device,
      invitedMembers: membersInvitedBy(roster, roster.devices.withLinked([device.account])),
    })
    if (found === undefined) {
      if (revoked.length > 0) return { ...withInvited(revoked.at(-1)!), keepsLinked: true, isChanged: false }
      throw new Fault('input/invalid', `there is no device ${quoted(request.device)} that you can revoke`, {
        hint: '`inxt network device list` shows the devices.',
      })
    }
    const keepsLinked = request.keepsLinked === true || found.isCurrent
    const call = teamCall({ kind: 'deviceRevoked', account: found.account, keepsLinked })
    const { blockNumber } = await wallet.send(call)
    const applied = await confirmAtEdges(chain, blockNumber, createSteps(request.onProgress))
    return { ...withInvited(found), keepsLinked, isChanged: true, ...applied }
  })
}

async function readRoster({ rpc, addresses }: TeamChain): Promise<Roster> {
  if (addresses.builtIn === undefined)
    throw new Fault('input/invalid', `${addresses.suffix} is an open network, which has no devices`, {
      hint: 'Use your wallet on each device, or create an API token with `inxt key new`.',
    })
  return requireRoster(await readTeam(rpc, addresses))
}

const quoted = (typed: string): string => JSON.stringify(typed.slice(0, 80))

function devicesFor(roster: Roster, address: string, state: 'valid' | 'revoked'): ListedDevice[] {
  const signer = address.toLowerCase()
  const own = roster.member(signer)
  if (own?.isRemoved) throw deniedByTeam(endOfMember(roster, signer), roster, signer)
  if (own === undefined)
    throw new Fault('access/denied', `${nameOf(roster, signer)} is not a member, and has no devices`, {
      hint: 'Use the key of a member.',
    })
  const listed = ({ account, name, member, addedAt, linkedBy }: Device): ListedDevice => ({
    id: idOf(account),
    account,
    name: printableText(name),
    member: nameOf(roster, member),
    isCurrent: account === signer,
    addedAt,
    linkedBy: roster.devices.get(linkedBy) ? deviceNameOf(roster, linkedBy) : nameOf(roster, linkedBy),
    keys: keysOf(roster, account),
    linkedDevices: devicesLinkedBy(roster, [account], signer),
  })
  return roster.devices
    .all()
    .filter(({ isRevoked }) => isRevoked === (state === 'revoked'))
    .filter(({ member }) => member === own.account || own.role === 'administrator')
    .map(listed)
}

/** Members choose the names, so one that looks like an id must not hide the device with that id. */
function devicesNamed(devices: readonly ListedDevice[], typed: string): ListedDevice[] {
  const byKey = devices.filter(({ id, account }) => [id, account].includes(typed.toLowerCase()))
  return byKey.length > 0 ? byKey : devices.filter(({ name }) => name === typed)
}
