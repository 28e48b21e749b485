// `npm run load -- dashboard`: how long the dashboard takes to list many sites, in Chromium.
//
//   npm run load -- dashboard [--json] [--sites 1000] [--edges 1] [--rounds 5]
//
// On a private network, one site is published, and the other names are registered with its content.
// `inxt dashboard` runs as their publisher. Each round loads the page without the browser's cache, turns to the second
// page, and searches. Times end when the cards are in the page. The first round also pays for a cold server.
// The sequencer has core 0, and all other processes share core 1.

import assert from 'node:assert/strict'
import { parseArgs } from 'node:util'
import { chromium } from 'playwright-core'
import { useBuild } from '../test/use-build.ts'
import { cpuTimeUs } from './server-process.ts'
import { PrivateNetwork } from './steady/private-network.ts'
import { registerMany } from './steady/register-many.ts'

const { values: flags } = parseArgs({
  allowPositionals: true,
  options: {
    json: { type: 'boolean', default: false },
    sites: { type: 'string', default: '1000' },
    edges: { type: 'string', default: '1' },
    rounds: { type: 'string', default: '5' },
  },
})
const sites = Number(flags.sites)
const rounds = Number(flags.rounds)
if (!(sites >= 24 && rounds >= 1)) {
  console.error('--sites must be at least 24, and --rounds at least 1')
  process.exit(2)
}
const nameOf = (i: number): string => `site-${String(i).padStart(6, '0')}`

useBuild()
await using stack = new AsyncDisposableStack()
const network = stack.use(new PrivateNetwork(undefined))
await network.start(Number(flags.edges))
await network.publishPage(nameOf(0))
await registerMany(
  nameOf(0),
  Array.from({ length: sites - 1 }, (_, i) => nameOf(i + 1)),
)
await network.settle()

const address = /http:\S+code=\S+(?=\s)/
const server = await network.startServer(['dashboard', '--listen', '127.0.96.1:5496'], address)
const launching = chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox'] })
const page = await stack.adopt(await launching, browser => browser.close()).newPage()
const session = await page.context().newCDPSession(page)
await session.send('Network.enable')
await session.send('Network.setCacheDisabled', { cacheDisabled: true })
let requests = 0
page.on('request', () => requests++)

/** Playwright's own waits look only every 500 ms in the end. */
function shown(selector: string, text: string): Promise<void> {
  return page.evaluate(`new Promise((resolve, reject) => {
    const look = () => document.querySelector('${selector}')?.textContent.includes('${text}') && resolve()
    new MutationObserver(look).observe(document, { subtree: true, childList: true, characterData: true })
    setTimeout(() => reject(new Error('The page does not show ${text}.')), 60_000)
    look()
  })`)
}

async function measure(round: number, action: string, act: () => Promise<unknown>, first: string) {
  const counts = () => [
    performance.now(),
    cpuTimeUs(server.child) / 1000,
    cpuTimeUs(network.sequencer) / 1000,
    requests,
  ]
  const before = counts()
  await act()
  await shown('.sites h2', first)
  const shownMs = Math.round(performance.now() - before[0]!)
  await shown('.spark', 'in 14 days')
  const [withTrafficMs, dashboardCpuMs, sequencerCpuMs, sent] = counts().map((now, i) =>
    Math.round(now - before[i]!),
  )
  return { round, action, shownMs, withTrafficMs, dashboardCpuMs, sequencerCpuMs, requests: sent }
}

const rows = []
for (let round = 1; round <= rounds; round++) {
  const open = () => (round === 1 ? page.goto(address.exec(server.output())![0]) : page.reload())
  rows.push(await measure(round, 'open', open, nameOf(0)))
  assert.equal(Number((await page.textContent('h1 + p'))!.replace(/\D/g, '')), sites)
  rows.push(
    await measure(round, 'next page', () => page.getByRole('button', { name: 'Next' }).click(), nameOf(12)),
  )
  const last = nameOf(sites - 1)
  rows.push(await measure(round, 'search', () => page.getByRole('searchbox').fill(last), last))
}
if (flags.json) console.log(JSON.stringify({ sites, rows }))
else console.table(rows)
