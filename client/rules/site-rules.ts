// Lists, adds and removes the rules of a site. None of this needs a folder, a publication or a transaction.

import { randomBytes } from 'node:crypto'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { listed } from '../../base/text/counted.ts'
import { checkRule } from '../../edge/rules/check-rule.ts'
import { refuseReservedPaths } from '../../edge/rules/encoded-rule.ts'
import { ruleMistake } from '../../edge/rules/rule-mistake.ts'
import { isProtective, type SiteRule } from '../../edge/rules/site-rule.ts'
import { isInForce, isPass, type RuleChange } from '../../services/rules/api.ts'
import { featureSteps } from '../feature-steps.ts'
import type { SiteRequest } from '../operations/site-request.ts'
import type { TrustChoice } from '../trust/choose-edges.ts'
import { describeRule, type RuleTexts, ruleSummary, ruleText } from './describe-rule.ts'
import {
  confirmWeakening,
  findLivePublicFiles,
  readLiveProtection,
  requireNothingPublic,
} from './keep-protection.ts'
import { findLockouts } from './lockouts.ts'
import { warnOfOldCountries } from './old-countries.ts'
import { findOpenHosts, protectsSomeHosts, readSiteHosts, settleHosts } from './open-hosts.ts'
import { isSameRule, requirePasswordExpires, secretFor, secretPrefix } from './password-rules.ts'
import { type RuleEvent, ruleHistory } from './rule-changes.ts'
import { type RuleEdges, withRuleEdges } from './rule-edges.ts'
import { deleteSecrets, storeSecrets } from './rule-secrets.ts'
import { addIfWorking, canBreakPages, pageOfRule, removeIfWorking } from './rule-smoke-test.ts'
import { hasSecretException, ruleWarnings } from './rule-warnings.ts'
import { judgeSignIn } from './sign-in-test.ts'
import { findUnknownHosts } from './unknown-hosts.ts'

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

export interface RuleRequest extends SiteRequest {
  /** Keeps the change even if it breaks pages that worked. */
  readonly skipTrial?: boolean | undefined
}

export interface AddRuleRequest extends RuleRequest, Pick<TrustChoice, 'edges'> {
  readonly rule: NewRule
  /** For a password rule: lines `user:password`, or a password without a colon. Stored as a secret of the site. */
  readonly password?: string | undefined
  /** Number of edges that must store the password. The default is 2, or 1 with one edge. */
  readonly copies?: number | undefined
}

export interface ChangedRule {
  readonly id: string
  /** The rule in words, without the values of header fields and query parameters. */
  readonly summary: string
  /** The rule in words, with these values. */
  readonly description: string
  /** Addresses of the edges at which the change is in force. */
  readonly edges: readonly string[]
}

const yesHint = 'If you want that, answer y, or run the command with --yes.'

