// A colleague with only Chromium works at https://SUFFIX/, on one server and on three. Each connection of the browser
// goes to the next edge.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { globSync, readFileSync } from 'node:fs'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { createServer as createHttpServer } from 'node:http'
import { type AddressInfo, connect, createServer } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { after, afterEach, before, describe, test } from 'node:test'
import { type Browser, chromium, type Page } from 'playwright-core'
import { signDigest } from '../../dashboard/overviews/key-signatures.ts'
import { writeSchedule } from '../../services/backups/io/schedule.ts'
import { containerTools, writeImage, writeStorage } from '../e2e/container-image.ts'
import { confirm, expectSmall, inspectWithPhone, publishFrom, visit } from '../e2e/owner-pages.ts'
import { startTeamNetwork, type TeamEdge, type TeamNetwork } from '../e2e/team-network.ts'
import { processesNaming, until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { toolsMissing } from '../tools.ts'

const address = 'https://cdn.test'
const tlsPort = 18_443

/** Sends a request from a page, with its sign-in if it has one. Returns the status and the text. */
function ask(page: Page, path: string, body?: object): Promise<string> {
  const init = JSON.stringify(body ? { method: 'POST', body: JSON.stringify(body) } : {})
  return page.evaluate(`(async () => {
    const [token, home] = [sessionStorage['inxt-token'], sessionStorage['inxt-home']]
    const headers = token ? { authorization: 'Bearer ' + token, 'inxt-home-edge': home } : {}
    const response = await fetch('${path}', { ...${init}, headers })
    let text = response.status + ' '
    for await (const part of response.body.pipeThrough(new TextDecoderStream())) {
      text += part
      for (const [, id, digest] of part.matchAll(/"wallet":{"id":"(.+?)".+?"(0x.+?)"/g)) {
        const result = await signDigest(sessionStorage['inxt-key'], digest)
        await fetch('/wallet', { method: 'POST', headers, body: JSON.stringify({ id, result }) })
      }
    }
    return text
  })()`)
}

for (const count of [1, 3])
  describe(`the address of a team with ${count === 1 ? 'one server' : 'three servers'}`, {
    skip: toolsMissing('chromium', ...containerTools),
  }, () => {
    const stack = new AsyncDisposableStack()
    const [problems, sent]: [string[], string[]] = [[], []]
    let network: TeamNetwork
    let serving: readonly TeamEdge[]
    let browser: Browser
    let page: Page

    async function openBrowser(url: string): Promise<Page> {
      const context = await browser.newContext({ ignoreHTTPSErrors: true, reducedMotion: 'reduce' })
      context.setDefaultTimeout(60_000)
      context.on('weberror', error => problems.push(error.error().message))
      context.on('request', one => sent.push(JSON.stringify([one.url(), one.headers(), one.postData()])))
      await context.exposeFunction('signDigest', signDigest)
      const opened = await context.newPage()
      await opened.goto(url)
      return opened
    }

    before(async () => {
      const settings = [
        'certificates.authority=local',
        `http.tlsPort=${tlsPort}`,
        'origin.privateNetworks=127.0.0.1/32',
        'origin.ports=1024-65535',
      ]
      if (count === 1) settings.push('hosting.run=on')
      network = await startTeamNetwork(count, stack, Array(count).fill(settings))
      serving = network.edges
      let connections = 0
      const front = createServer(socket =>
        pipeline(
          socket,
          connect(tlsPort, serving[connections++ % serving.length]!.address),
          socket,
          () => {},
        ),
      )
      await once(stack.use(front).listen(0, '127.0.0.1'), 'listening')
      const rules = `MAP *cdn.test 127.0.0.1:${(front.address() as AddressInfo).port}, MAP * ~NOTFOUND`
      // With HTTP/2, all requests would share the connection to one edge.
      const args = [
        '--no-sandbox',
        '--no-proxy-server',
        `--host-resolver-rules=${rules}`,
        ...(count > 1 ? ['--disable-http2'] : []),
      ]
      browser = stack.use(await chromium.launch({ executablePath: '/usr/bin/chromium', args }))
      page = await openBrowser(address)
    })
    after(() => stack.disposeAsync())
    afterEach(async () => {
      for (const text of await page.getByRole('alert').allTextContents())
        console.log(`the page says: ${text}`)
    })

    const click = (name: string, on = page) => on.getByRole('button', { name, exact: true }).last().click()
    const onServer = <T>(line: string) =>
      network.json<T>('server', `${line} --data ${network.edges[0]!.data}`)
    const inspect = (name: string) => inspectWithPhone(page, `team-${count}-${name}`)

    function hasDashboard(edge: TeamEdge): boolean {
      const children = globSync(`/proc/${network.pidOf(edge)}/task/*/children`).flatMap(
        file => readFileSync(file, 'utf8').match(/\d+/g) ?? [],
      )
      return globSync(children.map(pid => `/proc/${pid}/cmdline`)).some(file =>
        readFileSync(file, 'utf8').includes('team-main'),
      )
    }

    async function joinAs(guest: Page, name: string): Promise<void> {
      await guest.getByLabel('Your name').fill(name)
      await click('Join', guest)
    }

    async function publish(text: string): Promise<void> {
      const folder = join(network.folder, 'site')
      await mkdir(folder, { recursive: true })
      await writeFile(join(folder, 'index.html'), text)
      await publishFrom(page, folder, 'shop')
      for (const edge of serving) assert.equal(`${(await fetchSite(edge, 'shop.cdn.test', '/')).body}`, text)
    }

    async function expectOutside(stranger: Page): Promise<void> {
      await stranger.getByRole('heading', { name: 'Sign in to cdn.test' }).waitFor()
      const reads =
        'network why site?name=shop sites site-page publications domain account visitor local-wallet'
      for (const path of reads.split(' '))
        assert.match(await ask(stranger, `/${path}`), /^403 .*wallet\/refused/, path)
      const changes = 'sign-in/local sign-in/member folder plan wallet do/join do/site do/operation'
      for (const path of changes.split(' '))
        assert.match(await ask(stranger, `/${path}`, {}), /^403 .*wallet\/refused/, path)
    }

    test('a visitor gets only the sign-in page, which starts no process', async () => {
      await expectOutside(page)
      await expectSmall(page)
      await inspect('sign-in')
      assert.ok(!network.edges.some(hasDashboard))
    })

    test('a link admits one colleague, who publishes', async () => {
      const made = await onServer<{ link: string }>('network invite administrator')
      const link = made.link.replace(`:${tlsPort}`, '')
      await page.goto(link)
      await joinAs(page, 'first')
      await page.getByRole('heading', { name: 'Publish your first site' }).waitFor()
      assert.equal(page.url(), `${address}/#sites`)
      await publish('one')
      assert.equal(network.edges.filter(hasDashboard).length, 1)
    })

    test('an edge that dies or restarts costs no sign-in', async () => {
      const home = network.edges.find(hasDashboard)!
      await network.kill(home)
      if (count > 1) {
        serving = network.edges.filter(edge => edge !== home)
        await page.reload()
        await visit(page, 'members')
        await page.getByText('(you)').waitFor()
      }
      await network.restart(home)
      serving = network.edges
      await visit(page, 'network')
      await page.getByText(`${count} of ${count}`, { exact: true }).waitFor()
      await publish('two')
    })

    test('the history shows that crash, and an open "Monitoring" shows the next one', async () => {
      await visit(page, 'history')
      await page.getByRole('cell', { name: /crashed or lost power/ }).waitFor()
      await inspect('history')
      if (count === 1) return
      const other = network.edges.findLast(edge => !hasDashboard(edge))!
      serving = network.edges.filter(edge => edge !== other)
      await visit(page, 'monitoring')
      const readAt = await page.getByText(/^Read at/).textContent()
      const rows = page.getByRole('row').filter({ hasText: other.address })
      await rows.getByText('Not scheduled').waitFor()
      await network.kill(other)
      await rows.getByText('Down', { exact: true }).waitFor()
      await rows.getByText('Not reported').waitFor()
      assert.notEqual(await page.getByText(/^Read at/).textContent(), readAt)
      await network.restart(other)
      serving = network.edges
      await rows.getByText('Not scheduled').waitFor()
      await rows.getByText('Down', { exact: true }).waitFor({ state: 'detached' })
    })

    if (count > 1)
      test('with an edge down, the pages of a site name it, and it gets their changes when it is back', async t => {
        let responses = 0
        const origin = createHttpServer((_, response) =>
          response.setHeader('Cache-Control', 'max-age=600').end(`${++responses}`),
        )
        await once(origin.listen(0, '127.0.0.1'), 'listening')
        t.after(() => origin.close().closeAllConnections())
        await visit(page, 'sites/_new')
        const Server = `http://127.0.0.1:${(origin.address() as AddressInfo).port}`
        await confirm(page, 'Connect a server', { 'Name of the site': 'blog', Server }, 'Connect')
        await page.getByRole('link', { name: 'blog' }).click()
        const get = (edge: TeamEdge, path: string) => fetchSite(edge, 'blog.cdn.test', path)
        for (const edge of network.edges)
          await until(
            'the site is served',
            60_000,
            async () => (await get(edge, '/news')).status === 200 || undefined,
          )
        const down = network.edges.findLast(edge => !hasDashboard(edge))!
        serving = network.edges.filter(edge => edge !== down)
        await network.kill(down)
        const notice = (text: RegExp) => page.getByText(text).filter({ hasText: down.address }).waitFor()

        const purgedResponses = responses
        await confirm(page, 'Purge everything', {}, 'Purge')
        await page.getByText('Purged at 2 edges.').waitFor()
        await notice(/catch up when they are back/)
        await click('Close')

        await visit(page, 'sites/blog/rules')
        await notice(/may have other rules/)
        await click('Add a rule')
        await page.getByRole('dialog').getByLabel('Action').selectOption('block')
        await page.getByRole('dialog').getByLabel('Paths', { exact: true }).fill('/staff')
        await click('Add the rule')
        await page.getByRole('alert').filter({ hasText: 'Only 2 of 3 edges confirmed' }).waitFor()
        await page.keyboard.press('Escape')
        await page.getByRole('row', { name: /^Block: path \/staff/ }).waitFor()
        for (const edge of serving) assert.equal((await get(edge, '/staff')).status, 403)

        await visit(page, 'sites/blog/secrets')
        await confirm(page, 'Add a secret', { Name: 'API_KEY', Value: 'hush' }, 'Save')
        await page.getByRole('cell', { name: 'API_KEY' }).waitFor()

        await visit(page, 'sites/blog/logs')
        await page.getByLabel('Status').fill('403')
        await click('Search')
        await page.getByRole('heading', { name: '2 requests', exact: true }).waitFor()
        await notice(/./)
        await visit(page, 'sites/blog/traffic')
        await notice(/are missing/)
        await visit(page, 'sites')
        await click('Rank all sites by their traffic in 14 days')
        await page.getByRole('row', { name: /^blog [1-9]/ }).waitFor()
        await notice(/are missing/)

        await network.restart(down)
        serving = network.edges
        await until(
          'the rule arrives',
          60_000,
          async () => (await get(down, '/staff')).status === 403 || undefined,
        )
        for (const edge of serving) assert.ok(Number(`${(await get(edge, '/news')).body}`) > purgedResponses)
      })

    test('the colleague signs in another day, and in another browser with the key file', async () => {
      await page.close()
      page = await page.context().newPage()
      await page.goto(address)
      const [file] = await Promise.all([page.waitForEvent('download'), click('Download the key')])
      await using other = await openBrowser(address)
      await other.locator('input[type=file]').setInputFiles(await file.path())
      await other.getByRole('heading', { name: 'shop' }).waitFor()
      await click('Sign out', other)
      await expectOutside(other)
    })

    test('even an administrator gets no file or key of the server', async () => {
      const server = network.edges.find(hasDashboard)!.address
      for (const [name, input] of Object.entries({
        'deny.list': { server },
        'service.remove': { name: 'a', under: 'shop', type: 'http', shown: { addresses: [], port: 80 } },
      }))
        assert.match(await ask(page, '/do/operation', { name, input }), /access\/denied/, name)
      for (const path of ['/local-wallet', '/account'])
        assert.match(await ask(page, path), /^403 .*access\/denied/)
      assert.match(await ask(page, '/sign-in/local', {}), /^403 .*access\/denied/)
    })

    test('a site cannot read, plant or use a sign-in', async () => {
      const storage = 'JSON.stringify([localStorage, sessionStorage])'
      const stored = await page.evaluate<string>(storage)
      const token = await page.evaluate<string>("sessionStorage['inxt-token']")
      await using site = await page.context().newPage()
      await site.goto('https://shop.cdn.test/')
      assert.deepEqual([await site.evaluate(storage), await page.context().cookies()], ['[{},{}]', []])
      await site.evaluate(`window.heard = []
        const tabs = new BroadcastChannel('inxt-session')
        tabs.onmessage = onmessage = ({ data }) => heard.push(data)
        for (const word of ['wanted', 'ended']) tabs.postMessage(word)`)
      const [popup] = await Promise.all([
        page.context().waitForEvent('page'),
        site.evaluate(`void (window.popup = open('${address}'))`),
      ])
      await popup.getByRole('button', { name: 'Sign out' }).waitFor()
      assert.equal(await site.evaluate('popup.closed'), true, 'the site has lost its handle')
      await popup.close()
      await site.evaluate(`new Promise(onload =>
        document.body.append(Object.assign(document.createElement('iframe'), { src: '${address}', onload })))`)
      assert.equal(await site.frames()[1]!.locator('script[src="/main.js"]').count(), 0)
      await assert.rejects(
        site.evaluate(`fetch('${address}/visitor', { headers: { authorization: 'Bearer ${token}' } })`),
      )
      await assert.rejects(
        site.evaluate(
          `fetch('${address}/sign-out', { method: 'POST', mode: 'no-cors', credentials: 'include' })`,
        ),
      )
      assert.deepEqual(await site.evaluate('heard'), [])
      assert.equal(await page.evaluate(storage), stored)
      assert.match(await ask(page, '/visitor'), /^200/)

      // The author of a site has a valid token of their own.
      await using reader = await openBrowser('https://shop.cdn.test/')
      await reader.evaluate(`document.cookie = 'inxt-token=${token}; domain=cdn.test'
        localStorage['inxt-token'] = sessionStorage['inxt-token'] = '${token}'`)
      await reader.goto(`${address}/?code=${token}`)
      await expectOutside(reader)
    })

    test('a site cannot lock the colleague out with as many cookies as the browser keeps', async () => {
      await using site = await page.context().newPage()
      await site.goto('https://shop.cdn.test/')
      await site.evaluate(`for (let i = 0; i < 180; i++)
        document.cookie = 'c' + i + '=' + 'a'.repeat(4000) + '; domain=cdn.test'`)
      await until('the browser has stored them', 60_000, async () => {
        assert.equal((await page.context().cookies(address)).length, 180)
        return true
      })
      await page.reload()
      await page.getByRole('button', { name: 'Sign out' }).waitFor()
      assert.match(await ask(page, '/visitor'), /^200/)
      await page.context().clearCookies()
    })

    if (count > 1)
      test('queries and restores a database, and stores, reads and deletes objects', async () => {
        const [script, file] = [join(network.folder, 'orders.sql'), join(network.folder, 'invoice.pdf')]
        for (const sql of [
          "CREATE TABLE orders (id, item, note, scan); INSERT INTO orders VALUES (1, 'Teapot', NULL, x'0102');",
          "INSERT INTO orders VALUES (2, 'Kettle', '<b>Deliver to the back door, not before noon</b>', NULL);",
        ]) {
          await writeFile(script, sql)
          await onServer(`db import ${script} shop --database orders`)
        }
        await visit(page, 'sites/shop/databases')
        await click('Run')
        await page.getByRole('cell', { name: 'CREATE TABLE orders' }).waitFor()
        await page.getByLabel('SQL').fill('SELECT * FROM orders')
        await click('Run')
        await page.getByRole('cell', { name: '<b>Deliver' }).waitFor()
        await inspect('databases')
        await page.getByTitle('Restore orders').first().click()
        await page.getByRole('dialog').getByRole('button', { name: 'Restore' }).click()
        await click('Yes, continue')
        await page.getByText('The database is restored.').waitFor()
        await click('Run')
        await page.getByText('1 row returned').waitFor()

        const bytes = Buffer.alloc(3_000_000, 'ä\0')
        await writeFile(file, bytes)
        await visit(page, 'sites/shop/objects')
        for (const bucket of ['files', 'files-old']) {
          await click('Upload')
          await page.locator('input[type=file]').setInputFiles(file)
          await page.getByRole('dialog').getByLabel('Bucket').fill(bucket)
          await click('Upload')
          await page.getByRole('option', { name: bucket, exact: true }).waitFor({ state: 'attached' })
        }
        const [download] = await Promise.all([page.waitForEvent('download'), click('Download')])
        assert.ok(bytes.equals(await readFile(await download.path())))
        assert.equal(await page.getByRole('option').count(), 2)
        await inspect('objects')
        await confirm(page, 'Delete', {}, 'Delete')
        await page.getByRole('option').nth(1).waitFor({ state: 'detached' })
      })

    test('sets a webhook, and shows the backups', async t => {
      const schedule = {
        folder: '/backups',
        period: 'daily',
        keep: 7,
        hasContent: true,
        command: '',
      } as const
      await writeSchedule(network.edges[0]!.data, { ...schedule, succeededAt: Date.now() })
      let messages = 0
      const receiver = createHttpServer((_, response) => response.end(`${++messages}`))
      await once(receiver.listen(0, '127.0.0.1'), 'listening')
      t.after(() => receiver.close().closeAllConnections())
      const origin = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`
      const isReported = async () =>
        (await ask(page, '/do/operation', { name: 'backup.list', input: {} })).includes('current') ||
        undefined
      await until('the edge reports its backup', 30_000, isReported)
      await visit(page, 'monitoring')
      await page.getByTitle('Set the webhook').click()
      await page.getByLabel('URL').fill(`${origin}/secret`)
      await click('Save')
      await page.getByRole('cell', { name: origin, exact: true }).waitFor()
      assert.ok(messages > 0)
      assert.equal(await page.getByText('Not scheduled').count(), count - 1)
      await inspect('monitoring')
    })

    if (count === 1)
      test('restarts an application', async t => {
        await writeImage(network.folder)
        process.env['CONTAINERS_STORAGE_CONF'] = await writeStorage(network.folder)
        const command = [
          '/bin/sh',
          '-c',
          'cat /proc/sys/kernel/random/uuid >/www/run; exec httpd -f -p 8000 -h /www',
        ]
        const web = { build: './image', command, ports: ['8000'], stop_signal: 'SIGKILL' }
        await writeFile(join(network.folder, 'compose.yaml'), JSON.stringify({ services: { web } }))
        await onServer('app deploy compose.yaml wiki')
        t.after(async () => {
          await onServer('app remove wiki --yes')
          const store = join(network.edges[0]!.data, 'hosting', 'store')
          await until(
            'the containers have ended',
            60_000,
            async () => (await processesNaming(store)).length === 0 || undefined,
          )
        })
        const runOf = async (query: string) =>
          `${(await fetchSite(network.edges[0]!, 'wiki.cdn.test', `/run?${query}`)).body}`
        const first = await runOf('before')
        await visit(page, 'sites/wiki/services')
        await confirm(page, 'Restart', {}, 'Restart')
        await page.getByText('The application is restarted.').waitFor()
        const second = await runOf('after')
        for (const run of [first, second]) assert.match(run, /^[-0-9a-f]{36}\n$/)
        assert.notEqual(second, first)
        await inspect('application')
      })

    test("a viewer's link works once, gives only that role, and ends with the removal", async () => {
      await visit(page, 'members')
      await click('Invite')
      await page.getByRole('dialog').getByLabel('Role').selectOption('viewer')
      await click('Create the invitation')
      const link = (await page.getByText('/#join/').textContent())!.replace(`:${tlsPort}`, '')
      await inspect('invitation')
      await using viewer = await openBrowser(link)
      await joinAs(viewer, 'second')
      await viewer.getByRole('heading', { name: 'shop' }).waitFor()
      assert.match(await ask(viewer, '/folder', {}), /^403 /)
      for (const name of ['database.list', 'bucket.list', 'app.restart'])
        assert.match(
          await ask(viewer, '/do/operation', { name, input: { site: 'shop' } }),
          /access\/denied/,
          name,
        )
      await using late = await openBrowser(link)
      await joinAs(late, 'third')
      await late.getByRole('alert').getByText('used up').waitFor()
      await onServer('network remove second --yes')
      await expectOutside(viewer)
    })

    test('no request has contained the key', async () => {
      const key = await page.evaluate<string>("sessionStorage['inxt-key']")
      assert.ok(sent.some(text => text.includes('signature')))
      assert.deepEqual([sent.filter(text => text.includes(key.slice(2))), problems], [[], []])
    })
  })
