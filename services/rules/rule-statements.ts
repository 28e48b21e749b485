// The changes of rules as a kind in the table of signed statements. The subject is the id of the rule.
//
// A removal replaces its rule and stays for good, so that no backup and no repeated request brings the rule back.

import { Fault } from '../../base/fault.ts'
import { decodeRule } from '../../edge/rules/encoded-rule.ts'
import { conditionNames, conditionTraits, ruleLimits } from '../../edge/rules/site-rule.ts'
import { ruleChangeText } from '../../registry-contract/signed/rule-change.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import type { BaseHost } from '../host.ts'
import type { StatementKind } from '../statement-table.ts'
import { isInForce } from './api.ts'
import { type AnyChange, isUnderstood, type StoredChange, storedChange } from './later-rules.ts'

interface RuleSources {
  readonly changesOf: (label: string) => readonly AnyChange[]
  readonly now: () => number
  /** Called for a change whose signer may get the right with a block that this edge has not read yet. */
  readonly onEarly: (label: string, change: StoredChange) => void
}

/** How long an expired rule stays in the history. Long lists would use up the room of their site. */
const historyMs = { small: 30 * 86_400_000, large: 3_600_000 }
const smallBytesMax = 4096

const sizes = new WeakMap<AnyChange, number>()
export const sizeOf = (change: AnyChange): number =>
  sizes.get(change) ?? sizes.set(change, JSON.stringify(change).length).get(change)!

/** In a private network, rules stay with the name. In an open one, they end with a sale, as secrets do. */
export const ownerOfRules = ({ isPrivateNetwork, sites }: BaseHost, label: string): string =>
  isPrivateNetwork ? '' : (sites.ownerOf(label) ?? '')

/** Whether the signer can have had the right. The scope leaves out the keys that only publish. */
export const isPossible = (host: BaseHost, label: string, { owner, by }: StoredChange): boolean =>
  owner === ownerOfRules(host, label) &&
  (host.isPrivateNetwork || host.sites.hasEverActed(by, label, 'secrets'))

/** Fault access/denied. */
export function requireSigned({ networkId }: BaseHost, label: string, change: AnyChange): void {
  if (signerOfText(ruleChangeText(networkId, label, change), change.signature) !== change.by)
    throw new Fault('access/denied', 'the signature of the rule is not valid for this site and network')
}

export function ruleKind(
  host: BaseHost,
  { changesOf, now, onEarly }: RuleSources,
): StatementKind<StoredChange> {
  const isNeeded = (_: string, change: AnyChange): boolean => {
    if (change.rule === undefined) return true
    const keptMs = historyMs[sizeOf(change) > smallBytesMax ? 'large' : 'small']
    return isInForce(change, Math.min(now(), host.clockHistory.dateForAge(keptMs)) - keptMs)
  }
  return {
    name: 'rules',
    schema: storedChange,
    bytesMax: ruleLimits.ruleBytesMax + 1024,
    subjectOf: ({ id }) => id,
    isNeeded,
    judge(label, change, stored) {
      const known = stored?.owner === change.owner ? stored : undefined
      if (!isNeeded(label, change) || (known !== undefined && !replaces(change, known))) return 'old'
      requireSigned(host, label, change)
      if (!isPossible(host, label, change)) {
        onEarly(label, change)
        throw new Fault('access/denied', `${change.by} may not change the rules of ${label}`)
      }
      // Several edges may each have accepted the last rule that fitted.
      if (!host.isPrivateNetwork && (known === undefined || change.rule !== undefined))
        requireRoom(label, [...changesOf(label), change], now(), 2)
      return host.sites.may(change.by, 'manage', label) ? 'new' : 'unproven'
    },
  }
}

/** A removal wins. Otherwise the earlier change does, so that all edges keep the same one. */
function replaces(change: AnyChange, known: AnyChange): boolean {
  if ((change.rule === undefined) !== (known.rule === undefined)) return change.rule === undefined
  return change.at === known.at ? change.signature < known.signature : change.at < known.at
}

/** Fault input/invalid if the changes exceed `factor` times a limit. */
export function requireRoom(label: string, changes: readonly AnyChange[], now: number, factor = 1): void {
  const rules = changes.filter(change => isInForce(change, now))
  const patterns = conditionNames.filter(name => conditionTraits[name].isPattern)
  const entries = rules.filter(isUnderstood).flatMap(({ rule }) => {
    const { when, unless } = decodeRule(rule!)
    return [when, unless].flatMap(lists => patterns.flatMap<unknown>(name => lists?.[name] ?? []))
  })
  const uses = [
    [rules.length, ruleLimits.rulesMax, 'rules'],
    [
      entries.length,
      ruleLimits.patternsMax,
      'hosts, paths, parameters, user agents and header fields in its rules',
    ],
    [
      changes.reduce((sum, one) => sum + sizeOf(one), 0),
      ruleLimits.siteBytesMax,
      'bytes of rules and their history',
    ],
  ] as const
  for (const [used, max, what] of uses)
    if (used > factor * max)
      throw new Fault('input/invalid', `${label} may have at most ${max} ${what}`, {
        hint: 'Remove a rule first. One rule can list many addresses.',
      })
}
