// An edge in a home network whose router forwards no ports: it opens connections, and nobody can open one to it. DNS
// does not name it, and it supplies its sites to other edges all the same.

import assert from 'node:assert/strict'
import { randomFillSync } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { rendezvous } from '../../base/rendezvous-hash.ts'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import { createSteps } from '../../client/operations/progress.ts'
import { importSite } from '../../client/publish/hash-folder.ts'
import { publishFolder } from '../../client/publish/publish.ts'
import { formatCid } from '../../content/dag/cid.ts'
import { testbedRtts } from '../bed/matrix.ts'
import { openTestbedNetwork, type TestbedNetwork } from '../bed/network.ts'
import { openTestbed, type Testbed, testbedMissing } from '../bed/testbed.ts'
import { temporaryFolder } from '../harness/place.ts'
import { ran, until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { type EdgeView, edgeView } from './edge-view.ts'
import { digShort } from './tools.ts'

const size = 4
/** Two of the three edges that can be reached hold a site, and the home edge if it is among the first two of all. */
const replicas = 2
const firewall = `table inet router {
  chain input {
    type filter hook input priority 0; policy drop;
    iif lo accept
    ct state established,related accept
  }
}`

describe('an edge that nobody can connect to', { skip: testbedMissing() }, () => {
  const stack = new AsyncDisposableStack()
  let testMachines: Testbed
  let network: TestbedNetwork
  let home: NetworkEdge
  let folder: string
  let version = 0

  /** Reads the home edge's status from its own machine. */
  async function homeStatus() {
    const [program, ...words] = testMachines.inside(home.number)
    const { stdout } = await ran(program!, [...words, 'curl', '-sS', `http://${home.address}/inxt/status`])
    const { peer, content, counts, closedPorts } = JSON.parse(stdout) as {
      peer: string
      closedPorts: string[]
      content: { holds: string[] }
      counts: Record<string, number>
    }
    return { peer, closedPorts, holds: content.holds, supplied: counts['blocks.supplied'] ?? 0 }
  }

  /**
   * Changes a file of the site until its root is new and assigned to `peer`, but not to the last of `others`. The first
   * of them gets the upload, so it would store the site beside the responsible edges if it were none of them.
   */
  async function writeSiteFor(peer: string, others: readonly string[]): Promise<string> {
    for (;;) {
      await writeFile(join(folder, 'number.txt'), `${version++}`)
      const root = formatCid((await importSite(folder, {}, createSteps())).root)
      const isAtHome = rendezvous(root, [peer, ...others], replicas).includes(peer)
      if (isAtHome && !rendezvous(root, others, replicas).includes(others.at(-1)!)) return root
    }
  }

  before(async () => {
    folder = await temporaryFolder('home', stack)
    testMachines = await openTestbed(testbedRtts(size).rtts)
    stack.defer(() => testMachines.close())
    const rules = join(folder, 'firewall')
    await writeFile(rules, firewall)
    const [program, ...words] = testMachines.inside(size)
    const { code, stderr } = await ran(program!, [...words, 'nft', '-f', rules])
    assert.equal(code, 0, stderr)
    network = await openTestbedNetwork(testMachines, size, stack, { 'content.replicas': replicas })
    home = network.edges[size - 1]!
  })
  after(() => stack.disposeAsync())

  test('DNS does not name it, and other edges read its sites from it', async () => {
    const others = network.edges.filter(edge => edge !== home)
    await until('the other edges know that the home edge cannot be reached', 240_000, async () => {
      // `serving` also omits an edge that only seems to be starting, so the verdict must exist first.
      if (!(await homeStatus()).closedPorts.includes('HTTP')) return undefined
      const views = await Promise.all(others.map(edgeView))
      const isKnown = ({ serving }: EdgeView): boolean =>
        serving.length === others.length && !serving.includes(home.address)
      return views.every(isKnown) || undefined
    })
    const { peer } = await homeStatus()
    const peers = (await Promise.all(others.map(edgeView))).map(view => view.peer)
    let name = ''
    const page = Buffer.alloc(600_000)
    // If an edge is slow to accept a copy or counts as dead, a spare one gets it too, and all hold it.
    const reader = await until('one edge does not hold the site', 400_000, async () => {
      await writeFile(join(folder, 'page.bin'), randomFillSync(page))
      const root = await writeSiteFor(peer, peers)
      // A holder of the previous version would be asked for a copy again.
      name = `mysite-${version}`
      await publishFolder({ folder, name, hidden: false, deadlineMs: 120_000, network })
      const [lacking] = await until(`the home edge and ${replicas} others hold it`, 120_000, async () => {
        const views = await Promise.all(others.map(edgeView))
        const missing = views.filter(({ holds }) => !holds.includes(root))
        const isHeldAtHome = (await homeStatus()).holds.includes(root)
        if (isHeldAtHome && missing.length <= others.length - replicas) return missing
        throw new Error(`held at home: ${isHeldAtHome}, by ${others.length - missing.length} others`)
      })
      return lacking
    })
    const { address, dnsPort } = others[0]!
    const named = await digShort(address, dnsPort, `${name}.${network.suffix}`, 'A')
    assert.ok(named.length > 0 && !named.includes(home.address), named.join(', '))
    // The reader's edge loses its way to every other holder.
    await testMachines.partition([[reader.number, home.number]])
    const { body } = await until('the page arrives', 90_000, async () => {
      const got = await fetchSite(reader, `${name}.${network.suffix}`, '/page.bin').catch(() => undefined)
      return got?.status === 200 ? got : undefined
    })
    assert.ok(body.equals(page))
    // The status is up to a second old.
    await until(
      'the home edge counts the blocks',
      120_000,
      async () => (await homeStatus()).supplied > 0 || undefined,
    )
  })
})
