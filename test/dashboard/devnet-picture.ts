// `node test/dashboard/devnet-picture.ts` takes docs/images/devnet.png: the page of a devnet after one edge was moved
// far away, and another one was killed.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { chromium } from 'playwright-core'
import { startDevnet } from '../harness/launcher.ts'
import { temporaryFolder } from '../harness/place.ts'
import { projectRoot } from '../harness/processes.ts'
import { enterPrivateNetwork, isNetworkPrivate } from '../private-network.ts'
import { useBuild } from '../use-build.ts'

enterPrivateNetwork()
assert.ok(isNetworkPrivate(), 'the default ports need a network namespace, which needs root')
useBuild()

await using stack = new AsyncDisposableStack()
const folder = await temporaryFolder('picture', stack)
const devnet = stack.use(await startDevnet({ flags: ['--data', join(folder, '.inxt')], home: folder }))
const browser = stack.use(
  await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox'] }),
)
const page = await browser.newPage({ viewport: { width: 1280, height: 720 }, colorScheme: 'light' })
page.setDefaultTimeout(120_000)
await page.goto((await devnet.printed(/http:\S+#network/))[0])
await page.getByRole('button', { name: 'Coordinates' }).click()
await page.getByRole('button', { name: 'Move edge 5 far away' }).click()
await page.getByText('observed', { exact: true }).waitFor()
await page.getByRole('button', { name: 'Gossip' }).click()
await page.getByRole('button', { name: 'Kill edge 3' }).click()
await page.evaluate('scrollTo(0, 0)')
await page.mouse.move(0, 0)
await page.getByText('stayed up').waitFor()
await page.getByText('4 of 5 edges').waitFor()
const { y, height } = (await page.locator('.edges').boundingBox())!
await page.screenshot({
  path: join(projectRoot, 'docs', 'images', 'devnet.png'),
  fullPage: true,
  clip: { x: 0, y: 0, width: 1280, height: y + height + 15 },
})
