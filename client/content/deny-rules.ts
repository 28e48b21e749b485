// The rules by which the operator of an edge refuses content. The edge reads their file when it changes.

import { join } from 'node:path'
import { createKeyedMutex } from '../../base/concurrency/keyed-mutex.ts'
import { Fault } from '../../base/fault.ts'
import { isUrl } from '../../base/io/download-lists.ts'
import { readOptionalText, writeWhole } from '../../base/io/file.ts'
import { isLost } from '../../base/io/file-inventory.ts'
import { runToEnd } from '../../base/work-in-steps.ts'
import { appliedDenyFile, DenyList, ownDenyFile } from '../../content/deny/deny-list.ts'

export interface DenyRequest {
  /** The data folder of an edge on this machine. */
  readonly data: string
}

export interface DenyRules {
  readonly rules: readonly { readonly rule: string; readonly reason: string }[]
  /** Lists that the edge also follows. URLs are truncated, because they may contain a key. */
  readonly lists: readonly string[]
}

/** The edge treats an empty file as an aborted copy, so one line always stays. */
const firstLine = '# `inxt deny` writes this file.'
const serialise = createKeyedMutex()

const ruleOf = (line: string): string => line.trim().split(/\s/, 1)[0]!

async function readLines(data: string): Promise<string[]> {
  const file = join(data, ownDenyFile)
  // A new file would hide the loss.
  if (isLost(data, ownDenyFile))
    throw new Fault('state/broken', `${file} was deleted`, {
      meaning: 'The edge keeps the rules that it last read.',
      hint: `Copy ${join(data, appliedDenyFile)} to its place, or run \`sudo inxt edge repair\`.`,
    })
  return ((await readOptionalText(file)) ?? firstLine).trimEnd().split(/\r?\n/)
}

async function change({ data }: DenyRequest, edit: (lines: string[]) => string[]): Promise<void> {
  const file = join(data, ownDenyFile)
  await serialise(file, async () =>
    writeWhole(file, `${edit(await readLines(data)).join('\n')}\n`, { file: 0o644 }),
  )
}

/** Lists the edge's own rules. `denyLists` is `content.denyLists`. Faults: config/unreadable, state/broken. */
export async function listDenyRules({
  data,
  denyLists = '',
}: DenyRequest & { readonly denyLists?: string }): Promise<DenyRules> {
  const rules = (await readLines(data))
    .filter(line => /^\s*[^\s#]/.test(line))
    .map(line => ({ rule: ruleOf(line), reason: /\s#\s*(.*)/.exec(line)?.[1] ?? '' }))
  const lists = denyLists
    .split(',')
    .filter(Boolean)
    .map(source => (isUrl(source) ? `${URL.parse(source)?.origin}/…` : source))
  return { rules, lists }
}

/**
 * Refuses a site, a domain, a CID or `/ipns/DOMAIN/PATH` within seconds. Faults: input/invalid, config/unreadable,
 * state/broken.
 */
export async function addDenyRule(
  request: DenyRequest & { readonly rule: string; readonly reason?: string | undefined },
): Promise<void> {
  const { rule } = request
  const reason = (request.reason ?? '').replace(/[\s\p{Cc}]+/gu, ' ').trim()
  const list = new DenyList()
  if (!/\s/.test(rule)) runToEnd(list.add(rule, ''))
  if (list.size !== 1) {
    const why =
      list.errors[0]?.replace(/^:\d+: /, '') ?? `${JSON.stringify(rule.slice(0, 80))} is not one rule`
    throw new Fault('input/invalid', why, { hint: 'Specify a site, a domain, a CID, or /ipns/DOMAIN/PATH.' })
  }
  const added = reason === '' ? rule : `${rule} # ${reason.slice(0, 200)}`
  await change(request, lines => [...lines.filter(line => ruleOf(line) !== rule), added])
}

/** Lifts a rule of `listDenyRules`. Faults as `addDenyRule`. */
export async function removeDenyRule(request: DenyRequest & { readonly rule: string }): Promise<void> {
  const { rule } = request
  await change(request, lines => {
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
}
