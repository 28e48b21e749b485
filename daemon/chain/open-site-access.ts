// Connects the checks of access to the edge's chain, and saves what they know.

import { join } from 'node:path'
import * as v from 'valibot'
import { isFault, withoutFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { startInterval } from '../../base/io/interval.ts'
import { poll } from '../../base/io/poll.ts'
import { openStateFile } from '../../base/io/state-file.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import { ContractOwners } from '../../registry-contract/signed/contract-owners.ts'
import { agreedViews } from '../../services/access/agreed-calls.ts'
import { CurrentRights, isAbsent } from '../../services/access/current-rights.ts'
import { KeyUses } from '../../services/access/key-uses.ts'
import { rulesFile, SiteAccess } from '../../services/access/site-access.ts'
import type { ChainPart } from '../../services/chain/chain-part.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import type { Network } from '../../services/live-network.ts'

/** A request to the endpoint of an open network costs money. */
const refreshMs = { builtIn: 1000, open: 5000 }
const saveUsesMs = 60_000

const pollMs = 10

/** Reads the rules from the majority of the edge's endpoints. */
export async function openSiteAccess(
  { log, stack, folder }: EdgeContext,
  chain: ChainPart,
  network: Pick<Network, 'name'>,
): Promise<SiteAccess> {
  const { endpoints, records, addresses, follower, builtIn } = chain
  const file = await openStateFile(
    join(folder, 'access-rules.json'),
    {
      parse: json => (v.is(rulesFile, json) ? [json] : undefined),
      text: () => JSON.stringify({ version: 1, rules: access.known(), uses: uses.save() }),
    },
    log,
  )
  const onBug = (err: unknown): void => {
    if (!isFault(err)) log.error({ err }, 'reading the access rules failed because of a bug')
  }
  const uses: KeyUses = new KeyUses(Date.now, file.restored[0]?.uses)
  const access: SiteAccess = new SiteAccess({
    network: networkIdOf(addresses),
    records,
    nameOf: network.name,
    team: chain.team,
    date: Date.now,
    isPrivate: builtIn !== undefined,
    height: () => follower.status().height,
    contractOwners: new ContractOwners(agreedViews(endpoints), realClock.now),
    current: new CurrentRights({
      compare: patienceMs => compareChain(chain, access, patienceMs),
      isOutrun: () => builtIn?.isOutrun() ?? chain.standing.isBehind,
      // A private network has one team, whatever the owner.
      isStrict: () => builtIn !== undefined && chain.team().rosterOf('') !== undefined,
      clock: realClock,
      date: Date.now,
      onBug,
    }),
    uses,
    restored: file.restored[0]?.rules ?? [],
    onChange: file.write,
  })
  const saveUses = async (): Promise<void> => {
    if (uses.isChanged) file.write()
  }
  stack.defer(() => (uses.isChanged ? file.close() : undefined))
  stack.defer(startInterval(saveUsesMs, saveUses, onBug))
  stack.defer(startInterval(builtIn ? refreshMs.builtIn : refreshMs.open, () => access.refresh(), onBug))
  return access
}

/** Resolves when the registry and the rules have what the other edges, or the endpoints of an open network, know. */
async function compareChain(
  { builtIn, follower, standing }: ChainPart,
  access: SiteAccess,
  patienceMs: number,
) {
  if (standing.isBehind) return { isBehind: true, unheard: [] }
  const { isBehind = false, unheard = [], height = -1 } = (await builtIn?.compare(patienceMs)) ?? {}
  const isRead = (): boolean => (builtIn ? follower.status().height >= height : !isAbsent(follower.status()))
  if (!isBehind) await poll({ withinMs: patienceMs, pauseMs: pollMs }, isRead)
  if (access.height < height) await access.refresh().catch(withoutFault)
  return { isBehind: isBehind || !isRead(), unheard }
}
