// Finds the keys that ended with a member although the plan did not list them. The member can make keys until the
// removal is in a block, so no check before it is complete.

import { withoutFault } from '../../base/fault.ts'
import { teamEventsIn, teamMethod } from '../../registry-contract/io/read-team.ts'
import { Team } from '../../registry-contract/names/team.ts'
import { digestOf } from '../operations/shown-plan.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { type EndingKeys, keyTexts } from './removal-sentences.ts'
import { planRemoval, type RemovalPlan } from './remove-member.ts'

type Removal = Pick<RemovalPlan, 'member' | 'unreadDomains'> & EndingKeys

/** Warns of each key found after the removal. Throws no Fault, because the removal has already happened. */
export async function findLateKeys(
  chain: OpenChain,
  removal: Removal,
  onWarning: (text: string) => void,
): Promise<EndingKeys> {
  const { name } = removal.member
  const ended = await readEnded(chain, removal).catch(withoutFault)
  const unchecked = `Keys that ${name} created during the removal were revoked, but could not be listed`
  if (ended === undefined) {
    onWarning(`${unchecked}.`)
    return { keys: [], deployKeys: [], dnsKeys: [] }
  }
  const unread = beyond(ended.unreadDomains, removal.unreadDomains)
  if (unread.length > 0) onWarning(`${unchecked} for ${unread.join(', ')}.`)
  const late = {
    keys: beyond(ended.keys, removal.keys),
    deployKeys: beyond(ended.deployKeys, removal.deployKeys),
    dnsKeys: beyond(ended.dnsKeys, removal.dnsKeys),
  }
  const texts = keyTexts(late)
  if (texts.length > 0)
    onWarning(`These keys of ${name} are newer than the plan, and were revoked too: ${texts.join(', ')}.`)
  return late
}

function beyond<Item>(items: readonly Item[], shown: readonly Item[]): Item[] {
  const known = new Set(shown.map(digestOf))
  return items.filter(item => !known.has(digestOf(item)))
}

async function readEnded(chain: OpenChain, { member }: Removal): Promise<Removal | undefined> {
  const { events, ownDomains } = teamEventsIn(await chain.rpc.request(teamMethod, ['latest']))
  const end = events.findLastIndex(event => event.kind === 'removed' && event.account === member.account)
  return end < 0
    ? undefined
    : planRemoval(chain, member, { earlier: new Team(events.slice(0, end), ownDomains) })
}
