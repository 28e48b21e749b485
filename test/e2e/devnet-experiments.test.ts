// Chromium runs the five experiments of a devnet's page in the README's order, and only then undoes them.
//
// The devnet is not the shared one: its P-Grid splits, and its edges become slow and dishonest.

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { chromium, type Locator, type Page } from 'playwright-core'
import { trialMsMax } from '../../cli/devnet/experiments/trial.ts'
import { type Devnet, startDevnet } from '../harness/launcher.ts'
import { reservePlace } from '../harness/place.ts'
import { until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { toolsMissing } from '../tools.ts'
import { inspectWithPhone } from './owner-pages.ts'
import { allServe } from './suite-devnet.ts'

const deadlineMs = trialMsMax + 30_000

describe('the experiments of a devnet', { skip: toolsMissing('chromium') }, () => {
  const stack = new AsyncDisposableStack()
  const errors: string[] = []
  let devnet: Devnet
  let page: Page
  let card: Locator

  before(async () => {
    devnet = stack.use(await startDevnet(stack.use(await reservePlace(5))))
    const browser = stack.use(
      await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox'] }),
    )
    page = await browser.newPage({ viewport: { width: 1280, height: 720 } })
    page.setDefaultTimeout(deadlineMs)
    page.on('pageerror', ({ message }) => errors.push(message))
    await page.goto((await devnet.printed(/http:\S+#network/))[0])
    card = page.locator('.experiments')
  })
  after(() => stack.disposeAsync())

  const button = (name: string | RegExp) => card.getByRole('button', { name, exact: true })
  const timeline = async () => (await card.getByRole('log').textContent()) ?? ''

  async function columnOf(title: string): Promise<string[]> {
    const table = page.locator('.edges table')
    const index = (await table.locator('th').allTextContents()).indexOf(title)
    return table.locator(`td:nth-child(${index + 1})`).allTextContents()
  }

  const expectCell = (title: string, edge: number, isWanted: (text: string) => boolean) =>
    until(`${title} of edge ${edge}`, deadlineMs, async () => {
      return isWanted((await columnOf(title))[edge - 1]!) || undefined
    })

  /** Returns the number of the edge. */
  async function begin(title: string, label: RegExp): Promise<number> {
    await button(title).click()
    // The devnet refuses if an edge has left DNS since the page was drawn, as happens on a busy machine.
    return until(`${title} begins`, deadlineMs, async () => {
      const [response] = await Promise.all([page.waitForResponse(/\/devnet\/\w+\?\w/), button(label).click()])
      return response.ok() ? Number(new URL(response.url()).searchParams.get('edge')) : undefined
    })
  }

  /** The label of the button changes together with the outcome, so the previous outcome cannot be mistaken for it. */
  async function expectObserved(nextLabel: string | RegExp, ...events: RegExp[]): Promise<void> {
    await button(nextLabel).waitFor()
    await card
      .getByText('observed', { exact: true })
      .waitFor()
      .catch(async () => assert.fail(await timeline()))
    for (const event of events) assert.match(await timeline(), event)
  }

  async function undo(title: string, label: RegExp, nextLabel: RegExp, event: RegExp): Promise<void> {
    await button(title).click()
    await button(label).click()
    await expectObserved(nextLabel, event)
    assert.deepEqual(errors, [])
  }

  test('the P-Grid has split, and the page shows the paths', async () => {
    await until('both partitions have two edges or more', deadlineMs, async () => {
      return /^00[01]11$/.test((await columnOf('Path')).sort().join('')) || undefined
    })
  })

  test('gossip: DNS drops a killed edge', async () => {
    await allServe(await devnet.network())
    const edge = await begin('Gossip', /^Kill edge/)
    for (const event of [`gossip declares edge ${edge} dead`, `DNS no longer returns edge ${edge}`])
      await card.getByText(event).waitFor()
    await expectCell('Gossip', edge, text => text === 'dead')
    await inspectWithPhone(page, 'experiment-gossip')
  })

  test('coordinates: DNS prefers the others to an edge that has moved far away', async () => {
    const edge = await begin('Coordinates', /^Move .* far away$/)
    const back = `Move edge ${edge} back`
    await expectObserved(back, /coordinates predict a round trip of \d+ ms/, /prefers the near edges/)
    await expectCell('Round trip', edge, text => Number.parseFloat(text) >= 40)
    await inspectWithPhone(page, 'experiment-coordinates')
  })

  test('the map marks the edges that DNS has named for the visitor', async () => {
    for (let look = 0; look < 5; look++) {
      await page.waitForResponse(/\/devnet\??$/)
      // One call reads both, because the answers rotate.
      const texts = await page.locator('.map .chosen text, section:has(> .visits)').allTextContents()
      const named = /DNS returned the edges\s*([\d, ]+)/.exec(texts.pop()!)![1]!
      assert.deepEqual(texts.sort(), named.match(/\d/g))
    }
  })

  test('nearest holder: an edge fetches a site from the nearest edge that has it', async t => {
    const back = `Move edge ${await begin('Nearest holder', /^Ask .* for a new site$/)} back`
    await expectObserved(back, /comes from edge \d/, /from the nearest holder/)
    t.diagnostic(await timeline())
    await inspectWithPhone(page, 'experiment-holder')
  })

  test('names: an edge without the chain serves a new version', async () => {
    const back = `Reconnect edge ${await begin('Names', /^Cut .* off the chain$/)}`
    await expectObserved(back, /partition of edges? \d/, /attest the state/, /serves the new version/)
    await inspectWithPhone(page, 'experiment-names')
  })

  test('reputation: DNS drops an edge that sends wrong bytes', async () => {
    const edge = await begin('Reputation', /^Make .* lie$/)
    const back = `Make edge ${edge} honest`
    await expectObserved(back, /its hash is wrong/, /reputation of edge \d falls/, /drops edge \d/)
    await expectCell('Reputation', edge, text => Number.parseFloat(text) < 0.5)
    await expectCell('Process', edge, text => text === 'lying')
    await expectCell('DNS', edge, text => text === 'dropped')
    await inspectWithPhone(page, 'experiment-reputation')
    const { edges, localhostPort } = await devnet.network()
    await until('a visit below localhost avoids the edge', deadlineMs, async () => {
      const { status, headers } = await fetchSite(
        { address: '127.0.0.1', httpPort: localhostPort! },
        'welcome.localhost',
        '/',
      )
      const served = edges.find(({ address }) => address === headers['x-inxt-edge'])
      return (status === 200 && served !== undefined && served.number !== edge) || undefined
    })
  })

  test('each experiment can be undone', async () => {
    await undo('Reputation', /^Make .* honest$/, /^Make .* lie$/, /exclude edge \d until ten minutes/)
    await undo('Names', /^Reconnect/, /^Cut .* off the chain$/, /reads names from the chain again/)
    await undo('Nearest holder', /^Move .* back$/, /^Ask .* for a new site$/, /short round trips again/)
    await undo('Coordinates', /^Move .* back$/, /^Move .* far away$/, /first again/)
    await button('Gossip').click()
    await button(/^Start edge/).click()
    await card.getByText(/DNS returns edge \d again/).waitFor()
    assert.deepEqual(errors, [])
  })
})
