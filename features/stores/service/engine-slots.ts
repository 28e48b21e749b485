// Counts the engine processes of one kind against `redis.processesMax`. Owners have shares only in an open network.

import { Fault } from '../../../base/fault.ts'
import { FairShare } from '../../../base/limits/fair-share.ts'
import type { QuotaHost } from '../../../services/key-value/storage-quota.ts'
import { labelOfSpace } from '../../../services/key-value/value-spaces.ts'

const name = 'redis.processesMax'

/** Returns a function that takes a slot and returns its release. Fault net/limited. */
export function createEngineSlots({
  settings,
  limits,
  sites,
  isPrivateNetwork,
}: QuotaHost): (space: string) => () => void {
  const max = settings[name]
  const shares = new FairShare(isPrivateNetwork ? Infinity : max)
  let used = 0
  limits.watch(() => [{ name, used, max }])
  return space => {
    const owner = sites.ownerOf(labelOfSpace(space)) ?? space
    if (used >= max || !shares.acquire(owner)) {
      limits.refused({ name })
      throw new Fault('net/limited', `this edge has reached ${name}`)
    }
    used++
    return () => {
      used--
      shares.release(owner)
    }
  }
}
