// Makes the changes that an edge signs with a key that the owner gave to it: dynamic updates, and transfers from a
// primary. Before each one, the key compacts the log if that is due.

import { createKeyedMutex } from '../../base/concurrency/keyed-mutex.ts'
import { isFault } from '../../base/fault.ts'
import { runInSlices } from '../../base/io/yield.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { keyAuthor } from '../../resolver/changes/change-key.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { Draft } from '../../resolver/changes/draft.ts'
import type { SignedChange } from '../../resolver/changes/signed-change.ts'
import type { BaseHost } from '../host.ts'
import type { ChangeLogs } from './change-logs.ts'
import type { LogExchange } from './log-exchange.ts'
import type { UpdateKey } from './zone-secrets.ts'

/** Resolves when the change is stored and spread. Throws the Faults of `edit`, `Draft.bodies` and `ChangeLogs.add`. */
export type ChangeWithKey = (
  zone: Pick<ChangeLog, 'id'>,
  key: Pick<UpdateKey, 'secret' | 'certificate'>,
  note: string,
  edit: (draft: Draft) => void | Promise<void>,
) => Promise<void>

interface Options {
  readonly host: Pick<BaseHost, 'log' | 'date'>
  readonly logs: ChangeLogs
  readonly exchange: LogExchange
  readonly peer: PeerId
}

const attemptsMax = 5

export function createChangeWithKey({ host, logs, exchange, peer }: Options): ChangeWithKey {
  const mutex = createKeyedMutex()
  return async ({ id }, { secret, certificate }, note, edit) => {
    const author = keyAuthor(secret, certificate, peer.slice(-12))
    const stored: SignedChange[] = []
    const store = async (draft: Draft, body: string): Promise<void> => {
      const signed = await draft.signBody(body, author)
      await logs.add(id, [], signed)
      stored.push(signed)
    }
    const compact = async (): Promise<void> => {
      const draft = new Draft(logs.get(id))
      const terms = { bytesMax: logs.bytesMax, isInStep: exchange.isInStep() }
      const body = await runInSlices(draft.compactionBody(author, terms, host.date()))
      if (body === undefined) return
      await store(draft, body).catch(error => {
        if (!isFault(error)) throw error
        host.log.warn({ domain: id.domain, what: error.message }, 'compacting the changes of a domain failed')
      })
    }
    try {
      await mutex(id.domain, async () => {
        // An edge that is behind may lack changes of its own, such as after a restore.
        if (exchange.hasCaughtUp) await compact()
        for (let attempt = 1; ; attempt++) {
          const draft = new Draft(logs.get(id))
          await edit(draft)
          try {
            const bodies = await runInSlices(draft.bodies({ author, note, date: host.date() }))
            for (const body of bodies) await store(draft, body)
            return
          } catch (error) {
            if (!isFault(error, 'dns/conflict') || attempt === attemptsMax) throw error
          }
        }
      })
    } finally {
      // The next change need not wait for a slow edge.
      if (stored.length > 0) await exchange.spread(id, stored)
    }
  }
}
