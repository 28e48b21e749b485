// Makes applications targets of services/health/. Their machines run the checks of Compose, and are the observers.

import { type CheckResult, failing, healthy, notChecked } from '../../../base/health-checks/check-results.ts'
import type { HealthChecks } from '../../../services/health/health-checks.ts'
import { SiteTargets } from '../../../services/health/site-targets.ts'
import type { Target } from '../../../services/health/target.ts'
import type { Host } from '../../../services/host.ts'
import type { AppResponse } from '../api.ts'
import type { FindApplication } from './applications.ts'

const loadMs = 30_000

/** Returns undefined while the application starts. */
export function resultOfInstance({ state, why, services = [] }: AppResponse): CheckResult | undefined {
  if (state === 'stopped') return notChecked('its owner has stopped it')
  if (state === 'none') return notChecked('no machine has been chosen to run it')
  if (state === 'failing' || state === 'refused') return failing(why || 'it does not answer')
  const broken = services.find(({ health, problem }) => health === 'unhealthy' || problem)
  if (broken === undefined) return state === 'running' ? healthy : undefined
  const reason = why || `the service ${broken.name} ${broken.problem ?? 'is unhealthy'}`
  return { ...failing(reason), isServing: state === 'running' }
}

export function checkApplications(
  host: Host,
  checks: HealthChecks,
  find: FindApplication,
  answer: (name: string) => AppResponse,
): void {
  const load = async (name: string): Promise<Target[]> => {
    const found = await find(name, { signal: AbortSignal.timeout(loadMs) })
    if (found === undefined) return []
    const key = `application ${host.tenures.keyOf(name)}`
    const machines = new Set([...found.application.machines, ...(found.standbys ?? [])])
    const target: Target = {
      key,
      about: { kind: 'application', site: name, name, target: `app:${name}`, check: 'those of its services' },
      group: key,
      observers: () => host.peers.members().flatMap(({ peer }) => (machines.has(peer) ? peer : [])),
      unobserved: failing('none of its machines is online'),
      isReplicated: true,
      pace: { intervalS: 5, successes: 1 },
      probe: async () => resultOfInstance(answer(name)),
    }
    return [target]
  }
  // Standby machines join without a new version.
  const sites = new SiteTargets(host, { load, labels: () => SiteTargets.allSites(host), reloadMs: 30_000 })
  checks.add(() => sites.targets())
}
