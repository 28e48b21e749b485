// `inxt deny`: the rules by which the operator of an edge refuses content. The edge reads their file when it changes.

import { join } from 'node:path'
import { createKeyedMutex } from '../../base/concurrency/keyed-mutex.ts'
import { Fault } from '../../base/fault.ts'
import { isUrl } from '../../base/io/download-lists.ts'
import { readOptionalText, writeWhole } from '../../base/io/file.ts'
import { runToEnd } from '../../base/work-in-steps.ts'
import { DenyList, ownDenyFile } from '../../content/deny/deny-list.ts'
import { type EdgeOptions, edgeSettings } from '../read-edge-settings.ts'
import { createTerminal, printJson } from '../terminal.ts'
import { withUsualPaths } from './edge/settings-file.ts'

type DenyOptions = EdgeOptions & { readonly json: boolean }

/** The edge takes an empty file for an aborted copy, so one line always stays. */
const firstLine = '# `inxt deny` writes this file.'
const serialise = createKeyedMutex()

const ruleOf = (line: string): string => line.trim().split(/\s/, 1)[0]!

async function readLines(file: string): Promise<string[]> {
  return ((await readOptionalText(file)) ?? firstLine).trimEnd().split(/\r?\n/)
}

async function change(options: DenyOptions, edit: (lines: string[]) => string[]): Promise<void> {
  const file = join((await edgeSettings(withUsualPaths(options))).data, ownDenyFile)
  await serialise(file, async () =>
    writeWhole(file, `${edit(await readLines(file)).join('\n')}\n`, { file: 0o644 }),
  )
}

export async function denyList(options: DenyOptions): Promise<void> {
  const { data, settings } = await edgeSettings(withUsualPaths(options))
  const rules = (await readLines(join(data, ownDenyFile)))
    .filter(line => /^\s*[^\s#]/.test(line))
    .map(line => ({ rule: ruleOf(line), reason: /\s#\s*(.*)/.exec(line)?.[1] ?? '' }))
  // The rest of a URL may contain a key.
  const lists = settings['content.denyLists']
    .split(',')
    .filter(Boolean)
    .map(source => (isUrl(source) ? `${URL.parse(source)?.origin}/…` : source))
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
  const reason = (options.reason ?? '').replace(/[\s\p{Cc}]+/gu, ' ').trim()
  const list = new DenyList()
  if (!/\s/.test(rule)) runToEnd(list.add(rule, ''))
  if (list.size !== 1) {
    const why =
      list.errors[0]?.replace(/^:\d+: /, '') ?? `${JSON.stringify(rule.slice(0, 80))} is not one rule`
    throw new Fault('input/invalid', why, { hint: 'Name a site, a domain, a CID, or /ipns/DOMAIN/PATH.' })
  }
  const added = reason === '' ? rule : `${rule} # ${reason.slice(0, 200)}`
  await change(options, lines => [...lines.filter(line => ruleOf(line) !== rule), added])
  if (options.json) printJson({ rule })
  else createTerminal().line(`Within seconds, the edge applies the rule ${rule}.`)
}

export async function denyRemove(rule: string, options: DenyOptions): Promise<void> {
  await change(options, lines => {
    const kept = lines.filter(line => line.startsWith('#') || ruleOf(line) !== rule)
    if (kept.length < lines.length) return kept.length === 0 ? [firstLine] : kept
    throw new Fault(
      'input/invalid',
      `this edge has no rule ${JSON.stringify(rule.slice(0, 80))} of its own`,
      {
        hint: '`inxt deny list` shows the rules. To lift a rule of another list, add it with "!" in front.',
      },
    )
  })
  if (options.json) printJson({ rule })
  else createTerminal().line(`Within seconds, the edge drops the rule ${rule}.`)
}
