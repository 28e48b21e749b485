// Operations on the backups and the notifications of a private network.

import * as v from 'valibot'
import { listBackups } from '../../../client/backups/backups.ts'
import { changeNotifications, readNotifications } from '../../../client/notifications/notifications.ts'
import { operation, text } from './operation.ts'

const url = v.nullish(text(2048))

export const monitoringOperations = {
  'backup.list': operation({ input: {}, run: (_, { request }) => listBackups(request.network) }),
  'notification.read': operation({ input: {}, run: (_, { request }) => readNotifications(request) }),
  'notification.change': operation({
    input: { webhook: url, heartbeat: url },
    run: (input, { request }) => changeNotifications({ ...input, ...request }),
  }),
}
