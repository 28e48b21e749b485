// `npm run test:long -- repositories FOLDER ...`: runs `inxt publish` in checkouts of static sites, for a private
// network of one server. Chromium must find every asset of a start page, and every URL of a sitemap must answer 200.
//
// The builds have no route out, so install the generators and packages first. The suite needs root.

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { readFile, rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { chromium, type Page } from 'playwright-core'
import { findProject } from '../../client/project/find-project.ts'
import { projectFileName } from '../../client/project/project-file.ts'
import { invitationFor, runInxt, startPrivateEdge } from '../harness/launcher.ts'
import { temporaryFolder } from '../harness/place.ts'
import { outputOf, ran } from '../harness/processes.ts'
import { enterPrivateNetwork, isNetworkPrivate } from '../private-network.ts'

enterPrivateNetwork()
assert.ok(
  isNetworkPrivate(),
  'the suite runs the code of other projects, and needs root for a network namespace',
)
const folders = process.argv.slice(2).map(folder => resolve(folder))
assert.ok(folders.length > 0, 'name the folders of the checkouts')
const address = '203.0.113.1'
const suffix = 'cdn.example.org'

await using stack = new AsyncDisposableStack()
const temporary = await temporaryFolder('repositories', stack)
const home = join(temporary, 'publisher')
outputOf(await ran('ip', ['address', 'add', `${address}/32`, 'dev', 'lo']))
const edge = stack.use(
  await startPrivateEdge(`network create --domain ${suffix} --authority local`, {
    address,
    data: join(temporary, 'edge'),
    home: join(temporary, 'server'),
    set: ['domains.roots=127.0.0.9'],
  }),
)
outputOf(
  await runInxt(['network', 'join', await invitationFor('administrator', edge), '--as', 'admin'], { home }),
)
const browser = stack.use(
  await chromium.launch({
    executablePath: '/usr/bin/chromium',
    args: [`--host-resolver-rules=MAP *.${suffix} ${address}, MAP * ~NOTFOUND`],
  }),
)

/** Returns the origin of the site. */
async function publish(cwd: string): Promise<string> {
  const file = join(cwd, projectFileName)
  assert.ok(!existsSync(file), `the checkout has an ${projectFileName}`)
  const { code, stdout, stderr } = await runInxt(['publish'], { cwd, home, timeoutMs: 1_200_000 })
  assert.ok(code === 0, (stdout + stderr).slice(-2500))
  for (const line of (stderr + stdout).match(/^ *(note|warning) .*/gm) ?? []) console.log(line)
  const { name } = JSON.parse(await readFile(file, 'utf8'))
  await rm(file)
  return `https://${name}.${suffix}`
}

/** Third parties cannot be reached here, so they are only listed. The site's former host is not one of them. */
async function checkStartPage(page: Page, origin: string, formerHost: string | undefined): Promise<string> {
  const missing: string[] = []
  const others = new Set<string>()
  let loaded = 0
  page.on('requestfailed', request => {
    const { host } = new URL(request.url())
    if (host !== formerHost && !host.endsWith(suffix)) others.add(host)
    else if (request.failure()?.errorText !== 'net::ERR_ABORTED') missing.push(request.url())
  })
  page.on('response', response => {
    // A single-page application answers a missing file with its start page.
    const isPage = response.ok() && response.headers()['content-type']?.startsWith('text/html')
    const isAsset = ['script', 'stylesheet', 'image', 'font'].includes(response.request().resourceType())
    if (response.status() >= 400 || (isAsset && isPage)) missing.push(response.url())
    else if (isAsset && response.ok()) loaded++
  })
  await page.goto(origin, { waitUntil: 'networkidle', timeout: 120_000 })
  assert.ok(missing.length === 0, `missing: ${missing.join(' ')}`)
  assert.notEqual(await page.locator('body').ariaSnapshot(), '', 'the start page is blank')
  return `${loaded} assets${others.size === 0 ? '' : ` (not checked: ${[...others].join(', ')})`}`
}

/** The status of a redirect is 0. */
function request(page: Page, path: string): Promise<{ status: number; text: string }> {
  return page.evaluate(async url => {
    const response = await fetch(url, { redirect: 'manual' })
    return { status: response.status, text: await response.text() }
  }, path)
}

/** Some generators cannot be told the host, so only the paths are requested. */
async function checkSitemaps(page: Page, origin: string): Promise<string> {
  const sitemaps = new Set(['/sitemap.xml', '/sitemap-index.xml'])
  const urls: URL[] = []
  for (const sitemap of sitemaps) {
    const { text } = await request(page, sitemap)
    for (const [, location] of text.matchAll(/<loc>(.*?)<\/loc>/gs)) {
      const url = new URL(location!.replaceAll('&amp;', '&'), origin)
      if (text.includes('<sitemapindex')) sitemaps.add(url.pathname)
      urls.push(url)
    }
  }
  const wrong: string[] = []
  for (const url of urls) {
    const { status } = await request(page, origin + url.pathname)
    if (status !== 200) wrong.push(`${url.pathname} ${status || 'redirects'}`)
  }
  assert.ok(
    wrong.length === 0,
    `${wrong.length} of ${urls.length} sitemap URLs: ${wrong.slice(0, 10).join(', ')}`,
  )
  const foreign = urls.filter(url => url.origin !== origin).length
  return `${urls.length} sitemap URLs${foreign === 0 ? '' : `, ${foreign} of them with another host`}`
}

let working = 0
for (const folder of folders) {
  try {
    const { kind = 'plain HTML', framework } = await findProject(folder)
    const origin = await publish(folder)
    await using page = await browser.newPage({ ignoreHTTPSErrors: true, bypassCSP: true })
    const assets = await checkStartPage(page, origin, URL.parse(framework.generator?.address ?? '')?.host)
    console.log(`WORKS ${folder}: ${kind}, ${assets}, ${await checkSitemaps(page, origin)}`)
    working++
  } catch (error) {
    console.log(`FAILED ${folder}: ${(error as Error).message}`)
  }
}
console.log(`${working} of ${folders.length} repositories work`)
process.exitCode = working === folders.length ? 0 : 1
