// Shows what ends with a member of a private network, and removes the member.

import { Fault } from '../../base/fault.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { type AppliedChange, confirmAtEdges } from '../access/await-access-change.ts'
import { createSteps } from '../operations/progress.ts'
import { digestOf, requireShown } from '../operations/shown-plan.ts'
import { type SignedRequest, withWallet } from '../operations/signed-request.ts'
import { type Exposure, readExposure } from '../theft/exposure.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { type EndingServices, endingServices } from './ending-services.ts'
import { type KnownSecrets, readKnownSecrets } from './known-secrets.ts'
import { findLateKeys } from './late-keys.ts'
import { findMember, type ListedMember, listMembers, requireAdministrator } from './members.ts'
import { requireOtherCopies } from './only-copies.ts'
import type { EndingKeys } from './removal-sentences.ts'
import * as team from './remove-member.ts'
import { findLeaver } from './stale-registrations.ts'

export interface RemovalRequest extends SignedRequest {
  /** The name or the account of a member, or the address of an edge. */
  readonly member: string
  /** Member who inherits the sites. */
  readonly heir?: string | undefined
  /** Keep the keys that the member created, reassigned to the signer. */
  readonly keepsKeys?: boolean | undefined
  /** Proceed even if zone transfers use a key that will be revoked. */
  readonly stopsTransfers?: boolean | undefined
  /** Remove an edge even if it stores the only copy of some site versions. */
  readonly discardsCopies?: boolean | undefined
  /**
   * Called with the consequences before any change. If omitted, a removal that revokes keys or services is declined.
   */
  readonly approve?: (removal: Removal) => Promise<boolean>
}

export interface Removal extends team.RemovalPlan, EndingServices {
  readonly isTeam: true
  readonly heir: ListedMember | undefined
  readonly isLastAdministrator: boolean
  /** What an edge knew or made; absent for a person. */
  readonly exposure?: Exposure
  /** What a person had or could get; absent for an edge. */
  readonly knownSecrets?: KnownSecrets
}

export type TeamRemoval = Removal

export interface RemovedMember extends AppliedChange {
  readonly removal: Removal
  /** Sites that passed to the heir. */
  readonly names: readonly string[]
  /** Invitations that are still open. The member may know some of them. */
  readonly invitations: readonly string[]
  /** Keys that the member created after `removal` was read. Revoked even with `keepsKeys`. */
  readonly lateKeys: EndingKeys
  /** Warnings about late keys, and about what is lost with an unreachable edge. Also passed to `onWarning`. */
  readonly warnings: readonly string[]
}

/** Previews the consequences of removing a member. Faults: access/denied, input/invalid, chain/*. */
export function previewRemoval(request: RemovalRequest): Promise<Removal> {
  return withWallet(request, (chain, wallet) => readRemoval(chain, wallet, request))
}

/** Removes a person or an edge. Faults: access/denied, input/invalid, input/declined, content/missing, chain/*. */
export function removeMember(request: RemovalRequest): Promise<RemovedMember> {
  return withWallet(request, async (chain, wallet) => {
    const removal = await readRemoval(chain, wallet, request)
    const { member, heir } = removal
    const choices = { heir, keepsKeys: request.keepsKeys }
    team.requirePossible(wallet, removal, choices)
    if (!request.keepsKeys && !request.stopsTransfers) team.requireNoTransfers(removal)
    if (!((await request.approve?.(removal)) ?? !needsConsent(removal, choices)))
      throw new Fault('input/declined', 'Nothing was changed.', {
        hint: 'See what ends with `previewRemoval`, and accept it with `approve`.',
      })
    const warnings: string[] = []
    const onWarning = (text: string): void => {
      warnings.push(text)
      request.onWarning?.(text)
    }
    if (member.address !== undefined && !request.discardsCopies)
      await requireOtherCopies(chain, member, { ...request, onWarning })
    const signer = (await listMembers(chain)).members.find(
      one => one.account === wallet.address.toLowerCase(),
    )
    const steps = createSteps(request.onProgress)
    const block = await steps.step(`${member.name} is removed`, () =>
      team.removeMember(chain, wallet, removal, choices),
    )
    const names = heir === undefined ? [] : removal.sites
    const applied = await confirmAtEdges(chain, block, steps, signer?.peerKey)
    const { invitations } = await listMembers(chain)
    const lateKeys = await findLateKeys(chain, removal, onWarning)
    return { removal, names, lateKeys, ...applied, invitations: invitations.map(({ id }) => id), warnings }
  })
}

/** Leaves out the chosen heir, the sites that were searched for services, and what the member knew: none is revoked. */
export const consequencesOf = (removal: Removal): object => ({
  ...removal,
  heir: undefined,
  exposure: undefined,
  knownSecrets: undefined,
  writableSites: undefined,
})

export const removalDigest = (removal: Removal): string => digestOf(consequencesOf(removal))

/** Throws Fault input/declined unless `shown` is the `removalDigest` of the same consequences. */
export function requireShownRemoval(shown: string, removal: Removal): void {
  requireShown(
    shown,
    consequencesOf(removal),
    `What ends with ${removal.member.name} has changed since it was shown.`,
    'Review it, and confirm again. `inxt network remove --yes` removes a member who keeps making changes.',
  )
}

export function needsConsent(
  plan: team.RemovalPlan & EndingServices,
  { keepsKeys }: team.RemovalChoices,
): boolean {
  const unread = [plan.unreadDomains, plan.unreadSites]
  const keys = keepsKeys ? [] : [plan.keys, plan.deployKeys, plan.dnsKeys]
  return [...keys, plan.services, plan.expiringZones, plan.linkedDevices, ...unread].some(
    list => list.length > 0,
  )
}

async function readRemoval(chain: OpenChain, wallet: Wallet, request: RemovalRequest): Promise<Removal> {
  const list = await requireAdministrator(chain, wallet.address)
  const member = await findLeaver(chain, list.members, request.member)
  if (member.account === list.sequencer) {
    throw new Fault('input/invalid', `${member.name} is the sequencer, and the sequencer cannot be removed`, {
      hint: 'Run `inxt network take-over` on another edge, and then this command again.',
    })
  }
  const others = list.members.filter(one => one !== member)
  const parties = {
    heir: request.heir === undefined ? undefined : findMember(others, request.heir),
    isLastAdministrator:
      member.role === 'administrator' && !others.some(({ role }) => role === 'administrator'),
  }
  const signer = wallet.address.toLowerCase()
  if (
    parties.isLastAdministrator &&
    member.account === ((await readTeam(chain.rpc, chain.addresses))?.people.memberOf(signer) ?? signer)
  )
    throw new Fault('input/invalid', `${member.name} is the last administrator`, {
      hint: 'Make another member an administrator first. Otherwise only root on a server could change the team.',
    })
  const plan = await team.planRemoval(chain, member, { sender: wallet.address })
  const ending = await endingServices(chain, plan, { keepsKeys: request.keepsKeys })
  const present = (await readTeam(chain.rpc, chain.addresses))!
  const known =
    member.role === 'edge'
      ? { exposure: await readExposure(chain, wallet, present, member) }
      : { knownSecrets: await readKnownSecrets(chain, wallet, present, plan) }
  return { isTeam: true, ...parties, ...plan, ...ending, ...known }
}
