// A private network of one edge. A guest joins on the edge's page and runs a site there, and the operator uses
// `inxt dashboard` on the server. The root server is an address at which nothing listens.
// biome-ignore-all lint/performance/useDomNodeTextContent: folded text must not count as shown

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { after, afterEach, before, describe, test } from 'node:test'
import { chromium, type Page } from 'playwright-core'
import { objectBytesMax } from '../../dashboard/overviews/action-events.ts'
import type { SiteOverview } from '../../dashboard/overviews/network-overview.ts'
import type { ResultOf } from '../../dashboard/server/operations/all-operations.ts'
import { lastEventOf, type SignedIn, startAction } from '../dashboard-actions.ts'
import {
  confirm,
  errorCodeOf,
  expectAccessible,
  expectSmall,
  inspect,
  inspectWithPhone,
  publishFrom,
  visit,
} from '../e2e/owner-pages.ts'
import { startInxt } from '../harness/launcher.ts'
import { temporaryFolder } from '../harness/place.ts'
import { until } from '../harness/processes.ts'
import { fetchSite, loadPage } from '../harness/visitor.ts'
import { isNetworkPrivate } from '../private-network.ts'
import { toolsMissing } from '../tools.ts'

const edge = { address: '127.0.77.2', httpPort: 18_080 }
const markup = '<img src=x>'

