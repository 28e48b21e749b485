// The first sites of a devnet: a page, and a guestbook with a function if this machine can run functions.

import { existsSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isFault } from '../../base/fault.ts'
import { thisPlatform } from '../../base/io/platform.ts'
import type { Network } from '../../client/network/network-profile.ts'
import { publishFolder } from '../../client/publish/publish.ts'
import { devnetSite } from '../../dashboard/server/devnet-api.ts'
import { openSandbox, openSandboxIfPossible } from '../../services/functions/io/sandbox.ts'
import type { Terminal } from '../terminal.ts'
import { printNote } from '../terminal.ts'
import { stalledMs } from './edges.ts'

const sitesFolder = join(import.meta.dirname, '..', '..', 'examples', 'sites')
const starterPage = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<title>My site</title>
<h1>Hello from my site</h1>
<p>Change index.html, and publish its folder again.</p>
`

/** Writes a page for the user to publish, unless it exists. */
export async function createStarter(folder: string): Promise<void> {
  if (existsSync(join(folder, 'index.html'))) return
  await mkdir(folder, { recursive: true })
  await writeFile(join(folder, 'index.html'), starterPage)
}

/** Faults of a publication. */
export async function publishExamples(network: Network, terminal: Terminal, all: boolean): Promise<void> {
  const publish = (name: string): Promise<unknown> =>
    terminal.step(`http://${name}.localhost:${network.localhostPort}/ is published`, () =>
      publishFolder({
        folder: join(sitesFolder, name),
        name,
        network,
        hidden: false,
        deadlineMs: stalledMs,
        // The package may be in a repository that git refuses, or that is in the middle of a merge.
        flaws: [],
      }),
    )
  await publish(devnetSite)
  if (!all) return
  try {
    await (thisPlatform.hasSandbox ? openSandbox() : openSandboxIfPossible())
  } catch (error) {
    if (!isFault(error, 'function/unavailable')) throw error
    printNote(terminal, `no guestbook: ${error.message}. ${error.hint}`)
    return
  }
  await publish('guestbook')
}
