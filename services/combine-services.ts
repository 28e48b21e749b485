// Combines what the services add to an edge. Each part and each route belongs to one service.

import { assert } from '../base/fault.ts'
import type { Routes } from '../edge/dependencies.ts'
import type { Service } from './host.ts'

/** The type makes the compiler demand a line for each new part. */
const parts: Record<Exclude<keyof Service, 'routes'>, true> = {
  siteSecrets: true,
  functions: true,
  smokeTest: true,
  application: true,
  proxy: true,
  requestLog: true,
  acceptClient: true,
  decryptRuleFile: true,
  stores: true,
  storeReplicas: true,
  tunnels: true,
  connectTunnel: true,
  dns: true,
}

/** The keys of `services` are their names. A second service with the same part or route fails an assertion. */
export function combineServices(services: Readonly<Record<string, Service>>): Service {
  return {
    ...combine(services, service =>
      Object.entries(service).filter(([key, part]) => key in parts && part !== undefined),
    ),
    routes: combine(services, service => Object.entries(service.routes ?? {})),
  }
}

/** The keys of `tables` name their owners. A route that two of them have fails an assertion. */
export function combineRoutes(tables: Readonly<Record<string, Routes | undefined>>): Routes {
  return combine(tables, routes => Object.entries(routes ?? {}))
}

function combine<Owner, T>(
  all: Readonly<Record<string, Owner>>,
  entriesOf: (owner: Owner) => [string, T][],
): Record<string, T> {
  const owners = new Map<string, string>()
  for (const [name, owner] of Object.entries(all))
    for (const [key] of entriesOf(owner)) {
      // Paths that differ only in the names of their parameters match the same requests.
      const place = key.replace(/<\w+>/g, '<>')
      assert(!owners.has(place), `${owners.get(place)} and ${name} both add ${key}`)
      owners.set(place, name)
    }
  return Object.fromEntries(Object.values(all).flatMap(entriesOf))
}
