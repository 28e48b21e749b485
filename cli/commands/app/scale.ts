// `inxt app scale`: changes the number of machines that run an application.

import { Fault } from '../../../base/fault.ts'
import { awaitApplication } from '../../../client/applications/await-application.ts'
import { readApplication, readPublished } from '../../../client/applications/read-application.ts'
import { replaceFile } from '../../../client/publish/replace-file.ts'
import { applicationFile, countMax, parseApplication } from '../../../services/hosting/application.ts'
import { findEdges } from '../../open-chain.ts'
import { createTerminal, printJson, quiet } from '../../terminal.ts'
import { type PublishingOptions, sessionOptions } from '../publication-options.ts'
import { refuseEarly } from '../refuse-early.ts'
import { printRunning } from './deploy.ts'

export async function appScale(name: string, count: number, options: PublishingOptions): Promise<void> {
  if (count < 1 || count > countMax)
    throw new Fault('input/invalid', `an application runs on 1 to ${countMax} machines`, {
      hint: `To end it: inxt app remove ${name}`,
    })
  await refuseEarly(options, 'publish', name)
  const network = await findEdges(options)
  const terminal = options.json ? quiet : createTerminal()
  const { root } = await readApplication(network, name)
  const session = sessionOptions(options, network, terminal)
  const text = await readPublished(network, root)
  const before = parseApplication(text)
  const most = before.countMax === undefined ? {} : { countMax: Math.max(count, before.countMax) }
  const changed = JSON.stringify({ ...before, count, ...most })
  parseApplication(changed) // with volumes there can be one machine only
  await replaceFile({ ...session, name, root, file: applicationFile, bytes: Buffer.from(changed) })
  const running = await awaitApplication(session, name)
  if (options.json) printJson(running)
  else printRunning(terminal, running)
}
