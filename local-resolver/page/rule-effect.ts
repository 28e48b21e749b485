// Checks that a new rule for a domain would take effect, before it is saved.

import { Fault } from '../../base/fault.ts'
import { types } from '../../resolver/wire/codes.ts'
import type { Name } from '../../resolver/wire/name.ts'
import type { Decision } from '../filter/blocked-names.ts'
import { blockAllRule, ruleFor } from '../filter/client-filter.ts'
import { type ComposedFilter, composeFilter, scheduleOf } from '../filter/compose-filter.ts'
import type { NamePolicy } from '../io/name-policy.ts'
import { ownRecords } from '../recursive/local-answers.ts'
import { type DomainRule, ruleText } from '../rule-edits.ts'

/**
 * `policy` contains the rule. Returns the clients whose own settings override a common rule. Throws Fault
 * `input/invalid` if something else overrides it. Pauses do not count.
 */
export async function requireEffect(policy: NamePolicy, name: Name, rule: DomainRule): Promise<string[]> {
  const overridden = (cause: string, hint: string): Fault =>
    new Fault('input/invalid', `Nothing is saved, because ${cause} overrides ${ruleText(rule)}.`, { hint })
  if (rule.isBlocked && ownRecords(name, types.A, policy.hosts, policy.records))
    throw overridden('a local record', `Remove the record for ${rule.domain} first.`)
  const sets = policy.ruleSets(Date.now())
  const filters = new Map(
    [...sets].map(([client, set]) => [
      client?.name,
      composeFilter(sets.get(undefined)!, client && { client, set }, []),
    ]),
  )
  const filter = filters.get(rule.client)!
  const decision = decisionOn(filter, name, rule)
  if (decision?.isBlocked !== rule.isBlocked) {
    const schedule = decision && scheduleOf(filter, decision)
    if (schedule) throw overridden(schedule.name, scheduleHint(rule))
    const other = decision ? await policy.textOf(decision) : 'with $badfilter'
    throw overridden(`your rule ${other}`, 'Remove that rule first.')
  }
  if (rule.client !== undefined) return []
  return [...filters]
    .filter(([, other]) => (decisionOn(other, name, rule)?.isBlocked ?? false) !== rule.isBlocked)
    .flatMap(([client]) => client ?? [])
}

/** A schedule that blocks everything defeats an exception, but must not hide that a block fails after its end. */
function decisionOn(filter: ComposedFilter, name: Name, { isBlocked }: DomainRule): Decision | undefined {
  const found = ruleFor(filter, name)
  return isBlocked || found?.isBlocked || found?.rewrite ? found : (blockAllRule(filter, name) ?? found)
}

function scheduleHint(rule: DomainRule): string {
  if (rule.isBlocked) return 'Remove the exception from the rules of that schedule first.'
  const pause =
    rule.client === undefined
      ? 'Pause blocking for the device'
      : `Pause blocking for ${rule.client}, including its own settings`
  return `${pause}, or add ${ruleText(rule)} to the rules of that schedule.`
}
