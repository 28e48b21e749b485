// The rules that apply to a client at one time, and which of them decides about a name.
//
// Filtering and naming are separate. A pause, or a client without the common lists, only removes blocks: rewrites that
// name a server and exceptions from the rebinding protection always apply.

import type { Name } from '../../resolver/wire/name.ts'
import { type BlockedNames, type Decision, decide, type Filter, ownDecision } from './blocked-names.ts'

/** `own` and `lists` are the rules without a pause. */
export interface ClientFilter extends Filter {
  /** Set during a pause: the rules that still block. */
  readonly unpaused?: Filter | undefined
  /** Sources of the rewrites that always apply. */
  readonly naming?: readonly BlockedNames[]
  /** The user's permanent rules, whose exceptions allow private addresses. Defaults to `own`. */
  readonly permanent?: readonly BlockedNames[]
  /** Set while a schedule blocks everything but the names of the home. */
  readonly blockAll?: { readonly rule: Decision; readonly exceptions: readonly BlockedNames[] } | undefined
  readonly hasSafeSearch?: boolean
  /** Also true between the times of the schedules. */
  readonly hasSchedules?: boolean
  /** System time at which a schedule or a pause replaces this filter. */
  readonly endsAt?: number | undefined
}

/** `name` is in lower case. */
export function ruleFor(filter: ClientFilter, name: Name): Decision | undefined {
  const { unpaused, naming } = filter
  const usual = decide(filter, name)
  // Exceptions among the paused rules stay in effect, so that a pause never blocks more.
  const rule = usual?.isBlocked && unpaused ? decide(unpaused, name) : usual
  if (naming === undefined || naming.length === 0 || namesServer(rule)) return rule
  if (rule?.isBlocked && ownDecision(unpaused ?? filter, name)) return rule
  // Within one layer, a rewrite precedes all blocks and exceptions.
  const rewrite = decide({ own: [], lists: naming }, name)
  return namesServer(rewrite) ? rewrite : rule
}

function namesServer(rule: Decision | undefined): boolean {
  return rule?.rewrite !== undefined && !rule.isBlocked
}

/** Returns whether the user has unblocked the name. A block that is paused is no such permission. */
export function isUnblocked(filter: ClientFilter, name: Name): boolean {
  for (let own = filter.permanent ?? filter.own; own.length > 0; own = own.slice(1))
    if (ownDecision({ own, lists: [] }, name)?.isBlocked === false) return true
  return false
}

/** Returns the schedule that blocks everything now, unless the rules of a running schedule exempt the name. */
export function blockAllRule({ blockAll }: ClientFilter, name: Name): Decision | undefined {
  if (blockAll === undefined) return undefined
  const exception = ownDecision({ own: blockAll.exceptions, lists: [] }, name)
  return exception?.isBlocked === false ? undefined : blockAll.rule
}
