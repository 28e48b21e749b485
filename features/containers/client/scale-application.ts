// Changes the number of machines that run an application, by publishing a new version of it.

import { Fault } from '../../../base/fault.ts'
import { refuseEarly } from '../../../client/access/refuse-early.ts'
import { labelOf } from '../../../client/operations/signed-request.ts'
import type { SessionOptions } from '../../../client/publish/publication-session.ts'
import { replaceFile } from '../../../client/publish/replace-file.ts'
import { applicationFile } from '../../../edge/sites/applications.ts'
import { countMax, parseApplication } from '../service/application.ts'
import { awaitApplication, type RunningApplication } from './await-application.ts'
import { readApplication, readPublished } from './read-application.ts'

export interface ScaleRequest extends SessionOptions {
  /** The name of the application. */
  readonly site: string
  /** The number of machines. */
  readonly count: number
}

/** Fault input/invalid. */
export function requireMachineCount(name: string, count: number): void {
  if (count >= 1 && count <= countMax) return
  throw new Fault('input/invalid', `an application runs on 1 to ${countMax} machines`, {
    hint: `To remove it: inxt app remove ${name}`,
  })
}

/** Changes the number of machines, and waits until they run. Faults: input/*, name/invalid, app/*, publish/*. */
export async function scaleApplication(request: ScaleRequest): Promise<RunningApplication> {
  const { site, count, ...session } = request
  const name = await labelOf(site)
  requireMachineCount(name, count)
  await refuseEarly(session, 'publish', name)
  const { root } = await readApplication(session.network, name)
  const before = parseApplication(await readPublished(session.network, root, session.openWallet))
  const most = before.countMax === undefined ? {} : { countMax: Math.max(count, before.countMax) }
  const changed = JSON.stringify({ ...before, count, ...most })
  parseApplication(changed) // with volumes there can be one machine only
  await replaceFile({ ...session, name, root, file: applicationFile, bytes: Buffer.from(changed) })
  return awaitApplication(session, name)
}
