// Tells edges of release 0.5.0 and earlier which services fail here. They learn that from a signed record.

import { hasEnded } from '../../../overlay/records/key-spaces.ts'
import type { SignedRecord } from '../../../overlay/records/record.ts'
import { repeatReport } from '../../health/earlier-releases/failure-reports.ts'
import type { HealthChecks } from '../../health/health-checks.ts'
import type { BaseHost } from '../../host.ts'
import { failureRecord } from '../accept-registrations.ts'

/** Returns a function to call once a second. */
export function reportToEarlierEdges(
  { peers, clock, date }: BaseHost,
  checks: HealthChecks,
  send: (record: SignedRecord) => void,
): () => void {
  let sequence = 0
  const report = repeatReport(clock.now, failing => {
    // A report counts only if its sequence is higher than the last one.
    sequence = hasEnded({ expiresAt: sequence + 1 }, date()) ? date() : sequence + 1
    send(failureRecord(failing, { peer: peers.self, sign: peers.sign }, sequence))
  })
  return () => {
    if (checks.earlierPeers().size === 0) return
    const failed = checks.ownResults('service').filter(({ isFailing }) => isFailing)
    report(new Set(failed.map(({ target }) => target.key)))
  }
}
