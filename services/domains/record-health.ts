// Makes the records with a health check targets of services/health/, and leaves failing servers out of answers.

import { readCheck } from '../../base/health-checks/check-definition.ts'
import type { BuiltZone } from '../../resolver/changes/build-served-zone.ts'
import { basicCheckPattern } from '../../resolver/changes/change.ts'
import type { CheckedServer, Server } from '../../resolver/changes/surroundings.ts'
import type { HealthChecks } from '../health/health-checks.ts'
import { checkOfServer, type ServerAccess, sharingProbes } from '../health/server-target.ts'
import { healthiest, type Target } from '../health/target.ts'

export interface CheckedDomain extends Pick<BuiltZone, 'checked'> {
  readonly domain: string
  readonly site: string | undefined
}

const keyOf = ({ host, address, entry }: Server): string => `record ${host} ${address} ${entry.check}`

export class RecordHealth {
  readonly #checks: HealthChecks
  readonly #access: ServerAccess
  #domains: readonly CheckedDomain[] = []
  #targets: readonly Target[] = []

  constructor(checks: HealthChecks, access: ServerAccess) {
    this.#checks = checks
    this.#access = { ...access, probe: sharingProbes(access.probe) }
    checks.add(() => this.#targets)
  }

  /** Call it once a second. */
  round(all: readonly CheckedDomain[]): void {
    const domains = all.filter(({ checked }) => checked.length > 0)
    const isKnown = ({ checked, site }: CheckedDomain, i: number): boolean =>
      checked === this.#domains[i]?.checked && site === this.#domains[i].site
    if (domains.length === this.#domains.length && domains.every(isKnown)) return
    this.#domains = domains
    this.#targets = domains.flatMap(one => one.checked.flatMap(server => this.#targetOf(one, server)))
  }

  readonly healthy = <T extends Server>(servers: readonly T[]): readonly T[] =>
    healthiest(servers, server => (server.entry.check ? this.#checks.standingOf(keyOf(server)) : 'good'))

  #targetOf({ domain, site }: CheckedDomain, server: CheckedServer): Target[] {
    const { address, entry, host = domain, hasUncheckedSpare } = server
    const text = entry.check!
    const check = readCheck(text)
    if (check?.port === undefined) return []
    // Any name below a wildcard reaches the same virtual host.
    const asked = { addresses: [address], port: check.port, host: host.replace(/^\*/, 'inxt-health-check') }
    const target: Target = {
      key: keyOf(server),
      about: { kind: 'record', site, domain, name: host, target: address, check: text },
      group: `record ${host} ${address.includes(':')}`,
      hasUncheckedSpare,
      observerKey: basicCheckPattern.test(text) ? `${address} ${text}` : undefined,
      ...checkOfServer(asked, check, this.#access),
    }
    return [target]
  }
}
