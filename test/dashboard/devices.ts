// A member signs in on a phone and on a second laptop by links, and revokes them.

import assert from 'node:assert/strict'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, afterEach, before, describe, test } from 'node:test'
import { type Browser, chromium, type Page } from 'playwright-core'
import type { History } from '../../client/team/history.ts'
import { inspectWithPhone, publishFrom, visit } from '../e2e/owner-pages.ts'
import { startTeamNetwork, type TeamNetwork } from '../e2e/team-network.ts'
import { outputOf } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { toolsMissing } from '../tools.ts'
import { describeTeamPages } from './team-pages.ts'

const tlsPort = 18_443
const address = `https://cdn.test:${tlsPort}`

describe('the devices of a member', { skip: toolsMissing('chromium') }, () => {
  const stack = new AsyncDisposableStack()
  const [problems, urlsAndHeaders]: [string[], string[]] = [[], []]
  let network: TeamNetwork
  let browser: Browser
  let phone: Page

  async function openBrowser(url: string): Promise<Page> {
    const context = await browser.newContext({ ignoreHTTPSErrors: true, reducedMotion: 'reduce' })
    context.setDefaultTimeout(60_000)
    context.on('weberror', error => problems.push(error.error().message))
    context.on('request', one => urlsAndHeaders.push(JSON.stringify([one.url(), one.headers()])))
    const page = await context.newPage()
    await page.goto(url)
    return page
  }

  const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).last().click()
  const linkOf = async (person: string, options = '') =>
    (await network.json<{ link: string }>(person, `network device link${options}`)).link
  const served = async () => `${(await fetchSite(network.edges[0]!, 'shop.cdn.test', '/')).body}`
  const isOutside = (page: Page) => page.getByRole('heading', { name: 'Sign in to cdn.test' }).waitFor()

  async function signIn(page: Page, name: string): Promise<void> {
    await page.getByLabel('Name of this device').fill(name)
    await click(page, 'Sign in')
  }

  async function writeSite(text: string): Promise<string> {
    const folder = join(network.folder, 'site')
    await mkdir(folder, { recursive: true })
    await writeFile(join(folder, 'index.html'), text)
    return folder
  }

  before(async () => {
    network = await startTeamNetwork(1, stack, [
      [
        'certificates.authority=local',
        `http.tlsPort=${tlsPort}`,
        'origin.privateNetworks=127.0.0.1/32',
        'origin.ports=1-65535',
      ],
    ])
    const rules = `MAP *cdn.test ${network.edges[0]!.address}, MAP * ~NOTFOUND`
    const args = ['--no-sandbox', '--no-proxy-server', `--host-resolver-rules=${rules}`]
    browser = stack.use(await chromium.launch({ executablePath: '/usr/bin/chromium', args }))
    await network.json('ada', `network join ${network.invitation} --as ada`)
  })
  after(() => stack.disposeAsync())
  afterEach(async () => {
    for (const text of await phone.getByRole('alert').allTextContents()) console.log(`the page says: ${text}`)
  })

  test('a link survives a preview, and signs in one phone, which publishes', async () => {
    const link = await linkOf('ada')
    await using preview = await openBrowser(link)
    await preview.getByLabel('Name of this device').waitFor()
    await inspectWithPhone(preview, 'device-sign-in')
    phone = await openBrowser(link)
    await signIn(phone, 'phone')
    await phone.getByRole('button', { name: 'ada', exact: true }).waitFor()
    assert.equal(phone.url(), `${address}/#sites`)
    await signIn(preview, 'late')
    await preview.getByRole('alert').getByText('This link was used').waitFor()
    await publishFrom(phone, await writeSite('one'), 'shop')
    assert.equal(await served(), 'one')
  })

  test('the phone stays signed in after its last tab has closed', async () => {
    await phone.close()
    phone = await phone.context().newPage()
    await phone.goto(address)
    await phone.getByRole('heading', { name: 'shop' }).waitFor()
  })

  test('a shared computer stores no key', async () => {
    const shared = await openBrowser(await linkOf('ada'))
    await shared.getByLabel('Shared computer').check()
    await signIn(shared, 'library')
    await shared.getByRole('heading', { name: 'shop' }).waitFor()
    await shared.close()
    await using next = await shared.context().newPage()
    await next.goto(address)
    await isOutside(next)
    assert.doesNotMatch(await next.evaluate<string>('JSON.stringify(localStorage)'), /privateKey/)
    await network.json('ada', 'network device revoke library')
  })

  test("a laptop joins by the phone's link, and works under the member's name", async () => {
    await click(phone, 'ada')
    await click(phone, 'Link a device')
    await click(phone, 'Create the link')
    const link = (await phone.getByText('/#device/').textContent())!
    await inspectWithPhone(phone, 'device-link')
    await phone.reload()
    const joined = outputOf(await network.run('laptop', `network join ${link} --as laptop`), 'join')
    assert.match(joined, /signed in to cdn\.test as ada, and listed as the device laptop/)
    assert.match((await network.run('late', `network join ${link}`)).stderr, /the link was used/)
    await writeSite('two')
    await network.json('laptop', 'publish site shop --yes')
    assert.equal(await served(), 'two')
    for (const line of [
      'rollback shop --yes',
      'rule add shop block --path /admin --yes',
      'domain add example.test --yes',
      'domain dns set example.test note TXT hello',
      'logs shop --requests --since 1h',
      'key new ci --site shop',
    ])
      outputOf(await network.run('laptop', line), line)
    assert.equal(await served(), 'one')
    const { changes } = await network.json<History>('ada', 'network history ada')
    const texts = changes.map(({ by, what }) => `${by} ${what}`).join('\n')
    for (const text of [
      'ada published shop',
      'ada signed in on the device laptop',
      'ada changed the records',
    ])
      assert.ok(texts.includes(text), texts)
    assert.deepEqual(new Set(changes.map(({ by }) => by)), new Set(['ada']))
  })

  test('the phone revokes the laptop, whose changes stay, and which a new link admits again', async () => {
    await visit(phone, 'members')
    await phone.getByText('(this one)').waitFor()
    await inspectWithPhone(phone, 'devices')
    await phone.getByTitle('Revoke the device laptop').click()
    await phone.getByText('including ci').waitFor()
    await phone.getByRole('dialog').getByRole('button', { name: 'Revoke' }).click()
    await phone.getByText('The device laptop is revoked.').waitFor()
    assert.match((await network.run('laptop', 'sites')).stderr, /the device laptop of ada was revoked/)
    assert.equal(await served(), 'one')
    assert.equal((await fetchSite(network.edges[0]!, 'shop.cdn.test', '/admin')).status, 403)
    assert.match(outputOf(await network.run('ada', 'domain dns list example.test'), 'list'), /hello/)
    await network.json('laptop', `network join ${await linkOf('ada')} --as laptop`)
    for (const [person, isChanged] of [
      ['laptop', true],
      ['ada', false],
    ] as const) {
      const revoked = await network.json<{ isChanged: boolean }>(person, 'network device revoke laptop')
      assert.equal(revoked.isChanged, isChanged)
    }
  })

  test("a revoked phone is signed out, returns by an administrator's link, and signs out for good", async () => {
    await network.json('ada', 'network device revoke phone')
    await isOutside(phone)
    await click(phone, 'Use the key of this browser')
    await phone.getByRole('alert').getByText('This device was revoked.').waitFor()
    await inspectWithPhone(phone, 'device-revoked')
    await phone
      .getByLabel('Invitation or link')
      .fill(await linkOf('server', ` --for ada --data ${network.edges[0]!.data}`))
    await signIn(phone, 'phone')
    await click(phone, 'Sign out')
    await phone.getByText('This revokes the device.').waitFor()
    await click(phone, 'Sign out')
    await isOutside(phone)
    await phone.reload()
    await isOutside(phone)
    assert.deepEqual(await network.json('ada', 'network device list'), [])
    assert.deepEqual([urlsAndHeaders.filter(text => text.includes('inxt1_')), problems], [[], []])
  })

  describeTeamPages(() => network, openBrowser)

  test('no page has thrown an error', () => assert.deepEqual(problems, []))
})
