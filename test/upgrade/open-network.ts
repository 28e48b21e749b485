// A devnet of an earlier release is upgraded one edge at a time. Visitors notice nothing, and old and new edges share
// their values, databases and objects.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { writeWhole } from '../../base/io/file.ts'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import { sendCommand } from '../e2e/cache-load.ts'
import { edgeView } from '../e2e/edge-view.ts'
import { EdgeProcess, startDevnet } from '../harness/launcher.ts'
import { reservePlace } from '../harness/place.ts'
import { projectRoot as present, until } from '../harness/processes.ts'
import { fetchSite, resolveAt } from '../harness/visitor.ts'
import { Publisher } from './publisher.ts'
import { beginStage, firstAnswer, Visitors } from './visitors.ts'

const site = 'welcome.inxt'
const queryMs = 5000

export async function upgradeOpenNetwork(earlier: string, stack: AsyncDisposableStack): Promise<void> {
  beginStage('the earlier release starts a devnet')
  const place = stack.use(await reservePlace())
  const devnet = stack.use(await startDevnet({ ...place, program: join(earlier, 'cli', 'inxt.mjs') }))
  const { edges } = devnet
  const processes = edges.map(edge => stack.use(EdgeProcess.adopt(devnet.folder, edge)))
  const env = { HOME: join(place.folder, 'home'), INXT_NETWORK: devnet.folder }
  const publisher = new Publisher({ folder: place.folder, suffix: 'inxt', edges, env })
  const redisUrls = async (program: string): Promise<string[]> =>
    (await publisher.command(program, 'redis welcome')).urls
  const earlierUrls = await redisUrls(earlier)
  await sendCommand(earlierUrls[0]!, 'SET', 'earlier', 'kept')
  const visitors = stack.use(new Visitors(edges, visit))
  await publisher.changeSite(earlier, 'before')
  await requireProtectedFilesKept(publisher, place.folder, earlier, edges[0]!)

  for (const [i, edge] of edges.entries()) {
    beginStage(`edge ${edge.number} is upgraded`)
    await processes[i]!.start()
    await until('every edge names it again', 60_000, async () => {
      const named = await Promise.all(edges.map(addressesAt))
      return named.every(addresses => addresses.includes(edge.address)) || undefined
    })
    await edgeView(edge)
    await requireSharedValues([...earlierUrls, ...(await redisUrls(present))], edge.number)
    for (const program of [earlier, present]) await publisher.command(program, 'stats welcome')
    if (i === 0) await publisher.changeSite(present, 'one-edge-upgraded')
  }
  // The store gets its leader some seconds after the last edge is upgraded.
  await until('the store runs scripts', 60_000, () => sendCommand(earlierUrls[0]!, 'EVAL', 'return 1', '0'))
  await publisher.changeSite(earlier, 'all-upgraded-earlier-client')
  await visitors.requireNoFailure()
}

/** Before any edge is upgraded, the present command encrypts the files that a stored rule protects. */
async function requireProtectedFilesKept(
  publisher: Publisher,
  folder: string,
  earlier: string,
  edge: NetworkEdge,
): Promise<void> {
  const publish = async (text: string): Promise<{ root: string }> => {
    await writeWhole(join(folder, 'static', 'index.html'), text)
    return publisher.command(present, 'publish static static --yes')
  }
  await publish('a new name')
  await publish('a site without rules')
  await publisher.command(earlier, 'rule add static block --path /staff/* --yes')
  await publish('no file below the rule')
  await writeWhole(join(folder, 'static', 'staff', 'list.txt'), 'the list of the staff')
  const { root } = await publish('a file below the rule')
  const blocks = `${(await fetchSite(edge, edge.address, `/ipfs/${root}?format=car`)).body}`
  assert.match(blocks, /a file below the rule/)
  assert.doesNotMatch(blocks, /the list of the staff/)
}

async function addressesAt({ address, dnsPort }: NetworkEdge): Promise<string[]> {
  const { addresses } = await resolveAt(address, site, dnsPort, queryMs)
  assert.ok(addresses.length > 0, `${address} names no edge`)
  return addresses
}

async function visit(order: readonly NetworkEdge[]): Promise<void> {
  const named = await firstAnswer(order, addressesAt)
  const targets = order.filter(({ address }) => named.includes(address))
  const { status, body } = await firstAnswer(targets, edge => fetchSite(edge, site, '/'))
  assert.ok(status === 200 && body.length > 0, `status ${status} with ${body.length} bytes`)
}

/** A counter must rise by one at each edge, with the passwords of both releases. */
async function requireSharedValues(urls: readonly string[], step: number): Promise<void> {
  let attempt = 0
  // Edges avoid a restarted edge for some seconds.
  await until('all edges count together', 60_000, async () => {
    const key = `step ${step}.${attempt++}`
    for (const [i, url] of urls.entries()) assert.equal(await sendCommand(url, 'INCR', key), i + 1)
    return true
  })
  for (const url of urls) assert.equal(`${await sendCommand(url, 'GET', 'earlier')}`, 'kept')
}
