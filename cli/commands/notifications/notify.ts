// `inxt network notify set`, `show` and `remove`.

import { Fault } from '../../../base/fault.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import {
  changeNotifications,
  type NotificationRequest,
  readNotifications,
  receiverUrl,
} from '../../../client/notifications/notifications.ts'
import type { Notifications, WebhookFormat } from '../../../services/notifications/api.ts'
import { readInput } from '../../standard-streams.ts'
import { createTerminal, printJson } from '../../terminal.ts'
import { type AdministrationOptions, administrator } from '../network/administration.ts'

export async function notifySet(
  options: AdministrationOptions & { webhook?: string; heartbeat?: string; format?: WebhookFormat },
): Promise<void> {
  if (options.webhook === undefined && (options.heartbeat === undefined || options.format !== undefined))
    throw new Fault('input/invalid', 'specify a URL with --webhook, or only one with --heartbeat')
  if (options.webhook === '-' && options.heartbeat === '-')
    throw new Fault('input/invalid', 'only one URL can come from standard input')
  const urlOf = async (typed: string | undefined): Promise<string | undefined> =>
    typed === undefined ? undefined : receiverUrl(typed === '-' ? (await readInput()).trim() : typed)
  const webhook = await urlOf(options.webhook)
  const heartbeat = await urlOf(options.heartbeat)
  const change = { webhook, heartbeat, format: options.format }
  await apply(options, change, webhook ? 'The webhook accepted a test message.' : 'The heartbeat works.')
}

export async function notifyRemove(
  options: AdministrationOptions & { webhook?: true; heartbeat?: true },
): Promise<void> {
  const { webhook, heartbeat } = options
  await apply(options, {
    webhook: webhook || !heartbeat ? null : undefined,
    heartbeat: heartbeat || !webhook ? null : undefined,
  })
}

export async function notifyShow(options: AdministrationOptions): Promise<void> {
  print(options, await readNotifications((await administrator(options)).request))
}

async function apply(
  options: AdministrationOptions,
  change: Omit<NotificationRequest, 'network'>,
  title?: string,
) {
  const now = await changeNotifications({ ...(await administrator(options)).request, ...change })
  print(options, now, title)
}

function print({ json }: AdministrationOptions, notifications: Notifications, title?: string) {
  if (json) return printJson(notifications)
  const { webhook, heartbeat, open, failures, silentEdges } = notifications
  const { line, paint } = createTerminal()
  const row = (name: string, value: string): void =>
    line(`  ${paint('dim', name.padEnd(10))} ${printableText(value)}`)
  line(title === undefined ? '' : `\n  ${title}\n`)
  row('webhook', webhook ? `${webhook.origin}/… (${webhook.format})` : 'none')
  row('heartbeat', heartbeat ? `${heartbeat.origin}/… (once a minute)` : 'none')
  for (const { edge, what } of open) row('reported', edge === undefined ? what : `edge ${edge}: ${what}`)
  for (const { edge, what } of failures) row('failing', `edge ${edge}: ${what}`)
  if (silentEdges.length > 0) {
    line(`\n  These edges have not confirmed the settings: ${printableText(silentEdges.join(', '))}.`)
    line('  They get them when they return.')
  }
  if (webhook && !heartbeat)
    line('\n  Only a heartbeat notices that all servers are down: add --heartbeat URL.')
  line('')
}
