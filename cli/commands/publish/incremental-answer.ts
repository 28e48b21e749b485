// Asks once whether a build is incremental, and writes the answer into `inxt.json`.

import { existsSync, realpathSync } from 'node:fs'
import { Fault } from '../../../base/fault.ts'
import { readTextFile, writeWhole } from '../../../base/io/file.ts'
import { projectFileName, withEntry } from '../../../client/project/project-file.ts'
import { askerAtTerminal, askYesOrNo } from '../../cost-confirmation.ts'
import { noticeTerminal } from '../../terminal.ts'
import type { PublishOptions } from './site-to-publish.ts'

/** Throws `stop` if nobody can be asked. Fault input/declined. */
export async function recordAnswer(stop: Fault, options: PublishOptions): Promise<void> {
  if (!existsSync(projectFileName))
    throw new Fault(stop.code, stop.message, { ...stop, hint: `Run \`inxt init\`. ${stop.hint}` })
  if (options.dryRun || askerAtTerminal(options) === undefined) throw stop
  const { line } = noticeTerminal(options)
  line(`\n  ${stop.message}.\n  ${stop.meaning}`)
  line('  With yes, all files in that folder stay, and are published. With no, they leave the site.')
  const isIncremental = await askYesOrNo('  Is the build incremental?', false)
  const file = realpathSync(projectFileName)
  await writeWhole(file, withEntry(await readTextFile(file), 'keepOutput', isIncremental))
  line(`  Added "keepOutput": ${isIncremental} to ${projectFileName}.`)
}
