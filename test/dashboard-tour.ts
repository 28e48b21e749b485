// `npm run dashboard`: a private network of one edge, in Chromium. A guest joins on the edge's page and runs a site
// there, and the operator uses `inxt dashboard` on the server. The root server is an address at which nothing listens.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { chromium, type Page } from 'playwright-core'
import type { CommandRequest } from '../client/dashboard/action-events.ts'
import { projectRoot, until } from './e2e/devnet.ts'
import { confirm, errorCodeOf, expectAccessible, expectSmall, publishFrom, visit } from './e2e/owner-pages.ts'
import { fetchSite } from './e2e/reader.ts'
import { removeFolder } from './remove-folder.ts'
import { toolsMissing } from './tools.ts'

const edge = { address: '127.0.77.2', httpPort: 18_080 }
const markup = '<img src=x>'

describe('the dashboard of a private network', { skip: toolsMissing('chromium') }, () => {
  const stack = new AsyncDisposableStack()
  const problems: string[] = []
  let folder: string
  let [owner, operator] = [] as unknown as [Page, Page]

  /** Runs a command until the suite ends, and returns the first match in its output. */
  async function start(words: readonly string[], wanted: RegExp): Promise<string> {
    const env = { ...process.env, XDG_CONFIG_HOME: folder, XDG_CACHE_HOME: folder }
    const child = spawn(process.execPath, [join(projectRoot, 'cli', 'inxt.mjs'), ...words], {
      env,
      cwd: folder,
    })
    const ended = once(child, 'exit')
    stack.defer(async () => void (child.kill('SIGKILL') && (await ended)))
    let printed = ''
    for (const stream of [child.stdout, child.stderr]) stream.on('data', text => (printed += text))
    return until(`inxt ${words[0]} is ready`, 180_000, async () => wanted.exec(printed)?.[0]).catch(cause =>
      assert.fail(`${cause}\n${printed}`),
    )
  }

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'inxt-dashboard-'))
    stack.defer(() => removeFolder(folder))
    const settings = [
      'domains.roots=127.0.77.9',
      `http.port=${edge.httpPort}`,
      'http.tlsPort=0',
      'dns.port=15353',
      'origin.privateNetworks=127.0.77.5/32',
      'origin.ports=1024-65535',
    ]
    const place = ['--domain', 'cdn.test', '--address', edge.address, '--data', 'edge', '--as', 'server']
    const [browser] = await Promise.all([
      chromium
        .launch({ executablePath: '/usr/bin/chromium', args: ['--no-sandbox'] })
        .then(one => stack.adopt(one, () => one.close())),
      start(
        [
          'network',
          'create',
          ...place,
          '--foreground',
          '--authority',
          'none',
          ...settings.flatMap(one => ['--set', one]),
        ],
        /Keep both/,
      ),
    ])
    const address = await start(
      ['dashboard', '--data', 'edge', '--listen', `${edge.address}:15390`],
      /http:\S+code=\S+(?=\s)/,
    )
    const open = async (url: string): Promise<Page> => {
      const page = await browser.newPage({ reducedMotion: 'reduce' })
      page.setDefaultTimeout(120_000)
      page.on('pageerror', error => problems.push(error.message))
      await page.goto(url)
      return page
    }
    ;[owner, operator] = await Promise.all([open(`http://${edge.address}:9480/`), open(address)])
  })
  after(() => stack.disposeAsync())

  const textAt = async (site: string, path = '/'): Promise<string> =>
    (await fetchSite(edge, `${site}.cdn.test`, path)).body.toString()

  const refusalOf = async (page: Page, request: CommandRequest): Promise<string | undefined> =>
    errorCodeOf(page.url(), await page.evaluate<string>("sessionStorage['inxt-token']"), request)

  test('the operator invites a guest, who joins and publishes without a wallet', async () => {
    await operator.getByRole('link', { name: 'Members' }).click()
    assert.doesNotMatch(operator.url(), /code=/)
    await confirm(operator, 'Invite', {}, 'Make the invitation')
    const invitation = await operator.getByText(/^inxt1_/).textContent()
    await operator.getByRole('button', { name: 'Close' }).click()
    await owner.getByLabel('Invitation').fill(invitation!)
    await owner.getByLabel('Your name').fill('Ada')
    await owner.getByRole('button', { name: 'Join' }).click()
    await owner.getByRole('heading', { name: 'Publish your first site' }).waitFor()
    await expectSmall(owner)
    await expectAccessible(owner)
    const site = join(folder, 'site')
    await mkdir(site)
    for (const text of ['one', 'two']) {
      await writeFile(join(site, 'index.html'), text)
      await publishFrom(owner, site, 'shop', `${text} ${markup}`)
      assert.doesNotMatch(
        (await owner.textContent('main'))!,
        /\b(ETH|INXT|wallet|gas|token|rent|cost)\b(?! FILE)/,
      )
    }
    assert.equal(await textAt('shop'), 'two')
  })

  test('shows requests and traffic, and rolls a version back', async () => {
    await visit(owner, 'sites/shop/logs')
    await owner.getByText('Waiting for requests').waitFor()
    for (let i = 0; i < 2; i++) await textAt('shop', '/<b>gone')
    await owner.getByRole('cell', { name: 'GET /<b>gone' }).nth(1).waitFor()
    await visit(owner, 'sites/shop/traffic')
    await owner
      .getByRole('listitem')
      .filter({ hasText: /\/<b>gone\s*2/ })
      .waitFor()
    await expectAccessible(owner)
    await visit(owner, 'sites/shop/versions')
    await owner.getByText(`one ${markup}`).waitFor()
    await confirm(owner, 'Roll back', {}, 'Roll back', '~ index.html')
    await owner.getByText('Restored').waitFor()
    assert.equal(await textAt('shop'), 'one')
  })

  test('changes a record after showing the difference', async () => {
    await visit(owner, 'sites/shop/domains')
    await confirm(owner, 'Add a domain', { Domain: 'example.test' }, 'Add')
    await owner.getByRole('cell', { name: /^ns1\..*example\.test/ }).waitFor()
    await visit(owner, 'sites/shop/dns')
    await confirm(owner, 'Add a record', { Name: 'mail', Data: '192.0.2.1' }, 'Review')
    await owner.getByRole('button', { name: 'Save' }).click()
    await owner.getByRole('cell', { name: '192.0.2.1', exact: true }).waitFor()
    await confirm(owner, 'Edit', { Data: '192.0.2.2' }, 'Review')
    await owner.getByRole('dialog').getByText('- mail 300 A 192.0.2.1').waitFor()
    await expectAccessible(owner)
    await owner.getByRole('button', { name: 'Save' }).click()
    await owner.getByRole('cell', { name: '192.0.2.2', exact: true }).waitFor()
    assert.equal(await owner.getByRole('button', { name: 'Edit' }).count(), 1)
  })

  test('sets a secret and a value, which no other member can read', async () => {
    await visit(owner, 'sites/shop/secrets')
    await confirm(owner, 'Add a secret', { Name: 'API_KEY', Value: 'hush' }, 'Save')
    await owner.getByText('all their operators can read').waitFor()
    await owner.getByRole('button', { name: 'Yes' }).click()
    await owner.getByRole('cell', { name: 'API_KEY' }).waitFor()
    await confirm(owner, 'New deploy key', {}, 'Make the key')
    const [download] = await Promise.all([
      owner.waitForEvent('download'),
      owner.getByRole('button', { name: 'Download the key' }).click(),
    ])
    assert.match(await readFile(await download.path(), 'utf8'), /"privateKey"/)
    await owner.getByRole('button', { name: 'Close' }).click()
    await visit(owner, 'sites/shop/values')
    await confirm(owner, 'Add a value', { Key: '--note', Value: markup }, 'Save')
    await owner.getByRole('button', { name: 'Open' }).click()
    assert.equal(await owner.getByLabel('Value', { exact: true }).inputValue(), markup)
    await owner.getByRole('button', { name: 'Cancel' }).click()
    const ofSite = ['stats', 'logs', 'secret list', 'kv list'].map(command => ({
      command,
      arguments: ['shop'],
    }))
    for (const request of [...ofSite, { command: 'stats', arguments: ['shop', 'shop'] }])
      assert.equal(await refusalOf(operator, request), 'access/denied', request.command)
    assert.equal(await refusalOf(owner, { command: 'deny list', server: edge.address }), 'access/denied')
  })

  test('puts a server behind the edge, changes its settings and purges', async t => {
    let responses = 0
    const origin = createServer(({ headers }, response) =>
      response.setHeader('Cache-Control', 'max-age=600').end(`${headers.host} ${++responses}`),
    )
    await once(origin.listen(0, '127.0.77.5'), 'listening')
    t.after(() => origin.close().closeAllConnections())
    await visit(owner, 'sites/_new')
    await confirm(
      owner,
      'Connect a server',
      { 'Name of the site': 'blog', Server: `http://127.0.77.5:${(origin.address() as AddressInfo).port}` },
      'Connect',
    )
    await owner.getByRole('link', { name: 'blog' }).click()
    await confirm(owner, 'Edit', { 'Host header': 'inner.example' }, 'Review')
    await owner.getByRole('button', { name: 'Publish', exact: true }).click()
    await owner.getByText('inner.example', { exact: true }).waitFor()
    const cached = await textAt('blog')
    assert.match(cached, /^inner\.example/)
    assert.equal(await textAt('blog'), cached)
    await confirm(owner, 'Purge everything', {}, 'Purge')
    await owner.getByText('Purged at 1 edge.').waitFor()
    await owner.getByRole('button', { name: 'Close' }).click()
    assert.notEqual(await textAt('blog'), cached)
  })

  test('the operator checks the edge and refuses a site, and its owner gives another away', async () => {
    await visit(operator, `network/${edge.address}`)
    await operator.getByText('the built-in chain answers').waitFor()
    await confirm(operator, 'Refuse content', { 'Name, domain or CID': 'blog' }, 'Refuse')
    await operator.getByRole('cell', { name: 'blog' }).waitFor()
    await until(
      'the site is refused',
      60_000,
      async () => (await fetchSite(edge, 'blog.cdn.test', '/')).status === 451 || undefined,
    )
    await expectAccessible(operator)
    await visit(owner, 'sites/shop/settings')
    await owner.getByRole('button', { name: 'Transfer' }).click()
    await owner.getByLabel('New owner').selectOption({ index: 1 })
    await owner.getByLabel('Hand over').check()
    await owner.getByLabel('Type shop to confirm').fill('shop')
    await owner.getByRole('dialog').getByRole('button', { name: 'Transfer' }).click()
    await owner.getByText('This is not one of your sites').waitFor()
    await visit(operator, 'sites')
    await operator.getByText(/requests? in 14 days/).waitFor()
    assert.equal(await refusalOf(operator, { command: 'kv get', arguments: ['--note', 'shop'] }), undefined)
    assert.deepEqual(problems, [])
  })
})
