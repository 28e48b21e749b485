// Lists, adds and removes the rules of a site. None of this needs a folder, a publication or a transaction.

import { randomBytes } from 'node:crypto'
import { isInForce, type RuleChange, type SiteRule } from '../../base/api/rules.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { listed } from '../../base/text/counted.ts'
import { checkRule } from '../../edge/rules/check-rule.ts'
import { keepsPrivate } from '../publish/preview-links.ts'
import { requireRight } from '../rights.ts'
import { withWallet } from '../signed-request.ts'
import { type SiteRequest, siteOf } from '../site-request.ts'
import { deleteSecret, listSecrets, setSecrets } from '../site-secrets.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { describeRule, type RuleTexts, ruleSummary } from './describe-rule.ts'
import { confirmWeakening, readLiveProtection } from './keep-protection.ts'
import { findLockouts } from './lockouts.ts'
import { isProtective } from './lost-protection.ts'
import { isSameRule, requirePasswordExpires, secretFor, secretPrefix } from './password-rules.ts'
import { type RuleEvent, ruleHistory } from './rule-changes.ts'
import { RuleEdges } from './rule-edges.ts'
import { ruleWarnings } from './rule-warnings.ts'

export type NewRule = SiteRule | Omit<Extract<SiteRule, { action: 'password' }>, 'secret'>

export interface ListedRule extends RuleTexts {
  readonly id: string
  readonly rule: SiteRule
  /** Time at which the rule was added, in ms since the epoch. */
  readonly at: number
  /** Name of the member who added the rule, or else the account. */
  readonly by: string
}

export interface SiteRules {
  /** Rules in force, the oldest first. */
  readonly rules: readonly ListedRule[]
  /** Access rules of the live version's `_proxy.json`. */
  readonly fileRules: readonly RuleTexts[]
  /** Additions and removals, the newest first. */
  readonly history: readonly RuleEvent[]
  /** Addresses of the edges that did not send their rules. */
  readonly unanswered: readonly string[]
}

export interface AddRuleRequest extends SiteRequest {
  readonly rule: NewRule
  /** For a password rule: lines `user:password`, or a password without a colon. Stored as a secret of the site. */
  readonly password?: string | undefined
  /** Number of edges that must store the password. The default is 2, or 1 with one edge. */
  readonly copies?: number | undefined
  /** Adds the rule although edges of an earlier release ignore it. */
  readonly allowEarlierEdges?: boolean | undefined
}

export interface ChangedRule {
  readonly id: string
  /** The rule in words. */
  readonly summary: string
  /** Addresses of the edges at which the change is in force. */
  readonly edges: readonly string[]
}

const yesHint = 'If you want that, answer y, or run the command with --yes.'

/** Lists the rules of a site and their history. Faults: access/denied, net/unreachable, chain/*. */
export function listRules(request: SiteRequest): Promise<SiteRules> {
  return withRules(request, 'logs', async (edges, name, chain) => {
    const { record, nameOf } = edges.rights
    const { changes, unanswered } = await edges.read()
    const answering = request.network.edges.filter(({ address }) => !unanswered.includes(address))
    const inFile = await readLiveProtection(chain, answering, name, record.contenthash).catch(error => {
      if (!isFault(error)) throw error
      request.onWarning?.(`The rules of _proxy.json are not listed: ${error.message}`)
      return undefined
    })
    if (edges.outdated) request.onWarning?.(edges.outdated.what)
    return {
      rules: inForce(changes).map(({ id, at, by, rule }) => ({
        id,
        rule,
        ...describeRule(rule),
        at,
        by: nameOf(by),
      })),
      fileRules: inFile?.rules.map(rule => describeRule(rule)) ?? [],
      history: ruleHistory(name, changes, nameOf),
      unanswered,
    }
  })
}

/**
 * Adds a rule, and returns when every edge enforces it. The same rule is not added twice, but gets the new password.
 * `ask` must agree to an allow rule. Faults: input/invalid, access/denied, rule/*, secret/refused, net/unreachable.
 */
export async function addRule(request: AddRuleRequest): Promise<ChangedRule> {
  const { onWarning } = request
  const rule = completeRule(request)
  const summary = ruleSummary(rule)
  return withRules(request, 'manage', async (edges, name, chain) => {
    if (edges.outdated) {
      const { addresses, what, hint } = edges.outdated
      if (addresses.length === request.network.edges.length)
        throw new Fault('rule/unsupported', what, { hint })
      if (!request.allowEarlierEdges) throw new Fault('rule/unsupported', what)
      onWarning?.(what)
    }
    const present = inForce((await edges.read()).changes)
    const same = present.find(one => isSameRule(one.rule, rule))
    if (rule.action === 'allow' && same === undefined) {
      const skipped = rule.skips
        ? `the ${rule.skips.join(', ')} rules`
        : 'every block, limit, password and login'
      const lines = [`These requests would skip ${skipped} of ${name}:`, describeRule(rule).when]
      await confirmWeakening(request, lines, yesHint)
    }
    if (rule.action === 'password') {
      const sharing = present.filter(one => request.password !== undefined && secretOf(one) === rule.secret)
      requirePasswordExpires(rule, sharing)
      await preparePassword(request, rule.secret)
      for (const one of sharing) onWarning?.(`The new password replaces that of rule ${one.id}.`)
    }
    const others = present.filter(one => one !== same)
    const site = { host: `${name}.${request.network.suffix}`, isTeam: await keepsPrivate(chain), others }
    for (const text of ruleWarnings(rule, site)) onWarning?.(text)
    const id = same?.id ?? randomBytes(4).toString('hex')
    const change = same ?? (await edges.sign({ id, at: Date.now(), summary, rule }))
    const confirmed = await edges.send(change, onWarning)
    if (onWarning !== undefined) {
      const live = request.network.edges.filter(({ address }) => confirmed.includes(address))
      const { contenthash } = edges.rights.record
      for (const text of await findLockouts(rule, { chain, edges: live, name, contenthash })) onWarning(text)
    }
    return { id, summary, edges: confirmed }
  })
}

