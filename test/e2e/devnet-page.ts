// The page Network of a devnet in a browser: its buttons, and who may press them.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Page } from 'playwright-core'
import { isAlive } from '../../base/io/file.ts'
import type { DevnetOverview } from '../../dashboard/overviews/devnet-overview.ts'
import { until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { dashboardOf, inspectWithPhone } from './owner-pages.ts'
import type { SharedDevnet } from './suite-devnet.ts'
import { digShort } from './tools.ts'

/** Kills an edge with the button and then with a signal, and starts it again each time. */
export async function killAndStart(page: Page, shared: SharedDevnet, number: number): Promise<void> {
  const { devnet, network } = shared
  const edge = network.edges[number - 1]!
  const other = network.edges[number % network.edges.length]!
  const currentPid = async (): Promise<number> => (await devnet.network()).edges[number - 1]!.pid
  const row = page.getByRole('row').filter({ has: page.getByRole('button', { name: `edge ${number}` }) })
  const button = (title: string) => row.getByRole('button', { name: `${title} edge ${number}` })
  const reported = async (text: string, round: number): Promise<void> => {
    await page.getByRole('log').getByText(text).nth(round).waitFor()
    assert.equal(devnet.output().split(text).length, round + 2, `${text} in\n${devnet.output()}`)
  }
  for (const round of [0, 1]) {
    const pid = await currentPid()
    if (round === 0) await button('Kill').dblclick({ delay: 150 })
    else process.kill(pid, 'SIGKILL')
    await reported(`edge ${number} (${edge.address}) exited (SIGKILL)`, round)
    assert.equal(isAlive(pid), false)
    await reported(`gossip suspects edge ${number}`, round)
    await reported(`DNS no longer returns edge ${number}`, round)
    assert.ok(!(await digShort(other.address, other.dnsPort, 'welcome.inxt', 'A')).includes(edge.address))
    await reported(`gossip declares edge ${number} dead`, round)
    await reported('welcome.inxt stayed up', round)
    for (const state of ['exited', 'dead', 'dropped']) await row.getByText(state).waitFor()
    await page.getByText('4 of 5 edges of .inxt answer').waitFor()
    await page.getByRole('cell', { name: 'no, not alive' }).waitFor()
    if (round === 0) await inspectWithPhone(page, 'devnet-killed')

    await button('Start').click()
    // A second tab may still show the button.
    await page.evaluate(`fetch('/devnet/start?edge=${number}', { method: 'POST' }).then(got => got.text())`)
    await reported(`DNS returns edge ${number} again`, round)
    await reported(`edge ${number} (${edge.address}) is starting`, round)
    await reported(`gossip sees edge ${number} alive`, round)
    assert.ok(
      isAlive(
        await until('network.json has the new process', 60_000, async () => {
          return (await currentPid()) === pid ? undefined : currentPid()
        }),
      ),
    )
    assert.equal((await fetchSite(edge, 'welcome.inxt', '/')).status, 200)
  }
}

/** `page` belongs to a browser that resolves rebound.test to the address of the dashboard. */
export async function expectButtonsGuarded(page: Page, shared: SharedDevnet): Promise<void> {
  const { edges, localhostPort } = shared.network
  const dashboard = new URL(dashboardOf(shared))
  const path = '/devnet/kill?edge=2'
  const kill = new URL(path, dashboard).href
  const post = (url: string): string => `fetch('${url}', { method: 'POST', mode: 'no-cors' })`
  const submit = `{
    const form = Object.assign(document.createElement('form'), { method: 'post', action: '${kill}' })
    document.body.appendChild(form).submit()
  }`
  const frame = `void (document.body.appendChild(document.createElement('iframe')).src = '${dashboard}#network')`

  // Pages of the same machine: a site of the devnet, and another port at the address of the dashboard.
  const neighbour = createServer((_, response) => response.end('<!doctype html><p>'))
    .listen(0, dashboard.hostname)
    .unref()
  await once(neighbour, 'listening')
  const { port } = neighbour.address() as AddressInfo
  for (const other of [`http://one.localhost:${localhostPort}/`, `http://${dashboard.hostname}:${port}/`]) {
    await page.goto(other)
    // The browser hides this response. A kill would be over when it arrives.
    await page.evaluate(`${post(kill)}.then(() => {}, () => {})`)
    assert.ok(isAlive(edges[1]!.pid), other)
    await Promise.all([
      page.waitForEvent('console', message => message.text().includes('frame-ancestors')),
      page.evaluate(frame),
    ])
    const [submitted] = await Promise.all([page.waitForResponse(kill), page.evaluate(submit)])
    assert.equal(submitted.status(), 403, other)
    await page.waitForURL(kill)
  }
  neighbour.close().closeAllConnections()

  // After DNS rebinding, a page has the origin of the requests that it sends to the dashboard.
  const rebound = `http://rebound.test:${dashboard.port}`
  assert.equal((await page.goto(rebound))?.status(), 403)
  assert.equal(await page.evaluate(`${post(path)}.then(({ status }) => status)`), 403)

  const statusOf = async (url: string, method: string, origin?: string): Promise<number> =>
    (await fetch(url, { method, headers: origin === undefined ? {} : { origin } })).status
  assert.equal(await statusOf(kill, 'GET', dashboard.origin), 400, 'a link or an image')
  assert.equal(await statusOf(kill, 'POST'), 403)
  assert.equal(await statusOf(kill, 'POST', 'null'), 403)
  for (const edge of ['0', '6', '-1', '1.5', 'x', ''])
    assert.equal(await statusOf(`${dashboard}devnet/kill?edge=${edge}`, 'POST', dashboard.origin), 400, edge)

  const ofEdge = `http://${edges[1]!.address}:9480`
  assert.equal(await statusOf(ofEdge + path, 'POST', ofEdge), 400)
  await page.goto(`${ofEdge}/#network`)
  await page.getByText('Enter a site to see the edges').waitFor()
  assert.equal(await page.getByRole('button', { name: /^Kill/ }).count(), 0)

  const after = (await (await fetch(`${dashboard}devnet`)).json()) as DevnetOverview
  assert.deepEqual(new Set(after.edges.map(({ process }) => process)), new Set(['running']))
  assert.deepEqual(after.events, [])
}
