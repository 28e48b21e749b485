// Finds the rules that match a request, without comparing it with each of them.
//
// Rules are grouped by one of their conditions. One quick test, such as a search in the union of all their addresses,
// rules a whole group out for most requests. Nothing is remembered about requests, so visitors cannot fill any memory.

import { required } from '../request-context.ts'
import { hasAddress } from './address-set.ts'
import { type PackedRule, type PackedRules, withBan } from './packed-rules.ts'
import type { PasswordRule } from './password-cookie.ts'
import { RuleMatcher, type Visit } from './rule-matcher.ts'
import { ruleActions } from './site-rule.ts'

interface Group {
  readonly rules: readonly RuleMatcher[]
  readonly mayMatch: (visit: Visit) => boolean
}

export type FormRule = RuleMatcher & { readonly effect: PasswordRule }

const order: readonly string[] = ruleActions.flatMap(action =>
  action === 'block' ? [action, 'ban'] : action,
)
const none: readonly RuleMatcher[] = []
/** Keeps the patterns small. Searching for a substring never misses a match of the whole text. */
const searchedLengthMax = 16
/** A percent sign, or a character outside ASCII. */
const needsDecoding = /[^ -$&-~]/

export class RuleSet {
  readonly #groups: Group[] = []
  readonly authRules: readonly RuleMatcher[]
  /** The password rules that ask with a form. */
  readonly formRules: readonly FormRule[]
  /** Whether a limit counts responses. */
  readonly countsResponses: boolean
  /** Whether a file may be protected although the requested path is not. */
  readonly dependsOnPaths: boolean
  /** Whether these are the rules of a `_proxy.json`. */
  readonly isOfVersion: boolean

  constructor({ rules, addresses }: PackedRules, isOfVersion = false) {
    const rankOf = ({ effect }: PackedRule): number => order.indexOf(effect.action)
    let rest = rules
      .flatMap(withBan)
      .sort((a, b) => rankOf(a) - rankOf(b))
      .map((rule, i) => new RuleMatcher(rule, i))
    this.authRules = rest.filter(({ effect }) => effect.action === 'auth')
    this.formRules = rest.filter(
      (one): one is FormRule => one.effect.action === 'password' && !!one.effect.form,
    )
    this.countsResponses = rest.some(({ effect }) => effect.action === 'limit' && effect.statuses)
    this.dependsOnPaths = rest.some(rule => rule.paths && (rule.keepsOut || rule.effect.action === 'allow'))
    this.isOfVersion = isOfVersion
    const group = (
      textsOf: (rule: RuleMatcher) => readonly string[] | undefined,
      mayMatch: (visit: Visit, pattern: RegExp) => boolean,
    ): void => {
      const { members = [], others = [] } = Object.groupBy(rest, rule =>
        textsOf(rule)?.every(Boolean) ? 'members' : 'others',
      )
      const pattern = anyOf(members.flatMap(rule => textsOf(rule)!))
      if (members.length > 0)
        this.#groups.push({ rules: members, mayMatch: visit => mayMatch(visit, pattern) })
      rest = others
    }
    group(
      ({ when }) => when.addresses && [],
      ({ request }) => hasAddress(addresses, request.client),
    )
    group(
      ({ paths }) => paths?.literals(),
      ({ context, file, isRecursive }, pattern) => {
        const text = file?.join('/') ?? required(context, 'target').text
        return isRecursive || pattern.test(text) || needsDecoding.test(text)
      },
    )
    group(
      ({ when }) => when.agents,
      ({ agent }, pattern) => pattern.test(agent),
    )
    group(
      ({ when }) => when.hosts?.map(host => host.replace('*', '')),
      ({ host, context }, pattern) => context.isVersionHost === true || pattern.test(host),
    )
    group(
      ({ when }) => when.headers?.map(({ name }) => name),
      ({ request }, pattern) => request.fields.some(field => pattern.test(field[0])),
    )
    group(
      ({ when }) => when.queries && [],
      ({ context }) => required(context, 'target').query !== '',
    )
    if (rest.length > 0) this.#groups.push({ rules: rest, mayMatch: () => true })
  }

  /** Returns the rules for which `matches` holds, in the order of evaluation. */
  select(visit: Visit): readonly RuleMatcher[] {
    let found: RuleMatcher[] | undefined
    for (const { rules, mayMatch } of this.#groups)
      if (mayMatch(visit)) for (const rule of rules) if (rule.matches(visit)) (found ??= []).push(rule)
    return found?.sort((a, b) => a.rank - b.rank) ?? none
  }
}

function anyOf(texts: readonly string[]): RegExp {
  const parts = texts.map(text => text.slice(0, searchedLengthMax).replace(/\W/g, '\\$&'))
  return new RegExp([...new Set(parts)].join('|'), 'i')
}

const prepared = new WeakMap<PackedRules, RuleSet>()

export function ruleSetOf(packed: PackedRules): RuleSet {
  return prepared.get(packed) ?? prepared.set(packed, new RuleSet(packed)).get(packed)!
}
