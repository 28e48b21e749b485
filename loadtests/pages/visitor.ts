// First visits with a browser at the size of a phone, and downloads with curl. An incomplete one throws.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Browser, chromium } from 'playwright-core'
import { trusting } from '../../test/e2e/browser-trust.ts'
import { outputOf, ran } from '../../test/harness/processes.ts'
import { hostOf, machineOf, type ServerName, type Setup, serverNames } from './machines.ts'
import { type Files, pathOf, sites } from './sites.ts'

export interface Target {
  readonly server: ServerName
  readonly site: string
  readonly files: Files
}

/** Times are in ms since the navigation began. */
export interface Visit {
  readonly firstPaint?: number
  readonly largestPaint?: number
  /** Arrival of the last byte. */
  readonly loaded: number
  /** Size of the bodies as they were sent. */
  readonly kB: number
  readonly responses: readonly ResponseTiming[]
}

/** Fields of the browser's PerformanceResourceTiming. */
interface ResponseTiming {
  readonly name: string
  readonly nextHopProtocol: string
  readonly requestStart: number
  readonly responseStart: number
  readonly responseEnd: number
  readonly encodedBodySize: number
  readonly decodedBodySize: number
}

const timeoutMs = 60_000
export const viewport = { width: 412, height: 823 }

export async function startBrowser(
  { bed, folder, stack }: Setup,
  authorities: readonly string[],
): Promise<Browser> {
  const executablePath = join(folder, 'chromium')
  const command = `exec ${bed.inside(machineOf('visitor')).join(' ')} chromium-headless-shell "$@"`
  writeFileSync(executablePath, `#!/bin/sh\n${command}\n`, { mode: 0o755 })
  const addresses = serverNames.map(name => `MAP ${hostOf('*', name)} ${bed.address(machineOf(name))}`)
  const args = [
    '--no-proxy-server',
    '--disable-gpu',
    `--host-resolver-rules=${addresses.join()},MAP * ~NOTFOUND`,
    `--origin-to-force-quic-on=${Object.keys(sites).map(site => `${hostOf(site, 'caddy-h3')}:443`)}`,
  ]
  const home = await trusting(folder, ...authorities.map(path => join(path, 'local-authority.pem')))
  const env = { PATH: process.env['PATH']!, HOME: home }
  const browser = await chromium.launch({ executablePath, args, env, handleSIGINT: false })
  return stack.adopt(browser, () => browser.close())
}

/** Runs in the page, and waits for its paints and all files. */
export const timingScript = (files: Files, hasLargestPaint = true): string => `(async () => {
  const observe = (type, isWanted) => new Promise((resolve, reject) => {
    setTimeout(() => reject(new Error(location.host + ' lacks an entry of the type ' + type)), ${timeoutMs})
    const observer = new PerformanceObserver(list => list.getEntries().filter(isWanted).forEach(resolve))
    observer.observe({ type, buffered: true })
  })
  const responses = () => ['navigation', 'resource'].flatMap(type => performance.getEntriesByType(type))
  const first = await observe('paint', entry => entry.name === 'first-contentful-paint')
  const largest = ${hasLargestPaint} && await observe('largest-contentful-paint', entry => entry.id === 'largest')
  await observe('resource', () => responses().length >= ${Object.keys(files).length})
  return {
    firstPaint: first.startTime,
    ...(largest && { largestPaint: largest.startTime }),
    responses: responses().map(entry => entry.toJSON()),
  }
})()`

/** A new context has no cache, connection or TLS session. `prepare` runs just before the navigation. */
export async function visitPage(
  browser: Browser,
  target: Target,
  prepare: () => Promise<void>,
): Promise<Visit> {
  await using context = await browser.newContext({ viewport, isMobile: true })
  const page = await context.newPage()
  await prepare()
  await page.goto(originOf(target), { timeout: timeoutMs })
  return completeVisit(target, await page.evaluate(timingScript(target.files)))
}

export const originOf = ({ site, server }: Target): string => `https://${hostOf(site, server)}`

export function completeVisit(target: Target, timing: Omit<Visit, 'loaded' | 'kB'>): Visit {
  const { server, files } = target
  for (const [file, content] of Object.entries(files)) {
    const url = originOf(target) + pathOf(file)
    const response = timing.responses.find(({ name }) => name === url)
    assert.deepEqual(
      { url, bytes: response?.decodedBodySize, protocol: response?.nextHopProtocol },
      { url, bytes: Buffer.byteLength(content), protocol: server === 'caddy-h3' ? 'h3' : 'h2' },
    )
  }
  return {
    ...timing,
    loaded: Math.max(...timing.responses.map(({ responseEnd }) => responseEnd)),
    kB: timing.responses.reduce((sum, { encodedBodySize }) => sum + encodedBodySize, 0) / 1000,
  }
}

export async function download({ bed }: Setup, { server, site, files }: Target): Promise<Visit> {
  const curl = [
    ...['curl', '-q', '-sSfk', '--noproxy', '*', '--connect-to', `::${bed.address(machineOf(server))}:`],
    ...['-o', '/dev/null', '-w', '%{time_total} %{size_download} %{http_version}'],
    `https://${hostOf(site, server)}/large.bin`,
  ]
  const output = outputOf(await ran('env', [...bed.inside(machineOf('visitor')), ...curl], { timeoutMs }))
  const [seconds, bytes, version] = output.split(' ').map(Number)
  assert.deepEqual({ server, bytes, version }, { server, bytes: files['large.bin']!.length, version: 2 })
  return { loaded: 1000 * seconds!, kB: bytes! / 1000, responses: [] }
}
