// `inxt rule add`, `inxt rule list` and `inxt rule remove`.

import { counted } from '../../../base/text/counted.ts'
import type { SiteRequest } from '../../../client/operations/site-request.ts'
import { siteLabel } from '../../../client/project/read-project.ts'
import { hasCountries } from '../../../client/rules/old-countries.ts'
import { addRule, listRules, removeRule } from '../../../client/rules/site-rules.ts'
import { type RuleOptions, typedRule } from '../../../client/rules/typed-rule.ts'
import type { AccountOptions } from '../../open-chain.ts'
import { promptSecret } from '../../passphrase-prompt.ts'
import { requestFor } from '../../request-for.ts'
import { readInput } from '../../standard-streams.ts'
import { createTerminal, printJson, printWarning } from '../../terminal.ts'
import { timeText } from '../publish/publication-options.ts'
import { printCountrySource } from '../usage/country-source.ts'

export type Options = AccountOptions & {
  readonly json: boolean
  readonly yes?: boolean
  readonly skipTrial?: boolean
}

export async function ruleRequest(typed: string | undefined, options: Options): Promise<SiteRequest> {
  const { yes = false } = options
  const site = await siteLabel(typed)
  return { ...(await requestFor({ ...options, weakenProtection: yes })), site }
}

async function readPassword(): Promise<string> {
  return process.stdin.isTTY
    ? promptSecret('Password, or user:password: ')
    : (await readInput()).replace(/\r?\n$/, '')
}

export async function ruleAdd(
  typed: string,
  action: string,
  value: string | undefined,
  options: Options & RuleOptions & { readonly edges?: string },
): Promise<void> {
  const { copies, edges, secret, skipTrial } = options
  const rule = await typedRule(action, value, options)
  const request = await ruleRequest(typed, options)
  const password = action === 'password' && secret === undefined ? await readPassword() : undefined
  const added = await addRule({ ...request, rule, password, copies, edges, skipTrial })
  if (options.json) return printJson({ name: request.site, ...added, expiresAt: rule.expiresAt })
  const end = rule.expiresAt === undefined ? '' : ` until ${timeText(rule.expiresAt)}`
  createTerminal().line(
    `Rule ${added.id} is active on ${counted(added.edges.length, 'edge')}${end}:\n` +
      `  ${added.description}\n` +
      `To remove it: inxt rule remove ${request.site} ${added.id}`,
  )
  if (hasCountries(rule)) await printCountrySource(request.network)
}

export async function ruleRemove(typed: string, id: string, options: Options): Promise<void> {
  const request = await ruleRequest(typed, options)
  const removed = await removeRule({ ...request, id, skipTrial: options.skipTrial })
  if (options.json) return printJson({ name: request.site, ...removed })
  createTerminal().line(
    `Rule ${removed.id} was removed from ${counted(removed.edges.length, 'edge')}:\n  ${removed.description}`,
  )
}

export async function ruleList(
  typed: string | undefined,
  options: Options & { readonly history: boolean },
): Promise<void> {
  const request = await ruleRequest(typed, options)
  const found = await listRules(request)
  const { rules, fileRules, history, unanswered } = found
  if (unanswered.length > 0)
    printWarning(`These edges did not answer, and may have other rules: ${unanswered.join(', ')}`)
  if (options.json) return printJson({ name: request.site, ...found })
  const { line, table } = createTerminal()
  if (options.history)
    return history.length === 0
      ? line(`${request.site} has had no rules.`)
      : table(
          ['time', 'by', 'change'],
          history.map(({ at, by, what }) => [timeText(at), by, what]),
        )
  const rows = [
    ...rules.map(({ id, effect, when, by, rule: { expiresAt, note = '' } }) => [
      id,
      effect,
      when,
      expiresAt === undefined ? '' : timeText(expiresAt),
      by,
      note,
    ]),
    ...fileRules.map(({ effect, when }) => ['_proxy.json', effect, when, '', '', '']),
  ]
  if (rows.length === 0) line(`${request.site} has no rules.`)
  else table(['rule', 'action', 'requests', 'until', 'by', 'note'], rows)
  if ([...rules, ...fileRules].some(({ when }) => /\bcountry [A-Z]{2}/.test(when)))
    await printCountrySource(request.network)
}
