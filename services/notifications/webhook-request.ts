// Writes a message in the format of a webhook. Members choose the names of sites and edges, and other servers the
// texts of errors, so nothing in a message may become markup or a mention.

import { printableText } from '../../base/text/printable-text.ts'
import type { WebhookFormat } from './api.ts'
import { type Fact, keyOf } from './facts.ts'

export interface Message {
  readonly id: string
  readonly began: readonly Fact[]
  readonly ended: readonly Fact[]
  readonly isTest?: boolean
}

export interface WebhookRequest {
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
}

/** Discord takes 2,000 characters, and ntfy turns more than 4,096 bytes into an attachment. */
const bytesMax = 1900
/** More than fit into `bytesMax`. */
const linesMax = 100
const json = { 'content-type': 'application/json' }

/** `network` is the suffix, and `date` is in ms since the epoch. */
export function webhookRequest(
  { url, format }: { readonly url: string; readonly format: WebhookFormat },
  message: Message,
  network: string,
  date: number,
): WebhookRequest {
  const { id, began, ended, isTest } = message
  const text = (escaped = (line: string): string => line): string => textOf(message, network, escaped)
  switch (format) {
    case 'slack': {
      const body = { text: text(forSlack), mrkdwn: false, parse: 'none', unfurl_links: false }
      return { headers: json, body: JSON.stringify(body) }
    }
    case 'discord': {
      // The flag 4 turns the previews of links off.
      const body = { content: text(forDiscord), allowed_mentions: { parse: [] }, flags: 4 }
      return { headers: json, body: JSON.stringify(body) }
    }
    case 'ntfy': {
      const priority = began.length > 0 ? 'high' : 'default'
      return { headers: { 'content-type': 'text/plain; charset=utf-8', priority }, body: text() }
    }
    case 'json': {
      const body = {
        id,
        network,
        at: new Date(date).toISOString(),
        text: text(),
        trial: isTest,
        began: began.map(one => ({
          ...identityOf(one),
          what: one.what,
          hint: one.hint,
          subjects: one.subjects,
        })),
        ended: ended.map(one => ({ ...identityOf(one), what: one.what, outcome: one.outcome })),
        ...(workflowHosts.test(new URL(url).hostname) && teamsCard(text())),
      }
      return { headers: json, body: JSON.stringify(body) }
    }
  }
}

/**
 * Workflows of Microsoft Teams accept any JSON, but show only an Adaptive Card. Other workflows have the same hosts, so
 * the card is added to the plain fields.
 */
const workflowHosts = /\.(logic\.azure\.(com|us)|api\.powerplatform\.com)$/

/** Unlike a TextBlock, a TextRun has no Markdown. */
function teamsCard(text: string) {
  const body = text.split('\n').map((line, i) => ({
    type: 'RichTextBlock',
    inlines: [{ type: 'TextRun', text: line.trim(), weight: i === 0 ? 'Bolder' : 'Default' }],
  }))
  const content = { type: 'AdaptiveCard', version: '1.2', body }
  return {
    type: 'message',
    attachments: [{ contentType: 'application/vnd.microsoft.card.adaptive', content }],
  }
}

const identityOf = ({ kind, edge, target }: Fact) => ({ kind, edge, target: target?.id })

/** Slack-compatible servers detect mentions in plain text, unless a zero-width space follows the sign. */
const forSlack = (line: string): string =>
  line.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll('@', '@\u200b')

const forDiscord = (line: string): string => line.replace(/[\\*_~`|<>[\]#@:]/g, '\\$&')

/** Hints are left out first, and then the last problems. */
function textOf({ began, ended, isTest }: Message, network: string, escaped: (line: string) => string) {
  const hasRecovered = ended.some(({ outcome = 'healthy' }) => outcome === 'healthy')
  const end = hasRecovered ? 'has recovered from a problem' : 'no longer checks what was failing'
  const endedKeys = new Set(ended.map(keyOf))
  const state = began.some(one => !endedKeys.has(keyOf(one))) ? 'needs attention' : end
  const title = escaped(isTest ? `${network} will send its notifications here.` : `${network} ${state}.`)
  const lineOf = (start: string, text: string, lengthMax = 400): string => {
    const short = text.length > lengthMax ? `${text.slice(0, lengthMax)}…` : text
    return escaped(`${start}${printableText(short.replaceAll('\n', '; '))}`)
  }
  const about = ({ edge, what }: Fact): string => (edge === undefined ? what : `edge ${edge}: ${what}`)
  const join = (lines: readonly string[]): string => [title, ...lines].join('\n')
  const fits = (text: string): boolean => Buffer.byteLength(text) <= bytesMax
  const ends = ended.map(one => lineOf('Over: ', about(one)))
  const whole = join([
    ...began.flatMap(one => [lineOf('Problem: ', about(one)), lineOf('  ', one.hint)]),
    ...ends,
  ])
  if (fits(whole)) return whole
  const lines = [...began.map(one => lineOf('Problem: ', about(one))), ...ends]
  for (let count = Math.min(lines.length, linesMax); ; count--) {
    const more = count < lines.length ? `${lines.length - count} more are left out. ` : ''
    const text = join([...lines.slice(0, count), `${more}inxt doctor shows all problems with their hints.`])
    if (fits(text) || count === 0) return text
  }
}
