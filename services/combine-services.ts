// Combines what the services add to an edge. Each part and each route belongs to one service.

import { assert } from '../base/fault.ts'
import type { Service } from './host.ts'

/** The type makes the compiler demand a line for each new part. */
const parts: Record<Exclude<keyof Service, 'routes'>, true> = {
  functions: true,
  application: true,
  proxy: true,
  tunnels: true,
  dns: true,
}

/** The keys of `services` are their names. A second service with the same part or route fails an assertion. */
export function combineServices(services: Readonly<Record<string, Service>>): Service {
  const combine = <T>(entriesOf: (service: Service) => [string, T][]): Record<string, T> => {
    const owners = new Map<string, string>()
    for (const [name, service] of Object.entries(services))
      for (const [key] of entriesOf(service)) {
        assert(!owners.has(key), `the services ${owners.get(key)} and ${name} both add ${key}`)
        owners.set(key, name)
      }
    return Object.fromEntries(Object.values(services).flatMap(entriesOf))
  }
  return {
    ...combine(service =>
      Object.entries(service).filter(([key, part]) => key in parts && part !== undefined),
    ),
    routes: combine(service => Object.entries(service.routes ?? {})),
  }
}
