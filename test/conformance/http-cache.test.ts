// The public test suite for HTTP caches (npm http-cache-tests), run whole against `inxt serve proxy`.
//
// Every test that does not pass is listed here with its reason. A test that newly fails or newly passes fails this
// suite. Tests of kind `check` only record what caches do and are not evaluated.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { inxtPath, projectRoot, startProcess } from '../harness/processes.ts'
import { removeFolder } from '../remove-folder.ts'

interface CacheTest {
  readonly id: string
  readonly kind?: 'required' | 'optimal' | 'check'
  readonly browser_only?: boolean
}

/**
 * RFC 9111 §5.1 ignores an Age that is not a number and uses the first of several values. Later editions of the suite
 * agree.
 */
const ages = ['nonnumeric', 'negative', 'float', 'prefix-twoline', 'dup-0', 'dup-0-twoline', 'dup-old']
/**
 * The suite counts every response but a 200 from the origin as cached. The origin has closed, so 502 is right
 * (§4.2.4).
 */
const closed = ['must-revalidate', 'proxy-revalidate', 'no-cache', 's-maxage=2']
/** Not in RFC 9213, whose header replaced Surrogate-Control. */
const surrogates = [
  '0-expires',
  'long-cc-max-age',
  '',
  'max',
  'max-plus',
  'me-target',
  'extension',
  'expires',
]
const moreSurrogates = ['case-insensitive', 'cc-max-age-invalid-expires', 'short-cc-max-age']
/**
 * Partial responses are passed on, not stored. Four of the five also have a Content-Range that does not match their
 * body.
 */
const parts = [
  'reuse-partial',
  'reuse-partial-byterange',
  'reuse-partial-absent',
  'reuse-partial-suffix',
  'complete',
]

const notPassed = new Set([
  ...ages.map(name => `age-parse-${name}`),
  'age-parse-parameter',
  'age-parse-numeric-parameter',
  ...closed.map(name => `stale-close-${name}`),
  ...[...surrogates, ...moreSurrogates].map(name => `surrogate-max-age${name && '-'}${name}`),
  'surrogate-no-store-cc-fresh',
  'surrogate-fresh-cc-nostore',
  ...parts.map(name => `partial-store-partial-${name}`),
  // These are optional. A response without a lifetime may be personal, so it is not stored.
  ...[200, 203, 204, 404, 405, 410, 414, 501, 599].map(status => `heuristic-${status}-cached`),
  'cc-resp-no-cache-revalidate',
  'cc-resp-no-cache-revalidate-fresh',
  // These are optional. A request with credentials shares only a response with `public` or `s-maxage`.
  'other-cookie',
  'other-authorization-must-revalidate',
  // This is optional too. An unknown field that Vary does not name is a credential.
  'vary-cache-key',
  // RFC 9111 §4.3.2: without Last-Modified the Date of the response counts, and it is later.
  'conditional-lm-fresh-no-lm',
  // RFC 9110 §9.3.3 allows a cache to reuse the response to a POST for later GETs. Hardly any origin expects it.
  'method-POST',
])

/** The suite's origin would listen on all interfaces. */
const onLoopback = `import net from 'node:net'
const { listen } = net.Server.prototype
net.Server.prototype.listen = function () { return listen.call(this, { port: 0, host: '127.0.0.1' }) }`

/** With a connection for each request, the requests of one case reach both threads. */
const withoutKeepAlive = `import http from 'node:http'
http.globalAgent = new http.Agent()`

describe('the tests of http-cache-tests', () => {
  const suite = join(projectRoot, 'node_modules', 'http-cache-tests')
  const stack = new AsyncDisposableStack()
  let folder: string
  let results: Record<string, true | [name: string, message: string]>
  let runAgain: () => Promise<void>
  let tests: readonly CacheTest[]

  /** A process that prints its listen address. */
  const started = async (
    args: readonly string[],
    cwd: string,
    env: Record<string, string>,
  ): Promise<string> => {
    const server = stack.use(startProcess([process.execPath, ...args], { cwd, env }))
    return `http://${(await server.printed(/^(?!\{).*?(127\.0\.0\.1:\d+)\D/m, 60_000))[1]}`
  }

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'inxt-http-cache-'))
    const origin = await started(
      ['--import', `data:text/javascript,${encodeURIComponent(onLoopback)}`, 'server/server.mjs'],
      suite,
      { npm_config_protocol: 'http', npm_config_port: '1', npm_config_pidfile: join(folder, 'pid') },
    )
    // The suite follows RFC 9111 §7.3, which lets a cache share responses that set a cookie.
    const config = join(folder, 'config.json')
    await writeFile(config, JSON.stringify({ 'cache.setCookie': 'on', 'http.workers': 2 }))
    const words = ['serve', 'proxy', origin, '--http', '127.0.0.1:0', '--config', config]
    const proxy = await started([inxtPath, ...words], projectRoot, {})
    runAgain = async () => {
      results = await runClient(suite, proxy)
    }
    await runAgain()
    const { default: groups } = await import(join(suite, 'tests', 'index.mjs'))
    const { default: more } = await import(join(suite, 'tests', 'surrogate-control.mjs'))
    tests = [...groups, more].flatMap((group: { tests: readonly CacheTest[] }) => group.tests)
  })
  after(async () => {
    await stack.disposeAsync()
    await removeFolder(folder)
  })

  test('all tests pass except those with a reason', async context => {
    const testResults = tests.filter(({ kind, browser_only }) => kind !== 'check' && !browser_only)
    const unexpected = (): string[] =>
      testResults
        .filter(({ id }) => (results[id] === true) === notPassed.has(id))
        .map(({ id }) => `${id}: ${results[id]}`)
    let news = unexpected()
    // Many tests depend on ages in seconds, which a busy machine exceeds. A result counts if it repeats.
    for (let runs = 1; runs < 4 && news.length > 0; runs++) {
      await runAgain()
      const again = new Set(unexpected().map(text => text.split(':')[0]))
      news = news.filter(text => again.has(text.split(':')[0]))
    }
    assert.deepEqual(news, [])
    for (const wanted of ['required', 'optimal']) {
      const all = testResults.filter(({ kind = 'required' }) => kind === wanted)
      const good = all.filter(({ id }) => results[id] === true)
      context.diagnostic(`${wanted}: ${good.length} of ${all.length}`)
    }
  })
})

/** The suite's client, which prints its results as JSON at the end. */
async function runClient(suite: string, base: string): Promise<Record<string, true | [string, string]>> {
  const env = { ...process.env, npm_config_base: base, npm_package_config_id: '', npm_config_id: '' }
  const preload = `data:text/javascript,${encodeURIComponent(withoutKeepAlive)}`
  const client = spawn(process.execPath, ['--no-warnings', '--import', preload, 'cli.mjs'], {
    cwd: suite,
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: 120_000,
  })
  const chunks: Buffer[] = []
  client.stdout.on('data', chunk => chunks.push(chunk))
  await once(client, 'close')
  return JSON.parse(Buffer.concat(chunks).toString())
}
