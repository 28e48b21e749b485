// An edge that is stopped leaves DNS at once, serves clients that still come, and finishes running responses. A second
// signal skips the delay.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdir, writeFile } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { after, before, describe, test } from 'node:test'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import { EdgeProcess, startDevnet } from '../harness/launcher.ts'
import { reservePlace } from '../harness/place.ts'
import { until } from '../harness/processes.ts'
import { fetchSite, openPage } from '../harness/visitor.ts'
import { toolsMissing } from '../tools.ts'
import { publish } from './edge-view.ts'
import { digShort } from './tools.ts'

/** More than the kernel buffers for a client that does not read. */
const fileBytes = 12_000_000
const downloadCount = 20

describe('an edge that stops', { skip: toolsMissing('dig') }, () => {
  const stack = new AsyncDisposableStack()
  let others: readonly NetworkEdge[]
  let leaver: NetworkEdge
  let running: EdgeProcess
  let next: EdgeProcess

  before(async () => {
    const place = stack.use(await reservePlace())
    const { edges, folder: data } = stack.use(await startDevnet(place))
    leaver = edges.at(-1)!
    others = edges.slice(0, -1)
    const folder = join(place.folder, 'site')
    await mkdir(folder)
    await writeFile(join(folder, 'large.bin'), randomBytes(fileBytes))
    await publish(data, folder, 'large')
    running = stack.use(EdgeProcess.adopt(data, leaver))
    next = stack.use(EdgeProcess.adopt(data, others.at(-1)!))
    await Promise.all([running.stop(), isNamed(false)])
    // More time to leave than the test takes.
    await running.start(
      ['edge.shutdownDelayMs', 'http.drainMs', 'http.idleTimeoutMs'].map(name => `${name}=600000`),
    )
    await isNamed(true)
  })
  after(() => stack.disposeAsync())

  const isNamed = (wanted: boolean): Promise<true> =>
    until(`${wanted ? 'every' : 'no'} other edge names it in DNS`, 60_000, async () => {
      const answers = others.map(edge => digShort(edge.address, edge.dnsPort, 'large.inxt'))
      const named = (await Promise.all(answers)).map(answer => answer.includes(leaver.address))
      return named.every(isIt => isIt === wanted) || undefined
    })

  /** A download that has begun and waits until its body is read. */
  async function beginDownload(): Promise<IncomingMessage> {
    const { address, httpPort: port } = leaver
    const response = await openPage({ address, port, host: `large.inxt:${port}`, path: '/large.bin' })
    assert.equal(response.statusCode, 200)
    return response
  }

  test('it leaves DNS, serves new clients, and finishes running downloads after a second signal', async () => {
    const readiness = async (): Promise<string> =>
      (await fetch(`http://${leaver.address}:9480/readyz`)).text()
    await until('it is ready', 60_000, async () => (await readiness()) === 'serving\n' || undefined)
    const downloads = await Promise.all(Array.from({ length: downloadCount }, beginDownload))
    const gone = running.stop()
    await isNamed(false)
    assert.equal(await readiness(), 'stopping\n')
    const late = await fetchSite(leaver, 'large.inxt', '/large.bin')
    assert.equal(late.body.length, fileBytes, 'who has an older answer is served')
    const [address] = await digShort(others[0]!.address, leaver.dnsPort, 'large.inxt')
    assert.equal((await fetchSite({ ...leaver, address: address! }, 'welcome.inxt', '/')).status, 200)
    assert.ok(running.pid, 'it still serves')

    const namesNext = async (): Promise<boolean> =>
      (await digShort(leaver.address, leaver.dnsPort, 'large.inxt')).includes(others.at(-1)!.address)
    await until('it names another edge', 60_000, async () => (await namesNext()) || undefined)
    await next.stop()
    await until('it drops an edge that left later', 60_000, async () => !(await namesNext()) || undefined)

    process.kill(running.pid!, 'SIGTERM')
    await until('it accepts no more connections', 60_000, () =>
      fetchSite(leaver, 'large.inxt', '/').then(
        () => undefined,
        () => true as const,
      ),
    )
    assert.ok(running.pid, 'it waits for the downloads')
    const bodies = await Promise.all(downloads.map(download => buffer(download)))
    assert.ok(bodies.every(({ length }) => length === fileBytes))
    assert.equal(await gone, 'code 0')
  })
})