/** Lists the rules of a site and their history. Faults: access/denied, net/unreachable, chain/*. */
export function listRules(request: SiteRequest): Promise<SiteRules> {
  return withRuleEdges(request, 'logs', async (edges, name, chain) => {
    const { record, nameOf } = edges.rights
    const { changes, unanswered } = await edges.read()
    edges.reportUnanswered(request, unanswered)
    const answering = request.network.edges.filter(({ address }) => !unanswered.includes(address))
    const inFile = await readLiveProtection(chain, answering, name, record.contenthash).catch(error => {
      if (!isFault(error)) throw error
      request.onWarning?.(`The rules of _proxy.json are not listed: ${error.message}`)
      return undefined
    })
    const live = [...inForce(changes).map(({ rule }) => rule), ...(inFile?.rules ?? [])]
    await warnOfOldCountries(request, live)
    const site = { chain, edges: answering, name, contenthash: record.contenthash }
    const exposed = await findLivePublicFiles(site, live).catch(withoutFault)
    if (exposed !== undefined)
      request.onWarning?.(
        `Anybody can read protected files by their CID: ${exposed}. ` +
          `To encrypt them, publish the site again: inxt publish FOLDER ${name}`,
      )
    for (const what of new Set(live.flatMap(rule => ruleMistake(rule)?.what ?? [])))
      request.onWarning?.(`Replace a rule that does not work: ${what}.`)
    for (const { what, hint } of await findOpenHosts(chain, name, changes))
      request.onWarning?.(`${what}. ${hint}`)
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
 * `ask` must agree to an allow rule. A rule that breaks a page is removed again, unless it protects the site.
 * Faults: input/invalid, access/denied, rule/*, publish/broken, secret/refused, net/unreachable.
 */
export async function addRule(request: AddRuleRequest): Promise<ChangedRule> {
  const { onWarning } = request
  let rule = completeRule(request)
  return withRuleEdges(request, 'manage', async (edges, name, chain) => {
    const present = inForce((await edges.read()).changes)
    const host = `${name}.${request.network.suffix}`
    const findSame = () => present.find(one => isSameRule(one.rule, rule))
    // A leaked password can be changed without a decision about the hosts of its rule.
    if (protectsSomeHosts(rule, host) && !findSame() && !ruleMistake(rule)) {
      const rules = present.map(one => one.rule)
      rule = checkRule(settleHosts(rule, await readSiteHosts(chain, name), rules))
    }
    const summary = ruleSummary(rule)
    const same = findSame()
    const mistake = ruleMistake(rule)?.what
    if (mistake && same === undefined) throw new Fault('input/invalid', mistake)
    if (mistake) onWarning?.(`Replace a rule that does not work: ${mistake}.`)
    if (rule.action === 'allow' && same === undefined) {
      const skipped = rule.skips
        ? `the ${rule.skips.join(', ')} rules`
        : 'every block, limit, password and login'
      const lines = [`These requests would skip ${skipped} of ${name}:`, describeRule(rule).when]
      await confirmWeakening(request, lines, yesHint)
    }
    if (!edges.isPrivate && same === undefined && hasSecretException(rule))
      throw new Fault(
        'input/invalid',
        'the operator of every edge could read this exception, and pass the rule',
        {
          hint: 'Leave it out, and add an allow rule with --header or --query. Only trusted edges get that.',
        },
      )
    if (!edges.isPrivate && isPass({ rule }))
      await (await import('../trust/require-trust.ts')).requireTrust(chain, request, name)
    const site = { chain, edges: request.network.edges, name, contenthash: edges.rights.record.contenthash }
    if (same === undefined) await requireNothingPublic(site, rule)
    if (same === undefined) for (const steps of featureSteps) await steps.beforeNewRule?.(request, name, rule)
    if (rule.action === 'auth' && !request.skipTrial) {
      const page = pageOfRule(rule, host)
      const answers = await edges.testSignIn({ url: rule.url, ...page })
      const tested = { path: page.path, isPrivate: edges.isPrivate, presentId: same?.id }
      for (const text of judgeSignIn(answers, tested)) onWarning?.(text)
    }
    const sharing = present.filter(
      one => request.password !== undefined && secretOf(one) === secretOf({ rule }),
    )
    if (rule.action === 'password') {
      requirePasswordExpires(rule, sharing)
      await storeSecrets(
        request,
        rule,
        present.map(one => one.rule),
      )
      for (const one of sharing) onWarning?.(`The new password replaces that of rule ${one.id}.`)
    }
    const others = present.filter(one => one !== same)
    for (const text of ruleWarnings(rule, others)) onWarning?.(text)
    if (onWarning) for (const text of await findUnknownHosts(rule, chain, name)) onWarning(text)
    await warnOfOldCountries(request, [rule])
    const sign = () => edges.sign({ id: newRuleId(), at: Date.now(), summary, rule })
    let added = same ?? (await sign())
    const change = () => edges.send(added, onWarning)
    const undo = async () => edges.send(await signRemoval(edges, added), onWarning)
    const redo = async () => {
      // A removed id never returns (docs/design/publishing.md).
      added = await sign()
      return change()
    }
    const undoCommand = `inxt rule remove ${name} ${added.id}`
    const confirmed =
      same !== undefined || request.skipTrial || !canBreakPages(rule)
        ? await change()
        : await addIfWorking(await edges.smokeTarget(), { rule, change, undo, redo, undoCommand, onWarning })
    if (onWarning !== undefined) {
      const live = request.network.edges.filter(({ address }) => confirmed.includes(address))
      const { contenthash } = edges.rights.record
      for (const text of await findLockouts(rule, { chain, edges: live, name, contenthash })) onWarning(text)
    }
    return { id: added.id, summary, description: ruleText(rule), edges: confirmed }
  })
}

/**
 * Removes a rule at every edge. `id` may also be the action of the only such rule, such as `maintenance`. `ask` must
 * agree if the rule protects the site. If that breaks a page, the rule returns with a new id. Faults as `addRule`.
 */
export function removeRule(request: RuleRequest & { readonly id: string }): Promise<ChangedRule> {
  return withRuleEdges(request, 'manage', async (edges, name) => {
    const { changes, unanswered } = await edges.read()
    const found = findRule(changes, request.id, name, unanswered)
    const { onWarning } = request
    const { id, summary, rule } = found
    const description = rule ? ruleText(rule) : summary
    if (rule && isProtective(rule) && isInForce(found, Date.now()))
      await confirmWeakening(request, [`${name} would lose this rule:`, description], yesHint)
    const change = async () => edges.send(rule ? await signRemoval(edges, found) : found, onWarning)
    let restored: RuleChange | undefined
    const undo = async () => (restored = await restoreRule(edges, found, onWarning))
    const redo = async () => {
      if (restored === undefined) return change()
      onWarning?.(`Rule ${restored.id} repairs no page, so it is removed too.`)
      return edges.send(await signRemoval(edges, restored), onWarning)
    }
    const confirmed =
      rule === undefined || !isInForce(found, Date.now()) || request.skipTrial
        ? await change()
        : await removeIfWorking(await edges.smokeTarget(), { rule, change, undo, redo, onWarning })
    await deleteSecrets(request, rule, rulesBeside(id, changes))
    return { id, summary, description, edges: confirmed }
  })
}

const newRuleId = (): string => randomBytes(4).toString('hex')

const signRemoval = (edges: RuleEdges, { id, summary, at, by }: RuleChange): Promise<RuleChange> =>
  edges.sign({ id, at: Date.now(), summary, added: { at, by } })

/** A removed id never returns (docs/design/publishing.md), so the rule becomes the newest one. */
async function restoreRule(
  edges: RuleEdges,
  removed: RuleChange,
  onWarning: SiteRequest['onWarning'],
): Promise<RuleChange | undefined> {
  const rule = removed.rule!
  const others = inForce((await edges.read()).changes)
  const isBack = others.some(one => one.id !== removed.id && isSameRule(one.rule, rule))
  if (isBack || !isInForce(removed, Date.now())) return undefined
  const id = newRuleId()
  const restored = await edges.sign({ id, at: Date.now(), summary: removed.summary, rule })
  await edges.send(restored, onWarning)
  onWarning?.(`Rule ${removed.id} is in force again, with the id ${id}.`)
  const newer = others.filter(one => one.rule.action === 'redirect' && one.at > removed.at)
  if (rule.action === 'redirect' && newer.length > 0)
    onWarning?.(
      `Where they match too, these redirects now come before it: ${listed(newer.map(one => one.id))}`,
    )
  return restored
}

const inForce = (changes: readonly RuleChange[]) =>
  changes.filter((one): one is RuleChange & { rule: SiteRule } => isInForce(one, Date.now()))

const rulesBeside = (id: string, changes: readonly RuleChange[]): SiteRule[] =>
  inForce(changes).flatMap(one => (one.id === id ? [] : one.rule))

const secretOf = ({ rule }: Pick<RuleChange, 'rule'>) =>
  rule?.action === 'password' ? rule.secret : undefined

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
      hint: 'Specify addresses, countries, user agents or a query. To block everybody, use the path /*.',
    })
  // A rule that cannot be stored must fail before its password replaces another one.
  refuseReservedPaths(rule)
  return needsSecret ? checkRule({ ...rule, secret: secretFor(rule) }) : rule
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
