// Real applications behind three edges, used in Chromium. CONTRIBUTING.md lists what this needs.
//
//     npm run test:long -- applications
//
// Each edge has a browser of its own, and a visitor moves between them with its cookies.

import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { openSync } from 'node:fs'
import { mkdtemp, readFile, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, type TestContext, test } from 'node:test'
import { type Browser, chromium, type Page } from 'playwright-core'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import { trusting } from '../e2e/browser-trust.ts'
import { EdgeProcess, startDevnet } from '../harness/launcher.ts'
import { inxtPath, until } from '../harness/processes.ts'
import { enterPrivateNetwork, isNetworkPrivate } from '../private-network.ts'
import { removeFolder } from '../remove-folder.ts'
import { hasProgram } from '../tools.ts'
import { must, password, python, type Start, startOrigins, streamsPath, webOrigin } from './origins.ts'

enterPrivateNetwork()
assert.ok(process.env['INXT_NETWORK_OWNER'] && isNetworkPrivate(), 'This needs root and network namespaces.')

const folder = await mkdtemp(join(tmpdir(), 'inxt-applications-'))
const data = join(folder, '.inxt')
const authority = join(data, 'authority', 'local-authority.pem')
const children: ChildProcess[] = []
const browsers: Browser[] = []
const stack = new AsyncDisposableStack()
let edges: readonly NetworkEdge[]

const inxt = (...words: string[]) => must(process.execPath, [inxtPath, ...words, '--data', data])
const start: Start = (name, program, words) => {
  const log = openSync(join(folder, `${name}.log`), 'w')
  children.push(spawn(program, words, { stdio: ['ignore', log, log] }))
}

/** Opens a page through an edge, with the cookies of `earlier`. The test fails if the site answers with an error. */
async function visit(t: TestContext, edge: number, url: string, earlier?: Page): Promise<Page> {
  const context = await browsers[edge]!.newContext(
    earlier && { storageState: await earlier.context().storageState() },
  )
  context.setDefaultTimeout(120_000)
  const errors: string[] = []
  context.on('response', response => {
    if (response.status() >= 400 && !/favicon/.test(response.url()))
      errors.push(`${response.status()} ${response.url()}`)
  })
  t.after(async () => {
    await context.close()
    assert.deepEqual(errors, [])
  })
  const page = await context.newPage()
  await page.goto(url)
  return page
}

/** Returns the number of bytes that nginx sent in each response for this host and path. */
async function originResponses(url: string): Promise<number[]> {
  const lines = (await readFile(join(folder, 'requests.log'), 'utf8')).split('\n')
  return lines.filter(line => line.endsWith(` ${url}`)).map(line => Number.parseInt(line, 10))
}

