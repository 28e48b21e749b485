// The first sites of a devnet: a page, and a guestbook with a function if this machine can run functions.

import { existsSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isFault } from '../../base/fault.ts'
import type { Network } from '../../client/network/network-profile.ts'
import { importFor } from '../../client/publish/hash-and-upload.ts'
import { cidOf } from '../../client/publish/point-name.ts'
import { openChainOf } from '../../client/publish/publication-session.ts'
import { publishFolder } from '../../client/publish/publish.ts'
import { formatCid } from '../../content/dag/cid.ts'
import { devnetSite } from '../../dashboard/server/devnet-api.ts'
import * as features from '../../features/runtime.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import type { FunctionRuntime } from '../../services/function-runtime.ts'
import { printNote, type Terminal } from '../terminal.ts'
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

/** Never replaces a version of the user's. An example that cannot be published gets a note. */
export async function publishExamples(network: Network, terminal: Terminal, all: boolean): Promise<void> {
  const publish = async (name: string): Promise<void> => {
    const url = `http://${name}.localhost:${network.localhostPort}/`
    const folder = join(sitesFolder, name)
    // The package may be in a repository that git refuses, or that is in the middle of a merge.
    const request = { folder, name, network, hidden: false, deadlineMs: stalledMs, flaws: [] }
    try {
      await terminal.step(`${url} is published`, async rename => {
        const { imported } = await importFor(request)
        await using chain = await openChainOf(request, network.edges)
        const { contenthash } = await readName(chain.reader, chain.addresses, name)
        // The same version is published again, because the edges that store it may be absent from this start.
        if (contenthash === '0x' || cidOf(contenthash) === formatCid(imported.root))
          await publishFolder({ ...request, imported })
        else rename(`${url} keeps its version`)
      })
    } catch (error) {
      if (!isFault(error)) throw error
      printNote(terminal, `the example ${name} is not published: ${error.message}. ${error.hint}`)
    }
  }
  await publish(devnetSite)
  const { requireSandbox }: FunctionRuntime = features
  if (!all || requireSandbox === undefined) return
  try {
    await requireSandbox()
  } catch (error) {
    if (!isFault(error, 'function/unavailable')) throw error
    printNote(terminal, `no guestbook: ${error.message}. ${error.hint}`)
    return
  }
  await publish('guestbook')
}
