// Loads the code of a feature when it is first used, so that an edge without such sites spends no memory on it.

import type { RouteDefinition } from '../base/api/route.ts'
import { assert, Fault } from '../base/fault.ts'
import type { Routes } from '../edge/dependencies.ts'
import type { BaseHost } from './host.ts'

/** What opens a feature, besides a call of `open` or `wake`. */
export interface Uses {
  readonly routes: readonly RouteDefinition[]
  /** Names of its services on the channel between edges. */
  readonly services?: readonly string[]
  /** Whether it has work without a request, such as stored data to repair. Asked at the start, and at intervals. */
  readonly hasWork: () => boolean
}

export interface LazyFeature<Part> {
  /** Undefined until it is open. */
  readonly part: Part | undefined
  /** For callers that have awaited `open`. */
  require(): Part
  /** Fault net/unreachable if the edge has stopped. */
  open(): Promise<Part>
  /** Opens it in the background. */
  wake(): void
  /** Returns routes that open the feature, and then pass the request to its own. */
  routes(routesOf: (part: Part) => Routes): Routes
}

const checkMs = 5000

/**
 * If the feature has work already, it opens now, and its Faults end the start of the edge. A later opening is not
 * repeated, so it must not depend on a file or on another edge.
 */
export async function openAtFirstUse<Host extends BaseHost, Part>(
  host: Host,
  uses: Uses,
  load: () => Promise<(host: Host) => Promise<Part>>,
): Promise<LazyFeature<Part>> {
  let opening: Promise<Part> | undefined
  let part: Part | undefined
  // Whenever the feature opens, it closes after the listeners, whose last requests need it.
  const stack = host.stack.use(new AsyncDisposableStack())
  host.stack.defer(async () => void (await opening?.catch(() => {})))
  const every: BaseHost['every'] = (...timer) => (host.stack.disposed ? undefined : host.every(...timer))
  const open = (): Promise<Part> =>
    (opening ??= load().then(
      async openFeature => {
        if (stack.disposed) throw new Fault('net/unreachable', 'this edge is shutting down')
        return (part = await openFeature({ ...host, stack, every }))
      },
      error => {
        // Nothing has run yet, so the next use may try again.
        opening = undefined
        throw error
      },
    ))
  const wake = (): void => {
    if (opening === undefined) open().catch(err => host.log.error({ err }, 'a feature could not be opened'))
  }
  for (const name of uses.services ?? []) host.peers.channel.prepare?.(name, open)
  if (uses.hasWork()) await open()
  else
    host.every(checkMs, 'looking for the work of a feature', async () => {
      if (opening === undefined && uses.hasWork()) wake()
    })
  return {
    get part() {
      return part
    },
    require() {
      assert(part !== undefined, 'the feature is open')
      return part
    },
    open,
    wake,
    routes: routesOf => {
      if (part === undefined) return deferRoutes(uses.routes, open, routesOf)
      const routes = routesOf(part)
      for (const { definition } of Object.values(routes))
        assert(uses.routes.includes(definition), `${definition.path} opens its feature`)
      return routes
    },
  }
}

function deferRoutes<Part>(
  definitions: Uses['routes'],
  open: () => Promise<Part>,
  routesOf: (part: Part) => Routes,
): Routes {
  let own: Routes | undefined
  const deferred: Record<string, Routes[string]> = {}
  for (const definition of definitions) {
    const key = `${definition.method} ${definition.path}`
    deferred[key] = {
      definition,
      async answer(request) {
        const part = await open()
        own ??= routesOf(part)
        const route = own[key]
        if (route === undefined) throw new Fault('net/unreachable', `this edge does not offer ${key}`)
        return route.answer(request)
      },
    }
  }
  return deferred
}
