// What owners of sites and operators of edges do on the pages of the dashboard, with a wallet of their own.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import axe from 'axe-core'
import type { Browser, Page } from 'playwright-core'
import type { OperationName } from '../../dashboard/server/operations/all-operations.ts'
import { devnetChainId } from '../../registry-contract/deployment/known-chains.ts'
import { devnetMnemonic } from '../../registry-contract/io/deployment/anvil.ts'
import { createRpc } from '../../registry-contract/io/json-rpc.ts'
import { createWallet } from '../../registry-contract/io/wallet/wallet.ts'
import { lastEventOf, type SignedIn } from '../dashboard-actions.ts'
import { until } from '../harness/processes.ts'
import { installWallet } from './browser-wallet.ts'
import type { SharedDevnet } from './suite-devnet.ts'

export function dashboardOf({ devnet }: SharedDevnet): string {
  return /http:\S+:5390\//.exec(devnet.output())![0]
}

export async function expectAccessible(page: Page): Promise<void> {
  await page.evaluate(axe.source)
  const { violations } = await page.evaluate<{ violations: { id: string }[] }>('axe.run()')
  assert.deepEqual(
    violations.map(({ id }) => id),
    [],
  )
}

/** The dashboard in a browser of its own, signed in with an account of the devnet. Account k owns edge k. */
export async function openAs(
  browser: Browser,
  shared: SharedDevnet,
  account: number,
  dashboard = dashboardOf(shared),
): Promise<Page> {
  const context = await browser.newContext()
  context.setDefaultTimeout(120_000)
  const rpc = createRpc({ url: shared.network.rpc })
  context.on('close', () => void rpc.close())
  const key = { mnemonic: devnetMnemonic, account }
  await installWallet(context, await createWallet({ rpc, chainId: devnetChainId, key }))
  const page = await context.newPage()
  await page.goto(dashboard)
  await page.locator('header').getByRole('button', { name: 'Sign in' }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Test wallet' }).click()
  await page.getByRole('button', { name: 'Sign out' }).waitFor()
  return page
}

export async function deposit(page: Page, inxt: string): Promise<void> {
  await page.getByRole('link', { name: 'Spending' }).click()
  await page.getByLabel('Add INXT to the account').fill(inxt)
  await page.getByRole('button', { name: 'Deposit' }).click()
  await page.getByText(`✓ deposit ${inxt} INXT`).waitFor()
}

/** `place` is the fragment of the URL. */
export async function visit(page: Page, place: string): Promise<void> {
  await page.evaluate(`location.hash = '${place}'`)
}

export async function publishFrom(page: Page, folder: string, name: string, message = ''): Promise<void> {
  await visit(page, 'sites/_new')
  await page.getByLabel('Name of the site').fill(name)
  await page.getByLabel('Message').fill(message)
  await page.locator('input[type=file]').setInputFiles(folder)
  await page.getByRole('button', { name: 'Show changes' }).click()
  const publish = page.getByRole('button', { name: 'Publish', exact: true })
  if (await publish.isDisabled()) await page.getByLabel(`${name} exists already`).check()
  await publish.click()
  await page.getByRole('link', { name: `Go to ${name}` }).click()
  await page.getByText('edges store all of it').waitFor()
}

/** Opens the dialog of a button, fills its fields by their labels, waits for the text `shown`, and confirms. */
export async function confirm(
  page: Page,
  opener: string,
  fields: Readonly<Record<string, string>>,
  button: string,
  shown?: string,
): Promise<void> {
  await page.getByRole('button', { name: opener, exact: true }).click()
  const dialog = page.getByRole('dialog')
  for (const [label, value] of Object.entries(fields))
    await dialog.getByLabel(label, { exact: true }).fill(value)
  if (shown !== undefined) await dialog.getByText(shown).waitFor()
  await dialog.getByRole('button', { name: button, exact: true }).click()
}

/** Runs an operation past the page, and returns the code of its error. */
export async function errorCodeOf(
  dashboard: string,
  signedIn: SignedIn,
  request: { readonly name: OperationName; readonly input: object },
): Promise<string | undefined> {
  const last = await lastEventOf(dashboard, signedIn, 'operation', request)
  return 'error' in last ? (last.error.code ?? last.error.what) : undefined
}

/** Counts the bytes that the page has received so far, as they were sent. */
export async function expectSmall(page: Page): Promise<void> {
  const sizes = await page.evaluate<number[]>(
    `['navigation', 'resource'].flatMap(type => performance.getEntriesByType(type)).map(one => one.encodedBodySize)`,
  )
  const bytes = sizes.reduce((sum, size) => sum + size, 0)
  assert.ok(bytes > 10_000 && bytes < 150_000, `the first view has ${bytes} bytes`)
}

/** Collects for the edge of the account. `visit` uses a site there, because terms begin with the next period. */
export async function collectEarnings(page: Page, visit: () => Promise<unknown>): Promise<void> {
  await page.getByRole('link', { name: 'Earnings' }).click()
  const button = page.getByRole('button', { name: 'Collect earnings' })
  await until('the claim is paid', 120_000, async () => {
    await visit()
    // Disabled during an attempt, so the page then shows the result of the last one.
    const isReady = await button.isEnabled({ timeout: 5000 })
    if (await page.getByText('✓ the claim is paid').first().isVisible()) return true
    if (isReady) await button.click({ timeout: 5000 })
    return undefined
  })
}

/** With SCREENSHOTS=FOLDER, leaves a picture of the page there. */
export async function inspect(page: Page, name: string): Promise<void> {
  await expectAccessible(page)
  const pictures = process.env['SCREENSHOTS']
  if (pictures) await page.screenshot({ path: join(pictures, `${name}.png`), fullPage: true })
}

export async function inspectWithPhone(page: Page, name: string): Promise<void> {
  const size = page.viewportSize()!
  await inspect(page, name)
  await page.setViewportSize({ width: 375, height: 720 })
  await inspect(page, `${name}-phone`)
  const parts = "[...document.querySelectorAll('html, section, dialog')]"
  const describe = "one => [one.scrollWidth - one.clientWidth, 'px:', one.innerText.slice(0, 300)].join(' ')"
  const tooWide = `${parts}.filter(one => one.scrollWidth > one.clientWidth).map(${describe})`
  assert.deepEqual({ [name]: await page.evaluate(tooWide) }, { [name]: [] })
  await page.setViewportSize(size)
}
