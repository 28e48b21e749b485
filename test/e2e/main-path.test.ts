// The main path with real processes: start, resolve, fetch, publish and update.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { cp, mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { edgeApi } from '../../base/api/edge.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { parseJson } from '../../base/schema.ts'
import * as operations from '../../client/inxt.ts'
import { encryptedPath } from '../../client/publish/internal-paths.ts'
import type { ResolverStatus } from '../../local-resolver/api/status.ts'
import { inxt, projectRoot, ran, until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { apiTables } from '../manual/api-tables.ts'
import { toolsMissing } from '../tools.ts'
import { digAt, edgeView, insiderAndOutsider, publish, sha256 } from './edge-view.ts'
import { shareDevnet } from './suite-devnet.ts'
import { curlArgs, dig, digShort } from './tools.ts'

const welcome = join(projectRoot, 'examples', 'sites', 'welcome')

async function filesUnder(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true })
  return entries
    .filter(entry => entry.isFile() && !entry.name.startsWith('.'))
    .map(entry => join(entry.parentPath, entry.name).slice(folder.length + 1))
    .sort()
}

describe('the main path', { skip: toolsMissing('dig', 'curl') }, () => {
  const shared = shareDevnet('main-path')

  /** Four of the five addresses, as an answer names them. An edge may be suspected for a moment. */
  const namedAt = (address: string, port: number): Promise<string[]> =>
    until(`${address} names four edges`, 60_000, async () => {
      const named = await digShort(address, port, 'welcome.inxt', 'A')
      return named.length === 4 ? named : undefined
    })

  test('the devnet prints its progress, its edges, one link and three commands', async () => {
    const output = shared.devnet.output()
    const { edges } = shared.network
    assert.equal(edges.length, 5)
    for (const edge of edges) assert(output.includes(edge.address), edge.address)
    assert.match(output.match(/https?:\S+(?=\n)/g)!.join(), /^http:[\d./]+:5390\/#network$/)
    const commands = output.match(/(?<=^ {6})(?!http|alias ).*/gm)!
    assert.equal(commands.length, 3, output)
    assert.equal(commands[2], `kill -9 ${edges[4]!.pid}`)
  })

  test('the local resolver proves the site, and answers with live edges', async () => {
    const addresses = shared.network.edges.map(({ address }) => address)
    const [, address, port] = /local resolver at (\S+):(\d+)/.exec(shared.devnet.output())!
    const named = await namedAt(address!, Number(port))
    assert(named.every(ip => addresses.includes(ip)))
    assert.match((await dig(address!, Number(port), 'no-such-site.inxt', 'A')).stdout, /status: NXDOMAIN/)
    const status = await fetch(`http://${address}:5380/status`).then(response => response.json())
    const { network } = status as ResolverStatus
    const site = network!.names.find(({ name }) => name === 'welcome.inxt')!
    assert.ok(
      site.isRegistered && site.block > 0 && addresses.includes(site.edge!.address),
      JSON.stringify(site),
    )
  })

  test('dig: a site, its content, the zone, and names that do not exist', async () => {
    const { edges } = shared.network
    const addresses = edges.map(({ address }) => address).sort()
    for (const { address, dnsPort } of edges) {
      const named = await namedAt(address, dnsPort)
      assert(named.every(ip => addresses.includes(ip)))
      const [content] = await digShort(address, dnsPort, '_dnslink.welcome.inxt', 'TXT')
      assert.match(content!, /^"dnslink=\/ipfs\/bafybei[a-z2-7]{52}"$/)
      assert.deepEqual(await digShort(address, dnsPort, '+tcp', '_dnslink.welcome.inxt', 'TXT'), [content])
    }
    const { address, dnsPort } = edges[0]!
    assert.match((await digAt(edges[0]!, 'welcome.inxt', 'A')).stdout, /flags: qr aa rd;/)
    assert.match(
      (await dig(address, dnsPort, 'inxt', 'SOA')).stdout,
      /ANSWER SECTION:\ninxt\.\s+\d+\s+IN\s+SOA\s/,
    )
    await until('five name servers', 60_000, async () => {
      return (await digShort(address, dnsPort, 'inxt', 'NS')).length === 5 || undefined
    })
    const nxdomain = (await dig(address, dnsPort, 'no-such-site.inxt', 'A')).stdout
    assert.match(nxdomain, /status: NXDOMAIN/)
    assert.match(nxdomain, /AUTHORITY SECTION:\ninxt\.\s+\d+\s+IN\s+SOA/)
    const nodata = (await dig(address, dnsPort, 'welcome.inxt', 'MX')).stdout
    assert.match(nodata, /status: NOERROR/)
    assert.match(nodata, /ANSWER: 0, AUTHORITY: 1/)
    assert.match((await dig(address, dnsPort, 'example.com', 'A')).stdout, /status: REFUSED/)
    assert.match(
      (await dig(address, dnsPort, '+edns=1', '+noednsneg', 'welcome.inxt')).stdout,
      /status: BADVERS/,
    )
  })

  test('curl: every file of the welcome site from every edge, byte for byte', async () => {
    const { edges } = shared.network
    const files = await filesUnder(welcome)
    assert(files.length >= 5)
    for (const edge of edges) {
      for (const file of files) {
        const expected = await readFile(join(welcome, file))
        const got = await fetchSite(edge, 'welcome.inxt', `/${file}`)
        assert.equal(got.status, 200, `${edge.address} ${file}`)
        assert.equal(sha256(got.body), sha256(expected), `${edge.address} ${file}`)
      }
    }
  })

  test('curl: index, redirect, types, ETag, 304, HEAD, ranges, 404, 421', async () => {
    const [edge] = shared.network.edges
    const curl = async (path: string, ...words: string[]): Promise<string> =>
      (await ran('curl', curlArgs(edge!, 'welcome.inxt', path, ...words))).stdout
    const head = await curl('/', '-I')
    assert.match(head, /^HTTP\/1\.1 200 OK\r\n/)
    assert.match(head, /\r\ncontent-type: text\/html; charset=utf-8\r\n/i)
    const etag = /\r\netag: ("bafk[^"]+"|"bafy[^"]+")\r\n/i.exec(head)?.[1]
    assert(etag !== undefined, head)
    assert.match(await curl('/', '-I', '-H', `If-None-Match: ${etag}`), /^HTTP\/1\.1 304 /)
    assert.match(await curl('/how', '-I'), /^HTTP\/1\.1 30[18] [\s\S]*\r\nlocation: \/how\/\r\n/i)
    assert.match(await curl('/no/such/page', '-i'), /^HTTP\/1\.1 404 /)
    const whole = await readFile(join(welcome, 'style.css'))
    assert.equal(await curl('/style.css', '-r', '10-29'), whole.subarray(10, 30).toString())
    assert.equal(await curl('/style.css', '-r', '-7'), whole.subarray(-7).toString())
    assert.match(
      await curl('/style.css', '-i', '-r', '0-1,5-6'),
      /^HTTP\/1\.1 206 [\s\S]*multipart\/byteranges; boundary=/,
    )
    assert.match(await curl('/style.css', '-i', '-r', '99999999-'), /^HTTP\/1\.1 416 /)
    const unknownSite = await ran('curl', curlArgs(edge!, 'example.com', '/', '-i'))
    assert.match(unknownSite.stdout, /^HTTP\/1\.1 421 /)
    const unknown = await ran('curl', curlArgs(edge!, 'no-such-site.inxt', '/', '-i'))
    assert.match(unknown.stdout, /^HTTP\/1\.1 404 /)
  })

  test('the example of docs/publishing/library.md publishes a site', async () => {
    const page = await readFile(join(projectRoot, 'docs', 'publishing', 'library.md'), 'utf8')
    const [, example = ''] = /^```js\n(.*?)^```/ms.exec(page) ?? []
    const library = pathToFileURL(join(projectRoot, 'client', 'inxt.ts')).href
    const program = example
      .replace("'inxt'", `'${library}'`)
      .replace("'.inxt'", `'${shared.data}'`)
      .replace("'mysite'", "'by-program'")
    const { folder } = shared
    await writeFile(join(folder, 'example.mjs'), program)
    await mkdir(join(folder, 'site'))
    await writeFile(join(folder, 'site', 'index.html'), 'published by a program')
    // On a busy machine, an edge may not answer in time.
    await until('the program prints the status of every edge', 240_000, async () => {
      const { code, stdout, stderr } = await ran(process.execPath, ['example.mjs'], { cwd: folder })
      assert.equal(code, 0, stderr)
      const [first, ...edges] = stdout.trim().split('\n')
      assert.match(first!, /^bafybei\w{52} http:\/\/by-program\.inxt:\d+\/ https:/)
      assert.equal(edges.length, 5)
      return edges.every(line => /^127\.\S+ knows \d+ names$/.test(line)) || undefined
    })
    const { body } = await fetchSite(shared.network.edges[0]!, 'by-program.inxt', '/')
    assert.equal(body.toString(), 'published by a program')
  })

  test('a program changes the origin, the version and the name of a site', async () => {
    const request = { network: await operations.openNetwork(shared.data), site: 'operated' }
    await using server = createServer((_, response) => response.end('origin')).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    const first = await operations.proxySite({ ...request, settings: { origin } })
    const second = await operations.changeOrigin({ ...request, rules: '{}' })
    assert.deepEqual(await operations.readOrigin(request), {
      origins: [origin],
      rules: '{}',
      isEditable: true,
    })
    const changes = await operations.diffVersions({ ...request, before: first.root, after: second.root })
    assert.deepEqual(
      changes.map(({ path }) => path).filter(path => !encryptedPath.test(path)),
      ['_proxy.json'],
    )
    assert.equal((await operations.rollback(request)).root, first.root)
    await operations.promote({ ...request, version: second.root })
    const { versions } = await operations.listVersions(request)
    assert.deepEqual(
      versions.map(({ cid }) => cid),
      [second.root, first.root, second.root, first.root],
    )
    assert.notDeepEqual((await operations.purgeSite({ ...request, all: true })).confirmed, [])
    const [statistics] = await operations.readStatistics({ ...request, sites: [request.site], days: 2 })
    assert.equal(statistics!.days.length, 2)
    assert.deepEqual(await operations.readLogs(request), [])
    for (const follow of [operations.followLogs, operations.followRequests]) {
      const stop = new AbortController()
      await follow({ ...request, signal: stop.signal, onLines: () => stop.abort() })
      assert.ok(stop.signal.aborted)
    }

    await assert.rejects(operations.unpublish(request), { code: 'wallet/refused' })
    const paying = { ...request, confirm: async () => {} }
    const offline = await operations.unpublish(paying)
    assert.equal(offline.contenthash, '0x')
    assert.ok((await operations.renewName({ ...paying, years: 1 })).expiresAt > offline.expiresAt)
    const to = `0x${'12'.repeat(20)}`
    assert.equal((await operations.handOver({ ...request, to })).to, to)
    assert.equal((await operations.transferName({ ...paying, to })).owner, to)
  })

  test('publish: a large real site, read through an edge that did not get the upload', async () => {
    const folder = join(projectRoot, 'node_modules', 'swagger-ui-dist')
    const published = await publish(shared.data, folder, 'swagger')
    assert(published.holders.length >= 2)
    assert.equal(published.edges.length, 5)
    const { outsider } = await insiderAndOutsider(shared.network, published.root)
    assert.notEqual(outsider.address, published.uploadedTo)
    const files = await filesUnder(folder)
    assert(files.length > 10)
    for (const file of files) {
      const got = await fetchSite(outsider, 'swagger.inxt', `/${encodeURI(file)}`)
      assert.equal(got.status, 200, file)
      assert.equal(sha256(got.body), sha256(await readFile(join(folder, file))), file)
    }
    await until('the edge of the reader becomes a provider', 60_000, async () =>
      (await edgeView(outsider)).holds.includes(published.root) ? true : undefined,
    )
  })

  test('publish again: no edge serves the old site afterwards', async () => {
    const { data } = shared
    const folder = join(shared.folder, 'news')
    await cp(welcome, folder, { recursive: true })
    await writeFile(join(folder, 'index.html'), '<!doctype html><title>one</title>')
    const first = await publish(data, folder, 'news')
    await writeFile(join(folder, 'index.html'), '<!doctype html><title>two</title>')
    const second = await publish(data, folder, 'news')
    assert.notEqual(first.root, second.root)
    for (const edge of shared.network.edges) {
      const got = await fetchSite(edge, 'news.inxt', '/')
      assert.equal(got.body.toString(), '<!doctype html><title>two</title>', edge.address)
    }
    const again = await publish(data, folder, 'news')
    assert.equal(again.root, second.root)
  })

  test('publish: bad input gives a short error and exit code 1', async () => {
    const { data, folder } = shared
    const rows: [args: string[], says: RegExp][] = [
      [['publish', join(folder, 'missing'), 'site', '--data', data], /missing/],
      [['publish', welcome, 'Not-A-Label!', '--data', data], /Not-A-Label!/],
      [['publish', welcome, 'site', '--data', join(folder, 'nowhere')], /no network in this folder/],
      [['publish', join(welcome, 'index.html'), 'site', '--data', data], /not a folder/],
    ]
    for (const [args, says] of rows) {
      const { code, stderr } = await inxt(args)
      assert.equal(code, 1, stderr)
      assert.match(stderr, says)
      assert.match(stderr, /^error: .+\n(.+\n){1,2}$/)
    }
  })

  test('an edge serves every row of the API table, to its callers only, and as its schema says', async () => {
    const [edge] = shared.network.edges
    const params = {
      name: 'welcome',
      label: 'welcome',
      domain: 'welcome',
      host: 'welcome.inxt',
      type: '_http._tcp',
      hash: '0',
      id: '0',
      ticket: '0',
      cid: (await callEdge(edge!, edgeApi.status)).content.holds[0]!,
    }
    const answered: string[] = []
    for (const route of (await apiTables()).flatMap(({ routes }) => routes)) {
      const { method, path, caller, response: schema } = route
      // Only the edges of a private network have a chain of their own, administrators and partners.
      if (/^\/inxt\/(chain\/|partner|mirrors\/)/.test(path)) continue
      if (/^\/inxt\/(notifications|tls-keys|zone-keys|activity|domain-history)$/.test(path)) continue
      const target = path.replace(/<(\w+)>/g, (_, name: keyof typeof params) => params[name])
      const response = await fetch(
        `http://${edge!.address}:${edge!.httpPort}${target}?name=welcome&key=name/inxt/welcome`,
        { method },
      )
      const text = await response.text()
      assert.doesNotMatch(text, /"code":"http\/40[45]"/, `${path} is not served`)
      assert.equal(response.headers.has('access-control-allow-origin'), caller === 'page', path)
      if (caller === 'publisher')
        assert.match(text, /^\{"code":"(access\/denied|publish\/refused|bytes\/malformed)"/, path)
      if (!response.ok || typeof schema !== 'object') continue
      assert.deepEqual(
        parseJson(schema, text, 'edge/failed', path),
        JSON.parse(text),
        `${path} has fields without a schema`,
      )
      answered.push(path)
    }
    assert.ok(answered.length >= 14, answered.join())
  })

  test('status: what every edge sees', async () => {
    const { data } = shared
    await until('every edge is reachable and finds all others alive', 120_000, async () => {
      const { code, stdout } = await inxt(['status', '--data', data, '--json'])
      assert.equal(code, 0)
      const { edges } = JSON.parse(stdout) as { edges: { members?: { standing: string }[] }[] }
      assert.equal(edges.length, 5)
      const alive = edges.map(({ members = [] }) => members.filter(({ standing }) => standing === 'alive'))
      return alive.every(({ length }) => length === 5) || undefined
    })
    assert.match((await inxt(['status', '--data', data])).stdout, /127\.0\.\d+\.5/)
    // A reader that closes the pipe early is not an error.
    const words = `'${process.execPath}' cli/inxt.mjs status --data '${data}' | true`
    assert.equal((await ran('sh', ['-c', words])).stderr, '')
  })
})
