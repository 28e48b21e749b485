// The routes at which an administrator reads and changes the webhook and the heartbeat.

import { Fault } from '../../base/fault.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { AdministratorCheck } from '../access/io/check-administrator.ts'
import { type NotificationChange, type Notifications, notificationApi } from './api.ts'
import type { Failure, Notifier, NotifierOptions } from './io/notifier.ts'

export interface NotificationRouteOptions
  extends Pick<NotifierOptions, 'self' | 'notices' | 'others' | 'send' | 'beat' | 'date'> {
  readonly notifier: Pick<Notifier, 'survey'>
}

export function notificationRoutes(
  options: NotificationRouteOptions,
  administrators: AdministratorCheck,
): Routes {
  return {
    ...serve(notificationApi.show, administrators, async () => {
      await options.notices.fetch()
      return describe(options)
    }),
    ...serve(notificationApi.change, administrators, async ({ body }) => {
      await change(options, body)
      return describe(options)
    }),
  }
}

async function change(options: NotificationRouteOptions, { webhook, heartbeat }: NotificationChange) {
  const { notices, send, beat, date } = options
  const requireTaken = (receiver: string, failure: Failure | undefined): void => {
    if (failure === undefined) return
    throw new Fault('input/invalid', `the ${receiver} did not accept the test: ${failure.why}`, {
      meaning: 'Nothing was changed.',
      hint: 'Check the URL and its format. For a private address, set origin.privateNetworks on each edge.',
    })
  }
  if (heartbeat) requireTaken('heartbeat', await beat(heartbeat.url))
  if (webhook)
    requireTaken(
      'webhook',
      await send(webhook, { id: `trial-${date()}`, began: [], ended: [], isTest: true }),
    )
  await notices.fetch()
  // A script that sets the same webhook again must not repeat the open problems.
  const before = notices.webhook
  const isKept = webhook === undefined || (webhook?.url === before?.url && webhook?.format === before?.format)
  await notices.put([
    ...(isKept ? [] : [{ type: 'webhook' as const, target: webhook }]),
    ...(heartbeat === undefined ? [] : [{ type: 'heartbeat' as const, target: heartbeat }]),
  ])
}

async function describe({ notices, notifier, others }: NotificationRouteOptions): Promise<Notifications> {
  const { webhook, heartbeat, knowledge } = notices
  const reports = await notifier.survey()
  const isConfirmed = (peer: string): boolean =>
    reports.some(one => one.peer === peer && one.knowledge >= knowledge)
  return {
    webhook: webhook
      ? { origin: new URL(webhook.url).origin, format: webhook.format, setAt: webhook.version }
      : null,
    heartbeat: heartbeat ? { origin: new URL(heartbeat.url).origin, setAt: heartbeat.version } : null,
    open: [...notices.told().values(), ...notices.toldTargets().values()].flatMap(
      ({ isOpen, kind, edge, what }) => (isOpen ? { kind, edge, what } : []),
    ),
    failures: reports.flatMap(({ address: edge, problems, heartbeatFailure }) => [
      ...problems.flatMap(({ kind, what }) => (kind === 'webhook' && webhook ? { edge, what } : [])),
      ...(heartbeatFailure === undefined
        ? []
        : [{ edge, what: `the heartbeat failed: ${heartbeatFailure}` }]),
    ]),
    silentEdges: others().flatMap(({ peer, address }) => (isConfirmed(peer) ? [] : address)),
  }
}
