// Joins a private network with an invitation.

import { Fault } from '../../base/fault.ts'
import type { ChainPeer } from '../../registry-contract/built-in/blocks.ts'
import { distinctPeers, edgeUrls } from '../../registry-contract/built-in/edge-urls.ts'
import type { Invitation, Role } from '../../registry-contract/built-in/invitation.ts'
import { EdgeRpc } from '../../registry-contract/built-in/io/edge-rpc.ts'
import { openKeyFile } from '../../registry-contract/built-in/io/key-file.ts'
import { Members } from '../../registry-contract/built-in/io/members.ts'
import { type Addresses, parseAddresses } from '../../registry-contract/deployment/contract-addresses.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import { createWallet } from '../../registry-contract/io/wallet/wallet.ts'
import type { TeamMember } from '../../registry-contract/names/roster.ts'
import type { NetworkEdge } from '../network-profile.ts'
import { edgesInRegistry } from '../registry-from-edges.ts'

export interface Membership {
  readonly account: string
  /** A key that was a member before keeps its name. */
  readonly name: string
  readonly isNew: boolean
  /** It is undefined unless the network is a team. */
  readonly rights?: Pick<TeamMember, 'role' | 'sites' | 'domains'> | undefined
}

/** A network as a guest sees it. Only the keys in the invitation vouch for what its edges answer. */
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
    const rpc = new EdgeRpc(edgeUrls(distinctPeers([...invitation.edges, ...known])))
    const addresses = parseAddresses(await rpc.call('inxt_addresses', []), 'the answer of the edge')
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

  /** These are the URLs of the present edges. */
  get urls(): string {
    return this.#rpc.url
  }

  /**
   * Makes the key in the file a member, unless it is one. A missing key is created. Faults: access/denied,
   * chain/unreachable, and those of the file.
   */
  async join(keyFile: string, role: Role, name: string): Promise<Membership> {
    const { privateKey, address: account } = await openKeyFile(keyFile)
    const wallet = await createWallet({
      rpc: this.#rpc,
      chainId: this.addresses.chainId,
      key: { privateKey },
    })
    const members = new Members(wallet, this.addresses)
    const known = (await members.list()).find(member => member.account === account)
    if (known === undefined) await members.join(wallet, this.#invitation, role, name)
    const rights = (await readTeam(this.#rpc, this.addresses))?.rosterOf()?.member(account)
    return { account, name: known?.name ?? name, isNew: known === undefined, rights }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#rpc.close()
  }
}
