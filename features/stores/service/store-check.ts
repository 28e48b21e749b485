// Tries the stores and secrets of a site for `inxt doctor`. Anybody may ask, so the answer has no data of the site.

import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { DamageFault } from '../../../base/io/damaged-files.ts'
import { withoutPaths } from '../../../base/text/without-paths.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { serve } from '../../../edge/serve-route.ts'
import type { Host } from '../../../services/host.ts'
import { sqlRequest } from '../../../services/key-value/api/database-requests.ts'
import { storeCheckApi } from '../../../services/key-value/api/store-check.ts'
import { describeSpace, isDatabaseSpace, spaceOf } from '../../../services/key-value/value-spaces.ts'
import { namesKey } from '../api/values.ts'
import type { InternalKeys } from './internal-stores.ts'
import { headPrefix } from './sql/page-records.ts'
import { listed } from './sql/site-databases.ts'

export interface CheckedStores {
  /** Whether this edge is one of those that may store the space. */
  readonly isAdmitted: (space: string) => boolean
  /** Undefined if too few edges answer to tell. */
  readonly exists: (space: string) => Promise<boolean | undefined>
  readonly keysOf: (space: string) => InternalKeys
  /** Names the edges whose disks keep the store from accepting writes. */
  readonly blockingDisks: (space: string) => Promise<string | undefined>
}

const query = Buffer.from(JSON.stringify({ sql: 'SELECT 1' }))

export function storeCheckRoute(
  { tenures }: Pick<Host, 'tenures'>,
  stores: CheckedStores,
  lacksSecret: (label: string) => Promise<boolean>,
): Routes {
  return serve(storeCheckApi.check, async ({ params: { name } }) => {
    // A text with a space could pass for a space of a real site, and edges remember every space that is looked for.
    const tenure = tenures.ownerOf(name) === undefined ? undefined : tenures.keyOf(name)
    if (tenure === undefined || !stores.isAdmitted(tenure))
      throw new Fault('net/unreachable', 'this edge does not serve the site')
    const spaces = [tenure, spaceOf(tenure, 'databases'), spaceOf(tenure, 'objects')]
    const [ofStores, isLacking] = await Promise.all([
      tryStores(spaces, stores),
      lacksSecret(name).catch(withoutFault),
    ])
    // The owner may entrust the secrets to other edges, which the caller then asks.
    if (isLacking === undefined && ofStores.isComplete && ofStores.failures.length === 0)
      throw new Fault('net/unreachable', 'this edge cannot read the secrets of the site')
    return { ...ofStores, lacksSecret: isLacking }
  })
}

async function tryStores(spaces: readonly string[], stores: CheckedStores) {
  // Reading a store would create it.
  const existing = await Promise.all(spaces.map(stores.exists))
  const tries = spaces.filter((_, i) => existing[i]).map(space => failureOf(space, stores))
  const failures = (await Promise.all(tries)).filter(one => one !== undefined)
  return { failures, isComplete: !existing.includes(undefined) }
}

async function failureOf(space: string, stores: CheckedStores) {
  const [subject, keys] = [describeSpace(space), stores.keysOf(space)]
  try {
    await (isDatabaseSpace(space) ? queryFirstDatabase(keys) : keys.get(namesKey))
    const edges = await stores.blockingDisks(space)
    if (edges === undefined) return undefined
    const what = `${subject} cannot be changed: the disk is full or cannot be written at ${edges}`
    return { what, hint: 'It resumes when that disk has free space and accepts writes.' }
  } catch (error) {
    if (!isFault(error)) throw error
    // A damaged file no longer tells which stores it had, so all get the same text.
    if (error instanceof DamageFault)
      return {
        what: withoutPaths(error.message.replace(subject, 'stored data')),
        hint: withoutPaths(error.hint),
      }
    const what = error.message.startsWith(subject)
      ? error.message
      : `${subject} cannot be used: ${error.message}`
    return { what: withoutPaths(what), hint: withoutPaths(error.hint) }
  }
}

/** All databases of a site have one leader and one kind of sandbox. */
async function queryFirstDatabase(keys: InternalKeys): Promise<void> {
  const [first] = listed((await keys.entries({ prefix: headPrefix, after: '', countMax: 1 })).entries)
  const { error } = first === undefined ? {} : await keys.sql(sqlRequest(first.name, 'query', query))
  if (error !== undefined) throw new Fault('edge/failed', error)
}
