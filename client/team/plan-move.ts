// What it takes to move a name into a team of an open network.
//
// A transfer ends the claims of domains for the name. The wallet makes its own claims again, so that their name
// servers and records stay. It cannot do that for other claimants. A transfer also clears the counts of revocations,
// so that revoked passwords of a wallet that is in the team would be valid again.

import { Fault } from '../../base/fault.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { setTextCall, textRecordsAt } from '../../registry-contract/io/text-records.ts'
import { type Call, zeroAddress } from '../../registry-contract/io/wallet/contract-reader.ts'
import {
  claimCall,
  logsFrom,
  presentClaims,
} from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { decodeEvent } from '../../registry-contract/names/decode-events.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import { evictionKey, parseEvictionPolicy } from '../../registry-contract/names/eviction-policies.ts'
import { refusalOf } from '../../registry-contract/names/rights.ts'
import { generationKey } from '../../registry-contract/signed/access-rules.ts'
import { purgeGenerationKey } from '../../registry-contract/signed/purge-key.ts'
import { reportedClaims } from '../edges/account-lists.ts'
import { readGeneration } from '../keys/key-generation.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import type { OpenTeam } from './open-teams.ts'

export interface MovePlan {
  /** Whether an earlier run transferred the name. */
  readonly isMoved: boolean
  /** Domains that the wallet claims again. */
  readonly domains: readonly string[]
  /** Calls to send after the transfer. `repair` says what to do if one is not sent. */
  readonly after: readonly { readonly what: string; readonly call: Call; readonly repair: string }[]
  /** Other accounts' claims that the move invalidates. */
  readonly ended: readonly ClaimEntry[]
  readonly hasDelegates: boolean
}

/** Anybody can claim a domain for a site, so only some claims of others are checked. */
const otherClaimsMax = 100

async function claimsFor(chain: OpenChain, node: string, account: string): Promise<ClaimEntry[]> {
  const { rpc, reader, addresses } = chain
  let others = 0
  const isChecked = ({ owner }: { owner: string }): boolean => owner === account || others++ < otherClaimsMax
  const logs = async () => logsFrom(rpc, addresses, 'DomainClaims', [null, null, null, node])
  const reported =
    (await reportedClaims(chain)) ??
    (await logs()).flatMap(log => {
      const event = decodeEvent('DomainClaims', log)
      return event?.event === 'DomainClaimed' ? event : []
    })
  const distinct = new Map(
    reported.filter(({ site }) => site === node).map(one => [one.name + one.owner, one]),
  )
  const claims = await presentClaims(reader, addresses, [...distinct.values()].filter(isChecked))
  return claims.filter(({ site }) => site === node)
}

/** Faults: name/taken, access/denied, and those of the chain. */
export async function planMove(
  chain: OpenChain,
  account: string,
  label: string,
  team: OpenTeam,
): Promise<MovePlan> {
  const { node, owner, delegate, zoneDelegate } = await readName(chain.reader, chain.addresses, label)
  if (owner === team.address) return { isMoved: true, domains: [], after: [], ended: [], hasDelegates: false }
  if (owner !== account)
    throw new Fault('name/taken', `${label} does not belong to the wallet ${account}`, {
      meaning: 'Only the owner of a name can move it.',
      hint: 'Use the wallet of the owner. Between teams, use `inxt name hand-over` and `inxt name transfer`.',
    })
  const refusal = refusalOf(team.rights, account, 'manage', { owner: team.address, label }, Date.now())
  if (refusal !== undefined)
    throw new Fault('access/denied', refusal, {
      meaning: `You would lose ${label}. Nothing was changed.`,
      hint: 'An administrator of the team gives you the right with `inxt team add` or `inxt team role`.',
    })
  const claims = await claimsFor(chain, node, account)
  const own = claims.filter(claim => claim.owner === account)
  const after = own.map(claim => ({
    what: `claim ${claim.name} again`,
    call: claimCall(chain.addresses, claim),
    repair: `${claim.name} is not served. Run: inxt domain claim ${claim.name} ${label} --owner wallet`,
  }))
  for (const [kind, key] of Object.entries({ redis: generationKey, purge: purgeGenerationKey })) {
    const count = await readGeneration(chain, label, key)
    if (count > 0)
      after.push({
        what: `keep the revoked keys of ${kind} revoked`,
        call: setTextCall(chain.addresses, label, key, `${count}`),
        repair: `Revoked keys are valid again. Run this ${count} times: inxt key revoke ${kind}:${label}`,
      })
  }
  const policy = parseEvictionPolicy(await textRecordsAt(chain.rpc, chain.addresses).read(label, evictionKey))
  if (policy !== undefined)
    after.push({
      what: 'keep the eviction policy',
      call: setTextCall(chain.addresses, label, evictionKey, policy),
      repair: `The store evicts nothing. Run: inxt redis ${label} --eviction ${policy}`,
    })
  return {
    isMoved: false,
    domains: own.map(({ name }) => name),
    after,
    ended: claims.filter(claim => claim.owner !== account),
    hasDelegates: delegate !== zeroAddress || zoneDelegate !== zeroAddress,
  }
}
