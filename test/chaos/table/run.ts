// Runs the events of the table one after the other, and prints what the readers noticed of each. Healing belongs to
// the event: its row ends when all edges name each other and store the newest version again. All the while, Redis
// clients check that the site's store is linearizable.

import { events } from './events.ts'
import type { Counts } from './steady-readers.ts'
import { StoreHistory } from './store-history.ts'
import { Trial } from './trial.ts'

export async function runEvent(trial: Trial, name: string): Promise<Counts> {
  trial.readers.take()
  const history = new StoreHistory(trial.urls)
  const lasting = events[name]!(trial).then(() => trial.lab.untilHealthy())
  await lasting.finally(() => history.end())
  await trial.untilStored(trial.lab.running())
  return trial.readers.take()
}

/** `only` is a pattern for the names of the events. Returns whether all went well. */
export async function runTable(only: RegExp): Promise<boolean> {
  await using stack = new AsyncDisposableStack()
  const trial = await Trial.open({ preset: 'internet', readers: 6, timeShare: 1 }, stack)
  console.log('| event | pages | failed | cut off by a kill | stale |\n|---|--:|--:|--:|--:|')
  const problems: string[] = []
  for (const name of Object.keys(events).filter(name => only.test(name))) {
    try {
      const { pages, failures, killed, stale } = await runEvent(trial, name)
      console.log(`| ${name} | ${pages} | ${failures.length} | ${killed} | ${stale} |`)
      problems.push(...[...new Set(failures)].map(failure => `${name}: ${failure}`))
    } catch (error) {
      // The network is in an unknown state, so later events would prove nothing.
      problems.push(`${name}: ${(error as Error).stack}`)
      for (const machine of trial.lab.running())
        problems.push(`log of edge ${machine}:\n${(await trial.lab.log(machine)).slice(-3000)}`)
      break
    }
  }
  for (const problem of problems) console.log(problem)
  return problems.length === 0
}