describe('applications behind three edges', () => {
  before(async () => {
    const flags = ['--data', data, '--edges', '3', '--http-port', '80', '--https-port', '443']
    edges = stack.use(await startDevnet({ flags })).edges
    await startOrigins(folder, start)
    const tls = ['--tls-name', 'origin.example', '--ca', join(folder, 'origin.pem')]
    for (const name of ['blog', 'django', 'video'])
      await inxt('proxy', name, webOrigin, ...tls, '--folder', join(folder, name))
    await inxt('proxy', 'chat', 'http://127.0.0.1:9001')
    await inxt('proxy', 'grpc', 'http://127.0.0.1:9002')
    const env = { ...process.env, HOME: await trusting(folder, authority) }
    // Chromium accepts a private authority for QUIC only at hosts that this option names. Port 1 forces nothing.
    const common = ['--no-sandbox', '--origin-to-force-quic-on=django.inxt:1']
    for (const { address } of edges) {
      const args = [...common, `--host-resolver-rules=MAP *.inxt ${address}`]
      browsers.push(await chromium.launch({ executablePath: '/usr/bin/chromium', env, args }))
    }
  })
  after(async () => {
    for (const browser of browsers) await browser.close()
    const running = children.filter(child => child.exitCode === null && child.kill())
    await Promise.all([...running.map(child => once(child, 'exit')), stack.disposeAsync()])
    await removeFolder(folder)
  })

  test('WordPress is installed, takes an upload and a post, and is cached and purged', async t => {
    const installer = await visit(t, 0, 'https://blog.inxt/wp-admin/install.php?step=1')
    await installer.fill('#weblog_title', 'A blog')
    await installer.fill('#user_login', 'ann')
    await installer.fill('#pass1', password)
    await installer.fill('#admin_email', 'ann@example.com')
    await installer.click('#submit')
    await installer.getByRole('link', { name: 'Log In' }).click()
    await until('the log-in', 120_000, async () => {
      // The page clears the password shortly after it has loaded.
      await installer.fill('#user_login', 'ann')
      await installer.fill('#user_pass', password)
      await installer.click('#wp-submit')
      return installer.waitForURL('https://blog.inxt/wp-admin/', { timeout: 20_000 }).then(() => true)
    })

    const admin = await visit(t, 1, 'https://blog.inxt/wp-admin/media-new.php?browser-uploader', installer)
    const buffer = await admin.screenshot()
    await admin.setInputFiles('#async-upload', { name: 'screen.png', mimeType: 'image/png', buffer })
    await admin.click('#html-upload')
    const picture = await admin.locator('.attachment img').getAttribute('src')
    assert.match(picture!, /^https:\/\/blog\.inxt\/wp-content\/uploads\/.*screen/)
    await admin.goto('https://blog.inxt/wp-admin/post-new.php')
    // The editor saves through the REST API, with the cookie and a nonce.
    const post = (title: string) => {
      const fields = { title, status: 'publish', content: `<img src="${picture}" alt="Screen">` }
      return admin.evaluate(
        `wp.apiFetch(${JSON.stringify({ path: '/wp/v2/posts', method: 'POST', data: fields })})`,
      )
    }
    await post('First news')

    const file = join(folder, 'blog', '_proxy.json')
    const settings = JSON.parse(await readFile(file, 'utf8'))
    await writeFile(file, JSON.stringify({ ...settings, cache: [{ path: '/*', lifetime: '1h' }] }))
    await inxt('publish', join(folder, 'blog'), 'blog')
    const front = 'https://blog.inxt/'
    assert.equal(await (await visit(t, 2, front, admin)).locator('#wpadminbar').count(), 1)
    const readers = await Promise.all(edges.map((_, edge) => visit(t, edge, front)))
    const shown = async (text: string): Promise<number[]> => {
      for (const reader of readers) await reader.goto(front)
      return Promise.all(readers.map(reader => reader.getByRole('link', { name: text }).count()))
    }
    assert.deepEqual(
      [await shown('First news'), await shown('Howdy')],
      [
        [1, 1, 1],
        [0, 0, 0],
      ],
    )
    await post('Second news')
    assert.deepEqual(await shown('Second news'), [0, 0, 0])
    await inxt('purge', 'blog', '/')
    assert.deepEqual(await shown('Second news'), [1, 1, 1])
    await readers[2]!.getByRole('link', { name: 'First news' }).click()
    await readers[2]!.getByAltText('Screen').evaluate(image => image.decode())
  })

  async function useDjango(t: TestContext, edge: number, login: Page): Promise<Page> {
    await login.fill('#id_username', 'ann')
    await login.fill('#id_password', password)
    await login.getByRole('button', { name: 'Log in' }).click()
    await login.getByText('Site administration').waitFor()
    const admin = edge === 0 ? login : await visit(t, edge, login.url(), login)
    await admin.goto('https://django.inxt/admin/auth/document/add/')
    const buffer = randomBytes(30_000_000)
    await admin.setInputFiles('#id_file', {
      name: `bericht ä+${edge}.bin`,
      mimeType: 'application/octet-stream',
      buffer,
    })
    await admin.getByRole('button', { name: 'Save and continue editing' }).click()
    const [download] = await Promise.all([admin.waitForEvent('download'), admin.click('.file-upload a')])
    assert.ok(buffer.equals(await readFile(await download.path())))
    return admin
  }

  test('Django, which enforces HTTPS, has a log-in, its admin and uploads', async t => {
    const admin = await useDjango(t, 1, await visit(t, 2, 'http://django.inxt/admin'))
    assert.match(admin.url(), /^https:/)
    assert.match((await visit(t, 1, 'https://django.inxt/admin/')).url(), /login/)
  })

  test('a chat connects visitors at all edges by WebSockets', async t => {
    const pages = await Promise.all(edges.map((_, edge) => visit(t, edge, 'https://chat.inxt/')))
    for (const page of pages)
      await page.waitForFunction('document.title.startsWith("chat permessage-deflate")')
    for (const [edge, page] of pages.entries()) {
      await page.fill('input', `Hello from ${edge}`)
      await page.press('input', 'Enter')
      for (const other of pages) await other.getByText(`Hello from ${edge}`).waitFor()
    }
  })

  test('gRPC has large messages, trailers, errors and streams in both directions', async () => {
    for (const { address } of edges) await must(python, [streamsPath, address, authority])
  })

  test('a video of 500 MB plays and seeks, and the origin sends only parts of it', async t => {
    for (const edge of edges.keys()) {
      const page = await visit(t, edge, 'https://video.inxt/')
      await page.evaluate('(video = document.querySelector("video")).play()')
      for (const share of [0, 0.9, 0.4]) {
        await page.evaluate(`video.currentTime = from = ${share} * video.duration`)
        await page.waitForFunction('!video.seeking && video.currentTime > from + 1')
      }
      await page.close()
    }
    const sent = async () =>
      (await originResponses('video.inxt /film.mp4')).reduce((sum, bytes) => sum + bytes, 0)
    const { size } = await stat(join(folder, 'www', 'film.mp4'))
    t.diagnostic(`the origin sent ${await sent()} of ${size} bytes for three viewers`)
    assert.ok((await sent()) < size)
    const to = ['--cacert', authority, '--resolve', `video.inxt:443:${edges[0]!.address}`]
    const compare = [
      '-c',
      'curl -sS "$@" https://video.inxt/film.mp4 | cmp - "$0"',
      join(folder, 'www', 'film.mp4'),
    ]
    await must('sh', [...compare, ...to])
    const once = await sent()
    await must('sh', [...compare, ...to])
    t.diagnostic(`a second download cost the origin ${(await sent()) - once} bytes`)
  })

  test('HTTP/3 is offered while its front runs', { skip: !hasProgram('caddy') && 'needs Caddy' }, async t => {
    const [{ address }] = edges as [NetworkEdge]
    // conda-forge has only 2.11.2, which the edge refuses. Nobody else can reach this network.
    const caddy = join(folder, 'caddy')
    const script = '#!/bin/sh\n[ "$1" = version ] && exec echo v2.11.3\nexec caddy "$@"\n'
    await writeFile(caddy, script, { mode: 0o755 })
    await stack.use(EdgeProcess.adopt(data, edges[0]!)).start([`http.http3Front=${caddy}`])
    await until('the edge offers HTTP/3', 120_000, async () => {
      const to = ['--cacert', authority, '--resolve', `django.inxt:443:${address}`]
      return (
        /^alt-svc: h3/m.exec(await must('curl', ['-sI', ...to, 'https://django.inxt/admin/'])) ?? undefined
      )
    })
    const page = await visit(t, 0, 'https://django.inxt/admin/')
    const protocol = () => page.evaluate('performance.getEntriesByType("navigation")[0].nextHopProtocol')
    await until('Chromium uses HTTP/3', 60_000, async () => {
      await page.reload()
      return (await protocol()) === 'h3' || undefined
    })
    await useDjango(t, 0, page)
    assert.equal(await protocol(), 'h3')
  })
})