describe('the dashboard of a private network', { skip: toolsMissing('chromium') }, () => {
  const stack = new AsyncDisposableStack()
  const problems: string[] = []
  let folder: string
  let [owner, operator, viewer] = [] as unknown as [Page, Page, Page]

  /** Runs a command until the suite ends, and returns the first match in its output. */
  async function start(words: readonly string[], wanted: RegExp, set: string[] = []): Promise<string> {
    const started = stack.use(startInxt(words, { home: folder, cwd: folder, set, stopSignal: 'SIGKILL' }))
    return (await started.printed(wanted))[0]
  }

  before(async () => {
    folder = await temporaryFolder('dashboard', stack)
    const settings = [
      'domains.roots=127.0.77.9',
      `http.port=${edge.httpPort}`,
      'http.tlsPort=0',
      'dns.port=15353',
      'edge.location=40.7,-74',
      'origin.privateNetworks=127.0.77.5/32',
      'origin.ports=1024-65535',
    ]
    const place = ['--domain', 'cdn.test', '--address', edge.address, '--data', 'edge', '--as', 'server']
    const [browser] = await Promise.all([
      chromium
        .launch({
          executablePath: '/usr/bin/chromium',
          args: ['--no-sandbox', `--host-resolver-rules=MAP *.cdn.test ${edge.address}`],
        })
        .then(one => stack.adopt(one, () => one.close())),
      start(['network', 'create', ...place, '--foreground', '--authority', 'none'], /inxt1_\S+\s/, settings),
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
    const ofEdge = `http://${edge.address}:9480/`
    ;[owner, operator, viewer] = await Promise.all([open(ofEdge), open(address), open(ofEdge)])
  })
  after(() => stack.disposeAsync())
  afterEach(async () => {
    for (const page of [owner, operator, viewer])
      for (const text of await page.getByRole('alert').allTextContents()) console.log(`a page says: ${text}`)
  })

  const textAt = async (site: string, path = '/'): Promise<string> =>
    (await fetchSite(edge, `${site}.cdn.test`, path)).body.toString()

  const signInOf = (page: Page): Promise<SignedIn> =>
    page.evaluate("({ token: sessionStorage['inxt-token'], key: sessionStorage['inxt-key'] })")

  /** Starts an action past the page, as its visitor. */
  const act = async (page: Page, name: string, fields: object) =>
    startAction(page.url(), await signInOf(page), name, fields)

  const refusalOf = async (
    page: Page,
    request: Parameters<typeof errorCodeOf>[2],
  ): Promise<string | undefined> => errorCodeOf(page.url(), await signInOf(page), request)

  const click = (name: string) => owner.getByRole('button', { name, exact: true }).click()
  const statusAt = async (path: string, headers = {}): Promise<number> =>
    (await fetchSite(edge, 'shop.cdn.test', path, headers)).status

  const rowOf = (page: Page, text: string) => page.getByRole('row').filter({ hasText: text })

  test('the operator invites a guest, who joins and publishes without a wallet', async () => {
    await operator.getByRole('link', { name: 'Members' }).click()
    assert.doesNotMatch(operator.url(), /code=/)
    await confirm(operator, 'Invite', {}, 'Create the invitation')
    const invitation = await operator.getByText(/^inxt1_/).textContent()
    await operator.getByRole('button', { name: 'Close' }).click()
    await inspect(owner, 'sign-in')
    await owner.getByLabel('Invitation').fill(invitation!)
    await owner.getByLabel('Your name').fill('Ada')
    await owner.getByRole('button', { name: 'Join' }).click()
    await owner.getByRole('heading', { name: 'Publish your first site' }).waitFor()
    await expectSmall(owner)
    await inspect(owner, 'first-steps')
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

  /** Loads the page again, so that it forgets which parts were open. */
  async function tabsOf(site: string): Promise<string[]> {
    await visit(owner, `sites/${site}/more`)
    await owner.reload()
    await owner.locator('.sided nav[aria-busy=false]').waitFor()
    return (await owner.locator('.sided nav a').allTextContents()).map(title => title.trim())
  }
  const commonTabs = ['Overview', 'Versions', 'Traffic', 'Logs', 'Rules', 'Domains', 'Settings']

  test('a static site has only the common tabs, and offers the others', async () => {
    assert.deepEqual(await tabsOf('shop'), [...commonTabs, 'More'])
    await inspectWithPhone(owner, 'more')
    await owner.getByRole('link', { name: 'Apps and services' }).click()
    await owner.getByText('No service is registered').waitFor()
    assert.doesNotMatch(await owner.innerText('main'), /inxt /)
    await owner.getByRole('link', { name: 'Overview' }).click()
    for (const text of ['edges store all of it', 'serve the live version'])
      await owner.getByText(text).waitFor()
    assert.doesNotMatch(await owner.innerText('main'), /chain|admitted|copies|inxt /i)
    await inspectWithPhone(owner, 'overview')
  })

  test('a failed list can be retried', async () => {
    const json = { what: 'No edge answers.', hint: 'Check that they run.' }
    await owner.route('**/do/site', route => route.fulfill({ status: 502, json }))
    await visit(owner, 'sites/shop/versions')
    const alert = owner.getByRole('alert')
    assert.match(await alert.innerText(), /they run\.\s+Try again/)
    await inspectWithPhone(owner, 'failed-list')
    await owner.unroute('**/do/site')
    await click('Try again')
    await owner.getByText(`one ${markup}`).waitFor()
  })

  test('an error folds its advice for a terminal', async () => {
    const terminalHint = '`inxt status` lists the edges.'
    const error = { what: 'No edge answers.', meaning: '', hint: `Start one. ${terminalHint}`, terminalHint }
    const pages = [
      ['sites/shop/rules', 'operation'],
      ['domains', 'operation'],
      ['sites/shop/versions', 'site'],
      ['sites/shop/logs/requests', 'operation'],
    ] as const
    for (const [page, action] of pages) {
      await owner.route(`**/do/${action}`, route => route.fulfill({ body: `${JSON.stringify({ error })}\n` }))
      await visit(owner, page)
      const alert = owner
        .getByRole('alert')
        .filter({ hasText: /^No edge answers/ })
        .first()
      assert.match(await alert.innerText(), /answers\.\s+Start one\.\s+If you use a terminal\s+Try again/)
      await alert.getByText('If you use a terminal').click()
      await alert.getByText('inxt status').waitFor()
      await owner.unroute(`**/do/${action}`)
      await visit(owner, 'sites')
    }
  })

  test('shows requests and traffic, and rolls a version back', async () => {
    await visit(owner, 'sites/shop/logs/requests')
    await owner.getByText('Waiting for requests').waitFor()
    for (let i = 0; i < 2; i++) await textAt('shop', '/<b>gone')
    await owner.getByRole('cell', { name: 'GET /<b>gone' }).nth(1).waitFor()
    await fetchSite(edge, 'shop.cdn.test', '/', {
      'user-agent': 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0',
      referer: 'https://news.example/',
    })
    await visit(owner, 'sites/shop/traffic')
    await owner.getByRole('cell', { name: 'news.example' }).waitFor()
    await inspectWithPhone(owner, 'visitors')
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

  test('shows the edges that served each country, on a map and in a table', async () => {
    assert.ok(isNetworkPrivate(), 'the visitors need addresses in a network namespace')
    execFileSync('ip', ['address', 'add', '53.1.1.0/24', 'dev', 'lo'])
    const request = { address: edge.address, port: edge.httpPort, host: 'shop.cdn.test', path: '/' }
    await visit(owner, 'sites/shop/traffic')
    const card = owner.locator('section', { has: owner.getByRole('heading', { name: 'Countries' }) })
    // The edge reads its country database only after the first visitor from the internet.
    await until('the table has the country', 60_000, async () => {
      for (let i = 1; i <= 10; i++) await loadPage({ ...request, localAddress: `53.1.1.${i}` })
      await click('Refresh')
      await card.getByRole('row', { name: /^Germany \d+/ }).waitFor({ timeout: 5000 })
      return true
    })
    await card.getByRole('row', { name: /127\.0\.77\.2 \d+ 100 %/ }).waitFor()
    assert.deepEqual(await card.locator('.world title').allTextContents(), ['Germany', edge.address])
    assert.equal(await card.locator('.world line').count(), 1)
    await inspectWithPhone(owner, 'countries')
  })

  test('shows the response times of a country, and ranks sites and servers by traffic', async () => {
    const rowIn = (title: string, name: RegExp) =>
      owner
        .locator('section', { has: owner.getByRole('heading', { name: title }) })
        .getByRole('row', { name })
    await visit(owner, 'sites/shop/traffic')
    await rowIn('Response times by country', /^DE \d+ [\d,]+ ms [\d,]+ ms/).waitFor()
    await visit(owner, 'sites')
    const ranking = owner.waitForRequest(request => /"site.rankTraffic"/.test(request.postData() ?? ''))
    await click('Rank all sites by their traffic in 14 days')
    assert.doesNotMatch((await ranking).postData()!, /"sites"/, 'the list shows only one page of the sites')
    await rowIn('Traffic by site', /^shop [1-9]/).waitFor()
    await rowIn('Traffic by server', /^127\.0\.77\.2 [1-9]/).waitFor()
    await inspectWithPhone(owner, 'traffic-ranking')
  })

  test('changes a record after showing the difference', async () => {
    await visit(owner, 'sites/shop/domains')
    await confirm(owner, 'Add a domain', { Domain: 'example.test' }, 'Add')
    await owner.getByText('a.ns.cdn.test', { exact: true }).waitFor()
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

  test('imports zones from files, shows their queries, and releases one', async () => {
    const reverseZone = '0/26.2.0.192.in-addr.arpa'
    const upload = (name: string, text: string) => ({
      name,
      mimeType: 'text/plain',
      buffer: Buffer.from(text),
    })
    const release = async (): Promise<void> => {
      await confirm(owner, 'Release', { [`Type ${reverseZone} to confirm`]: reverseZone }, 'Release')
      await owner.getByRole('dialog').getByText('so this is offline now').waitFor()
      await click('Close')
      await rowOf(owner, 'parked.test').waitFor()
    }
    const mail = '@ 300 MX 10 mx.example.net.\n@ 300 TXT "v=spf1 mx -all"\n'
    const names = [
      'mail',
      'parked',
      'eu.mail',
      'outlet',
      'careers',
      'a-rather-long-name-of-a-winter-campaign',
    ]
    await owner.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'Domains' }).click()
    await confirm(owner, 'Add a domain', { Domain: '_acme-challenge.example.org' }, 'Add')
    await rowOf(owner, '_acme-challenge.example.org').waitFor()
    await owner.getByRole('link', { name: 'Import files' }).click()
    await owner
      .locator('input[type=file]')
      .setInputFiles([
        ...names.map(name => upload(`${name}.test.zone`, mail)),
        upload('typo.test.zone', '@ 300 MX 10 mx.example.net\n'),
        upload('0_26.2.0.192.in-addr.arpa.zone', '1 300 PTR host.example.net.\n'),
        upload('example.test.zone', 'mail 300 A 192.0.2.2\nnote 300 TXT imported\n'),
        upload(markup, 'no zone'),
      ])
    await click('Check the files')
    await click('Import 8 zones')
    await owner.getByText('8 imported, 0 already there, 2 not imported.').waitFor()
    await owner.getByRole('listitem').getByText(markup, { exact: true }).waitFor()
    await inspectWithPhone(owner, 'domains-import')
    await confirm(owner, 'Compare', {}, 'Review')
    await owner.getByRole('dialog').getByText('+ note 300 TXT').waitFor()
    await inspect(owner, 'domains-replace')
    await click('Replace')
    await owner.getByText('Replaced', { exact: true }).waitFor()

    await visit(owner, 'domains')
    await rowOf(owner, reverseZone).waitFor()
    assert.equal(await owner.getByText('a.ns.cdn.test', { exact: true }).count(), 1)
    await inspectWithPhone(owner, 'domains')
    await owner.getByRole('link', { name: reverseZone }).click()
    await rowOf(owner, 'PTR').first().waitFor()
    await release()
    const reverseLink = owner.getByRole('link', { name: reverseZone })
    assert.equal(await reverseLink.count(), 0)
    await inspectWithPhone(owner, 'released-domains')
    await confirm(owner, 'Restore', {}, 'Restore')
    await reverseLink.click()
    await rowOf(owner, 'PTR').first().waitFor()
    await release()

    const resolver = new Resolver()
    resolver.setServers([`${edge.address}:15353`])
    for (let i = 0; i < 20; i++) {
      await resolver.resolve4('mail.example.test')
      await assert.rejects(resolver.resolveTxt('forgotten.example.test'), { code: 'ENOTFOUND' })
    }
    await owner.getByRole('link', { name: 'example.test', exact: true }).click()
    await until('the queries are counted', 60_000, async () => {
      await click('Refresh')
      // The next click would cancel the request.
      await owner.getByText('forgotten.example.test').waitFor({ timeout: 10_000 })
      return true
    })
    const implied = rowOf(owner, 'SITE Implied')
    await implied.nth(1).waitFor()
    await inspectWithPhone(owner, 'domain')
    await implied.filter({ hasText: 'www' }).getByRole('button', { name: 'Delete' }).click()
    await owner.getByRole('dialog').getByRole('button', { name: 'Delete' }).click()
    await implied.nth(1).waitFor({ state: 'detached' })
    await assert.rejects(resolver.resolve4('www.example.test'), { code: 'ENOTFOUND' })
  })

  test('sets a secret and a value, which the operator can read too', async () => {
    await visit(owner, 'sites/shop/secrets')
    await confirm(owner, 'Add a secret', { Name: 'API_KEY', Value: 'hush' }, 'Save')
    await owner.getByRole('cell', { name: 'API_KEY' }).waitFor()
    await confirm(owner, 'New deploy key', {}, 'Create the key')
    const [download] = await Promise.all([
      owner.waitForEvent('download'),
      owner.getByRole('button', { name: 'Download the key' }).click(),
    ])
    assert.match(await readFile(await download.path(), 'utf8'), /"privateKey"/)
    await owner.getByRole('button', { name: 'Close' }).click()
    await visit(owner, 'sites/shop/values')
    await owner.getByText('shop has no home edge yet.').waitFor()
    await confirm(owner, 'Add a value', { Key: '--note', Value: markup }, 'Save')
    await owner.getByRole('button', { name: 'Open' }).click()
    assert.equal(await owner.getByLabel('Value', { exact: true }).inputValue(), markup)
    await owner.getByRole('button', { name: 'Cancel' }).click()
    assert.deepEqual(await tabsOf('shop'), [...commonTabs, 'DNS records', 'Secrets and keys', 'More'])
    await visit(owner, 'sites/shop/values')
    await owner.getByText(`The home edge of shop is ${edge.address}.`).waitFor()
    assert.equal(
      await refusalOf(operator, { name: 'value.get', input: { site: 'shop', key: '--note' } }),
      undefined,
    )
    assert.equal(
      await refusalOf(owner, { name: 'deny.list', input: { server: edge.address } }),
      'access/denied',
    )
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

    const publish = async (shown: string): Promise<void> => {
      await click('Review')
      await click('Publish')
      await owner.getByText(shown).waitFor()
      await owner.getByRole('dialog').waitFor({ state: 'detached' })
    }
    const isCached = async (path: string) => (await textAt('blog', '/live')) === (await textAt('blog', path))
    await confirm(owner, 'Add a cache rule', { Paths: '/*', 'Cache for': 'soon' }, 'Review')
    await owner
      .getByRole('alert')
      .getByText(/lifetime must be seconds/)
      .waitFor()
    await owner.getByLabel('Cache for').fill('5m')
    await owner.getByText('Cookies and query parameters').click()
    await owner.getByLabel('Remove parameters').fill('utm_*')
    await publish('Cached for 5m. Removes the parameters utm_*.')
    assert.equal(await isCached('/live?utm_source=a'), true)
    await click('Add a cache rule')
    await owner.getByLabel('Paths', { exact: true }).fill('/live')
    await owner.getByLabel('Never cache these paths').check()
    await publish('Never cached.')
    assert.equal(await isCached('/live'), false)
    await inspectWithPhone(owner, 'cache-rules')
    await rowOf(owner, 'Cached for 5m').getByRole('button', { name: 'Change' }).click()
    await inspectWithPhone(owner, 'cache-rule-form')
    await owner.getByLabel('Cache for').fill('1h')
    await publish('Cached for 1h.')
    await rowOf(owner, 'Never cached').getByRole('button', { name: 'Remove' }).click()
    await publish('Cached for 1h.')
    assert.equal(await isCached('/live'), true)

    await visit(owner, 'sites/blog/publish')
    await owner.locator('input[type=file]').setInputFiles(join(folder, 'site'))
    await click('Show changes')
    await click('Publish')
    await owner.locator('.question').getByText('Replace the proxied site?').waitFor()
    await click('Cancel')
    assert.match(await textAt('blog'), /^inner\.example/)
  })

  test('finds a request by the id on its error page, and blocks a top user agent', async () => {
    const crawler = { 'user-agent': `ExampleBot/2.1 (${markup}; +https://crawler.example/about)` }
    for (let i = 0; i < 5; i++) assert.equal(await statusAt('/', crawler), 200)
    await visit(owner, 'sites/shop/logs')
    await click('User agents')
    await confirm(owner, 'Block', {}, 'Add the rule')
    await owner.getByText('The rule is active on 1 edge.').waitFor()
    await owner.keyboard.press('Escape')
    const refused = await fetchSite(edge, 'shop.cdn.test', '/prices', crawler)
    assert.deepEqual([refused.status, await statusAt('/')], [403, 200])
    await click('Search')
    await rowOf(owner, '/prices').waitFor()
    const saving = owner.waitForEvent('download')
    await click('Export CSV')
    assert.match(await readFile(await (await saving).path(), 'utf8'), /^time,edge,.*\/prices",403,/s)
    await inspectWithPhone(owner, 'requests')
    await owner.getByLabel('Status').fill('403')
    await click('Search')
    await owner.getByRole('heading', { name: '1 request', exact: true }).waitFor()
    await rowOf(owner, '/prices').getByRole('button').click()
    await owner.getByRole('dialog').getByText(crawler['user-agent']).waitFor()
    await click('Close')
    await owner.getByLabel('Status').fill('teapot')
    await click('Search')
    await owner.getByRole('alert').getByText('404 or 5xx').waitFor()
    await owner.getByLabel('Request id').fill(/\b[0-9a-f]{16}\b/.exec(refused.body.toString())![0])
    await click('Search')
    await owner.getByRole('definition').getByText('/prices').waitFor()
    await inspectWithPhone(owner, 'request')
  })

  test('adds a password and a maintenance page, and asks before it removes the password', async () => {
    await visit(owner, 'sites/shop/rules')
    await rowOf(owner, 'ExampleBot')
      .getByText(/^Until/)
      .waitFor()
    const dialog = owner.getByRole('dialog')
    for (const [action, fields] of Object.entries({
      password: { Password: 'open sesame', Paths: '/staff/*, /drafts/*', Note: markup },
      maintenance: { Page: 'Back soon', Paths: '/cart' },
      redirect: { Target: '/', Paths: '/old' },
      limit: { Rate: '1/h', Paths: '/login' },
    })) {
      await click('Add a rule')
      await dialog.getByLabel('Action').selectOption(action)
      for (const [label, value] of Object.entries(fields))
        await dialog.getByLabel(label, { exact: true }).fill(value)
      if (action === 'password') await inspectWithPhone(owner, 'add-rule')
      await click('Add the rule')
      await dialog.getByLabel('Action').waitFor({ state: 'detached' })
      await owner.keyboard.press('Escape')
      await rowOf(owner, action).getByRole('button').waitFor()
    }
    const login = { authorization: `Basic ${btoa(':open sesame')}` }
    assert.deepEqual([await statusAt('/drafts/a'), await statusAt('/drafts/a', login)], [401, 404])
    assert.deepEqual([await textAt('shop', '/cart'), await statusAt('/old')], ['Back soon', 302])
    assert.deepEqual([await statusAt('/login'), await statusAt('/login')], [404, 429])
    await inspectWithPhone(owner, 'rules')
    const remove = rowOf(owner, 'password').getByTitle('Remove the rule')
    for (const answer of ['Cancel', 'Yes, continue']) {
      assert.equal(await statusAt('/staff/a'), 401)
      await remove.click()
      await dialog.getByRole('button', { name: 'Remove' }).click()
      await dialog.getByText('less protection').waitFor()
      await click(answer)
    }
    await remove.waitFor({ state: 'detached' })
    assert.equal(await statusAt('/staff/a'), 404)
  })

  test('adds a ban and a password form, lifts the ban, and a visitor signs in', async () => {
    await visit(owner, 'sites/shop/rules')
    const dialog = owner.getByRole('dialog')
    const add = async (action: string, fields: object, [choice, value]: [string, string]): Promise<void> => {
      await click('Add a rule')
      await dialog.getByLabel('Action').selectOption(action)
      for (const [label, text] of Object.entries(fields))
        await dialog.getByLabel(label, { exact: true }).fill(text)
      await dialog.getByLabel(choice, { exact: true }).selectOption(value)
      await inspectWithPhone(owner, `add-${action}`)
      await click('Add the rule')
      await dialog.getByLabel('Action').waitFor({ state: 'detached' })
      await owner.keyboard.press('Escape')
    }
    await add('password', { Password: 'ann:sesame', Paths: '/team/*' }, ['Ask with', '1d'])
    await add('limit', { Rate: '1/h', Paths: '/scan', 'Statuses to count': '404' }, ['Ban', '1h'])
    assert.deepEqual([await statusAt('/scan'), await statusAt('/scan'), await statusAt('/')], [404, 404, 429])
    await click('Refresh')
    await owner.getByTitle('Lift the ban of').waitFor()
    await inspectWithPhone(owner, 'bans')
    await owner.getByTitle('Lift the ban of').click()
    await dialog.getByRole('button', { name: 'Lift', exact: true }).click()
    await owner.getByText('No client is banned').waitFor()
    assert.equal(await statusAt('/'), 200)

    await using visitor = await owner.context().browser()!.newPage({ bypassCSP: true })
    await visitor.goto(`http://shop.cdn.test:${edge.httpPort}/team/a?b=c`)
    await visitor.getByLabel('User name').fill('ann')
    for (const [password, heading] of [
      ['guess', 'Password required'],
      ['sesame', 'not found'],
    ] as const) {
      await visitor.getByLabel('Password').fill(password)
      await Promise.all([visitor.waitForEvent('load'), visitor.keyboard.press('Enter')])
      await visitor.getByRole('heading', { name: heading }).waitFor()
      if (password === 'guess') await inspectWithPhone(visitor, 'password-form')
    }
    assert.match(visitor.url(), /\/team\/a\?b=c$/)
  })

  test('asks before a rollback or an upload drops a rule of _proxy.json', async () => {
    const site = join(folder, 'site')
    const access = [{ path: '/office/*', allow: ['192.0.2.0/24'] }]
    await writeFile(join(site, '_proxy.json'), JSON.stringify({ access }))
    await publishFrom(owner, site, 'shop')
    await rm(join(site, '_proxy.json'))
    await visit(owner, 'sites/shop/rules')
    await rowOf(owner, '/office/*').waitFor()
    await inspect(owner, 'file-rules')
    const question = owner.locator('.question').getByText('/office/*')
    await visit(owner, 'sites/shop/versions')
    await owner.getByRole('button', { name: 'Roll back' }).first().click()
    await owner.getByRole('dialog').getByRole('button', { name: 'Roll back' }).click()
    await question.waitFor()
    await inspectWithPhone(owner, 'weaker-rollback')
    await click('Cancel')
    await visit(owner, 'sites/shop/publish')
    await owner.locator('input[type=file]').setInputFiles(site)
    await click('Show changes')
    for (const answer of ['Cancel', 'Yes, continue']) {
      await click('Publish')
      await question.waitFor()
      assert.equal(await statusAt('/office/a'), 403)
      await inspect(owner, 'weaker-upload')
      await click(answer)
    }
    await owner.getByText('The site is live').waitFor()
    assert.equal(await statusAt('/office/a'), 404)
  })

  test('asks before it publishes a file that git ignores', async () => {
    const site = join(folder, 'club')
    await mkdir(site)
    const files = { 'index.html': 'Club', '.gitignore': '*.sql', 'club.sql': 'members' }
    for (const [name, text] of Object.entries(files)) await writeFile(join(site, name), text)
    await visit(owner, 'sites/_new')
    await owner.getByLabel('Name of the site').fill('club')
    await owner.locator('input[type=file]').setInputFiles(site)
    await click('Show changes')
    await owner.getByText('git ignores: club.sql').waitFor()
    for (const answer of ['Cancel', 'Yes, continue']) {
      await click('Publish')
      await owner.locator('.question').getByText('git ignores: club.sql').waitFor()
      assert.notEqual(await textAt('club'), 'Club')
      await click(answer)
    }
    await owner.getByText('The site is live').waitFor()
    assert.equal(await textAt('club'), 'Club')
  })

  test('the output of a function has most of the width, and a sampled log says so', async () => {
    const site = join(folder, 'api')
    const text = 'The order was not stored, because the basket is empty'
    await mkdir(join(site, 'functions'), { recursive: true })
    await writeFile(join(site, '_functions.json'), '{}')
    await writeFile(join(site, 'index.html'), 'api')
    const code = `export function onRequest() { console.warn('${text}'); return new Response('done') }`
    await writeFile(join(site, 'functions', 'order.js'), code)
    await publishFrom(owner, site, 'orders')
    assert.equal(await textAt('orders', '/order'), 'done')
    assert.deepEqual(await tabsOf('orders'), [...commonTabs, 'Stored values', 'Databases', 'Objects', 'More'])
    await visit(owner, 'sites/orders/logs/output')
    assert.ok((await owner.getByRole('cell', { name: text }).boundingBox())!.width > 600)
    await inspectWithPhone(owner, 'output')
    await click('Requests')
    await until('the log is sampled', 120_000, async () => {
      for (let i = 0; i < 20; i++) await Promise.all(Array.from({ length: 20 }, () => textAt('orders')))
      await click('Search')
      return (await owner.getByText('The log was sampled').isVisible()) || undefined
    })
    await owner.getByRole('heading', { name: /^About [\d,]+ requests/ }).waitFor()
    await inspect(owner, 'sampled')
  })

  test('a new database gets its migrations and a console, and no secret takes its name', async () => {
    const site = join(folder, 'store')
    const files = {
      'index.html': 'store',
      '_functions.json': '{ "databases": { "DB": { "name": "stock" } }, "buckets": { "UP": "uploads" } }',
      'functions/products.js': `export const onRequest = async ({ env }) =>
        new Response(await env.DB.prepare('SELECT name FROM products').first('name'))`,
      'migrations/2_products.sql': 'CREATE TABLE products (name TEXT);',
      'migrations/10_tea.sql': "INSERT INTO products VALUES ('Tea');",
    }
    for (const part of ['functions', 'migrations']) await mkdir(join(site, part), { recursive: true })
    for (const [name, text] of Object.entries(files)) await writeFile(join(site, name), text)
    await visit(owner, 'sites/_new')
    await owner.getByLabel('Name of the site').fill('store')
    await owner.locator('input[type=file]').setInputFiles(site)
    await click('Show changes')
    await click('Publish')
    await owner.getByText('The site is live').waitFor()
    await owner.getByText('Publishing runs no migrations').getByRole('link').click()
    await owner.getByRole('option', { name: 'stock (0 B)' }).waitFor({ state: 'attached' })
    await click('Apply migrations')
    const migrations = Object.keys(files).filter(name => name.endsWith('.sql'))
    await owner.locator('input[type=file]').setInputFiles(migrations.toSorted().map(name => join(site, name)))
    await click('Review')
    await owner.getByText('+ 10_tea.sql').waitFor()
    await inspectWithPhone(owner, 'migrations')
    await click('Apply')
    await owner.getByText('The migrations are applied.').waitFor()
    await owner.getByLabel('SQL').fill('SELECT * FROM products')
    await click('Run')
    await owner.getByRole('cell', { name: 'Tea', exact: true }).waitFor()
    await inspectWithPhone(owner, 'new-database')
    assert.equal(await textAt('store', '/products'), 'Tea')

    await visit(owner, 'sites/store/secrets')
    await confirm(owner, 'Add a secret', { Name: 'DB', Value: 'text' }, 'Save')
    await owner.getByRole('alert').getByText('the secret needs another name').waitFor()
    await click('Close')
  })

  test('the first upload has its bucket, and the second asks before it replaces the object', async () => {
    await visit(owner, 'sites/store/objects')
    await owner.getByText('The bucket is empty').waitFor()
    const dialog = owner.getByRole('dialog')
    const choose = async (bytes: number): Promise<void> => {
      await click('Upload')
      assert.equal(await dialog.getByLabel('Bucket').inputValue(), 'uploads')
      await dialog.getByRole('alert').waitFor({ state: 'detached' })
      const file = { name: 'logo.txt', mimeType: 'text/plain', buffer: Buffer.alloc(bytes) }
      await dialog.locator('input[type=file]').setInputFiles(file)
    }
    await choose(objectBytesMax + 1)
    await dialog.getByRole('alert').waitFor()
    await click('Cancel')
    await choose(3)
    await dialog.getByRole('button', { name: 'Upload' }).click()
    await rowOf(owner, 'logo.txt').getByText('3 B').waitFor()
    await choose(4)
    await dialog.getByRole('button', { name: 'Upload' }).click()
    await dialog.getByText('logo.txt exists. Replace it?').waitFor()
    await click('Yes, continue')
    await rowOf(owner, 'logo.txt').getByText('4 B').waitFor()
  })

  test('a new version keeps the limits on its edges, and an earlier one is listed as a preview', async () => {
    const site = join(folder, 'regional')
    await mkdir(site)
    const review = async (text: string, preferred?: string): Promise<void> => {
      await writeFile(join(site, 'index.html'), text)
      await visit(owner, 'sites/regional/publish')
      await owner.getByText('More settings').click()
      const field = owner.getByLabel('If possible in')
      if (preferred === undefined)
        await until('the form has the limit', 60_000, async () => (await field.inputValue()) || undefined)
      else await field.fill(preferred)
      await owner.locator('input[type=file]').setInputFiles(site)
      await click('Show changes')
      await owner.getByText('Files that change').waitFor()
    }
    const finish = async (button: string): Promise<void> => {
      await click(button)
      await owner.getByRole('link', { name: 'Go to regional' }).click()
    }
    await writeFile(join(site, 'index.html'), 'first')
    await publishFrom(owner, site, 'regional')
    await review('second', 'DE')
    await finish('Publish')
    await review('third')
    assert.deepEqual(await owner.locator('.difference li').allTextContents(), ['~ index.html (6 B → 5 B)'])
    await finish('Publish')
    await review('second')
    await finish('Publish as preview')
    await owner.getByRole('button', { name: 'Promote' }).waitFor()
    await review('fourth', 'AT')
    await owner.getByLabel('other limits on its edges').waitFor()
    assert.ok(await owner.getByRole('button', { name: 'Publish', exact: true }).isDisabled())
  })

  test('the header has one row at 1280 px', async () => {
    assert.equal(owner.viewportSize()!.width, 1280)
    for (const page of [owner, operator]) {
      const [brand, account] = await Promise.all(
        ['.brand', '.account'].map(one => page.locator(one).boundingBox()),
      )
      assert.ok(account!.y < brand!.y + brand!.height)
    }
  })

  test('every page is accessible, and fits on a phone', async () => {
    const parts =
      'overview versions traffic logs rules domains dns secrets values databases objects services settings publish'
    const ofSites = [...parts.split(' ').map(part => `sites/shop/${part}`), 'sites/blog/origin']
    assert.deepEqual(await tabsOf('blog'), [...commonTabs, 'Origin and cache', 'More'])
    const size = owner.viewportSize()!
    await writeFile(join(folder, 'site', 'index.html'), '<p>Winter offers\n'.repeat(500))
    await publishFrom(owner, join(folder, 'site'), 'shop', 'Add the winter offers')
    for (let i = 0; i < 40; i++) await textAt('shop')
    await owner.locator('.toast').waitFor({ state: 'hidden' })
    for (const place of [
      'sites',
      'sites/_new',
      ...ofSites,
      'monitoring',
      'network',
      `network/${edge.address}`,
    ]) {
      const page = place.startsWith('sites') ? owner : operator
      await visit(page, place)
      await page.getByRole('heading', { level: 1 }).waitFor()
      const loading = page.locator('.loading').filter({ hasNotText: /Measuring|Waiting/ })
      await until(`${place} has loaded`, 120_000, async () => (await loading.count()) === 0 || undefined)
      assert.deepEqual(await page.getByRole('alert').allTextContents(), [], place)
      await inspect(page, place.replaceAll('/', '-'))
      await page.setViewportSize({ width: 375, height: 720 })
      assert.ok(await page.evaluate('document.documentElement.scrollWidth <= innerWidth'), place)
      await page.setViewportSize(size)
    }
  })

  test('an administrator signs a domain, and rolls the keys of all', async () => {
    await visit(operator, 'domains')
    for (const Domain of ['signed.test', 'plain.test']) {
      await confirm(operator, 'Add a domain', { Domain }, 'Add')
      await rowOf(operator, Domain).waitFor()
    }
    await visit(operator, 'domains/signed.test')
    await operator.getByText('To turn DNSSEC on').waitFor()
    await confirm(operator, 'Manage DNSSEC', {}, 'Apply')
    await operator.getByText('signed.test is signed').waitFor()
    await operator.getByRole('button', { name: 'Close' }).click()
    await operator.getByRole('button', { name: 'Turn DNSSEC off' }).waitFor()
    await visit(operator, 'domains')
    await operator.getByTitle('DNSSEC of all signed domains').click()
    await operator.getByLabel('Task').selectOption('zsk')
    await inspect(operator, 'dnssec')
    await operator.getByRole('button', { name: 'Apply' }).click()
    await operator.getByText(/waits for the new DNSKEY set/).waitFor()
    await operator.getByRole('button', { name: 'Close' }).click()
  })

  test('the operator checks the edge and refuses a site', async () => {
    await visit(operator, `network/${edge.address}`)
    await operator.getByText('the built-in chain answers').waitFor()
    assert.doesNotMatch(await operator.innerText('.checks'), /chain\s+block/i)
    await confirm(operator, 'Refuse content', { 'Name, domain or CID': 'blog' }, 'Refuse')
    await operator.getByRole('cell', { name: 'blog' }).waitFor()
    await until(
      'the site is refused',
      60_000,
      async () => (await fetchSite(edge, 'blog.cdn.test', '/')).status === 451 || undefined,
    )
    await expectAccessible(operator)
  })

  test("an administrator invites a viewer on the edge's page, who sees one site and changes nothing", async () => {
    assert.equal(
      await refusalOf(owner, { name: 'member.invite', input: { role: 'viewer' } }),
      'access/denied',
    )
    await visit(operator, 'members')
    await rowOf(operator, '(you)').waitFor()
    await operator.getByRole('button', { name: 'Change role' }).click()
    await operator.getByRole('dialog').getByLabel('Role').selectOption('administrator')
    await operator.getByRole('button', { name: 'Save' }).click()
    for (const name of ['shop', 'other']) {
      await writeFile(join(folder, 'site', 'index.html'), `draft of ${name}`)
      await visit(owner, 'sites/_new')
      await owner.getByLabel('Name of the site').fill(name)
      await owner.locator('input[type=file]').setInputFiles(join(folder, 'site'))
      await owner.getByRole('button', { name: 'Show changes' }).click()
      if (name === 'shop') await owner.getByLabel('shop exists already').check()
      await owner.getByRole('button', { name: 'Publish as preview' }).click()
      await owner.locator('a[href*="inxt-preview="]').waitFor()
      await visit(owner, 'members')
      await owner.getByRole('heading', { name: 'Members' }).waitFor()
    }
    await owner.getByRole('button', { name: 'Invite' }).click()
    await owner.getByRole('dialog').getByLabel('Role').selectOption('viewer')
    await owner.getByLabel('For', { exact: true }).selectOption('named')
    await owner.getByLabel('Sites', { exact: true }).fill(',')
    await owner.getByRole('button', { name: 'Create the invitation' }).click()
    await owner.getByRole('dialog').getByRole('alert').waitFor()
    await owner.getByLabel('Sites', { exact: true }).fill('shop')
    await inspect(owner, 'invite')
    await owner.getByRole('button', { name: 'Create the invitation' }).click()
    await viewer.getByLabel('Invitation').fill((await owner.getByText(/^inxt1_/).textContent())!)
    await owner.getByRole('button', { name: 'Close' }).click()
    await viewer.getByLabel('Your name').fill('Ben')
    await viewer.getByRole('button', { name: 'Join' }).click()
    await viewer.getByText(/requests? in 14 days/).waitFor()
    assert.deepEqual(await viewer.locator('.sites h2').allTextContents(), ['shop'])
    const reading = [
      ...['Changes', 'Check again', 'Export', 'Move the DNS', 'Keep my provider', 'Copy', 'Details'],
      ...['DNS records', 'Show as a table', '7 days', '30 days', 'Refresh'],
    ]
    const parts = {
      versions: 'Previews',
      rules: 'user agent ExampleBot',
      domains: 'Enter these name',
      dns: '192.0.2.2',
      origin: 'has no origin',
    }
    for (const [part, text] of Object.entries({
      ...parts,
      services: 'No application',
      secrets: 'Publishers',
    })) {
      await visit(viewer, `sites/shop/${part}`)
      await viewer.getByText(text).first().waitFor()
      for (const label of await viewer.locator('main :is(button, .button)').allTextContents())
        assert.ok(reading.includes(label.trim()), `${part}: ${label}`)
    }
    await inspect(viewer, 'viewer')
    await visit(viewer, 'domains')
    await rowOf(viewer, 'example.test').waitFor()
    assert.deepEqual(await viewer.locator('main a b').allTextContents(), ['example.test'])
    assert.equal(await viewer.getByText(/Add a domain|Import files/).count(), 0)
    await visit(viewer, 'domains/example.test')
    await viewer.getByText('forgotten.example.test').waitFor()
    await rowOf(viewer, 'SITE Implied').waitFor()
    for (const label of await viewer.locator('main :is(button, .button)').allTextContents())
      assert.ok(reading.includes(label.trim()), label)
    await visit(viewer, 'sites/shop/versions')
    const link = new URL((await viewer.locator('a[href*="inxt-preview="]').first().getAttribute('href'))!)
    assert.equal((await fetchSite(edge, link.hostname, `/${link.search}`)).body.toString(), 'draft of shop')
    await inspect(viewer, 'versions')
    const other = await lastEventOf(owner.url(), await signInOf(owner), 'site', { name: 'other' })
    assert.equal((other as { result: SiteOverview }).result.previews.length, 1)
    assert.match(await (await send(undefined, 'POST', '/do/site', '{"name":"shop"}')).text(), /not signed in/)
    assert.match(await (await act(viewer, 'site', { name: 'other' })).text, /access\/denied/)
    assert.equal((await send(viewer, 'POST', '/folder')).status, 403)
    assert.equal(await refusalOf(viewer, { name: 'value.list', input: { site: 'shop' } }), 'access/denied')
  })

  /** Sends a request to the edge's dashboard past the page, as its visitor or as an unauthenticated client. */
  async function send(page: Page | undefined, method: string, path: string, body?: RequestInit['body']) {
    const token = page && (await signInOf(page)).token
    const headers = { authorization: `Bearer ${token}` }
    return fetch(new URL(path, owner.url()), { method, headers, body: body ?? null, duplex: 'half' })
  }

  async function setRoleOfBen(role: string, site: string): Promise<void> {
    const list = await (await act(owner, 'operation', { name: 'member.list', input: {} })).text
    const { members } = JSON.parse(list.trim().split('\n').at(-1)!).result as ResultOf<'member.list'>
    const shown = members.find(({ name }) => name === 'Ben')
    const request = { name: 'member.setRole', input: { member: 'Ben', role, sites: [site], shown } } as const
    assert.equal(await refusalOf(owner, request), undefined)
  }

  /** The body never ends. The server closes such a connection after 30 s, so only short steps may follow. */
  async function stalledUpload(): Promise<{ readonly answer: Promise<Response> }> {
    const { id } = (await (await send(viewer, 'POST', '/folder')).json()) as { id: string }
    const body = new ReadableStream({ start: stream => stream.enqueue(new Uint8Array(10)) })
    return { answer: send(viewer, 'PUT', `/folder?folder=${id}&path=a`, body) }
  }

  async function followedLog(site: string): Promise<{ readonly text: Promise<string> }> {
    const request = { name: 'site.followRequests', input: { site } }
    return act(viewer, 'operation', request)
  }

  test('a publisher makes and revokes keys, and a narrowed role counts at once', async t => {
    await setRoleOfBen('publisher', 'shop')
    await viewer.getByRole('link', { name: 'Publish a folder' }).waitFor()
    await visit(viewer, 'keys')
    for (const name of ['old', 'ci']) {
      await viewer.getByRole('button', { name: 'New key' }).click()
      await viewer.getByLabel('Name', { exact: true }).fill(name)
      await inspect(viewer, 'new-key')
      await viewer.getByRole('button', { name: 'Create the key' }).click()
      await viewer.getByText(/^inxtk1_/).waitFor()
      await inspect(viewer, 'token')
      await viewer.getByRole('button', { name: 'Close' }).click()
    }
    await rowOf(viewer, 'ci').getByText('Never used').waitFor()
    await rowOf(viewer, 'old').getByRole('button', { name: 'Revoke' }).click()
    await viewer.getByRole('dialog').getByRole('button', { name: 'Revoke' }).click()
    await viewer.getByText('old is revoked.').waitFor()
    await viewer.getByRole('button', { name: 'All', exact: true }).click()
    await rowOf(viewer, 'old').getByText('Revoked').waitFor()
    await inspect(viewer, 'keys')
    const [upload, log] = [await stalledUpload(), await followedLog('shop')]
    await setRoleOfBen('viewer', 'other')
    const at = Date.now()
    assert.equal((await upload.answer).status, 403)
    assert.match(await log.text, /access\/denied/)
    t.diagnostic(`the upload and the log ended after ${Date.now() - at} ms`)
    await viewer.getByRole('button', { name: 'New key' }).waitFor({ state: 'detached' })
  })

  test('a publisher of one domain sees only that, and must confirm the loss of its last MX record', async () => {
    await visit(owner, 'history')
    await owner.getByRole('heading', { name: 'History' }).waitFor()
    await visit(owner, 'members')
    await rowOf(owner, 'Ben').getByRole('button', { name: 'Change role' }).click()
    await owner.getByRole('dialog').getByLabel('Role').selectOption('publisher')
    await owner.getByLabel('Sites', { exact: true }).fill('')
    await owner.getByLabel('Domains', { exact: true }).fill('parked.test')
    await inspect(owner, 'role-of-domain')
    await click('Save')
    await rowOf(owner, 'Ben').getByRole('cell', { name: 'parked.test', exact: true }).waitFor()
    await visit(viewer, 'domains')
    await rowOf(viewer, 'parked.test').waitFor()
    assert.equal(await rowOf(viewer, 'outlet.test').count(), 0)
    await viewer.getByRole('link', { name: 'parked.test', exact: true }).click()
    await rowOf(viewer, 'mx.example.net').getByRole('button', { name: 'Delete' }).click()
    const dialog = viewer.getByRole('dialog')
    await dialog.getByRole('button', { name: 'Delete' }).click()
    await dialog.getByText('would lose all MX records').waitFor()
    await dialog.getByLabel('loses its last MX record').check()
    await dialog.getByRole('button', { name: 'Delete' }).click()
    await viewer.getByText('The record is deleted.').waitFor()
    await visit(viewer, 'keys')
  })

  test('a removal first shows what ends, ends the sign-in, and is in the history', async t => {
    await setRoleOfBen('publisher', 'shop')
    const log = await followedLog('shop')
    await visit(owner, 'history')
    await rowOf(owner, 'Ben').first().waitFor()
    await visit(owner, 'members')
    await rowOf(owner, 'Ben').waitFor()
    await inspect(owner, 'members')
    await rowOf(owner, 'Ben').getByRole('button', { name: 'Remove' }).click()
    await owner.getByRole('dialog').getByText('The key ci').waitFor()
    await inspect(owner, 'remove')
    const late = { name: 'key.create', input: { name: 'late', sites: ['shop'], scopes: ['publish'] } }
    assert.match(await (await act(viewer, 'operation', late)).text, /inxtk1_/)
    await owner.getByRole('dialog').getByRole('button', { name: 'Remove' }).click()
    await owner.getByText('What ends with this member has changed').waitFor()
    await owner.getByRole('dialog').getByText('The key late').waitFor()
    const upload = await stalledUpload()
    await owner.getByRole('dialog').getByRole('button', { name: 'Remove' }).click()
    await owner.getByText('Ben is removed.').waitFor()
    const at = Date.now()
    assert.match(await (await upload.answer).text(), /wallet\/refused/)
    assert.match(await log.text, /"error"/)
    await viewer.getByRole('heading', { name: /^Sign in to/ }).waitFor()
    t.diagnostic(`the sign-in ended after ${Date.now() - at} ms`)
    assert.ok(Date.now() - at < 5000)
    await visit(owner, 'history')
    await rowOf(owner, 'removed')
      .filter({ hasText: /Ada.*Ben/ })
      .waitFor()
    await inspect(owner, 'history')
    await owner.getByRole('searchbox').fill('shop')
    await owner.getByRole('button', { name: 'Filter' }).click()
    await rowOf(owner, 'set the secret API_KEY').getByText('Ada').waitFor()
    await owner.setViewportSize({ width: 375, height: 720 })
    await inspect(owner, 'phone')
    assert.ok(await owner.evaluate('document.documentElement.scrollWidth <= innerWidth'))
    assert.deepEqual(problems, [])
  })
})
