// Finds the applications of this server that ran before its upgrade and no longer do. All their machines count, because
// a restart may hand an application over to another one.

import { join } from 'node:path'
import { isFault, withoutFault } from '../../../../base/fault.ts'
import { type PollRules, poll } from '../../../../base/io/poll.ts'
import { printWarning } from '../../../../cli/terminal.ts'
import type { ApplicationResponse as Application } from '../../api.ts'
import { readApplicationNames } from '../../service/io/applications-file.ts'

type Read = (name: string) => Promise<Application>

const waiting: PollRules = { withinMs: 180_000, pauseMs: 2000 }

export async function runningApplications(data: string, read: Read): Promise<Application[]> {
  return (await readApplications(data, read)).filter(one => instancesOf(one).running > 0)
}

export async function unhealthyApplications(data: string, read: Read): Promise<string[]> {
  const all = await readApplications(data, read)
  return all.filter(one => instancesOf(one).healthy < one.count).map(({ name }) => name)
}

/** Only warns of what it cannot read, because the upgrade may be meant to repair that. */
async function readApplications(data: string, read: Read): Promise<Application[]> {
  const names = await readApplicationNames(join(data, 'hosting')).catch(error => skip('applications', error))
  const found: Application[] = []
  for (const name of names ?? []) {
    const one = await read(name).catch(error => skip(`the application ${name}`, error))
    if (one !== undefined) found.push(one)
  }
  return found
}

function skip(what: string, error: unknown): undefined {
  if (!isFault(error)) throw error
  // The list may still have the name of a removed application.
  if (error.code !== 'name/invalid') printWarning(`${what} will not be checked: ${error.message}`)
  return undefined
}

/** Resolves to the names of the applications that have not recovered in time. */
export async function awaitApplications(
  before: readonly Application[],
  read: Read,
  time?: PollRules['time'],
): Promise<string[]> {
  const pending = new Set(before)
  await poll({ ...waiting, ...(time && { time }) }, async () => {
    for (const one of pending) {
      const answer = await read(one.name).catch(withoutFault)
      if (answer === undefined) continue
      const [then, now] = [instancesOf(one), instancesOf(answer)]
      if (now.running >= then.running && now.healthy >= then.healthy) pending.delete(one)
    }
    return pending.size === 0
  })
  return [...pending].map(({ name }) => name)
}

/** Ignores the extra instances of autoscaling. */
function instancesOf({ machines, count }: Application) {
  const running = machines.filter(({ state }) => state === 'running')
  const healthy = running.filter(({ services }) => !services?.some(({ problem }) => problem))
  return { running: Math.min(count, running.length), healthy: Math.min(count, healthy.length) }
}
