// Connects the DNS thread's choice of edges to the look-ups and the load plan of the main thread.

import { realClock } from '../../../base/io/clock.ts'
import type { Link } from '../../../base/io/threads/link.ts'
import type { ThreadGroup } from '../../../base/io/threads/thread-group.ts'
import type { EdgeChooser } from '../../../services/selection/choose-edges.ts'
import { type ClientKey, unplaced } from '../../../services/selection/rank-edges.ts'
import type { RemoteChooser } from '../../../services/selection/select-edges.ts'
import { type PlannedClient, toThread } from './messages.ts'

export function keyOfPlanned(chooser: EdgeChooser, client: PlannedClient): ClientKey {
  return client === undefined ? unplaced : chooser.keyOf(client)
}

/** Runs on the main thread, whose chooser is `own`. */
export function remoteChooser(group: ThreadGroup, own: EdgeChooser): RemoteChooser {
  return {
    takeUnknown: async countMax => (await group.broadcast(toThread.takeUnknown, countMax)).flat(),
    setLocation(prefix, location) {
      for (const link of group.links) link.send(toThread.location, [prefix, location])
    },
    async collectAnswers() {
      for (const { answers, named } of await group.broadcast(toThread.takeAnswers, undefined))
        own.plan.addCounts({
          named,
          answers: answers.map(([client, count]) => [keyOfPlanned(own, client), count]),
        })
    },
  }
}

/** Runs on the DNS thread. */
export function serveChooser(link: Link, { locations, plan }: EdgeChooser): void {
  link.handle(toThread.takeUnknown, countMax => locations.takeUnknown(countMax))
  link.handle(toThread.location, ([prefix, location]) => locations.set(prefix, location, realClock.now()))
  link.handle(toThread.takeAnswers, () => {
    const { answers, named } = plan.takeCounts()
    return {
      named,
      answers: answers.map(([key, count]) => [key === unplaced ? undefined : key.prefix, count] as const),
    }
  })
}
