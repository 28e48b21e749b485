// Tells which published files the rules keep from the public. On an open network, these files are encrypted.

import { effectTraits, type PackedRule, packAccessRule, packSiteRule } from '../rules/packed-rules.ts'
import { hasMethod, RuleMatcher } from '../rules/rule-matcher.ts'
import { namesOfFile } from '../rules/rule-paths.ts'
import { hasHost, type SiteRule } from '../rules/site-rule.ts'
import type { AccessRule } from './proxy-file.ts'

export interface ProtectedPaths {
  readonly paths: readonly string[]
  readonly except?: readonly string[] | undefined
}

export function protectedPathsOf(rules: readonly PackedRule[]): ProtectedPaths[] {
  return rules
    .filter(hidesFiles)
    .map(({ when, unless }) => ({ paths: when.paths ?? ['/*'], except: unless.paths }))
}

export function protectedPathsOfRules(rules: readonly SiteRule[]): ProtectedPaths[] {
  return protectedPathsOf(rules.map(rule => packSiteRule('', rule)))
}

/** Takes the access rules of a `_proxy.json`. */
export function protectedPathsIn(access: readonly AccessRule[]): ProtectedPaths[] {
  return protectedPathsOf(access.flatMap(rule => [...packAccessRule('', rule)]))
}

export function appliesAtHost({ when, unless }: SiteRule, host: string): boolean {
  return hasHost(when?.hosts ?? [host], host) && !hasHost(unless?.hosts ?? [], host)
}

/** A rule against some visitors or methods hides nothing, and neither does one that only closes a host. */
function hidesFiles(rule: PackedRule): boolean {
  const { effect, when, unless } = rule
  const isForReading = hasMethod(when.methods ?? ['GET'], 'GET') && !hasMethod(unless.methods ?? [], 'GET')
  if (!isForReading || !new RuleMatcher(rule, 0).isForEverybody) return false
  if (effect.action !== 'block') return effectTraits[effect.action].needsLogin
  return [when, unless].some(lists => Object.entries(lists).some(([name, list]) => list && name !== 'hosts'))
}

export function protectedFilesOf(all: readonly ProtectedPaths[]) {
  const effect = { action: 'block' } as const
  const rules = all.map(
    ({ paths, except }) =>
      new RuleMatcher({ id: '', effect, when: { paths }, unless: { paths: except } }, 0).paths!,
  )
  return {
    has: (path: string): boolean => rules.some(rule => rule.coversFile(namesOfFile(path.split('/')))),
    /** Whether a folder may contain such files. */
    mayBeIn: (path: string): boolean => rules.some(rule => rule.coversWithin(namesOfFile(path.split('/')))),
  }
}
