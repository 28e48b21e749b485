// Joins a private network with an invitation.

import { rename } from 'node:fs/promises'
import { Fault, isFault } from '../../base/fault.ts'
import { withdrawKeys } from '../../base/io/key-proofs.ts'
import { noteSuffix } from '../../base/io/pinned/edge-hosts.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { addDeviceCall } from '../../registry-contract/built-in/add-device.ts'
import type { ChainPeer } from '../../registry-contract/built-in/blocks.ts'
import { distinctPeers, edgeUrls } from '../../registry-contract/built-in/edge-urls.ts'
import { type Invitation, invitationKey, type Role } from '../../registry-contract/built-in/invitation.ts'
import { EdgeRpc } from '../../registry-contract/built-in/io/edge-rpc.ts'
import { findEdges } from '../../registry-contract/built-in/io/find-edges.ts'
import { openKeyFile } from '../../registry-contract/built-in/io/key-file.ts'
import { invitationAddress, Members } from '../../registry-contract/built-in/io/members.ts'
import { offerWalletKey } from '../../registry-contract/built-in/io/offer-keys.ts'
import { isSameAddress, type ServerAddress } from '../../registry-contract/built-in/whereabouts.ts'
import { type Addresses, parseAddresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import { createReader } from '../../registry-contract/io/wallet/contract-reader.ts'
import { edgesOn } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { createWallet } from '../../registry-contract/io/wallet/wallet.ts'
import { freeName, isTaken, nameTaken } from '../../registry-contract/names/member-names.ts'
import { nameOf } from '../../registry-contract/names/rights.ts'
import type { Roster, TeamMember } from '../../registry-contract/names/roster.ts'
import type { TeamRole } from '../../registry-contract/names/team-change.ts'
import { edgesInRegistry } from '../edges/registry-from-edges.ts'
import { formatKeyName } from '../keys/key-names.ts'
import type { NetworkEdge } from '../network/network-profile.ts'

export interface Membership {
  readonly account: string
  /** A key that was a member before keeps its name. */
  readonly name: string
  readonly isNew: boolean
  /** Set only if the network is a team. */
  readonly rights?: Pick<TeamMember, 'role' | 'sites' | 'domains'> | undefined
  /** Name of this machine, if it is a device of the member. */
  readonly device?: string | undefined
  /** Role of an invitation that was not used, because the key had joined with another one. */
  readonly unusedRole?: TeamRole | undefined
  readonly ghost?: StaleRegistration | undefined
}

interface WantedName {
  readonly chosen?: string | undefined
  /** Default name, which gets a number if it is taken. */
  readonly usual: string
}

/** The edge that a server had before it was reinstalled. */
export interface StaleRegistration {
  readonly name: string
  readonly account: string
  /** False if an earlier run was interrupted. */
  readonly isRemoved: boolean
  /** Names of the keys created on that server and revoked with it. */
  readonly endedKeys: readonly string[]
}

function membershipOf(roster: Roster, account: string, isNew: boolean): Membership {
  const device = roster.devices.get(account)
  const name = nameOf(roster, account)
  return {
    account,
    name,
    isNew,
    rights: roster.member(account),
    device: device && printableText(device.name),
  }
}

/** Repeating the command with the invitation that admitted the member leaves nothing unused. */
function unusedRoleOf(roster: Roster, account: string, invitation: string): TeamRole | undefined {
  const last = roster.history.findLast(event => event.kind === 'joined' && event.account === account)
  const isUsed = last?.kind === 'joined' && last.invitation === invitation
  return isUsed ? undefined : roster.invitation(invitation)?.role
}

/** A network as a guest sees it. Only the keys and the chain in the invitation vouch for what its edges answer. */
export class InvitingNetwork implements AsyncDisposable {
  readonly addresses: Addresses
  readonly edges: readonly NetworkEdge[]
  readonly #invitation: Invitation
  readonly #rpc: EdgeRpc

  private constructor(
    invitation: Invitation,
    rpc: EdgeRpc,
    addresses: Addresses,
    edges: readonly NetworkEdge[],
  ) {
    this.#invitation = invitation
    this.#rpc = rpc
    this.addresses = addresses
    this.edges = edges
  }

  /** `known` edges are asked beside those of the invitation. Faults: chain/unreachable, chain/mismatch. */
  static async open(invitation: Invitation, known: readonly ChainPeer[] = []): Promise<InvitingNetwork> {
    offerWalletKey({ privateKey: invitationKey(invitation) })
    if (invitation.chain !== undefined) noteSuffix(invitation.chain.suffix)
    const edges = distinctPeers([...invitation.edges, ...known])
    let rpc = new EdgeRpc(edgeUrls(edges))
    const answer = await rpc.call('inxt_addresses', []).catch(async error => {
      if (!isFault(error, 'chain/unreachable') || invitation.chain === undefined) throw error
      const found = await findEdges({ ...invitation.chain, known: edges })
      if (found.length === 0) throw error
      rpc = new EdgeRpc(edgeUrls(found))
      return rpc.call('inxt_addresses', [])
    })
    const addresses = parseAddresses(answer, 'the answer of the edge')
    if (addresses.chainId !== invitation.chainId || addresses.builtIn === undefined) {
      throw new Fault(
        'chain/mismatch',
        `the invitation is not for ${addresses.suffix}, which its edge serves`,
        {
          meaning: 'The network was created again after the invitation was made.',
          hint: 'Ask for a new invitation.',
        },
      )
    }
    return new InvitingNetwork(
      invitation,
      rpc,
      addresses,
      await edgesInRegistry({ rpc, addresses, edges: [] }),
    )
  }

  /** URLs of the current edges. */
  get urls(): string {
    return this.#rpc.url
  }

  /**
   * Makes the key in the file a member, unless it is one. A missing key is created. A new edge that is sure to
   * have the address `own` replaces the edge that is registered there. Faults: access/denied, chain/unreachable, and
   * those of the file.
   */
  async join(keyFile: string, role: Role, wanted: WantedName, own?: ServerAddress): Promise<Membership> {
    const { privateKey, address: account } = await openKeyFile(keyFile)
    offerWalletKey({ privateKey })
    const wallet = await createWallet({
      rpc: this.#rpc,
      chainId: this.addresses.chainId,
      key: { privateKey },
    })
    const members = new Members(wallet, this.addresses)
    const before = await members.list()
    const known = before.find(member => member.account === account)
    const staleKey = own === undefined || known?.peerKey !== undefined ? undefined : await this.#keyAt(own)
    const earlier = before.find(({ peerKey }) => peerKey !== undefined && peerKey === staleKey)
    const keys = earlier === undefined ? [] : await this.#keysOf(earlier.account)
    const others = before.filter(member => member !== earlier)
    const name = wanted.chosen ?? freeName(wanted.usual, others)
    if (known === undefined && isTaken(name, others)) throw nameTaken(name)
    if (known === undefined) await members.join(wallet, this.#invitation, role, name, staleKey)
    // With --foreground, this process goes on as the edge.
    withdrawKeys([invitationKey(this.#invitation)])
    const rights = (await this.#roster())?.member(account)
    const membership = { account, name: known?.name ?? name, isNew: known === undefined, rights }
    if (earlier === undefined) return membership
    const isRemoved = (await members.list()).every(member => member.account !== earlier.account)
    const ghost = {
      name: earlier.name,
      account: earlier.account,
      isRemoved,
      endedKeys: isRemoved ? keys : [],
    }
    return { ...membership, ghost }
  }

  /**
   * Works like `join` for a person, and also takes the link for a device. `usualDevice` is the default name of that.
   * Faults as `join`.
   */
  async joinAsPerson(keyFile: string, wanted: WantedName, usualDevice: string): Promise<Membership> {
    const first = await openKeyFile(keyFile)
    offerWalletKey(first)
    const roster = await this.#roster()
    const invitation = invitationAddress(this.#invitation)
    const link = roster?.devices.link(invitation)
    const unusedRole = roster && unusedRoleOf(roster, first.address, invitation)
    const known = roster?.member(first.address)
    const wasDevice = roster?.devices.get(first.address) !== undefined
    if (roster === undefined || (link === undefined && !wasDevice)) {
      const membership = await this.join(keyFile, 'publisher', wanted)
      return membership.isNew ? membership : { ...membership, unusedRole }
    }
    if (known?.isRemoved === false) {
      if (link === undefined || link.member === known.account)
        return { ...membershipOf(roster, first.address, false), unusedRole }
      const [present, other] = [known.account, link.member].map(account => nameOf(roster, account))
      throw new Fault(
        'input/invalid',
        `the link is for ${other}, and this machine is signed in as ${present}`,
        {
          meaning: 'The link was not used.',
          hint: `Use another account of this machine, or move ${keyFile} away.`,
        },
      )
    }
    // A key that has ended never becomes a device, and a device never a member.
    if (known !== undefined) await rename(keyFile, `${keyFile}.${first.address.slice(2, 10)}.old`)
    if (link === undefined) return this.join(keyFile, 'publisher', wanted)
    const key = await openKeyFile(keyFile)
    offerWalletKey(key)
    const { privateKey } = key
    const wallet = await createWallet({
      rpc: this.#rpc,
      chainId: this.addresses.chainId,
      key: { privateKey },
    })
    await wallet.send(addDeviceCall(this.#invitation, key.address, wanted.chosen ?? usualDevice))
    return membershipOf((await this.#roster())!, key.address, true)
  }

  async #roster(): Promise<Roster | undefined> {
    return (await readTeam(this.#rpc, this.addresses))?.rosterOf()
  }

  /** Also counts members whose edge has not started yet. Fault chain/unreachable. */
  async countServers(): Promise<number> {
    const reader = createReader({ rpc: this.#rpc, chainId: this.addresses.chainId })
    return (await new Members(reader, this.addresses).list()).filter(({ role }) => role === 'edge').length
  }

  async #keyAt(place: ServerAddress): Promise<string | undefined> {
    const edges = await edgesOn(this.#rpc, this.addresses)
    return edges.find(({ addresses: [address = ''], httpPort }) =>
      isSameAddress({ address, httpPort }, place),
    )?.peerKey
  }

  async #keysOf(member: string): Promise<string[]> {
    const roster = await this.#roster()
    const isOwn = (key: { sponsor: string; isRevoked: boolean }): boolean =>
      roster?.memberOf(key.sponsor) === member && !key.isRevoked
    return [
      ...(roster?.keys() ?? []).filter(isOwn).map(({ name }) => name),
      ...(roster?.deployKeys() ?? [])
        .filter(isOwn)
        .map(({ label }) => formatKeyName({ kind: 'deploy', site: label })),
    ]
  }

  [Symbol.asyncDispose](): Promise<void> {
    withdrawKeys([invitationKey(this.#invitation)])
    return this.#rpc.close()
  }
}
