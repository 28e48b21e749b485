// What an edge may request of a site to find out whether the failures of visitors are its own fault: the start page,
// the paths that the owner has named, and each origin. All of it comes from the owner's files.

import { withoutFault } from '../../base/fault.ts'
import { parseTarget } from '../../edge/semantics/request-target.ts'
import { firstOutcome, type Redirect } from '../../edge/sites/redirects.ts'
import type { SiteRules } from '../../edge/sites/rule-files.ts'
import type { PathCheck } from '../../overlay/health/failing-paths.ts'

export interface SiteCheck {
  readonly check: PathCheck
  /** Undefined for a page. */
  readonly origin?: string
  /** Whether the owner has switched the checks of the origin off, so that only real answers count. */
  readonly isPassive?: boolean
}

export class SiteChecks {
  /** The start page is the first. */
  readonly pages: readonly SiteCheck[]
  readonly origins: readonly SiteCheck[]
  readonly #rules: SiteRules

  constructor(label: string, host: string, rules: SiteRules, namedPaths: readonly string[]) {
    const { redirects, proxy } = rules
    const isPassive = (origin: string): boolean => proxy?.origins.get(origin)?.check === 'none'
    this.#rules = rules
    // Any page may lead to any origin, through a function.
    const paths = redirects.origins.some(isPassive) ? [] : [...new Set(['/', ...namedPaths])]
    this.pages = paths.map(target => ({ check: { label, host, kind: 'page', target } }))
    this.origins = redirects.origins.flatMap(origin => {
      const target = redirects.rules
        .filter(rule => rule.proxiedTo === origin)
        .map(targetOf)
        .find(one => this.#originOf(host, one) === origin)
      if (target === undefined) return []
      return { check: { label, host, kind: 'origin', target }, origin, isPassive: isPassive(origin) }
    })
  }

  /** Returns the permitted check that is meant. */
  find({ kind, target }: PathCheck): SiteCheck | undefined {
    return (kind === 'page' ? this.pages : this.origins).find(({ check }) => check.target === target)
  }

  #originOf(host: string, target: string): string | undefined {
    try {
      const address = { ...parseTarget('GET', target), host, scheme: 'https' } as const
      const outcome = firstOutcome(this.#rules.redirects, address)
      return outcome?.kind === 'origin' ? outcome.origin : undefined
    } catch (error) {
      return withoutFault(error)
    }
  }
}

/** Returns a URL that the rule matches, such as `/api/*`. It selects the origin, and is not sent there. */
function targetOf({ pattern: { before, star, after }, query }: Redirect): string {
  const around = (text: string, { prefix = '', suffix = '' }): string =>
    encodeURIComponent(prefix) + text + encodeURIComponent(suffix)
  const textOf = (part: (typeof before)[number]): string =>
    part.kind === 'literal' ? encodeURIComponent(part.text) : around(`:${part.text}`, part)
  const segments = [...before.map(textOf), ...(star ? [around('*', star)] : []), ...after.map(textOf)]
  const search = new URLSearchParams(query.map(({ key, value }) => [key, value] as [string, string]))
  return `/${segments.join('/')}${search.size > 0 ? `?${search}` : ''}`
}
