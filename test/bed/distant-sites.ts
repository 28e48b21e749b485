// Sites on the network of a test bed, and the edges that store them.

import { randomBytes } from 'node:crypto'
import { mkdir, mkdtemp, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { edgeApi } from '../../base/api/edge.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { publishFolder } from '../../client/publish/publish.ts'
import { until } from '../harness/processes.ts'
import { removeFolder } from '../remove-folder.ts'
import type { TestbedNetwork } from './network.ts'

/** Number of edges that a site is assigned to: the default of `content.replicas`. */
const homes = 3

export interface DistantSite {
  readonly name: string
  readonly root: string
  /** Content of `page.html`. */
  readonly page: Buffer
  /** The edges at these addresses store the site. */
  readonly holders: readonly string[]
}

/** Publishes a site with a random page for each name, all at once, each from a wallet of its own. */
export async function publishSites(
  network: TestbedNetwork,
  pageBytes: Readonly<Record<string, number>>,
): Promise<DistantSite[]> {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-sites-'))
  try {
    const publishing = Object.entries(pageBytes).map(async ([name, bytes], i) => {
      const site = join(folder, name)
      const page = randomBytes(bytes)
      await mkdir(site)
      await writeFile(join(site, 'page.html'), page)
      await writeFile(join(site, 'other.html'), randomBytes(1000))
      const walletFile = network.walletFiles[i]!
      const { root } = await publishFolder({ folder: site, name, network: { ...network, walletFile } })
      return { name, root, page, holders: await holdersOf(network, root) }
    })
    return await Promise.all(publishing)
  } finally {
    await removeFolder(folder)
  }
}

function holdersOf(network: TestbedNetwork, root: string): Promise<string[]> {
  return until(`${root} is held by its assigned edges`, 120_000, async () => {
    const { holders } = await callEdge(network.edges[0]!, edgeApi.holders, {
      params: { cid: root },
      timeoutMs: 5000,
    })
    return holders.length >= homes ? holders.map(({ address }) => address) : undefined
  })
}