/**
 * Removes a rule at every edge. `id` may also be the action of the only such rule, such as `maintenance`. `ask` must
 * agree if the rule protects the site. Faults as `addRule`.
 */
export function removeRule(request: SiteRequest & { readonly id: string }): Promise<ChangedRule> {
  return withRules(request, 'manage', async (edges, name) => {
    const { changes, unanswered } = await edges.read()
    const found = findRule(changes, request.id, name, unanswered)
    const { id, summary, rule, at, by } = found
    if (rule && isProtective(rule) && isInForce(found, Date.now()))
      await confirmWeakening(request, [`${name} would lose this rule:`, summary], yesHint)
    const change = rule ? await edges.sign({ id, at: Date.now(), summary, added: { at, by } }) : found
    const confirmed = await edges.send(change, request.onWarning)
    const key = secretOf(found)
    if (
      key?.startsWith(secretPrefix) &&
      !inForce(changes).some(one => one.id !== id && secretOf(one) === key)
    )
      await deleteSecret({ ...request, key }).catch(error => {
        if (!isFault(error)) throw error
        request.onWarning?.(`The secret ${key} of the rule was not deleted: ${error.message}`)
      })
    return { id, summary, edges: confirmed }
  })
}

async function withRules<T>(
  request: SiteRequest,
  right: 'logs' | 'manage',
  use: (edges: RuleEdges, name: string, chain: OpenChain) => Promise<T>,
): Promise<T> {
  const name = await siteOf(request)
  return withWallet(request, async (chain, wallet) => {
    await requireRight(chain, wallet.address, right, name)
    await using edges = await RuleEdges.open({ chain, wallet, name, edges: request.network.edges })
    return await use(edges, name, chain)
  })
}

const inForce = (changes: readonly RuleChange[]) =>
  changes.filter((one): one is RuleChange & { rule: SiteRule } => isInForce(one, Date.now()))

const secretOf = ({ rule }: RuleChange) => (rule?.action === 'password' ? rule.secret : undefined)

function completeRule({ rule: given, password }: AddRuleRequest): SiteRule {
  const needsSecret = given.action === 'password' && !('secret' in given && given.secret !== undefined)
  const rule = checkRule(needsSecret ? { ...given, secret: secretPrefix } : given)
  if (password === undefined ? needsSecret : password.trim() === '')
    throw new Fault('input/invalid', 'the password is empty')
  if (password !== undefined && rule.action !== 'password')
    throw new Fault('input/invalid', `the action ${rule.action} does not take a password`)
  if (!isInForce({ rule }, Date.now())) throw new Fault('input/invalid', 'the rule would expire in the past')
  if (
    rule.action === 'block' &&
    ![rule.when, rule.unless].some(all => Object.values(all ?? {}).some(Boolean))
  )
    throw new Fault('input/invalid', 'a block rule without a condition would block every visitor', {
      hint: 'Specify addresses, countries or user agents. To block everybody, use the path /*.',
    })
  return needsSecret ? checkRule({ ...rule, secret: secretFor(rule) }) : rule
}

/** Without its secret, a rule would refuse everybody. */
async function preparePassword(request: AddRuleRequest, key: string): Promise<void> {
  if (request.password !== undefined) return setSecrets({ ...request, values: { [key]: request.password } })
  if ((await listSecrets(request)).some(one => one.key === key && !one.isPreview)) return
  throw new Fault('input/invalid', `${request.site} has no secret ${key}`, {
    hint: `Set it first: inxt secret set ${key} ${request.site}`,
  })
}

function findRule(changes: RuleChange[], typed: string, name: string, unanswered: string[]): RuleChange {
  const found = changes.filter(
    one => one.id === typed || (one.rule?.action === typed && isInForce(one, Date.now())),
  )
  if (found.length === 1) return found[0]!
  const silent = unanswered.length > 0 ? `, but these edges did not answer: ${listed(unanswered)}` : ''
  const what =
    found.length > 1
      ? `${name} has ${found.length} ${typed} rules`
      : `${name} has no rule ${JSON.stringify(typed.slice(0, 40))}${silent}`
  throw new Fault('input/invalid', what, {
    hint: `Name one by its id, which \`inxt rule list ${name}\` shows.`,
  })
}
