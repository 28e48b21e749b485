// Connects the search for missed events to the chain, and saves its verdict, so that a restart does not clear it.

import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import * as v from 'valibot'
import { withoutFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { realRandom } from '../../base/io/secure-random.ts'
import { openStateFile } from '../../base/io/state-file.ts'
import { sample } from '../../base/random.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import type { RegistryParts } from '../../registry-contract/io/compare-with-contracts.ts'
import { isLabel } from '../../registry-contract/names/label.ts'
import { agreedRpc } from '../access/agreed-calls.ts'
import type { ChainPart } from '../chain/chain-part.ts'
import type { StorageContext } from '../edge-context.ts'
import { differences } from './fetch-names.ts'
import type { NameDigests } from './io/name-digests.ts'
import { MissedEvents, type MissedEventsOptions } from './missed-events.ts'

/** Names that one comparison requests from the endpoints. */
const labelsMax = 4

const content = v.object({
  version: v.literal(1),
  network: v.string(),
  wrong: v.optional(
    v.object({
      labels: v.pipe(v.array(v.pipe(v.string(), v.check(isLabel))), v.maxLength(labelsMax)),
      hasEntries: v.boolean(),
    }),
  ),
})

export async function openMissedEvents(
  { folder, log, stack, damage }: Pick<StorageContext, 'folder' | 'log' | 'stack' | 'damage'>,
  { follower, addresses, endpoints }: ChainPart,
  names: NameDigests,
  { digests, onChange }: Pick<MissedEventsOptions, 'digests' | 'onChange'>,
): Promise<MissedEvents> {
  const network = networkIdOf(addresses)
  const { registry } = follower
  const rpc = agreedRpc(endpoints, 'the state of the contracts')
  let wrong: RegistryParts | undefined
  const codec = {
    parse: (json: unknown) => (v.is(content, json) ? [json] : undefined),
    text: () => JSON.stringify({ version: 1, network, wrong }),
    damage,
  }
  const file = await openStateFile(join(folder, 'missed-events.json'), codec, log)
  stack.defer(() => file.close())
  wrong = file.restored.find(saved => saved.network === network)?.wrong
  const missed: MissedEvents = new MissedEvents({
    unchanged: () => ({ from: registry.changedAtBlock(), to: follower.status().height }),
    digests,
    async differingNames(attester) {
      const found = (await differences(names, attester).catch(withoutFault)) ?? []
      return sample(realRandom, found, labelsMax).map(({ label }) => label)
    },
    async wrongParts(parts) {
      // Most edges never need ethers.
      const { wrongParts } = await import('../../registry-contract/io/compare-with-contracts.ts')
      return wrongParts(rpc, addresses, registry, parts)
    },
    follower,
    deployedAtBlock: addresses.deployedAtBlock,
    restored: wrong,
    onChange() {
      if (!isDeepStrictEqual(wrong, missed.wrong())) {
        wrong = missed.wrong()
        file.write()
      }
      onChange()
    },
    now: realClock.now,
  })
  return missed
}
