// Links, lists and revokes the devices of members (docs/decisions/0107).

import { Fault, withoutFault } from '../../base/fault.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { newInvitation } from '../../registry-contract/built-in/io/members.ts'
import { noEdgeDefaults } from '../../registry-contract/built-in/new-edge-defaults.ts'
import { teamCall } from '../../registry-contract/built-in/team-changes.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { type Device, deviceLinkMs } from '../../registry-contract/names/devices.ts'
import { deviceNameOf, endOfMember, nameOf, stateOf } from '../../registry-contract/names/rights.ts'
import type { Roster } from '../../registry-contract/names/roster.ts'
import { type AppliedChange, confirmAtEdges } from '../await-access-change.ts'
import { formatKeyName } from '../keys/key-names.ts'
import { createSteps } from '../progress.ts'
import { deniedByTeam } from '../rights.ts'
import { type SignedRequest, withWallet } from '../signed-request.ts'
import { dashboardUrl, invitationText } from './invitations.ts'
import { findMember, listMembers, requireRoles, type TeamChain } from './members.ts'
import { surveyEdges } from './survey-edges.ts'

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
  /** Devices that it linked, which stay valid when it is revoked. */
  readonly linkedDevices: readonly string[]
}

export interface RevokedDevice extends ListedDevice, Partial<AppliedChange> {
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
    requireRoles(list)
    const { missing } = await surveyEdges(chain, 'devices')
    if (missing !== undefined)
      throw new Fault('edge/failed', missing.what, {
        meaning: 'Such an edge would refuse the device. Nothing was changed.',
        hint: missing.hint,
      })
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
 * Revokes a device, with the keys and invitations that it created. `device` is its name, id or account. Returns when
 * the edges have applied the change. Faults: access/denied, input/invalid, chain/*.
 */
export function revokeDevice(request: SignedRequest & { readonly device: string }): Promise<RevokedDevice> {
  return withWallet(request, async (chain, wallet) => {
    const before = await readRoster(chain)
    const [found, ...others] = devicesNamed(devicesFor(before, wallet.address, 'valid'), request.device)
    if (others.length > 0) {
      const accounts = [found!, ...others].map(({ account, member }) => `${account} (${member})`)
      throw new Fault('input/invalid', `${quoted(request.device)} names ${accounts.length} devices`, {
        hint: `Name one of their accounts instead: ${accounts.join(', ')}`,
      })
    }
    if (found === undefined) {
      const revoked = devicesNamed(devicesFor(before, wallet.address, 'revoked'), request.device).at(-1)
      if (revoked !== undefined) return { ...revoked, isChanged: false }
      throw new Fault('input/invalid', `there is no device ${quoted(request.device)} that you can revoke`, {
        hint: '`inxt network device list` shows the devices.',
      })
    }
    const { blockNumber } = await wallet.send(teamCall({ kind: 'deviceRevoked', account: found.account }))
    // A device that has revoked itself can no longer read the team. Any other may have been used meanwhile.
    const roster = found.isCurrent ? undefined : await readRoster(chain).catch(withoutFault)
    const linkedDevices =
      roster === undefined ? found.linkedDevices : devicesLinkedBy(roster, [found.account])
    const applied = await confirmAtEdges(chain, blockNumber, createSteps(request.onProgress))
    return { ...found, linkedDevices, isChanged: true, ...applied }
  })
}

async function readRoster({ rpc, addresses }: TeamChain): Promise<Roster> {
  if (addresses.builtIn === undefined)
    throw new Fault('input/invalid', `${addresses.suffix} is an open network, which has no devices`, {
      hint: 'Use your wallet on each device, or create an API token with `inxt key new`.',
    })
  const roster = (await readTeam(rpc, addresses))?.rosterOf()
  requireRoles({ isTeam: roster !== undefined })
  return roster!
}

const quoted = (typed: string): string => JSON.stringify(typed.slice(0, 80))

const idOf = (account: string): string => account.slice(2, 10)

/** Names the valid devices whose links one of the accounts created. */
export function devicesLinkedBy(roster: Roster, accounts: readonly string[]): string[] {
  return roster.devices
    .all()
    .filter(({ linkedBy, isRevoked }) => !isRevoked && accounts.includes(linkedBy))
    .filter(({ member }) => !accounts.includes(member))
    .map(
      ({ name, member, account }) => `${printableText(name)} of ${nameOf(roster, member)} (${idOf(account)})`,
    )
}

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
    keys: [
      ...roster
        .keys()
        .flatMap(key => (key.sponsor === account && stateOf(key, Date.now()) === 'valid' ? key.name : [])),
      ...roster
        .deployKeys()
        .filter(key => key.sponsor === account && !key.isRevoked)
        .map(({ label }) => formatKeyName({ kind: 'deploy', site: label })),
    ],
    linkedDevices: devicesLinkedBy(roster, [account]),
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
