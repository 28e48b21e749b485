// `inxt serve` as a process: zones and folders that change while clients use them, an origin that fails, and
// errors for wrong arguments.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdir, readdir, rename, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { Agent, fetch } from 'undici'
import { isFault } from '../../base/fault.ts'
import { program } from '../../cli/program.ts'
import { queryDns } from '../../resolver/io/dns-client.ts'
import { types } from '../../resolver/wire/codes.ts'
import type { Message } from '../../resolver/wire/message.ts'
import { startInxt } from '../harness/launcher.ts'
import { temporaryFolder } from '../harness/place.ts'
import { ran, type Started, stopProcess, until } from '../harness/processes.ts'
import { toolsMissing } from '../tools.ts'

const address = '127.0.91.1'

interface Listening extends Started {
  /** `address:port` of the first listener of each protocol, such as `HTTPS`. */
  readonly listeners: Readonly<Record<string, string>>
}

describe('inxt serve', () => {
  let folder: string
  const stack = new AsyncDisposableStack()

  const start = async (...words: string[]): Promise<Listening> => {
    const started = stack.use(startInxt(words, { env: { TMPDIR: folder } }))
    const [line] = await started.printed(/^ready.*\n/m, 60_000)
    const found = [...line.matchAll(/(DNS|HTTPS?) (\S+:\d+)/g)]
    const listeners = Object.fromEntries(found.reverse().map(([, protocol, at]) => [protocol!, at!]))
    return { ...started, listeners }
  }
  before(async () => {
    folder = await temporaryFolder('serve', stack)
  })
  after(() => stack.disposeAsync())

  describe('dns', () => {
    /** A query is repeated after a third of this time. */
    const queryMs = 180_000
    /** One client that queries as fast as possible must not be limited. */
    const unlimited = ['--set', 'dns.rrl.responsesPerS=0', '--set', 'dns.rrl.prefixResponsesPerS=0']
    let file: string
    let server: Listening
    let port: number
    before(async () => {
      file = join(folder, 'zone')
      await writeFile(file, zoneText(1))
      server = await start('serve', 'dns', `Example.com=${file}`, '--dns', `${address}:0`, ...unlimited)
      port = Number(server.listeners['DNS']!.split(':')[1])
    })
    const query = (name: string, type: number): Promise<Message> =>
      queryDns({ server: address, port, name, type, timeoutMs: queryMs })
    const serial = async (): Promise<number | undefined> => {
      const [soa] = (await query('example.com', types.SOA)).answers
      return soa?.data.kind === 'authority' ? soa.data.serial : undefined
    }

    test('serves a new version of a zone without a dropped query', async () => {
      assert.equal(await serial(), 1)
      let isDone = false
      const asking = (async () => {
        let requests = 0
        for (; !isDone; requests++) {
          const startedAt = performance.now()
          const { answers } = await query('www.example.com', types.A)
          assert.equal(answers.length, 1)
          assert.ok(performance.now() - startedAt < queryMs / 3, 'a query was dropped')
        }
        return requests
      })()
      try {
        for (const next of [2, 3]) {
          await writeFile(`${file}.new`, zoneText(next))
          await rename(`${file}.new`, file)
          await until(`serial ${next}`, 60_000, async () => ((await serial()) === next ? true : undefined))
        }
      } finally {
        isDone = true
      }
      assert.ok((await asking) > 0)
    })

    test('keeps the old version if the new one is invalid, and logs every error with line and column', async () => {
      await writeFile(file, `${zoneText(4)}bad A 1.2.3\nworse AAAA ::g\n`)
      server.child.kill('SIGHUP')
      await until('both errors', 60_000, async () =>
        /the old version stays/.test(server.output()) ? true : undefined,
      )
      assert.match(server.output(), /zone:6:7: /)
      assert.match(server.output(), /zone:7:12: /)
      assert.equal(await serial(), 3)
    })

    test('exits with 0 at a signal', async () => assert.equal(await stopProcess(server.child), 0))
  })

  const threadFlags = [1, 2].map(count => `--set=http.workers=${count}`)

  for (const threads of threadFlags)
    test(`files ${threads}: over HTTP and HTTPS, loaded again at a signal`, {
      skip: toolsMissing('openssl'),
    }, async () => {
      const trusting = new Agent({ connect: { rejectUnauthorized: false } })
      const site = join(folder, 'site')
      await mkdir(site, { recursive: true })
      await writeFile(join(site, 'index.html'), 'first')
      const [cert, key] = ['cert.pem', 'key.pem'].map(name => join(folder, name)) as [string, string]
      const made = await ran('openssl', [
        'req',
        '-x509',
        '-newkey',
        'ec',
        '-pkeyopt',
        'ec_paramgen_curve:prime256v1',
        '-nodes',
        '-subj',
        '/CN=localhost',
        '-keyout',
        key,
        '-out',
        cert,
      ])
      assert.equal(made.code, 0, made.stderr)
      const before = await readdir(folder)
      const secure = ['--https', '127.0.0.1:0', '--tls-cert', cert, '--tls-key', key]
      const { child, listeners } = await start(
        'serve',
        'files',
        site,
        '--http',
        '127.0.0.1:0',
        ...secure,
        threads,
      )
      const bare = await fetch(`http://${listeners['HTTP']}/`)
      const encrypted = await fetch(`https://${listeners['HTTPS']}/`, { dispatcher: trusting })
      assert.deepEqual([await bare.text(), await encrypted.text()], ['first', 'first'])
      await writeFile(join(site, 'index.html'), 'second')
      child.kill('SIGHUP')
      await until('the folder is loaded again', 60_000, async () => {
        const text = await (await fetch(`http://${listeners['HTTP']}/`)).text()
        return text === 'second' ? true : undefined
      })
      await trusting.close()
      assert.equal(await stopProcess(child), 0)
      assert.deepEqual(await readdir(folder), before, 'nothing is left behind')
    })

  test('proxy: two threads have one cache, for pages, files and slices', async t => {
    const film = randomBytes(5_000_000)
    const requested: string[] = []
    const origin = createServer(({ method, url, headers }, to) => {
      if (method === 'GET') requested.push(url!)
      const whole = film.subarray(0, Number(url!.slice(1)))
      const [from = 0, last = whole.length] = headers.range?.match(/\d+/g)?.map(Number) ?? []
      const part = whole.subarray(from, last + 1)
      const range = headers.range && {
        'Content-Range': `bytes ${from}-${from + part.length - 1}/${whole.length}`,
      }
      const fields = { 'Cache-Control': 'max-age=600', ETag: '"a"', 'Content-Length': part.length, ...range }
      to.writeHead(range ? 206 : 200, fields).end(part)
    })
    await once(origin.listen(0, '127.0.0.1'), 'listening')
    const url = `http://127.0.0.1:${(origin.address() as AddressInfo).port}`
    const { child, listeners } = await start('serve', 'proxy', url, '--http', '127.0.0.1:0', threadFlags[1]!)
    // Each request has its own connection, for which the kernel chooses a thread.
    const dispatcher = new Agent({ pipelining: 0 })
    t.after(() => origin.close())
    for (const [size, from] of [
      [1000, 0],
      [600_000, 0],
      [film.length, 100],
    ] as const) {
      const visit = async (method = 'GET'): Promise<void> => {
        const headers = from > 0 ? { range: `bytes=${from}-` } : {}
        const response = await fetch(`http://${listeners['HTTP']}/${size}`, { method, headers, dispatcher })
        assert(film.subarray(from, size).equals(Buffer.from(await response.arrayBuffer())))
      }
      for (let round = 0; round < 2; round++) {
        await visit()
        assert.equal(requested.splice(0).length, from > 0 ? 3 : 1)
        await Promise.all(Array.from({ length: 6 }, () => visit()))
        assert.deepEqual(requested, [])
        await visit('POST')
      }
    }
    assert.equal(await stopProcess(child), 0)
  })

  for (const threads of threadFlags)
    test(`proxy ${threads}: cached responses when the origin fails`, async () => {
      const origin = createServer((_from, to) => {
        to.writeHead(200, { 'Cache-Control': 'max-age=0, stale-if-error=60', ETag: '"a"' }).end('good')
      })
      origin.listen(0, '127.0.0.1')
      await once(origin, 'listening')
      const { port } = origin.address() as AddressInfo
      const words = ['serve', 'proxy', `http://127.0.0.1:${port}`, '--http', '127.0.0.1:0']
      const { child, listeners } = await start(...words, threads)
      assert.equal(await (await fetch(`http://${listeners['HTTP']}/`)).text(), 'good')
      origin.closeAllConnections()
      origin.close()
      const kept = await fetch(`http://${listeners['HTTP']}/`)
      assert.deepEqual([kept.status, await kept.text()], [200, 'good'])
      assert.match(kept.headers.get('cache-status')!, /^inxt; fwd=stale; fwd-status=502; stored/)
      assert.equal((await fetch(`http://${listeners['HTTP']}/other`)).status, 502)
      assert.equal(await stopProcess(child), 0)
    })

  test('a proxy with workers waits for a Unix socket that does not exist yet', async t => {
    const path = join(folder, 'app.sock')
    const settings = ['--set', 'origin.restartWaitMs=60000', '--set', 'http.workers=2']
    const { listeners } = await start('serve', 'proxy', `unix:${path}`, '--http', `${address}:0`, ...settings)
    const url = `http://${listeners['HTTP']}/`
    const answer = fetch(url, { method: 'POST', body: 'order' })
    await assert.rejects(fetch(url, { signal: AbortSignal.timeout(500) }), { name: 'TimeoutError' })
    const origin = createServer((from, to) => from.pipe(to)).listen(path)
    t.after(() => origin.close().closeAllConnections())
    assert.equal(await (await answer).text(), 'order')
  })

  const mistakes: [words: string, what: RegExp][] = [
    ['serve dns example.com', /an equals sign/],
    ['serve dns example.com=FILE --dns localhost', /--dns localhost/],
    ['serve dns example.com=FILE --dns 127.0.91.2:0 --dot 127.0.91.2:0', /--tls-cert/],
    ['serve dns example.com=/nowhere', /nowhere: there is no such file/],
    ['serve dns example.com=BAD', /bad:1:\d+: /],
    ['serve files /nowhere/at/all', /there is no such folder/],
    ['serve files examples --https 127.0.0.1:0', /--https needs --tls-cert/],
    ['serve files examples --http localhost:1', /must be an IP address/],
    ['serve proxy http://a/b', /not the URL of an origin/],
    ['serve proxy unix:', /the path of a Unix socket must have/],
  ]
  for (const [words, what] of mistakes) {
    test(`error for ${words}`, async () => {
      const [good, bad] = [join(folder, 'good'), join(folder, 'bad')]
      await writeFile(good, zoneText(1))
      await writeFile(bad, 'nonsense\n')
      const args = words.replace('FILE', good).replace('BAD', bad).split(' ')
      await assert.rejects(
        program.parseAsync(args, { from: 'user' }),
        (error: unknown) => isFault(error) && what.test(error.message),
      )
    })
  }
})

function zoneText(serial: number): string {
  return `$TTL 60
@ SOA ns hostmaster ${serial} 7200 3600 1209600 60
@ NS ns
ns A ${address}
www A 192.0.2.${serial}
`
}
