// Operations on the backups and the notifications of a private network.

import * as v from 'valibot'
import { listBackups } from '../../../client/backups/backups.ts'
import { changeNotifications, readNotifications } from '../../../client/notifications/notifications.ts'
import { reading, text } from './operation.ts'
import { replacement } from './replacement.ts'

const url = v.nullish(text(2048))
const receiver = v.nullable(v.object({ origin: v.string(), setAt: v.optional(v.number()) }))

export const monitoringOperations = {
  'backup.list': reading({ input: {}, run: (_, { request }) => listBackups(request.network) }),
  'notification.read': reading({ input: {}, run: (_, { request }) => readNotifications(request) }),
  'notification.change': replacement({
    input: { webhook: url, heartbeat: url },
    shown: v.object({ webhook: receiver, heartbeat: receiver }),
    what: () => 'The webhook or the heartbeat',
    current: (_, request) => readNotifications(request),
    run: (input, { request }) => changeNotifications({ ...input, ...request }),
  }),
}
