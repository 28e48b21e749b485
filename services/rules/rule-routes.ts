// The routes that list, add and remove the rules of a site.

import { fromUtf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { parseJson } from '../../base/schema.ts'
import { isJustSigned } from '../../base/signed-texts.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { checkRule } from '../../edge/rules/check-rule.ts'
import { decodeRule } from '../../edge/rules/encoded-rule.ts'
import { type CallerCheck, type Permit, serve } from '../../edge/serve-route.ts'
import { protectedPathsOf } from '../../edge/sites/protected-paths.ts'
import type { Host } from '../host.ts'
import type { NewRule, Withdrawal } from '../partners/api.ts'
import { isInForce, type RuleChange, ruleApi, ruleChange } from './api.ts'
import type { AnyChange } from './later-rules.ts'
import { requireRoom, requireSigned } from './rule-statements.ts'
import type { RuleStore } from './rules.ts'

/** Runs `store`, and updates the partners that mirror the site. */
export type AddRule = (
  label: string,
  added: NewRule,
  store: () => Promise<void>,
) => Promise<Withdrawal | undefined>

export function ruleRoutes(host: Host, store: RuleStore, addRule?: AddRule): Routes {
  return {
    ...serve(ruleApi.list, host.publishers, async ({ params: { name } }) => {
      await store.requireKnown()
      // The command of a later release needs its own rules in the list to remove them.
      return { changes: store.changesOf(name) as RuleChange[] }
    }),
    ...serve(ruleApi.protectedPaths, async ({ params: { name } }) => {
      if (host.isPrivateNetwork)
        throw new Fault('access/denied', 'a private network keeps its rules to itself')
      await store.requireKnown()
      const packed = store.of(name)
      if (packed === 'unknown')
        throw new Fault('net/unreachable', `this edge does not have the rules of ${name}`)
      return { rules: protectedPathsOf(packed?.rules ?? []) }
    }),
    ...serve(ruleApi.change, signers(host), async ({ params: { name }, query, body: change }) => {
      await store.requireKnown()
      requireAcceptable(name, change, store.changesOf(name), store.now())
      const add = () => store.add(name, change)
      const added = change.rule && {
        id: change.id,
        rule: decodeRule(change.rule),
        mayShare: query.share !== undefined,
      }
      if (added === undefined || addRule === undefined) return add().then(() => ({}))
      const { left, unreached, readers } = (await addRule(name, added, add)) ?? {}
      return { leftPartners: left, unreachedPartners: unreached, readingPartners: readers }
    }),
  }
}

/** Between edges, a rule stays valid when its signer leaves. So only this check keeps that one from making more. */
function signers(host: Host): CallerCheck<'signer', Permit> {
  return {
    caller: 'signer',
    async check({ params, bytes, peer }) {
      if (peer === undefined)
        throw new Fault('access/denied', 'rules are accepted only over the encrypted channel')
      const label = params['name']!
      const change = parseJson(ruleChange, fromUtf8(await bytes()) ?? '', 'bytes/malformed', 'the change')
      requireSigned(host, label, change)
      const isValid = await host.access.require(change.by, ruleApi.change.action, label)
      await host.access.confirmRights()
      return { isValid }
    },
  }
}

/** Fault input/invalid. */
function requireAcceptable(
  label: string,
  change: RuleChange,
  stored: readonly AnyChange[],
  now: number,
): void {
  const invalid = (what: string): Fault => new Fault('input/invalid', what)
  const { id, rule, added } = change
  const known = stored.find(one => one.id === id)
  // Another edge may have sent the same change first, or a colleague may have removed the rule too.
  if (known !== undefined && (known.signature === change.signature || (rule ?? known.rule) === undefined))
    return
  if (!isJustSigned('change of a rule', change.at, now))
    throw invalid('the change was not signed recently: is one of the two clocks wrong?')
  if (rule !== undefined && !isInForce(change, now)) throw invalid('the rule has expired already')
  if (rule !== undefined) checkRule(rule)
  if (known === undefined) requireRoom(label, [...stored, change], now)
  else if (rule !== undefined)
    throw invalid(known.rule ? `the id ${id} is taken` : `the rule ${id} has been removed`)
  else if (change.summary !== known.summary || added?.at !== known.at || added.by !== known.by)
    throw invalid(`the removal does not describe the rule ${id}`)
}
