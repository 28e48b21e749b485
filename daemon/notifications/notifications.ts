// The notifications of a private network: connects the notifier to the problems, the other edges and the receivers.

import * as v from 'valibot'
import { withoutFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { createHttpClient } from '../../base/io/http-client.ts'
import { startInterval } from '../../base/io/interval.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { createOriginRules } from '../../edge/io/origin/origin-rules.ts'
import { openJsonRequests } from '../../overlay/io/json-requests.ts'
import { notificationsRoot } from '../../registry-contract/signed/upload-grant.ts'
import { administratorCheck } from '../../services/access/io/check-administrator.ts'
import type { SiteAccess } from '../../services/access/site-access.ts'
import type { RestoredCopy } from '../../services/backups/io/restored-copy.ts'
import type { ServiceContext } from '../../services/edge-context.ts'
import type { Targets } from '../../services/health/targets.ts'
import type { StatementPart } from '../../services/io/open-statements.ts'
import type { Network } from '../../services/live-network.ts'
import type { Health } from '../../services/monitoring/io/health.ts'
import { callReceiver } from '../../services/notifications/io/call-receiver.ts'
import {
  Notifier,
  type NotifierOptions,
  reportSchema,
  roundMs,
} from '../../services/notifications/io/notifier.ts'
import { Notices, noticeKind } from '../../services/notifications/notices.ts'
import { notificationRoutes } from '../../services/notifications/notification-routes.ts'
import { webhookRequest } from '../../services/notifications/webhook-request.ts'

interface Parts {
  readonly copy: Pick<RestoredCopy, 'isUnconfirmed'>
  readonly network: Network
  readonly statements: StatementPart
  readonly access: SiteAccess
  readonly health: Pick<Health, 'problems'>
  readonly targets: Pick<Targets, 'list'>
}

export interface NotifyPart {
  readonly routes: Routes
  /** Returns the subjects of an incident that is open, also one from before the start of this edge. */
  toldSubjects(kind: string): readonly string[]
  /** Call it when the edge serves. */
  start(): void
}

/** Call it before the exchange of statements starts. */
export async function openNotify(context: ServiceContext, parts: Parts): Promise<NotifyPart> {
  const { settings, log, stack } = context
  const { network, statements, health } = parts
  const { peer, channel } = network.overlay
  const notices = new Notices(await statements.open(noticeKind), Date.now)
  let isRunning = false
  const ask = openJsonRequests(channel, log, {
    name: 'problems',
    request: v.object({}),
    response: reportSchema,
    bytesMax: 256 * 1024,
    timeoutMs: 3000,
    answer: () => notifier.report(),
  })
  const options: NotifierOptions = {
    ...openReceivers(context),
    self: { peer, address: settings['edge.address'] },
    notices,
    others: () => network.registered().filter(edge => edge.peer !== peer),
    ask: edge => ask(edge.peer, {}).catch(withoutFault),
    state: () => ({
      problems: health.problems.list(),
      // A removed edge has the URLs too, and so has the copy of a backup or a disk.
      isRunning:
        isRunning &&
        !parts.copy.isUnconfirmed &&
        network.registered().some(edge => edge.peer === peer && edge.address === settings['edge.address']),
      serves: network.self() !== undefined,
    }),
    targets: () => parts.targets.list(),
    onWaiting: why => health.problems.set('webhook', why && `webhook delivery failed because ${why}`),
    now: realClock.now,
    date: Date.now,
  }
  const notifier: Notifier = new Notifier(options)
  let running: Promise<unknown> = Promise.resolve()
  // The others must learn of a message that is on its way, or they would repeat it.
  context.beforeLeaving(async () => {
    isRunning = false
    await running
  })
  return {
    routes: notificationRoutes(
      { ...options, notifier },
      administratorCheck(
        parts,
        notificationsRoot,
        'Only administrators can see and change the notifications.',
      ),
    ),
    toldSubjects: kind =>
      [...notices.told().values()].find(one => one.kind === kind && one.isOpen)?.subjects ?? [],
    start() {
      isRunning = true
      // The state file logs a disk that fails.
      const round = async (): Promise<void> => void (await (running = notifier.round().catch(withoutFault)))
      stack.defer(
        startInterval(roundMs, round, err => log.error({ err }, 'notifying failed because of a bug')),
      )
    },
  }
}

function openReceivers(context: ServiceContext): Pick<NotifierOptions, 'send' | 'beat'> {
  const { settings, log, meter, stack } = context
  const suffix = settings['edge.suffix']
  const { guard } = createOriginRules(context, { suffix, isOurs: () => false })
  const client = createHttpClient({ connectionsMax: 4, guard })
  stack.defer(() => client.close())
  return {
    async send(webhook, message) {
      const failure = await callReceiver(
        client,
        webhook.url,
        webhookRequest(webhook, message, suffix, Date.now()),
      )
      meter.count(failure ? 'notifications.failed' : 'notifications.sent')
      if (failure === undefined) log.info({ id: message.id }, 'webhook delivery succeeded')
      return failure
    },
    async beat(url) {
      const failure = await callReceiver(client, url)
      meter.count(failure ? 'heartbeats.failed' : 'heartbeats.sent')
      return failure
    },
  }
}
