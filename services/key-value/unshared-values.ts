// Tells `inxt edge leave` and `inxt network remove` which sites would lose secrets, values or objects with this edge.

import { listedMax, peerApi } from '../../base/api/peers.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { Host } from '../host.ts'
import type { ReplicatedValues } from './replicated-values.ts'
import type { StoreLogs } from './store-log.ts'
import { isFormerSpace, isSecretSpace, labelOfSpace } from './value-spaces.ts'
import type { ValueStore } from './value-store.ts'

export function unsharedRoute(
  host: Host,
  { store, values }: { readonly store: ValueStore; readonly values: ReplicatedValues },
  logs: StoreLogs,
): Routes {
  const { peers, sites, tenures } = host
  const isOnlyMember = (space: string): boolean => `${logs.of(space).members?.list}` === peers.self
  return serve(peerApi.unsharedValues, () => {
    const secrets = store.sites().filter(space => isSecretSpace(space) && !values.isShared(space))
    const labels = [...secrets, ...logs.spaces().filter(isOnlyMember), ...host.content.objects.unshared()]
      .filter(space => !isFormerSpace(tenures, space))
      .map(labelOfSpace)
      .filter(label => sites.ownerOf(label) !== undefined)
    return { sites: [...new Set(labels)].slice(0, listedMax) }
  })
}
