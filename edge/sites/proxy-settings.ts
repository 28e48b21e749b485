// A site's `_proxy.json` in the form that requests use. It is prepared once for each version.

import { type Check, parseCheck } from '../../base/health-checks/check-definition.ts'
import { RulePaths, readingsOf, type Segments } from '../rules/rule-paths.ts'
import { createMatcher, type Matcher, type Pattern, parsePattern } from './path-pattern.ts'
import type { AccessRule, CacheRule, OriginEntry, ProxyFile } from './proxy-file.ts'

export interface OriginSettings extends OriginEntry {
  /** Equal settings of the same origin have the same text, in every version. */
  readonly id: string
  /** The origin may name itself by these URLs too. */
  readonly otherNames: readonly string[]
  /** The owner's health check, from `check` or `healthPath`. */
  readonly health: (Check & { readonly intervalS: number; readonly timeoutS: number }) | undefined
}

interface NumberedAccessRule extends AccessRule {
  /** Rules count from 1. */
  readonly number: number
}

export class ProxySettings {
  readonly file: ProxyFile
  /** Says why the site is closed. */
  readonly error: string | undefined
  readonly origins: ReadonlyMap<string, OriginSettings>
  readonly #cacheRules: readonly CacheRule[]
  readonly #cachePaths: Matcher
  #access: readonly { rule: NumberedAccessRule; paths: RulePaths }[] | undefined

  constructor(file: ProxyFile, error?: string) {
    this.file = file
    this.error = error
    this.origins = new Map(Object.entries(file.origins).map(([url, entry]) => [url, settingsOf(url, entry)]))
    this.#cacheRules = file.cache.flatMap(rule => rule.path.map(() => rule))
    this.#cachePaths = matcherOf(file.cache.flatMap(rule => rule.path).map(patternOf))
  }

  static closed(error: string): ProxySettings {
    return new ProxySettings({ origins: {}, cache: [], access: [] }, error)
  }

  /** The first matching rule applies. */
  cacheRuleFor(segments: Segments): CacheRule | undefined {
    if (this.#cacheRules.length === 0) return undefined
    const first = this.#cachePaths({ segments }).next()
    return first.done ? undefined : this.#cacheRules[first.value.index]
  }

  /** Returns the rules that would protect a path, for the checks of a publisher. */
  accessRulesFor(segments: Segments): readonly NumberedAccessRule[] {
    this.#access ??= this.file.access.map((rule, i) => ({
      rule: { ...rule, number: i + 1 },
      paths: new RulePaths(rule.path, rule.except, true),
    }))
    const readings = readingsOf(segments)
    return this.#access.filter(({ paths }) => paths.coversAny(readings)).map(({ rule }) => rule)
  }
}

function settingsOf(url: string, entry: OriginEntry): OriginSettings {
  const { host, fallbacks } = entry
  const named = host === 'visitor' || host === 'origin' ? [] : [`${new URL(url).protocol}//${host}`]
  const otherNames = [...fallbacks, ...named].filter(name => URL.canParse(name))
  return { ...entry, id: JSON.stringify([url, entry]), otherNames, health: healthOf(entry) }
}

function healthOf({ check, healthPath, healthInterval }: OriginEntry): OriginSettings['health'] {
  const defaults = { intervalS: healthInterval, timeoutS: 5 }
  if (healthPath !== undefined) return { ...defaults, protocol: 'http', path: healthPath }
  return check === undefined || check === 'none' ? undefined : { ...defaults, ...parseCheck(check) }
}

const matcherOf = (patterns: readonly Pattern[]): Matcher =>
  createMatcher(patterns.map(pattern => ({ pattern })))

/** Parses a path that has already been validated. */
export const patternOf = (path: string): Pattern => parsePattern(path) as Pattern
