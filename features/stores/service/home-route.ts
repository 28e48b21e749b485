// The route by which the owner of a site sees its home edge, or names another.

import { Fault } from '../../../base/fault.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { serve } from '../../../edge/serve-route.ts'
import type { Host } from '../../../services/host.ts'
import { valuesApi } from '../api/values.ts'
import type { SiteStores } from './leader/site-stores.ts'

export type Homes = Pick<SiteStores, 'findHome' | 'nameHome'>

export function homeRoute({ publishers, tenures, sites }: Host, homes: Homes): Routes {
  return serve(valuesApi.home, publishers, async ({ params: { name }, body: { edge } }) => {
    const tenure = tenures.keyOf(name)
    // An address may still be registered for a former edge, so the live ones come first.
    const edges = [...sites.edgesOf(name), ...sites.registeredEdgesOf(name)]
    const addressOf = (peer: string): string => edges.find(one => one.peer === peer)?.address ?? peer
    if (edge !== undefined) {
      const named = edges.find(({ address }) => address === edge)
      if (named === undefined)
        throw new Fault('input/invalid', `no edge of ${name} has the address ${edge}`, {
          hint: `Name one of its edges: ${[...new Set(edges.map(({ address }) => address))].slice(0, 20).join(', ')}.`,
        })
      await homes.nameHome(tenure, named.peer)
    }
    const { home, leaders } = await homes.findHome(tenure)
    return { home: home && addressOf(home), leaders: leaders.map(addressOf) }
  })
}
