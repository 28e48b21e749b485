// Exchanges the failures of records with edges of release 0.5.0 and earlier.

import * as v from 'valibot'
import { withoutFault } from '../../../base/fault.ts'
import { openJsonRequests } from '../../../overlay/io/json-requests.ts'
import { FailureReports, repeatReport, reportTtlMs } from '../../health/earlier-releases/failure-reports.ts'
import type { HealthChecks } from '../../health/health-checks.ts'
import type { BaseHost } from '../../host.ts'

export class EarlierRecordReports {
  /** Call it once a second. */
  readonly round: () => void
  readonly #reports = new FailureReports()

  constructor({ peers, log, clock }: BaseHost, checks: HealthChecks) {
    let sequence = 0
    const tell = openJsonRequests(peers.channel, log, {
      name: 'domain-health',
      request: v.object({ failing: v.array(v.string()) }),
      response: v.object({}),
      bytesMax: 1024 * 1024,
      timeoutMs: 3000,
      answer: ({ failing }, observer) => {
        const expiresAt = clock.now() + reportTtlMs
        this.#reports.apply({ observer, failing: new Set(failing), sequence: ++sequence, expiresAt })
        return {}
      },
    })
    const report = repeatReport(clock.now, failing => {
      for (const peer of checks.earlierPeers()) void tell(peer, { failing: [...failing] }).catch(withoutFault)
    })
    this.round = () => {
      this.#reports.expire(clock.now())
      if (checks.earlierPeers().size === 0) return
      // Those edges know one check for all names at an address.
      const byId = Map.groupBy(checks.ownResults('record'), ({ target }) => target.earlier?.id)
      report(new Set([...byId].flatMap(([id, same]) => (id && same.every(one => one.isFailing) ? id : []))))
    }
  }

  failsAt(observer: string, id: string): boolean {
    return this.#reports.has(observer, id)
  }
}
