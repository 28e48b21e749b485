// Lists the newest changes of all zones, so that the history of a team need not read each of them.

import { Fault } from '../../base/fault.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { BaseHost } from '../host.ts'
import { domainApi, historyBytesMax } from './api/domains.ts'
import type { ChangeLogs } from './change-logs.ts'
import { describeChange } from './domain-history.ts'

export function historyRoute({ registry }: Pick<BaseHost, 'registry'>, logs: ChangeLogs): Routes {
  return serve(domainApi.history, ({ query: { limit } }) => {
    const all = registry.claims().flatMap(claim => {
      const claimant = { domain: claim.name, owner: claim.owner }
      logs.requireIntact(claimant)
      const log = logs.get(claimant)
      return log.changes.slice(-limit).map(change => ({ log, claim, change }))
    })
    const newest = all.sort((a, b) => b.change.at - a.change.at).slice(0, limit)
    if (newest.reduce((bytes, { change }) => bytes + change.signed.body.length, 0) > historyBytesMax)
      throw new Fault('bytes/too-large', 'the newest changes are too large for one response')
    return { changes: newest.map(({ log, claim, change }) => describeChange(log, claim, change)) }
  })
}
