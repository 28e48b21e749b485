// Rules of later releases. A signature covers the hash of any JSON, so an edge verifies, stores and passes on a rule
// that it cannot apply (docs/design/operation.md).

import * as v from 'valibot'
import type { Infer } from '../../base/schema.ts'
import { problemsOf } from '../../edge/rules/check-rule.ts'
import { siteRule } from '../../edge/rules/site-rule.ts'
import { type RuleChange, ruleChange } from './api.ts'

/** Deep nesting would overflow the stack of `JSON.stringify`. */
const depthMax = 16
const isShallow = (json: unknown, depth = 0): boolean =>
  typeof json !== 'object' ||
  (depth < depthMax && Object.values(json ?? {}).every(one => isShallow(one, depth + 1)))

const everyRule = v.object({ action: v.string(), expiresAt: v.optional(v.number()) })
const laterRule = v.custom<Infer<typeof everyRule>>(json => v.is(everyRule, json) && isShallow(json))

export const storedChange = v.object({
  ...ruleChange.entries,
  rule: v.optional(v.union([siteRule, laterRule])),
  owner: v.string(),
})
export type StoredChange = Infer<typeof storedChange>
export type AnyChange = Omit<StoredChange, 'owner'>

const understood = new WeakMap<object, boolean>()

export function isUnderstood(change: AnyChange): change is RuleChange {
  const { rule } = change
  if (rule === undefined) return true
  if (!understood.has(rule)) understood.set(rule, v.is(siteRule, rule) && [...problemsOf(rule)].length === 0)
  return understood.get(rule)!
}

/** Without an exception or a redirect, a site is no less protected. */
export const isUnknownProtection = (change: AnyChange): boolean =>
  !isUnderstood(change) && !['allow', 'redirect'].includes(change.rule!.action)
