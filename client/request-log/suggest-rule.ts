// The rule, and its `inxt rule add` command, for a top client, user agent or path of the request log.

import { typedLine } from '../../base/io/shell.ts'
import { parseIpNetwork } from '../../base/ip-address.ts'
import { parsePattern } from '../../edge/sites/path-pattern.ts'
import type { RequestSummary } from '../../services/request-log/api.ts'

export type TopKind = keyof RequestSummary['top']

/** Visitors choose the values, and shells differ in how they read quotes and backslashes. */
const quotable = /^(?!-)(?!.*['"\\])[ -~]{1,200}$/

/** The args of `inxt rule add`. */
export interface RuleSuggestion {
  readonly action: 'block' | 'limit'
  readonly rate?: string
  readonly flag: 'address' | 'user-agent' | 'path'
  readonly value: string
  readonly expires: string
}

export function suggestRule(site: string, kind: TopKind, value: string): string | undefined {
  const suggestion = suggestionFor(kind, value)
  if (suggestion === undefined) return undefined
  const { action, rate = [], flag, expires } = suggestion
  return typedLine(
    ['inxt', 'rule', 'add', site, action, rate, `--${flag}`, value, '--expires', expires].flat(),
  )
}

/** Returns undefined if a rule would not match this value, or would read it as a pattern. */
export function suggestionFor(kind: TopKind, value: string): RuleSuggestion | undefined {
  if (!quotable.test(value)) return undefined
  const block = { action: 'block', value, expires: '1d' } as const
  const limit = (rate: string) => ({ ...block, action: 'limit', rate }) as const
  if (kind === 'clients') {
    const network = parseIpNetwork(value)
    return network && network.bits >= 32 ? { ...block, flag: 'address' } : undefined
  }
  // Any other agent may be that of a browser, which many people share.
  if (kind === 'agents')
    return { ...(/bot\b|crawl|spider/i.test(value) ? block : limit('300/min')), flag: 'user-agent' }
  const isLiteral = !/[*:?]/.test(value) && typeof parsePattern(value) !== 'string'
  return isLiteral ? { ...limit('60/min'), flag: 'path' } : undefined
}
