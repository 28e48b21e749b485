// `inxt edge repair`: lists the damaged data of this server, takes it from a backup, or gives it up.

import { readdir } from 'node:fs/promises'
import { resolve } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { unreadable } from '../../../base/io/file.ts'
import { isInInventory } from '../../../base/io/file-inventory.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import { identityFile } from '../../../services/backups/io/deleted-files.ts'
import { type FoundDamage, findDamage } from '../../../services/backups/io/find-damage.ts'
import {
  acceptLoss,
  hasLostChain,
  type Repair,
  repairFromBackup,
} from '../../../services/backups/io/repair-damage.ts'
import { requireConsent } from '../../cost-confirmation.ts'
import { createTerminal, printJson } from '../../terminal.ts'

interface RepairOptions {
  data: string
  from?: string
  acceptLoss?: boolean
  yes: boolean
  json: boolean
}

const choices =
  '\n  Other edges repair this automatically if they have a copy. Otherwise, run this command again with one of:\n' +
  '\n    --from BACKUP   restores only this data from a backup; stop the edge first\n' +
  '    --accept-loss   continues without this data\n'

const chainEffect =
  ' Sites return to their versions of that time, and members and keys that were removed since are valid again.'

const lineOf = ({ file, what }: FoundDamage): string => `    ${printableText(`${file}: ${what}`)}`

export async function edgeRepair(options: RepairOptions): Promise<void> {
  const data = resolve(options.data)
  await requireEdgeFolder(data)
  const damaged = await findDamage(data)
  const { line } = createTerminal(options.json ? process.stderr : process.stdout)
  line(damaged.length === 0 ? '\n  No damage is known.\n' : `\n  Damaged:\n${damaged.map(lineOf).join('\n')}`)
  const confirm = (consequence: string): Promise<void> => {
    line(`\n  ${printableText(consequence)}\n`)
    return requireConsent(options.yes)
  }
  let repair: Repair | undefined
  if (damaged.length === 0) repair = { resolved: [], remaining: [] }
  else if (options.from !== undefined) {
    repair = await repairFromBackup(data, options.from, createdAt =>
      confirm(
        `This data returns to ${createdAt.slice(0, 16).replace('T', ' ')} UTC. Its later changes are lost.` +
          (hasLostChain(damaged) ? chainEffect : ''),
      ),
    )
    if (repair.resolved.length > 0)
      line(
        `  Restored:\n${repair.resolved.map(lineOf).join('\n')}\n\n  Start the edge, and run \`inxt doctor\`.\n`,
      )
  } else if (options.acceptLoss) {
    await confirm(
      'This data starts empty. Files that only it refers to are deleted, and new backups replace the old ones.',
    )
    repair = await acceptLoss(data, damaged)
    if (repair.resolved.length > 0) line(`  Given up:\n${repair.resolved.map(lineOf).join('\n')}\n`)
  } else line(choices)
  for (const one of repair?.remaining ?? []) line(`  Still damaged, because ${one.why}:\n${lineOf(one)}\n`)
  const { resolved = [], remaining = damaged } = repair ?? {}
  if (options.json) printJson({ resolved, remaining })
  if (remaining.length > 0) process.exitCode = 1
}

async function requireEdgeFolder(data: string): Promise<void> {
  const hint = 'Run the command with sudo on the server, or name the data folder with --data.'
  const names = await readdir(data).catch(cause => Promise.reject(unreadable(data, cause, hint)))
  if (!names.includes(identityFile) && !isInInventory(data, identityFile))
    throw new Fault('input/invalid', `there is no edge in ${data}`, { hint })
}
