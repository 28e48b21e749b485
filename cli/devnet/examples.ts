// The first sites of a devnet: a page, and a guestbook with a function if this machine can run functions.

import { join } from 'node:path'
import { isFault } from '../../base/fault.ts'
import { thisPlatform } from '../../base/io/platform.ts'
import type { Network } from '../../client/network-profile.ts'
import { publishFolder } from '../../client/publish/publish.ts'
import { openSandbox, openSandboxIfPossible } from '../../services/functions/io/sandbox.ts'
import type { Terminal } from '../terminal.ts'
import { printNote } from '../terminal.ts'

const sitesFolder = join(import.meta.dirname, '..', '..', 'examples', 'sites')
const deadlineMs = 30_000

/** Returns the names of the sites. Faults of a publication. */
export async function publishExamples(network: Network, terminal: Terminal, all: boolean): Promise<string[]> {
  const publish = (name: string): Promise<unknown> =>
    terminal.step(`${name}.${network.suffix} is published`, () =>
      publishFolder({ folder: join(sitesFolder, name), name, network, hidden: false, deadlineMs }),
    )
  await publish('welcome')
  if (!all) return ['welcome']
  try {
    await (thisPlatform.hasSandbox ? openSandbox() : openSandboxIfPossible())
  } catch (error) {
    if (!isFault(error, 'function/unavailable')) throw error
    printNote(terminal, `no guestbook: ${error.message}. ${error.hint}`)
    return ['welcome']
  }
  await publish('guestbook')
  return ['welcome', 'guestbook']
}
