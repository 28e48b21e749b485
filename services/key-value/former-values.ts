// Deletes the values of former owners. They stay for a month, because a name may return to its owner.
// It also deletes the earlier form of keys that have moved into a store with a leader.

import * as v from 'valibot'
import type { Host } from '../host.ts'
import { isFormerSpace } from './value-spaces.ts'
import type { ValueStore } from './value-store.ts'

const keptMs = 30 * 86_400_000
const intervalMs = 3_600_000
const pageKeys = 500

const stateFile = v.object({ version: v.literal(1), since: v.array(v.tuple([v.string(), v.number()])) })

export interface LeaderStores {
  spaces(): string[]
  moved(): string[]
  erase(space: string): void
}

export async function removeFormerValues(
  host: Host,
  store: ValueStore,
  stores?: LeaderStores,
): Promise<void> {
  const { tenures, date } = host
  const file = await host.openStateFile('former-values.json', {
    parse: json => (v.is(stateFile, json) ? json.since : undefined),
    text: () => JSON.stringify({ version: 1, since: [...since] }),
  })
  /** Records when each space of a former owner was first noticed. */
  let since: ReadonlyMap<string, number> = new Map(file.restored)
  host.every(intervalMs, 'deleting the values of former owners', async () => {
    for (const space of stores?.moved() ?? []) await expireAll(store, space, date())
    if (host.damage.has('tenures.json')) return
    const spaces = [...store.sites(), ...(stores?.spaces() ?? [])]
    const former = spaces.filter(space => isFormerSpace(tenures, space))
    if (former.length + since.size === 0) return
    since = new Map(former.map(space => [space, since.get(space) ?? date()]))
    file.write()
    for (const [space, at] of since) {
      if (!host.clockHistory.hasAge(at, keptMs)) continue
      await expireAll(store, space, date())
      stores?.erase(space)
    }
  })
}

/** A store removes expired keys by itself. */
async function expireAll(store: ValueStore, space: string, expiresAt: number): Promise<void> {
  for (let after: string | undefined = ''; after !== undefined;) {
    const keys = await store.list(space, { prefix: '', after, countMax: pageKeys })
    await Promise.all(
      keys.map(({ key, version }) =>
        store.put(space, key, { value: undefined, metadata: undefined, expiresAt, version: version + 1 }),
      ),
    )
    after = keys.length < pageKeys ? undefined : keys.at(-1)!.key
  }
}
