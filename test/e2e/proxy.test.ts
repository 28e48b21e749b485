// `inxt proxy` on a network: purges, the shield, passwords and the log of requests.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { createServer, get } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { realClock } from '../../base/io/clock.ts'
import { eventually } from '../../base/io/eventually.ts'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import type { ListedBan } from '../../client/rules/bans.ts'
import type { SiteStatistics } from '../../client/usage/site-statistics.ts'
import { startInxt } from '../harness/launcher.ts'
import { freePorts } from '../harness/place.ts'
import { outputOf, until } from '../harness/processes.ts'
import { loadPage, type PageRequest } from '../harness/visitor.ts'
import { runExample } from '../manual/devnet-example.ts'
import { toolsMissing } from '../tools.ts'
import { type CommandProcess, startCommandProcess } from './command-process.ts'
import { shareDevnet } from './suite-devnet.ts'

describe('a site that is nothing but its origin', () => {
  const shared = shareDevnet('proxy')
  let commands: CommandProcess
  let origin: string
  let folder: string
  let version = 1
  const requested: string[] = []
  const server = createServer(({ url, headers }, to) => {
    requested.push(url!)
    to.writeHead(200, { 'Cache-Control': 'max-age=3600', 'Cache-Tag': 'news' })
    to.end(`${version} ${headers.host} ${headers['x-key']}`)
  })

  const run = (...words: string[]) => commands.run([...words, '--data', shared.data])
  async function json(...words: string[]) {
    return JSON.parse(outputOf(await run(...words, '--json')))
  }
  async function send(edge: NetworkEdge, path: string, headers: object = {}, body?: string) {
    const to = { address: edge.address, port: edge.httpPort, host: 'front.inxt', path }
    const page = await loadPage({ ...to, method: body ? 'POST' : 'GET', headers: { ...headers }, body })
    return { status: page.status, text: `${page.body}` }
  }
  const versionsAt = async (path: string): Promise<string> => {
    const pages = await Promise.all(shared.network.edges.map(edge => send(edge, path)))
    return [...new Set(pages.map(page => page.text.split(' ')[0]))].join()
  }

  before(async () => {
    commands = startCommandProcess()
    await once(server.listen(0, '127.0.0.1'), 'listening')
    origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    folder = join(shared.folder, 'front')
    await json('proxy', 'front', origin, '--folder', folder)
  })
  after(() => {
    commands.stop()
    server.closeAllConnections()
    server.close()
  })

  test('is set up with the output that the guide shows', { skip: toolsMissing('curl') }, async () => {
    await runExample('publishing/proxy.md', 'Put the edges in front of an application', {
      ...shared,
      replaced: { mysite: 'guided-front', 'http://127.0.0.1:8000': origin },
    })
  })

  test('prints valid JSON for settings that were saved with tabs and CRLF', async () => {
    const settings = { origins: { [origin]: {} } }
    const file = join(shared.folder, 'windows.json')
    await writeFile(file, `\ufeff${JSON.stringify(settings, null, '\t').replaceAll('\n', '\r\n')}`)
    await json('proxy', 'windows', origin)
    await json('proxy', 'windows', '--rules', file)
    assert.deepEqual(JSON.parse(outputOf(await run('proxy', 'windows'))), settings)
  })

  test('names only those secrets of its rules that are not set', async () => {
    const [secrets, file] = [join(shared.folder, 'windows.env'), join(shared.folder, 'windows.json')]
    await writeFile(secrets, 'STORED=proof\n')
    await json('secret', 'import', secrets, 'windows', '--yes')
    const access = ['STORED', 'ABSENT'].map(name => ({ path: `/${name}/*`, passwordSecret: name }))
    await writeFile(file, JSON.stringify({ access }))
    const { code, stdout, stderr } = await run('proxy', 'windows', '--rules', file)
    assert.equal(code, 0, stderr)
    assert.deepEqual((stdout + stderr).match(/secrets are set: [^;]*/g), ['secrets are set: ABSENT'])
  })

  test('gets the Host of the visitor, and is purged at every edge', async () => {
    assert.equal((await send(shared.network.edges[0]!, '/a')).text, '1 front.inxt undefined')
    assert.deepEqual([await versionsAt('/a'), await versionsAt('/b')], ['1', '1'])
    version++
    const { confirmed } = await json('purge', 'front', '/a')
    assert.equal(confirmed.length, shared.network.edges.length)
    assert.deepEqual([await versionsAt('/a'), await versionsAt('/b')], ['2', '1'])
  })

  test('is purged by an HTTP call with a key, also at an edge that was paused', async () => {
    const [first, paused] = shared.network.edges as [NetworkEdge, NetworkEdge]
    const { key } = await json('key', 'purge', 'front')
    const purge = (name: string, bearer: string) =>
      send(
        first,
        `/.well-known/inxt/purge/${name}`,
        { authorization: `Bearer ${bearer}` },
        '{"tags": ["news"]}',
      )
    assert.deepEqual([(await purge('welcome', key)).status, (await purge('front', 'x')).status], [403, 403])
    version++
    process.kill(paused.pid, 'SIGSTOP')
    try {
      const { status, text } = await purge('front', key)
      assert.equal(status, 200, text)
      assert.ok(!JSON.parse(text).confirmed.includes(paused.address))
    } finally {
      process.kill(paused.pid, 'SIGCONT')
    }
    assert.equal(await versionsAt('/b'), '3')
    await json('key', 'purge', 'front', '--revoke', '--yes')
    await until(
      'the key is refused',
      60_000,
      async () => /revoked/.test((await purge('front', key)).text) || undefined,
    )
  })

  test('has a shield, a secret header and a password after a change of its file', async () => {
    const { edges } = shared.network
    const secrets = join(shared.folder, 'secrets.env')
    await writeFile(secrets, 'ORIGIN_KEY=proof\nUSERS=ann:right\n')
    await json('secret', 'import', secrets, 'front', '--yes')
    const file = JSON.parse(await readFile(join(folder, '_proxy.json'), 'utf8'))
    file.origins[origin] = { shield: true, secretHeaders: { 'X-Key': 'ORIGIN_KEY' } }
    file.access.push({ path: '/admin/*', passwordSecret: 'USERS' })
    await writeFile(join(folder, '_proxy.json'), JSON.stringify(file))
    await json('publish', folder, 'front')
    const authorization = `Basic ${btoa('ann:right')}`
    // The password is asked for over HTTPS.
    assert.equal((await send(edges[1]!, '/admin/')).status, 308)
    assert.equal((await send(edges[1]!, '/admin/', { authorization })).text, '3 front.inxt proof')
    // Edges that have just missed each other, or the shield, contact the origin themselves.
    let round = 0
    await until('one change costs the origin one request', 120_000, async () => {
      const path = `/shielded-${round++}`
      for (const edge of edges) assert.equal((await send(edge, path)).text, `${version} front.inxt proof`)
      version++
      await json('purge', 'front', '--prefix', path)
      for (const edge of edges) assert.equal((await send(edge, path)).text, `${version} front.inxt proof`)
      return requested.filter(url => url === path).length === 2 || undefined
    })
    assert.match((await run('proxy', 'front', origin)).stderr, /has a site already.*_proxy\.json/)
  })

  test('keeps its rules over a rollback, and loses protection only with consent', async () => {
    const { edges } = shared.network
    const statusAt = async (path: string): Promise<string> =>
      [...new Set(await Promise.all(edges.map(async edge => (await send(edge, path)).status)))].join()
    const refuses = async (line: string): Promise<void> =>
      assert.equal(
        JSON.parse((await run(...line.split(' '), '--json')).stdout).error?.code,
        'rule/weakens',
        line,
      )
    const added = await json('rule', 'add', 'front', 'block', '--path', '/b')
    assert.deepEqual([added.edges.length, await statusAt('/b')], [edges.length, '403'])
    await refuses('rollback front --yes')
    await refuses(`proxy front ${origin} --replace --yes`)
    await refuses('rule add front allow --path /b')
    await refuses(`rule remove front ${added.id}`)
    const { rules, fileRules } = await json('rule', 'list', 'front')
    assert.deepEqual(
      [rules.length, fileRules],
      [1, [{ effect: 'password (secret USERS)', when: 'path /admin/*' }]],
    )
    await json('rollback', 'front', '--weaken-protection')
    assert.equal(await statusAt('/b'), '403')
    await json('rule', 'remove', 'front', 'block', '--yes')
    assert.equal(await statusAt('/b'), '200')
  })

  test('bans a client at each edge, lists the bans, and lifts them everywhere', async () => {
    const edges = shared.network.edges.slice(0, 2)
    const statusesOf = async (path: string, localAddress = '127.0.0.77'): Promise<string> => {
      const load = ({ address, httpPort: port }: NetworkEdge) =>
        loadPage({ address, port, host: 'front.inxt', path, localAddress })
      return (await Promise.all(edges.map(load))).map(({ status }) => status).join()
    }
    const { id } = await json(...'rule add front limit 1/h --query do=login --ban 1h'.split(' '))
    for (const expected of ['200,200', '429,429']) {
      assert.equal(await statusesOf('/a?id=1&do=l%6Fgin'), expected)
      assert.equal(await statusesOf('/a?do=login', shared.network.edges[2]!.address), expected)
    }
    assert.deepEqual([await statusesOf('/a'), await statusesOf('/a', '127.0.0.78')], ['429,429', '200,200'])
    const { bans } = await json('rule', 'bans', 'front')
    assert.deepEqual(
      bans.map((ban: ListedBan) => [ban.client, ban.rule, ban.edges]),
      [['127.0.0.77', id, edges.map(({ address }) => address)]],
    )
    assert.match(outputOf(await run('rule', 'unban', 'front', '127.0.0.77')), /Lifted 1 ban: 127.0.0.77/)
    assert.equal(await statusesOf('/a?do=login'), '200,200')
    assert.match(outputOf(await run('rule', 'bans', 'front')), /no banned clients/)
    await json('rule', 'remove', 'front', id, '--yes')
  })

  test('has a password form whose cookie works at every edge, and ends with the rule', async () => {
    const { edges } = shared.network
    const load = ({ address, httpsPort: port }: NetworkEdge, path: string, more: Partial<PageRequest>) =>
      loadPage({
        address,
        port,
        scheme: 'https',
        rejectUnauthorized: false,
        host: 'front.inxt',
        path,
        ...more,
      })
    const add = () => json(...'rule add front password --form --secret USERS --path /staff/*'.split(' '))
    const { id } = await add()
    const body = `rule=${id}&to=/staff/&user=ann&password=right`
    const { headers } = await load(edges[0]!, '/.inxt/sign-in', { method: 'POST', body })
    const cookie = headers['set-cookie']![0]!.split(';')[0]!
    const statusesWith = async (headers: Record<string, string>): Promise<number[]> => [
      ...new Set(
        await Promise.all(edges.map(async edge => (await load(edge, '/staff/', { headers })).status)),
      ),
    ]
    await add()
    assert.deepEqual([await statusesWith({ cookie }), await statusesWith({})], [[200], [401]])
    await json('rule', 'remove', 'front', id, '--yes')
    assert.doesNotMatch(JSON.stringify(await json('secret', 'list', 'front')), /RULE_COOKIE_KEY/)
    await add()
    assert.deepEqual(await statusesWith({ cookie }), [401])
    await json('rule', 'remove', 'front', 'password', '--yes')
  })

  test('keeps serving through changes of rules and origins that would break it', async () => {
    const [edge] = shared.network.edges as [NetworkEdge]
    const dead = `http://127.0.0.1:${await freePorts(1)}`
    const refusal = async (line: string): Promise<string> => {
      const { error } = JSON.parse((await run(...line.split(' '), '--json')).stdout)
      assert.equal(error?.code, 'publish/broken', line)
      assert.equal((await send(edge, '/', { 'if-match': '*' })).status, 200, line)
      return `${error.message} ${error.meaning}`
    }
    assert.match(
      await refusal(`rule add front auth ${dead} --path /new/*`),
      /\/new\/ would answer 502.*not added/s,
    )
    const allowed = await json('rule', 'add', 'front', 'allow', '--path', '/', '--yes')
    await json('rule', 'add', 'front', 'auth', dead, '--skip-trial')
    const removal = await run('rule', 'remove', 'front', allowed.id)
    assert.equal(removal.code, 0)
    assert.match(removal.stderr, /front\.inxt\/ answers 502.*removal of the rule stays/s)
    await json('rule', 'remove', 'front', 'auth', '--yes')
    assert.match(await refusal(`proxy front --url ${dead}`), /front\.inxt\/ answers 502/)
    assert.deepEqual((await json('proxy', 'front')).origins, [origin])
  })

  test('names assets without a lifetime, and the command that makes the edges cache them', async t => {
    const plain = createServer(({ url }, to) => {
      to.writeHead(200, { 'Last-Modified': new Date(0).toUTCString() })
      to.end(url === '/' ? '<img src="/img/logo.png">' : 'picture')
    })
    t.after(() => plain.close().closeAllConnections())
    await once(plain.listen(0, '127.0.0.1'), 'listening')
    const created = await run('proxy', 'gallery', `http://127.0.0.1:${(plain.address() as AddressInfo).port}`)
    assert.match(created.stderr, /no lifetime for \/img\/logo\.png.*inxt proxy gallery --cache-assets 1h/s)
    const { address, httpPort: port } = shared.network.edges[0]!
    const twice = async (path: string): Promise<string> => {
      await loadPage({ address, port, host: 'gallery.inxt', path })
      return `${(await loadPage({ address, port, host: 'gallery.inxt', path })).headers['cache-status']}`
    }
    assert.match(await twice('/img/logo.png'), /fwd=uri-miss/)
    const notes = async () => JSON.stringify(await json('stats', 'gallery'))
    await eventually('the note', async () => (await notes()).includes('inxt proxy gallery --cache-assets 1h'))
    assert.match(await notes(), /commonest reason for cache misses .*: the origin states no lifetime/)
    await json('proxy', 'gallery', '--cache-assets', '1h')
    assert.match(await twice('/img/logo.png'), /; hit/)
    assert.match(await twice('/'), /fwd=uri-miss/)
  })

  test('has neither its origin nor a protected file in any block', async () => {
    const { edges } = shared.network
    const site = join(shared.folder, 'office')
    const write = (path: string, text: string) => writeFile(join(site, path), text)
    const errorOf = async (line: string) => JSON.parse((await run(...line.split(' '), '--json')).stdout).error
    const blocksOf = async ({ root, holders }: { root: string; holders: string[] }): Promise<string> => {
      const { address, httpPort: port } = edges.find(edge => edge.address === holders[0])!
      const car = await loadPage({ address, port, host: address, path: `/ipfs/${root}?format=car` })
      assert.match(`${car.body}`, /public start page/)
      return `${car.body}`
    }
    const visit = async (path: string, headers = {}): Promise<string> => {
      const to = { scheme: 'https', rejectUnauthorized: false, host: 'office.inxt', path, headers } as const
      const pages = await Promise.all(
        edges.map(one => loadPage({ ...to, address: one.address, port: one.httpsPort })),
      )
      return [...new Set(pages.map(({ status, body }) => (status === 200 ? `${body}` : status)))].join()
    }
    await mkdir(join(site, 'staff'), { recursive: true })
    await write('index.html', 'public start page')
    await write('_redirects', '/old / 301')
    await write('staff/salaries.csv', 'first salaries')
    const plain = await json('publish', site, 'office')
    assert.doesNotMatch(await blocksOf(plain), /_private/)
    const secrets = join(shared.folder, 'office.env')
    await writeFile(secrets, 'USERS=ann:right\n')
    await json('secret', 'import', secrets, 'office', '--yes')

    const password = 'rule add office password --secret USERS --path /staff/* --yes'
    const refusal = await errorOf(password)
    assert.match(
      `${refusal.message} ${refusal.hint}`,
      /already: \/staff\/salaries\.csv.*inxt unpublish office/,
    )
    for (const rule of [
      'limit 1000/min',
      'block --address 192.0.2.7',
      'block --path /*.php',
      'block --method POST',
    ])
      await json(...`rule add office ${rule}`.split(' '))
    await json('unpublish', 'office', '--yes')
    await json(...password.split(' '))

    await write('staff/salaries.csv', 'second salaries')
    await write('board.txt', 'minutes of the board')
    await write('_redirects', `/weather ${origin}/forecast?appid=KEY 200\n/detour /board.txt 200`)
    await write('_proxy.json', JSON.stringify({ access: [{ path: '/board.txt', passwordSecret: 'USERS' }] }))
    const preview = await json('publish', site, 'office', '--preview')
    const published = await json('publish', site, 'office')
    assert.equal(preview.cid, published.root)
    assert.doesNotMatch(await blocksOf(published), /salaries|minutes|appid|forecast|127\.0\.0\.1/)
    const authorization = `Basic ${btoa('ann:right')}`
    assert.equal(await visit('/'), 'public start page')
    for (const path of ['/staff/salaries.csv', '/board.txt', '/detour'])
      assert.equal(await visit(path), '401')
    assert.equal(await visit('/staff/salaries.csv', { authorization }), 'second salaries')
    assert.equal(await visit('/staff/salaries.csv', { authorization, range: 'bytes=7-' }), '206')
    assert.equal(await visit('/detour', { authorization }), 'minutes of the board')
    assert.ok((await visit('/weather')).includes(new URL(origin).host))
    assert.ok(requested.includes('/forecast?appid=KEY'))
    assert.equal(await visit('/_redirects', { authorization }), '404')

    // A host that names only the CID has no key.
    const { address, httpPort: port } = edges[0]!
    const byCid = { address, port, host: `${published.root}.ipfs.inxt`, path: '/staff/salaries.csv' }
    assert.equal((await loadPage(byCid)).status, 404)

    const laptop = { XDG_CACHE_HOME: join(shared.folder, 'other-laptop') }
    const read = await commands.run(['proxy', 'office', '--json', '--data', shared.data], laptop)
    assert.partialDeepStrictEqual(JSON.parse(outputOf(read)), { origins: [origin], isEditable: false })
    assert.equal((await run('rule', 'list', 'office')).stderr, '')

    // Passing the rules of the site opens no file that a function guards.
    await mkdir(join(site, 'functions/members'), { recursive: true })
    await mkdir(join(site, 'members'))
    await write('_functions.json', '{}')
    await write(
      'functions/members/_middleware.js',
      'export const onRequest = () => new Response("", { status: 403 })',
    )
    await write(
      'functions/report.js',
      'export const onRequest = ({ env, request }) => env.ASSETS.fetch(new URL("/staff/salaries.csv", request.url))',
    )
    await write('members/list.txt', 'list of members')
    await write('_redirects', '/side /members/list.txt 200')
    const withCode = await commands.run(['publish', site, 'office', '--json', '--data', shared.data], laptop)
    assert.doesNotMatch(await blocksOf(JSON.parse(outputOf(withCode))), /salaries|minutes|list of members/)
    assert.equal(await visit('/side', { authorization }), '404')
    assert.equal(await visit('/report'), 'second salaries')
    assert.equal(await visit('/staff/salaries.csv', { authorization }), 'second salaries')

    assert.doesNotMatch((await run('doctor', 'office')).stdout, /by their CID/)
    const back = `rollback office ${plain.root}`
    assert.match((await errorOf(back)).message, /in plain text.*\/staff\/salaries\.csv/)
    await json(...back.split(' '), '--weaken-protection')
    assert.match((await run('rule', 'list', 'office')).stderr, /by their CID: \/staff\/salaries\.csv/)
    assert.match((await run('doctor', 'office')).stdout, /by their CID: \/staff\/salaries\.csv/)
  })

  test('warns of an HTTPS origin that fails, although plain HTTP only redirects', async () => {
    const { code, stderr } = await run(
      'proxy',
      'secure-front',
      origin.replace('http:', 'https:'),
      '--concurrency',
      '5',
    )
    assert.equal(code, 0, stderr)
    assert.match((await json('proxy', 'secure-front')).rules, /"concurrency": 5/)
    assert.match(stderr, /The start page answers 502/)
  })

  test('explains an error page by its id, and lists past requests with rules for the top clients', async () => {
    const [first] = shared.network.edges as [NetworkEdge]
    const page = await send(first, '/closed?token=secret', { 'cache-control': 'only-if-cached' })
    const id = /Request id: (\w+)/.exec(page.text)![1]!
    const { requests } = await json('logs', 'front', '--requests', '--id', id)
    assert.partialDeepStrictEqual(requests, [
      { edge: first.address, url: 'http://front.inxt/closed', status: 504 },
    ])
    const { stdout } = await run('logs', 'front', '--requests', '--since', '1h', '--limit', '1000')
    for (const { address } of shared.network.edges) assert.match(stdout, new RegExp(`Z +${address} `))
    assert.match(stdout, new RegExp(`miss .* origin=${origin} +originMs=`))
    assert.match(stdout, /reason="No cached copy/)
    assert.match(stdout, /inxt rule add front block --address 127\.[\d.]+ --expires 1d/)
  })

  test('has statistics and a log that name a slow page, a large file and the traffic of the shield', async t => {
    const film = Buffer.alloc(3 * 2 ** 20)
    const app = createServer(({ url }, to) => {
      to.writeHead(url === '/boom' ? 500 : 200, {
        'Cache-Control': 'max-age=3600',
        'Content-Type': 'video/mp4',
        'X-Inxt-Request-Id': 'foreign',
      })
      // The delay is what the statistics must find. A busy machine only lengthens it.
      if (url!.startsWith('/report')) realClock.after(1100, () => to.end('late'))
      else to.end(url!.startsWith('/film') ? film : 'ok')
    })
    t.after(() => app.close().closeAllConnections())
    await once(app.listen(0, '127.0.0.1'), 'listening')
    const url = `http://127.0.0.1:${(app.address() as AddressInfo).port}`
    const rules = join(shared.folder, 'shielded.json')
    await writeFile(rules, JSON.stringify({ origins: { [url]: { shield: true } } }))
    await json('proxy', 'causes', url)
    await json('proxy', 'causes', '--rules', rules)
    const { edges } = shared.network
    const atAll = (path: string) =>
      Promise.all(
        edges.map(({ address, httpPort: port }) => loadPage({ address, port, host: 'causes.inxt', path })),
      )
    let round = 0
    await until('the shield has sent the film to another edge', 120_000, async () => {
      await atAll(`/film?${round++}`)
      const found: SiteStatistics = await json('stats', 'causes')
      return found.edges.find(({ edgeBytes }) => edgeBytes >= film.length)
    })
    for (const path of ['/boom', '/boom']) await atAll(path)
    const [late] = await atAll('/report')
    const ids = (await Promise.all([atAll('/report?both'), atAll('/report?both')]))
      .flat()
      .filter(({ headers }) => !`${headers['cache-status']}`.includes('; hit'))
      .map(({ headers }) => `${headers['x-inxt-request-id']}`)
    for (const id of ids) assert.match(id, /^[0-9a-f]{16}$/)
    assert.equal(new Set(ids).size, ids.length, 'requests that share a response have their own ids')

    const text = outputOf(await run('stats', 'causes'))
    assert.match(
      text,
      /median +95th percentile +between edges +origin or function\n(.*\n)*.*:00 +\d+( +[\d,]+ ms){4}/,
    )
    assert.match(text, /total wait\n(.*\n)* +\/report .*5xx\n +\/boom .*to visitors\n +\/film +\d+ MiB/s)
    assert.match(
      outputOf(await run('stats')),
      /slowest\n +causes +\d+ MiB +[\d.]+ MiB +\/film +\/\w+\n.*interface/s,
    )

    const search = ['logs', 'causes', '--requests', '--slower', '1000ms', '--path', '/rep*']
    const { requests } = await json(...search, '--edge', edges[0]!.address)
    const id = late!.headers['x-inxt-request-id']
    assert.equal(requests[0].id, id)
    for (const { edge } of requests) assert.equal(edge, edges[0]!.address)
    assert.match((await run(...search, '--edge', '192.0.2.1')).stderr, /not the address of an edge/)
  })

  test('has the traffic of an open WebSocket in its statistics', async t => {
    const sent = Buffer.alloc(2 * 2 ** 20)
    const app = createServer((_, to) => to.end()).on('upgrade', (_, socket) => {
      t.after(() => socket.destroy())
      socket
        .on('error', () => {})
        .write('HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n')
      socket.write(sent)
    })
    t.after(() => app.close().closeAllConnections())
    await once(app.listen(0, '127.0.0.1'), 'listening')
    await json('proxy', 'chat', `http://127.0.0.1:${(app.address() as AddressInfo).port}`)
    const { address: host, httpPort: port } = shared.network.edges[0]!
    const headers = { host: 'chat.inxt', connection: 'Upgrade', upgrade: 'websocket' }
    const upgrade = get({ host, port, path: '/room', headers })
    const [, socket] = await once(upgrade, 'upgrade', { signal: AbortSignal.timeout(60_000) })
    t.after(() => socket.destroy())
    socket.on('error', () => {}).resume()
    await until('the bytes are counted', 60_000, async () => {
      const { details }: SiteStatistics = await json('stats', 'chat', '--details')
      return details!.bytesByPath['/room'] === sent.length || undefined
    })
  })

  test('gets plain headers through a tunnel to a Unix socket, where a form waits for a restart', async t => {
    const path = join(shared.folder, 'app.sock')
    const app = createServer((from, to) => {
      // An edge never repeats a form, so one that crossed the close of a kept connection would fail.
      to.setHeader('Connection', 'close')
      to.write(`${from.headers['x-script-name']} `)
      from.pipe(to)
    })
    t.after(() => app.close().closeAllConnections())
    await once(app.listen(path), 'listening')
    const rules = join(shared.folder, 'socket.json')
    await writeFile(rules, '{"origins": {"tunnel:app": {"headers": {"X-Script-Name": "/shop"}}}}')
    await json('name', 'register', 'socket', '--yes')
    const words = 'service register app --type inxt-origin --under socket --through-edge --restart-wait 60s'
    await using tunnel = startInxt([
      ...words.split(' '),
      ...['--socket', path, '--check', 'http:/health', '--data', shared.data, '--yes'],
    ])
    await tunnel.printed(/tunnel:app/)
    await json('proxy', 'socket', 'tunnel:app')
    await json('proxy', 'socket', '--rules', rules)
    const post = async ({ address, httpPort: port }: NetworkEdge): Promise<string> =>
      `${(await loadPage({ address, port, host: 'socket.inxt', path: '/', method: 'POST', body: 'order' })).body}`
    const { edges } = shared.network
    for (const edge of edges)
      await until('the tunnel', 60_000, async () => (await post(edge)) === '/shop order' || undefined)
    app.close().closeAllConnections()
    await once(app, 'close')
    const waitsForASecond = ({ address, httpPort: port }: NetworkEdge): Promise<void> => {
      const to = { host: address, port, headers: { host: 'socket.inxt' }, signal: AbortSignal.timeout(1000) }
      return assert.rejects(once(get(to), 'response'), { name: 'AbortError' })
    }
    const answers = Promise.all(edges.map(post))
    await Promise.all(edges.map(waitsForASecond))
    app.listen(path)
    assert.deepEqual(new Set(await answers), new Set(['/shop order']))
  })

  test('shows its requests at all edges, with shortened addresses', async () => {
    await using following = startInxt(['logs', 'front', '--requests', '--data', shared.data])
    await following.printed(/Following/)
    await until(`a line of each edge`, 60_000, async () => {
      // An edge that missed the command's first question records requests from its next one on.
      await versionsAt('/a')
      for (const { address } of shared.network.edges)
        assert.match(
          following.output(),
          new RegExp(`${address} +127\\.\\d+\\.\\d+\\.0/24 +200 +(hit|miss) .* ms .* GET http://front`),
        )
      return true
    })
  })
})
