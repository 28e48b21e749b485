// The `inxt rule add` command for a top client, user agent or path of the request log.

import type { RequestSummary } from '../../base/api/request-log.ts'
import { typedLine } from '../../base/io/shell.ts'
import { parseIpNetwork } from '../../base/ip-address.ts'
import { parsePattern } from '../../edge/sites/path-pattern.ts'

export type TopKind = keyof RequestSummary['top']

/** Visitors choose the values, and shells differ in how they read quotes and backslashes. */
const quotable = /^(?!-)(?!.*['"\\])[ -~]{1,200}$/

/** Returns undefined if a rule would not match this value, or would read it as a pattern. */
export function suggestRule(site: string, kind: TopKind, value: string): string | undefined {
  const words = quotable.test(value) ? ruleWords(kind, value) : undefined
  return words && typedLine(['inxt', 'rule', 'add', site, ...words, '--expires', '1d'])
}

function ruleWords(kind: TopKind, value: string): string[] | undefined {
  if (kind === 'clients') {
    const network = parseIpNetwork(value)
    return network && network.bits >= 32 ? ['block', '--address', value] : undefined
  }
  // Any other agent may be that of a browser, which many people share.
  if (kind === 'agents')
    return [...(/bot\b|crawl|spider/i.test(value) ? ['block'] : ['limit', '300/min']), '--user-agent', value]
  const isLiteral = !/[*:?]/.test(value) && typeof parsePattern(value) !== 'string'
  return isLiteral ? ['limit', '60/min', '--path', value] : undefined
}
