// Keeps a service registered, and checks it from this machine.

import { spawn } from 'node:child_process'
import { withoutFault } from '../../../base/fault.ts'
import { isHttp, parseCheck } from '../../../base/health-checks/check-definition.ts'
import { CheckResults, type Thresholds } from '../../../base/health-checks/check-results.ts'
import { delay } from '../../../base/io/clock.ts'
import type { SignedRecord } from '../../../overlay/records/record.ts'
import { type ProbedServer, probeServer } from '../../../services/health/io/probe-server.ts'
import { hasHeartbeat } from '../service/instance-targets.ts'
import type { ServiceRequest } from './registered-services.ts'
import type { Offer, Registrar, ServiceKind } from './registrar.ts'

export interface Keeping {
  readonly leaseMs: number
  readonly record: SignedRecord
  /** Returns whether the service works. */
  readonly check:
    | ((() => Promise<boolean>) & Thresholds & { readonly intervalS?: number | undefined })
    | undefined
  /** Called when the health check removes the service from answers, and when the service recovers. */
  readonly onFailing: (isFailing: boolean) => void
  /** Called with each state that an edge reports. */
  readonly onState?: (state: Offer['state']) => void
}

export const scriptPrefix = 'script:'
const intervalMs = 2000
/** Pages of development servers take seconds. */
const timeoutMs = 10_000

/** `check` is the value of --check. */
export function localCheck(check: string, server: ProbedServer): Keeping['check'] {
  if (check === 'none') return undefined
  if (!check.startsWith(scriptPrefix)) {
    const parsed = parseCheck(check)
    const { failures, successes, intervalS } = parsed
    const patient = isHttp(parsed) ? { timeoutS: timeoutMs / 1000, ...parsed } : parsed
    const passes = async () => (await probeServer(server, patient)).state !== 'failing'
    return Object.assign(passes, { failures, successes, intervalS })
  }
  return () => {
    const child = spawn(check.slice(scriptPrefix.length), {
      shell: true,
      stdio: 'ignore',
      timeout: timeoutMs,
    })
    return new Promise(resolve =>
      child.once('error', () => resolve(false)).once('exit', code => resolve(code === 0)),
    )
  }
}

/** A tunnel has two registrations, and reports each change once. */
export function warnOfHealth({
  name,
  onWarning,
}: Pick<ServiceRequest, 'name' | 'onWarning'>): Keeping['onFailing'] {
  let wasFailing: boolean | undefined
  return isFailing => {
    if (isFailing === wasFailing) return
    wasFailing = isFailing
    onWarning?.(
      `${name} ${isFailing ? 'fails its health check, and gets no clients here' : 'passes its health check now'}`,
    )
  }
}

/** Renews the lease and reports the health of the service until `ended`. Then it withdraws the service. */
export async function keepRegistered(
  registrar: Registrar,
  kind: ServiceKind,
  offer: Offer,
  { leaseMs, check, record, onFailing, onState }: Keeping,
  ended: AbortSignal,
): Promise<void> {
  const results = new CheckResults(check)
  // The lease is renewed between checks.
  const pauseMs = Math.min(
    check?.intervalS ? 1000 * check.intervalS : intervalMs,
    Math.max(intervalMs, leaseMs / 4),
  )
  // A change of maintenance can override a renewal without extending a long lease. Renewing after a third of it
  // leaves time for another renewal.
  const renewalMs = leaseMs / (hasHeartbeat(record) ? 2 : 3)
  let { state } = offer
  let hasWorked = state !== 'critical'
  let renewedAt = performance.now()
  for (;;) {
    const roundAt = performance.now()
    await delay(check === undefined ? Math.min(leaseMs / 10, 60_000) : pauseMs, ended)
    if (ended.aborted) break
    const hasPassed = (await check?.()) ?? true
    results.add(hasPassed)
    hasWorked ||= hasPassed
    const health = hasWorked && !results.isFailing ? 'passing' : 'critical'
    const isDue = performance.now() - renewedAt >= renewalMs
    if (!isDue && health === 'passing' && state !== 'critical') continue
    // Another command may begin or end a maintenance. If it does so after this read, its sequence is higher.
    const [sequence, readAt] = [Date.now(), performance.now()]
    const stored = await registrar.stateOf(record.key)
    // Without an answer, a renewal could undo such a change, so it waits while the lease allows.
    const roundMs = performance.now() - roundAt
    const canWait = health === 'passing' && performance.now() + roundMs - renewedAt < leaseMs * 0.85
    if (stored === 'unanswered' && canWait) continue
    const known = stored === 'unanswered' ? state : (stored ?? state)
    onState?.(known)
    state = known === 'maintenance' ? known : health
    if (!isDue && state === known) continue
    const renewed = await registrar.register(kind, { ...offer, state }, leaseMs, sequence).catch(withoutFault)
    if (renewed === undefined) state = known
    else [record, renewedAt] = [renewed, readAt]
    if (state !== known) onFailing(state === 'critical')
  }
  await registrar.withdraw(record)
}
