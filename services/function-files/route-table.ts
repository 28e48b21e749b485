// Routes the requests of a version to its functions. It needs none of their code, so each thread has a copy.

import type { FunctionTable } from '../../edge/dependencies.ts'
import { FunctionRoutes, optionsFile, workerName } from '../../edge/sites/function-routes.ts'
import { parseRoutes, routesFile } from '../../edge/sites/routes-file.ts'

interface ValidRouting {
  /** Paths of the modules. */
  readonly paths: readonly string[]
  /** Text of `_routes.json`. */
  readonly rules: string | undefined
  readonly pages: boolean
  readonly answersRest: boolean
  readonly isPrivate: boolean
  readonly isPlaced?: boolean
}

export type Routing = ValidRouting | { readonly problem: string }

/** Fault config/invalid. */
export function routesOf({ paths, rules, pages, answersRest }: ValidRouting): FunctionRoutes {
  return new FunctionRoutes(paths, {
    pages,
    answersRest,
    invokes: rules === undefined ? undefined : parseRoutes(rules),
  })
}

export class RouteTable implements FunctionTable {
  /** The author's error that keeps all functions from running. */
  readonly problem: string | undefined
  /** Whether the functions run at the site's home edge. */
  readonly isPlaced: boolean = false
  readonly #routes: FunctionRoutes | undefined
  readonly #isPrivate: boolean = false

  constructor(routing: Routing) {
    if ('problem' in routing) this.problem = routing.problem
    else {
      this.#routes = routesOf(routing)
      this.#isPrivate = routing.isPrivate
      this.isPlaced = routing.isPlaced === true
    }
  }

  match(segments: readonly string[], hasFinalSlash?: boolean): ReturnType<FunctionTable['match']> {
    if (this.#routes === undefined)
      return ['functions', workerName, optionsFile, routesFile].includes(segments[0]!) ? 'source' : undefined
    const match = this.#routes.match(segments, hasFinalSlash)
    if (typeof match !== 'object') return match
    const guardsFiles = match.middleware.length > 0 && !this.#isPrivate
    return { route: JSON.stringify(match), ...(guardsFiles && { guardsFiles }) }
  }

  get answersRest(): boolean {
    return this.#routes?.answersRest ?? true
  }
}
