// The routes at which an administrator of a private network sets its webhook and its heartbeat.

import * as v from 'valibot'
import { defineRoutes } from '../../base/api/route.ts'
import { about, type Infer } from '../../base/schema.ts'

export const webhookFormats = ['slack', 'discord', 'ntfy', 'json'] as const
export type WebhookFormat = (typeof webhookFormats)[number]

export const isReceiverUrl = (text: string): boolean =>
  /^https?:\/\/[!-~]{1,2000}$/.test(text) && URL.canParse(text)

const url = v.pipe(v.string(), v.check(isReceiverUrl, 'must be an http or https URL'))
const origin = about(v.string(), 'The scheme, host and port. No route returns the rest of the URL.')
const setAt = about(v.optional(v.number()), 'The time at which the URL was set, in ms since the epoch.')

const change = v.object({
  webhook: about(
    v.nullish(v.object({ url, format: v.picklist(webhookFormats) })),
    'Null removes it. It stays as it is if the field is absent.',
  ),
  heartbeat: about(v.nullish(v.object({ url })), 'Null removes it.'),
})

const notifications = v.object({
  webhook: v.nullable(v.object({ origin, format: v.string(), setAt })),
  heartbeat: v.nullable(v.object({ origin, setAt })),
  open: about(
    v.array(v.object({ kind: v.string(), edge: v.optional(v.string()), what: v.string() })),
    'Problems reported to the webhook and not yet reported as resolved.',
  ),
  failures: about(
    v.array(v.object({ edge: v.string(), what: v.string() })),
    'These edges could not deliver their last message or heartbeat.',
  ),
  silentEdges: about(
    v.array(v.string()),
    'These edges have not confirmed the settings, usually because they are offline.',
  ),
})

export const notificationApi = defineRoutes({
  show: {
    method: 'GET',
    path: '/inxt/notifications',
    summary: 'Returns where the network sends its notifications. Only administrators may call it.',
    caller: 'member',
    rate: { perS: 2, burst: 20 },
    response: notifications,
  },
  change: {
    method: 'POST',
    path: '/inxt/notifications',
    summary: 'Tests the new URLs, and stores them if they work. Only administrators may call it.',
    caller: 'member',
    rate: { perS: 2, burst: 20 },
    bytesMax: 8192,
    body: change,
    response: notifications,
  },
})

export type NotificationChange = Infer<typeof change>
export type Notifications = Infer<typeof notifications>
