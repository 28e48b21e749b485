// `inxt deny`: the rules by which the operator of an edge refuses content.

import { addDenyRule, listDenyRules, removeDenyRule } from '../../../client/content/deny-rules.ts'
import { type EdgeOptions, edgeSettings } from '../../../client/server/edge-settings.ts'
import { withUsualPaths } from '../../../client/server/usual-paths.ts'
import { createTerminal, printJson } from '../../terminal.ts'

type DenyOptions = EdgeOptions & { readonly json: boolean }

export async function denyList(options: DenyOptions): Promise<void> {
  const { data, settings } = await edgeSettings(withUsualPaths(options))
  const { rules, lists } = await listDenyRules({ data, denyLists: settings['content.denyLists'] })
  if (options.json) return printJson({ rules, lists })
  const { line, table } = createTerminal()
  if (rules.length === 0) line('  This edge has no rules of its own.')
  else
    table(
      ['rule', 'reason'],
      rules.map(({ rule, reason }) => [rule, reason]),
    )
  for (const list of lists) line(`  It also follows ${list}.`)
}

export async function denyAdd(
  rule: string,
  options: DenyOptions & { readonly reason?: string },
): Promise<void> {
  const { data } = await edgeSettings(withUsualPaths(options))
  await addDenyRule({ data, rule, reason: options.reason })
  if (options.json) printJson({ rule })
  else createTerminal().line(`Within seconds, the edge applies the rule ${rule}.`)
}

export async function denyRemove(rule: string, options: DenyOptions): Promise<void> {
  const { data } = await edgeSettings(withUsualPaths(options))
  await removeDenyRule({ data, rule })
  if (options.json) printJson({ rule })
  else createTerminal().line(`Within seconds, the edge drops the rule ${rule}.`)
}
