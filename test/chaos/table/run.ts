// Runs the events of the table one after the other, and prints what the visitors noticed of each. Healing belongs to
// the event: its row ends when all edges name each other and store the newest version again. All the while, Redis
// clients check that the site's store is linearizable.

import type { Run } from '../../soak/checked-run.ts'
import { events } from './events.ts'
import type { Counts } from './steady-visitors.ts'
import { StoreHistory } from './store-history.ts'
import { Trial } from './trial.ts'

export async function runEvent(trial: Trial, name: string): Promise<Counts> {
  trial.readers.take()
  trial.readers.mayLackVersion = false
  const history = new StoreHistory(trial.urls)
  const lasting = events[name]!(trial).then(() => trial.lab.untilHealthy())
  await lasting.finally(() => history.end())
  await trial.untilStored(trial.lab.running())
  return trial.readers.take()
}

/** `only` is a pattern for the names of the events. */
export async function runTable(only: RegExp, { stack, log, report }: Run): Promise<string> {
  const names = Object.keys(events).filter(name => only.test(name))
  if (names.length === 0) throw new Error(`--only matches none of these:\n${Object.keys(events).join('\n')}`)
  const trial = await Trial.open({ preset: 'internet', readers: 6, timeShare: 1 }, stack)
  for (const name of names) {
    const { pages, failures, killed, missing } = await runEvent(trial, name).catch(async (error: Error) => {
      for (const machine of trial.lab.running())
        log(`log of edge ${machine}:\n${(await trial.lab.log(machine)).slice(-3000)}`)
      // The network is in an unknown state, so later events would prove nothing.
      throw new Error(`${name}: ${error.stack}`)
    })
    log(`${name}: ${pages} pages, ${killed} cut off by a kill, ${missing} refused for a missing version`)
    if (failures.length > 0) report(new Error(`${name}: ${[...new Set(failures)].join('; ')}`))
  }
  return `${names.length} events.`
}
