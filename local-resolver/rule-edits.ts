// Adds and removes the rule that blocks or unblocks a domain, in the text of the configuration file, and undoes that.

import { Fault } from '../base/fault.ts'
import type { GivenSettings } from './resolver-settings.ts'
import { type RuleList, withRules } from './yaml-rules.ts'

export interface Configuration {
  readonly text: string
  readonly settings: GivenSettings
}

export interface DomainRule {
  readonly domain: string
  readonly isBlocked: boolean
  /** Name of an entry of `clients`; undefined for the common rules. */
  readonly client: string | undefined
}

export interface RuleEdit {
  readonly rule: DomainRule
  readonly before: Rules
  readonly textAfter: string
}

interface Rules extends RuleList {
  readonly lines: readonly string[]
}

export function ruleText({ domain, isBlocked }: DomainRule): string {
  return `${isBlocked ? '' : '@@'}||${domain}^`
}

/** Returns the rules that would defeat `rule`. */
function contrariesOf(rule: DomainRule): string[] {
  return [ruleText({ ...rule, isBlocked: !rule.isBlocked }), `${ruleText(rule)}$badfilter`]
}

function rulesIn({ text, settings }: Configuration, client: string | undefined): Rules {
  const { rules = [], clients = [] } = settings
  if (client === undefined) return { text, path: ['rules'], lines: rules }
  const at = clients.findIndex(({ name }) => name === client)
  if (at < 0) throw new Fault('input/invalid', `The configuration file no longer has the client "${client}".`)
  return { text, path: ['clients', at, 'rules'], lines: clients[at]!.rules }
}

/** Returns undefined if the rule is in effect already. */
export function addRule(file: Configuration, rule: DomainRule): RuleEdit | undefined {
  const before = rulesIn(file, rule.client)
  const wanted = ruleText(rule)
  const contraries = contrariesOf(rule)
  const kept = before.lines.filter(line => !contraries.includes(line))
  if (kept.includes(wanted) && kept.length === before.lines.length) return undefined
  return { rule, before, textAfter: withRules(before, kept.includes(wanted) ? kept : [...kept, wanted]) }
}

/** Returns the new text. Throws Fault `input/invalid` if there is no such rule. */
export function removeRule(file: Configuration, rule: DomainRule): string {
  const rules = rulesIn(file, rule.client)
  const kept = rules.lines.filter(line => line !== ruleText(rule))
  if (kept.length < rules.lines.length) return withRules(rules, kept)
  const owner = rule.client === undefined ? 'The common rules' : `The rules of ${rule.client}`
  throw new Fault('input/invalid', `${owner} do not contain ${ruleText(rule)}.`, {
    hint: `\`inxt resolver why ${rule.domain}\` names the rule that applies.`,
  })
}

/** Returns the text without the edit, but with all later changes. Throws Fault `input/invalid` if they conflict. */
export function undoEdit(file: Configuration, { rule, before, textAfter }: RuleEdit): string {
  if (file.text === textAfter) return before.text
  const now = rulesIn(file, rule.client)
  const wanted = ruleText(rule)
  const contraries = contrariesOf(rule)
  if (!now.lines.includes(wanted) || now.lines.some(line => contraries.includes(line)))
    throw changedSince(rule)
  const lines = now.lines.filter(line => line !== wanted || before.lines.includes(wanted))
  // A rule returns to the place after the closest of its earlier predecessors.
  let at = 0
  for (const line of before.lines) {
    if (contraries.includes(line)) lines.splice(at++, 0, line)
    else at = lines.indexOf(line, at) + 1 || at
  }
  return withRules(now, lines, before)
}

export function changedSince({ domain }: DomainRule): Fault {
  return new Fault('input/invalid', `The rule for ${domain} was changed again, so nothing is undone.`, {
    hint: 'Undo the later change first, or edit the rules.',
  })
}
