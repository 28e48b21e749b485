// Finds the applications of this server that ran before its upgrade and no longer do. All their machines count, because
// a restart may hand an application over to another one.

import { join } from 'node:path'
import * as v from 'valibot'
import type { hostingApi } from '../../../base/api/hosting.ts'
import type { ResponseOf } from '../../../base/api/route.ts'
import { isFault, withoutFault } from '../../../base/fault.ts'
import { readJson } from '../../../base/io/file.ts'
import { type PollRules, poll } from '../../../base/io/poll.ts'
import { parse } from '../../../base/schema.ts'
import { printWarning } from '../../terminal.ts'

type Application = ResponseOf<typeof hostingApi.application>
type Read = (name: string) => Promise<Application>

const waiting: PollRules = { withinMs: 180_000, pauseMs: 2000 }
const keptNames = v.object({ names: v.optional(v.array(v.string()), []) })

/** Only warns of what it cannot read, because the upgrade may be meant to repair that. */
export async function runningApplications(data: string, read: Read): Promise<Application[]> {
  const skip = (what: string) => (error: unknown) => {
    if (!isFault(error)) throw error
    // The list may still have the name of a removed application.
    if (error.code !== 'name/invalid') printWarning(`${what} will not be checked: ${error.message}`)
    return undefined
  }
  const file = join(data, 'hosting', 'applications.json')
  const kept = await readJson(file)
    .then(json => parse(keptNames, json ?? {}, 'state/broken', file))
    .catch(skip('applications'))
  const found: Application[] = []
  for (const name of kept?.names ?? []) {
    const one = await read(name).catch(skip(`the application ${name}`))
    if (one !== undefined && instancesOf(one).running > 0) found.push(one)
  }
  return found
}

/** Resolves to the names of those that have not recovered in time. */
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
