// Chromium, which trusts the devnet's certificate authority, loads sites over HTTPS. Each site has its own edge here
// and is an origin of its own: cookies and service workers of one site do not affect another.

import assert from 'node:assert/strict'
import { chmod, mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import {
  type Browser,
  type BrowserContext,
  type BrowserContextOptions,
  chromium,
  type Page,
} from 'playwright-core'
import type { Network } from '../../client/network/network-profile.ts'
import { inxtText } from '../../dashboard/page/format-amounts.ts'
import type { AccountOverview } from '../../features/payments/overviews/payment-sums.ts'
import { devnetMnemonic } from '../../registry-contract/io/deployment/anvil.ts'
import { startInxt } from '../harness/launcher.ts'
import { inxt, inxtPath, outputOf, projectRoot, ran, until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { isNetworkPrivate } from '../private-network.ts'
import { toolsMissing } from '../tools.ts'
import { trusting } from './browser-trust.ts'
import { expectButtonsGuarded, killAndStart } from './devnet-page.ts'
import { publish } from './edge-view.ts'
import { publishWithOnlyEth } from './newcomer-with-eth.ts'
import {
  collectEarnings,
  confirm,
  dashboardOf,
  deposit,
  errorCodeOf,
  expectAccessible,
  expectSmall,
  openAs,
  publishFrom,
} from './owner-pages.ts'
import { shareDevnet } from './suite-devnet.ts'
import { digShort } from './tools.ts'

/** In the output of `inxt earnings verify --json`. */
interface VerifiedPayment {
  readonly peerKey: string | null
  readonly address: string | null
  readonly epoch: { readonly start: number; readonly end: number }
  readonly claimed: string
  readonly recomputed: string
}

/** The edge of this account of the devnet's mnemonic serves the account's sites for nothing. */
const ownerAccount = 5
const missing = toolsMissing('chromium', 'certutil')

describe('a browser', { skip: missing }, () => {
  const shared = shareDevnet('browser')
  let network: Network
  let browser: Browser
  let context: BrowserContext
  const problems: string[] = []

  before(async () => {
    network = shared.network
    const { data, folder } = shared
    const offline = join(projectRoot, 'examples', 'sites', 'offline')
    await Promise.all(['one', 'two'].map(name => publish(data, offline, name)))
    const [first, second, third] = network.edges.map(({ address }) => address)
    const rebinding = `MAP rebound.test ${new URL(dashboardOf(shared)).hostname}`
    const rules = `MAP welcome.inxt ${third}, MAP one.inxt ${first}, MAP *.inxt ${second}, ${rebinding}`
    const args = ['--no-sandbox', `--host-resolver-rules=${rules}`]
    const env = {
      ...process.env,
      HOME: await trusting(folder, join(data, 'authority', 'local-authority.pem')),
    }
    browser = await chromium.launch({ executablePath: '/usr/bin/chromium', env, args })
    context = await openContext(browser)
  })
  after(() => browser?.close())

  const address = (name: string, path = '/'): string =>
    `https://${name}.inxt:${network.edges[0]!.httpsPort}${path}`
  const open = async (): Promise<Page> => {
    const page = await context.newPage()
    page.on('console', message => problems.push(`${page.url()} ${message.type()}: ${message.text()}`))
    page.on('pageerror', error => problems.push(`${page.url()}: ${error.message}`))
    page.on('requestfailed', request => problems.push(`${request.url()} ${request.failure()?.errorText}`))
    return page
  }

  let ownerPage: Page

  test('an owner deposits and publishes on the dashboard, and visitors load the site from all edges', async () => {
    ownerPage = await openAs(browser, shared, ownerAccount)
    await publishFrom(ownerPage, join(projectRoot, 'examples', 'sites', 'offline'), 'shop')
    // A wallet in the browser is asked only after a click.
    await ownerPage.getByRole('button', { name: 'Show the traffic' }).click()
    await ownerPage.getByText(/From the edge|No requests in this period/).waitFor()
    await expectAccessible(ownerPage)
    await ownerPage.getByRole('link', { name: 'Settings' }).click()
    await confirm(ownerPage, 'Renew', {}, 'Show the cost')
    await ownerPage.getByText('renew for 1 year').waitFor()
    await ownerPage.getByRole('button', { name: 'Yes' }).click()
    await ownerPage.getByText('shop is renewed.').waitFor()
    await deposit(ownerPage, '100')
    await ownerPage.getByText('✓ allow 4 edges to bill').waitFor()
    await expectAccessible(ownerPage)
    for (const edge of network.edges)
      assert.equal((await fetchSite(edge, 'shop.inxt', '/')).status, 200, edge.address)
  })

  test('the dashboard runs commands for the signed-in account, which cannot read the sites of others', async () => {
    const dashboard = dashboardOf(shared)
    const { token } = (await (
      await fetch(`${dashboard}sign-in/local`, { method: 'POST', body: '{}' })
    ).json()) as { token: string }
    const statistics = (...sites: string[]) =>
      errorCodeOf(dashboard, { token }, { name: 'site.statistics', input: { sites, days: 7 } })
    assert.equal(await statistics('one', 'two'), undefined)
    assert.equal(await statistics('one', 'shop'), 'access/denied')
    for (const name of ['site.followOutput', 'secret.list', 'value.list'] as const)
      assert.equal(
        await errorCodeOf(dashboard, { token }, { name, input: { site: 'shop' } }),
        'access/denied',
        name,
      )
    const stranger = await ownerPage.evaluate<string>("sessionStorage['inxt-token']")
    const request = { name: 'deny.list', input: { server: network.edges[0]!.address } } as const
    assert.equal(await errorCodeOf(dashboard, { token: stranger }, request), 'access/denied')
    assert.equal(
      await errorCodeOf(
        dashboard,
        { token: stranger },
        {
          ...request,
          input: { server: network.edges[ownerAccount - 1]!.address },
        },
      ),
      undefined,
    )
  })

  test('loads the welcome site over HTTP/2 without a console message, and revalidates it later', async () => {
    const page = await open()
    const first = await page.goto(address('welcome'), { waitUntil: 'load' })
    assert.equal(first?.status(), 200)
    assert.equal(await first?.httpVersion(), 'HTTP/2.0')
    assert.equal((await first?.securityDetails())?.protocol, 'TLS 1.3')
    await page.getByRole('heading', { level: 1 }).waitFor()
    const scriptHasRun = () =>
      page.getByRole('cell', { name: network.edges[2]!.address, exact: true }).waitFor()
    await scriptHasRun()
    const version = await page
      .getByRole('row', { name: /^Version/ })
      .getByRole('cell')
      .textContent()
    const edge = network.edges[2]!
    const links = await digShort(edge.address, edge.dnsPort, '_dnslink.welcome.inxt', 'TXT')
    assert.deepEqual(links, [`"dnslink=/ipfs/${version}"`])

    const seen: number[] = []
    const wire = await context.newCDPSession(page)
    await wire.send('Network.enable')
    wire.on('Network.responseReceivedExtraInfo', ({ statusCode }) => seen.push(statusCode))
    await page.reload({ waitUntil: 'load' })
    await scriptHasRun()
    // Only the request of the script bypasses the cache.
    assert(seen.length > 4 && seen.filter(status => status !== 304).length <= 1, `${seen}`)

    const coding = `(async () => {
      const got = await fetch('/style.css', { cache: 'no-store' })
      await got.text()
      return got.headers.get('content-encoding') ?? ''
    })()`
    await until('the compressed form of the style sheet', 60_000, async () => {
      const output = await page.evaluate<string>(coding)
      return output === '' ? undefined : output
    })
    await wire.send('Network.setCacheDisabled', { cacheDisabled: true })
    await page.reload({ waitUntil: 'load' })
    await scriptHasRun()
    assert.equal(await page.evaluate('getComputedStyle(document.body).margin'), '0px', 'its styles apply')
    const sizes = await page.evaluate<{ encodedBodySize: number; decodedBodySize: number }>(
      `performance.getEntriesByType('resource').find(({ name }) => name.endsWith('/style.css')).toJSON()`,
    )
    assert(
      sizes.encodedBodySize < 0.6 * sizes.decodedBodySize,
      `${sizes.encodedBodySize} of ${sizes.decodedBodySize}`,
    )
    assert.deepEqual(problems.splice(0), [])
  })

  test('opens an encrypted site by its link, and shows nothing of it without', async () => {
    const site = join(shared.folder, 'secret')
    await mkdir(join(site, 'plans'), { recursive: true })
    await writeFile(join(site, 'index.html'), '<link rel="icon" href="data:,"><a href="plans/">The plans</a>')
    await writeFile(join(site, 'plans', 'index.html'), '<h1>Later</h1><img src="/map.svg" alt="Map">')
    await writeFile(join(site, 'map.svg'), '<svg xmlns="http://www.w3.org/2000/svg" width="7" height="7"/>')
    const words = ['publish', site, 'secret', '--encrypt', '--data', shared.data, '--json']
    const { stdout, stderr } = await ran(inxtPath, words)
    assert.match(stdout, /#key=/, stderr)
    const own = await openContext(browser)
    const page = await own.newPage()
    await page.goto(address('secret', '/plans/'))
    await page.getByText('opens with its complete link').waitFor()
    await page.goto(JSON.parse(stdout).urls[0])
    await page.getByRole('link', { name: 'The plans' }).click()
    await page.getByRole('heading', { name: 'Later' }).waitFor()
    assert.equal(page.url(), address('secret', '/plans/'))
    await page.waitForFunction('document.images[0].naturalWidth === 7')
    await own.close()
  })

  test('two sites are isolated from each other', async () => {
    const [one, two] = [await open(), await open()]
    for (const [page, name] of [
      [one, 'one'],
      [two, 'two'],
    ] as const) {
      await page.goto(address(name))
      await page.getByText(`The worker of ${name}.inxt keeps this page.`).waitFor()
      await page.waitForFunction('navigator.serviceWorker.controller !== null')
    }
    await one.reload()
    await one.getByText('2 times').waitFor()
    await two.getByText('for the first time').waitFor()
    const cookies = await context.cookies()
    assert.deepEqual(cookies.map(({ domain, value }) => `${domain} ${value}`).sort(), [
      'one.inxt 2',
      'two.inxt 1',
    ])
    const workers = context.serviceWorkers().map(worker => worker.url())
    assert.deepEqual(workers.sort(), [address('one', '/worker.js'), address('two', '/worker.js')])
    const reach = await two.evaluate(`(async () => {
      document.cookie = 'stray=1; Domain=inxt; Path=/; Secure'
      const request = await fetch('${address('one')}').then(() => 'read', () => 'refused')
      return { cookie: document.cookie, request, caches: await caches.keys() }
    })()`)
    assert.deepEqual(reach, { cookie: 'visits=1', request: 'refused', caches: ['page-1'] })
    assert.equal(await one.evaluate('document.cookie'), 'visits=2')
    // The browser and the worker report the refusal above on the console.
    for (const line of problems.splice(0)) assert.match(line, /one\.inxt.*(CORS|ERR_FAILED)|ERR_FAILED/)

    await context.setOffline(true)
    await one.reload()
    await one.getByText('3 times').waitFor()
    await context.setOffline(false)
    problems.splice(0)
  })

  test('follows a redirect rule, and shows the page for missing files', async () => {
    const own = await openContext(browser, { serviceWorkers: 'block' })
    const page = await own.newPage()
    await page.goto(address('one', '/old/path'))
    assert.equal(page.url(), address('one'))
    const chain: number[] = []
    page.on('response', response => chain.push(response.status()))
    const nowhere = await page.goto(address('two', '/nowhere'))
    assert.equal(nowhere?.status(), 404)
    assert.match((await page.textContent('h1')) ?? '', /There is no such page/)
    await page.goto(address('two', '/old/path'), { waitUntil: 'load' })
    assert.deepEqual(chain.slice(0, 4), [404, 301, 302, 200])
    await own.close()
  })

  test('opens sites by name with the DNS of the machine, through the local resolver', {
    skip: process.getuid?.() !== 0 && 'needs root, for port 53 and a mount namespace',
  }, async t => {
    const [, prefix] = /^(.*\.)\d+$/.exec(network.edges[0]!.address)!
    const [dns, gateway] = [`${prefix}253`, `${prefix}254`]
    const { data } = shared
    const otherDevice = '198.51.100.77'
    const sites = ['--gateway', `${gateway}:80`, '--gateway-https', `${gateway}:443`]
    const folder = join(shared.folder, 'gateway')
    const words = [
      'resolver',
      '--data',
      data,
      '--listen',
      `${dns}:53`,
      '--page',
      'off',
      ...sites,
      '--allow',
      otherDevice,
    ]
    await using resolver = startInxt([...words, '--gateway-folder', folder], { stopSignal: 'SIGKILL' })
    await resolver.printed(/^ready/m)
    const [, authority] = /\.inxt: .* browsers must trust (.*)/.exec(resolver.output())!

    const question = [`@${dns}`, '+tries=1', '+time=60', 'welcome.inxt', 'HTTPS']
    assert.match(outputOf(await ran('dig', question)), /\sIN\s+HTTPS\s+1 \. alpn=/)

    // Only this browser sees another /etc/resolv.conf. By default, Chromium waits 3 s for an answer, and then asks the
    // C library, which knows no HTTPS records.
    const configuration = join(shared.folder, 'resolv.conf')
    await writeFile(configuration, `nameserver ${dns}\noptions timeout:5 attempts:5\n`)
    const program = join(shared.folder, 'chromium')
    // It asks only the C library if nsswitch.conf names a service such as systemd's `mymachines`.
    const services = join(shared.folder, 'nsswitch.conf')
    await writeFile(services, 'hosts: files dns\n')
    const mount = [
      `mount --bind '${configuration}' /etc/resolv.conf`,
      `mount --bind '${services}' /etc/nsswitch.conf`,
      'exec /usr/bin/chromium "$@"',
    ].join(' && ')
    await writeFile(program, `#!/bin/sh\nexec unshare -m sh -c '${mount.replaceAll("'", `'\\''`)}' sh "$@"\n`)
    await chmod(program, 0o755)
    const env = { ...process.env, HOME: await trusting(join(shared.folder, 'reader'), authority!) }
    // Once Chromium has an address, it would wait at most 50 ms for the HTTPS record.
    const waits = ['Min', 'Max'].map(bound => `UseDnsHttpsSvcbInsecureExtraTime${bound}/30s`).join('/')
    const args = ['--no-sandbox', `--enable-features=UseDnsHttpsSvcb:${waits}`]
    const own = await chromium.launch({ executablePath: program, env, args })
    t.after(() => own.close())
    const page = await (await openContext(own)).newPage()
    for (const url of ['http://welcome.inxt/', 'https://welcome.inxt/']) {
      const response = await page.goto(url, { waitUntil: 'load' })
      assert.equal(response?.status(), 200, url)
      // The HTTPS record of the name makes the browser use TLS for both (RFC 9460 §9.5).
      assert.equal(page.url(), 'https://welcome.inxt/', resolver.output())
      await page.getByRole('heading', { level: 1 }).waitFor()
    }

    const subtest = { skip: !isNetworkPrivate() && 'needs a network namespace' }
    await t.test('no cache passes the address of the gateway on to another device', subtest, async t => {
      // With this route, a socket can have an address that no interface of the machine has.
      const route = (verb: string) => ran('ip', ['route', verb, 'local', otherDevice, 'dev', 'lo'])
      outputOf(await route('add'))
      t.after(() => route('del'))
      for (const type of ['A', 'HTTPS']) {
        const questions = Array.from({ length: 4 }, () => ['welcome.inxt', type]).flat()
        const countFor = async (client: string): Promise<number[]> => {
          const text = outputOf(
            await ran('dig', [`@${dns}`, '-b', client, '+nocookie', '+short', ...questions]),
          )
          return [text.split(gateway).length - 1, text.includes('127.') ? 1 : 0]
        }
        for (let round = 0; round < 2; round++) {
          assert.deepEqual(await countFor('127.0.0.1'), [4, 1], type)
          assert.deepEqual(await countFor(otherDevice), [0, 0], type)
        }
      }
    })
  })

  test('warns about an unregistered name', async () => {
    const page = await context.newPage()
    await assert.rejects(page.goto(address('welcome').replace('welcome', 'nobody')), /ERR_/)
    await page.close()
  })

  test('edges collect what they earned, and all balances agree with their statements', async () => {
    const pages = await Promise.all([1, 2].map(account => openAs(browser, shared, account)))
    await Promise.all(
      pages.map((page, i) => collectEarnings(page, () => fetchSite(network.edges[i]!, 'shop.inxt', '/'))),
    )
    const wallet = join(shared.folder, 'owner.json')
    await writeFile(wallet, JSON.stringify({ mnemonic: devnetMnemonic, account: ownerAccount }))
    const { stdout } = await inxt(['earnings', 'verify', '--data', shared.data, '--wallet', wallet, '--json'])
    const payments = JSON.parse(stdout) as VerifiedPayment[]
    const owner = await ownerPage.locator('.account .name').getAttribute('title')
    let spent = 0n
    for (const [i, { address }] of network.edges.slice(0, 2).entries()) {
      const { claimed, recomputed } = payments.find(payment => payment.address === address)!
      const earned = BigInt(claimed)
      assert.equal(recomputed, claimed, address)
      // A twentieth of each payment is burned.
      await pages[i]!.getByText(`${inxtText(`${earned - earned / 20n}`)} INXT`, { exact: true })
        .first()
        .waitFor()
      await pages[i]!.context().close()
      spent += earned
    }
    const balance = `${100n * 10n ** 18n - spent}`
    const account = await fetch(`${dashboardOf(shared)}account?address=${owner}`)
    assert.equal(((await account.json()) as AccountOverview).balanceWei, balance)
    await ownerPage.getByText(`${inxtText(balance)} INXT`, { exact: true }).waitFor()
    await ownerPage.getByRole('button', { name: 'Show sites and edges' }).click()
    await ownerPage.getByRole('cell', { name: 'shop' }).first().waitFor()
    await expectAccessible(ownerPage)
    await ownerPage.context().close()
  })

  test('a newcomer with only ETH in a browser wallet publishes, and then uses a deploy key', () =>
    publishWithOnlyEth(browser, shared))

  test('the dashboard is also a site of the network, and on the admin interface of each edge', async () => {
    const folder = join(shared.folder, 'dashboard')
    const { code, stderr } = await inxt(['dashboard', '--data', shared.data, '--export', folder])
    assert.equal(code, 0, stderr)
    await publish(shared.data, folder, 'dashboard')
    for (const url of [address('dashboard'), `http://${network.edges[1]!.address}:9480/`]) {
      const page = await open()
      await page.goto(url)
      await page.getByText('5 of 5 edges of .inxt answer').waitFor()
      // An edge compresses the files of a site only after their first request.
      if (url.startsWith('http:')) await expectSmall(page)
      await page.getByRole('link', { name: 'Earnings' }).click()
      await page.getByText('To collect').waitFor()
      await expectAccessible(page)
      assert.deepEqual(problems.splice(0), [])
      // Closing a page cancels its open requests.
      page.removeAllListeners('requestfailed')
      await page.close()
    }
  })

  test('no other page can kill an edge, and only the dashboard of the devnet has buttons', async () => {
    await using own = await openContext(browser, { serviceWorkers: 'block' })
    await expectButtonsGuarded(await own.newPage(), shared)
  })

  test('the dashboard shows the edges, their answers, and how one dies and returns', async () => {
    const page = await open()
    await page.goto(`${dashboardOf(shared)}#network`)
    await page.getByText('5 of 5 edges of .inxt answer').waitFor()
    const answers = page.getByRole('cell', { name: /^yes, / })
    await answers.first().waitFor()
    await page.getByLabel('Site', { exact: true }).fill('one')
    await page.getByRole('button', { name: 'Ask' }).click()
    await page.getByRole('columnheader', { name: 'Edge for one.inxt' }).waitFor()
    await answers.first().waitFor()
    await expectAccessible(page)
    assert.deepEqual(problems.splice(0), [])
    await killAndStart(page, shared, 1)
    // As an installed application, it opens without its server.
    await page.evaluate('navigator.serviceWorker.ready.then(() => {})')
    await context.setOffline(true)
    await page.reload()
    await page.getByText('serves this page has exited').waitFor()
  })
})

/** A busy machine takes longer than the 30 s that are Playwright's default. */
async function openContext(browser: Browser, options: BrowserContextOptions = {}): Promise<BrowserContext> {
  const context = await browser.newContext(options)
  context.setDefaultTimeout(120_000)
  return context
}
