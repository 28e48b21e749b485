// The local resolver in this process, on loopback: its configuration file and the routes of its page.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdtemp, readFile, rm, symlink, utimes, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { describe, type TestContext, test } from 'node:test'
import { promisify } from 'node:util'
import { callEdge } from '../../base/io/edge-client.ts'
import { eventually } from '../../base/io/eventually.ts'
import { writeWhole } from '../../base/io/file.ts'
import { offerSecret } from '../../base/io/local-secret.ts'
import { silentLog } from '../../base/io/log.ts'
import { addressText } from '../../base/ip-address.ts'
import type { Field, IngressRequest } from '../../edge/semantics/message.ts'
import { queryDns, queryFor } from '../../resolver/io/dns-client.ts'
import { rcodes, types } from '../../resolver/wire/codes.ts'
import { decodeMessage, encodeMessage } from '../../resolver/wire/message.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { dataOctets } from '../../resolver/wire/rdata.ts'
import { resolverApi } from '../api/routes.ts'
import { createPageHandler } from '../page/handler.ts'
import { lookUpsMax } from '../recursive/lookup-shares.ts'
import { mergeSettings } from '../resolver-settings.ts'
import { LocalResolver } from './local-resolver.ts'
import { pageSecretFile } from './page-secret.ts'

const other = '192.0.2.9'

/**
 * Only root sees that no program still writes a file. For other users, the watcher waits 30 s for a shorter file,
 * unless its times show a rename after the last write. A rename in the same tick of the clock does not show.
 */
async function replaceFile(file: string, text: string): Promise<void> {
  await writeWhole(file, text)
  await utimes(file, new Date(), new Date(Date.now() - 1000))
}

async function open(t: TestContext, text: string, pageAddress = 'off') {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-resolver-'))
  const file = join(folder, 'resolver.yaml')
  await writeFile(join(folder, 'list.txt'), '! a list\n||ads.example^\n')
  await writeFile(file, text)
  const pageOf = (resolver: LocalResolver) => createPageHandler(resolver, async () => undefined)
  const start = () =>
    LocalResolver.start({
      given: { listen: ['127.0.0.1:0'], page: pageAddress, router: 'never' },
      configurationFile: file,
      roots: ['127.0.0.1'],
      serverPort: 9,
      anchors: [],
      network: undefined,
      gateway: undefined,
      folder,
      cacheFile: undefined,
      pageOf,
      secretFolder: folder,
      system: {
        signature: async () => '',
        read: async () => ({ isConnected: true, servers: [], domains: [] }),
      },
      log: silentLog,
    })
  let resolver = await start()
  let page = pageOf(resolver)
  t.after(async () => {
    await resolver[Symbol.asyncDispose]()
    await rm(folder, { recursive: true })
  })
  return {
    folder,
    file,
    status: () => resolver.status(),
    resolve: (name: string, client: string, type: number = types.A) =>
      resolver.resolve(parseName(name), type, client),
    pagePort: () => Number(new URL(resolver.listeners.page!).port),
    async restart() {
      await resolver[Symbol.asyncDispose]()
      resolver = await start()
      page = pageOf(resolver)
    },
    /** Asks from one socket, often enough for the add-on to repeat the answer. Returns the distinct answers. */
    async lookUpOften(name: string, from: string): Promise<string[]> {
      const port = Number(resolver.listeners.addresses[0]!.split(':')[1])
      await using socket = createSocket('udp4').bind(0, from)
      const found = new Set<string>()
      for (let i = 0; i < 6; i++) {
        socket.send(encodeMessage(queryFor({ name, type: types.A })), port, '127.0.0.1')
        const { answers } = decodeMessage((await once(socket, 'message'))[0])
        found.add(answers.map(({ data }) => addressText(dataOctets(data))).join())
      }
      return [...found]
    },
    async lookUp(name: string): Promise<string> {
      const port = Number(resolver.listeners.addresses[0]!.split(':')[1])
      const { answers } = await queryDns({
        server: '127.0.0.1',
        port,
        name,
        type: types.A,
        timeoutMs: 60_000,
      })
      return answers.map(({ data }) => addressText(dataOctets(data))).join()
    },
    /** A request with a body is a POST. */
    async call(target: string, body?: object, client = '127.0.0.1', ...fields: Field[]) {
      const request = {
        method: body === undefined ? 'GET' : 'POST',
        target,
        fields: [['host', '127.0.0.1'], ...fields],
        body: Readable.from([Buffer.from(JSON.stringify(body ?? ''))]),
        client,
        receivedAt: Date.now(),
      }
      const response = await page(request as unknown as IngressRequest)
      return { ...JSON.parse(Buffer.from(response.body as Uint8Array).toString()), status: response.status }
    },
  }
}

// The resolvers share one thread. With all of them starting at once, a command could time out.
describe('the local resolver', { concurrency: 6 }, () => {
  test('`inxt resolver status` shows the key of a forwarder only with --json', async t => {
    const { folder, lookUp, pagePort } = await open(t, 'forward: https://127.0.0.1:9/k3y\n', '127.0.0.1:0')
    await lookUp('www.example')
    const args = [join(import.meta.dirname, '../../cli/inxt.mjs'), 'resolver', 'status']
    const status = (...more: string[]) =>
      promisify(execFile)(process.execPath, [...args, '--page', `127.0.0.1:${pagePort()}`, ...more], {
        env: { ...process.env, XDG_CACHE_HOME: folder },
      })
    const [text, json] = await Promise.all([status(), status('--json')])
    assert.match(text.stdout, /^ +the forwarder https:.*… refuses.*\n +https:.*… +no answer/ms)
    assert.doesNotMatch(text.stdout, /k3y/)
    assert.match(json.stdout, /k3y/)
  })

  test('applies a changed file, and keeps its settings if the file is invalid', async t => {
    const { file, lookUp, status } = await open(t, 'localRecords:\n  - 192.168.1.9 nas.lan\n')
    for (let i = 0; i < 4; i++) assert.equal(await lookUp('nas.lan'), '192.168.1.9')
    // A missing address is an error only in place of another, and the wildcard may stand for 127.0.0.1 alone.
    const listen = 'listen: [0.0.0.0:0, 127.0.0.2:0]'
    await replaceFile(
      file,
      `block: list.txt\nforward: udp://127.0.0.1:9\n${listen}\nlocalRecords: [nas.lan A 10.0.0.9]\n`,
    )
    await eventually('the record has changed', async () => (await lookUp('nas.lan')) === '10.0.0.9')
    assert.equal(await lookUp('www.ads.example'), '0.0.0.0')
    await lookUp('www.example')
    assert.equal(status().upstreams[0]!.server, 'udp://127.0.0.1:9')
    const rows: [text: string, problem: RegExp][] = [
      ['blocks: list.txt', /no setting "blocks"/],
      ['block: missing.txt', /no such file/],
      ['rules:\n  - *.ads.example', /alias/],
      ['rules: ["a b c"]', /rules:1: this is not a valid rule/],
      ['rules:\n  - ||ads.example^', /in quotes/],
      ['rules: ["||a.example^$client=10.0.0.1"]', /not supported.*"clients"/],
      ['localRecords: [10.0.0.999 nas.lan]', /10.0.0.999 is not an IP address/],
      ['localRecords: [nas.lan 10.0.0.9]', /address must come before.*"10.0.0.9 nas.lan"/],
      ['localRecords: [nas.lan A]', /nas.lan A 192/],
      ['fallback: 9.9.9.9', /encrypted/],
      ['listen: 192.0.2.77:5353', /does not have this address/],
      ['clients: [{ name: a, addresses: [nowhere] }]', /client "a": nowhere/],
    ]
    for (const [text, problem] of rows) {
      await replaceFile(file, `${text}\n`)
      await eventually(text, () => problem.test(status().configuration!.problem ?? ''))
      assert.equal(await lookUp('ads.example'), '0.0.0.0')
    }
  })

  test('starts with its last settings if the file is wrong, empty or gone', async t => {
    const { file, lookUp, status, restart } = await open(t, 'queryLog: names\n')
    await replaceFile(file, 'queryLog: names\nblock: list.txt\n')
    await eventually('the list is in use', () => status().lists.length > 0)
    const rows: [text: string | undefined, problem: RegExp][] = [
      ['safesearch: true\n', /no setting "safesearch"/],
      ['block: missing.txt\n', /no such file/],
      ['', /is empty.*last-settings\.yaml/],
      [undefined, /is gone/],
    ]
    for (const [text, problem] of rows) {
      await (text === undefined ? rm(file) : replaceFile(file, text))
      await restart()
      assert.match(status().configuration!.problem!, problem)
      assert.equal(await lookUp('ads.example'), '0.0.0.0')
    }
    await replaceFile(file, '{}\n')
    await eventually('the defaults apply', () => status().configuration!.problem === null)
    assert.deepEqual(status().lists, [])
  })

  test('works without a missing address, unless it may be a typo for one that works', async t => {
    const { file, call, lookUp, status, restart } = await open(t, 'listen: [127.0.0.2:0, 192.0.2.77:5353]\n')
    const isLeftOut = () => /192.0.2.77.*does not have/.test(status().configuration!.addressProblems!.join())
    assert.ok(isLeftOut())
    await restart()
    assert.deepEqual([isLeftOut(), status().configuration!.problem], [true, null])
    assert.partialDeepStrictEqual((await call('/check', {})).checks[0], { name: 'address', state: 'warning' })
    await call('/rule', { name: 'ads.example', isBlocked: true })
    assert.equal(await lookUp('ads.example'), '0.0.0.0')
    await replaceFile(file, 'listen: [192.0.2.78:5353, 192.0.2.77:5353]\n')
    await restart()
    assert.match(status().configuration!.problem!, /192.0.2.78:5353: this machine does not have/)
    await assert.doesNotReject(lookUp('localhost'))
    assert.match((await call('/rule', { name: 'a.example', isBlocked: true })).what, /does not have/)
    assert.match(status().addresses.join(), /127.0.0.2/)
  })

  test('says that its file is not applied, and applies it when the cause is gone', async t => {
    const { file, folder, call, lookUp, status, pagePort } = await open(t, `allow: ${other}\n`, '127.0.0.1:0')
    const inxt = (...words: string[]) =>
      promisify(execFile)(
        process.execPath,
        [
          join(import.meta.dirname, '../../cli/inxt.mjs'),
          'resolver',
          ...words,
          '--page',
          `127.0.0.1:${pagePort()}`,
        ],
        { env: { ...process.env, XDG_CACHE_HOME: folder } },
      )
    await replaceFile(file, `allow: ${other}\nblock: late.txt\n`)
    await eventually('the file has failed', () => status().configuration!.problem !== null)
    assert.partialDeepStrictEqual((await call('/check', {})).checks[0], { name: 'settings', state: 'failed' })
    await assert.rejects(inxt('status', '--json'), { code: 1, stdout: /late.txt/ })
    assert.match((await inxt('why', 'localhost')).stdout, /not applied: .*late.txt/)
    assert.match((await call('/status', undefined, other)).configuration.problem, /^sign in/)
    assert.match((await call('/why?name=localhost', undefined, other)).configurationProblem, /^sign in/)
    await replaceFile(join(folder, 'late.txt'), 'ads.example\n')
    await eventually('the file applies', () => status().configuration!.problem === null)
    assert.equal(await lookUp('ads.example'), '0.0.0.0')
  })

  test('starts without a list that was deleted, and uses it when it returns', async t => {
    const { folder, lookUp, status, restart } = await open(t, 'block: list.txt\nrules: [own.example]\n')
    await rm(join(folder, 'list.txt'))
    await restart()
    assert.match(status().lists[0]!.problem!, /no such file/)
    assert.equal(await lookUp('own.example'), '0.0.0.0')
    await replaceFile(join(folder, 'list.txt'), '||ads.example^\n')
    await eventually('the list is back', () => status().lists[0]!.problem === undefined)
    assert.equal(await lookUp('ads.example'), '0.0.0.0')
  })

  test('without a gateway or a network, its check asks only name servers, and only for this machine', async t => {
    const { call } = await open(t, `allow: ${other}\n`)
    assert.equal((await call('/check', {}, other)).status, 401)
    const { checks } = await call('/check', {})
    assert.deepEqual([checks.length, checks[0].name, checks[0].state], [1, 'names', 'failed'])
  })

  test('says where a list belongs that it may not read', async t => {
    const { file, folder, status } = await open(t, '')
    // Not even root may read a write-only setting of the kernel.
    await symlink('/proc/sys/vm/drop_caches', join(folder, 'small.txt'))
    // A large list is read by another process. Only other users than root can be denied one.
    await writeFile(join(folder, 'large.txt'), 'ads.example\n'.repeat(10_000), { mode: 0 })
    for (const list of process.getuid?.() === 0 ? ['small.txt'] : ['small.txt', 'large.txt']) {
      await replaceFile(file, `block: ${list}\n`)
      await eventually(list, () => status().configuration!.problem?.includes(list))
      assert.match(status().configuration!.problem!, /permission denied \(Keep the file in .*home folders/)
    }
  })

  test('`inxt resolver block` says that it adds no list', async t => {
    const { folder, pagePort } = await open(t, '', '127.0.0.1:0')
    const args = [join(import.meta.dirname, '../../cli/inxt.mjs'), 'resolver', 'block']
    const block = (name: string) =>
      promisify(execFile)(process.execPath, [...args, name, '--page', `127.0.0.1:${pagePort()}`], {
        cwd: folder,
        env: { ...process.env, XDG_CACHE_HOME: folder },
      })
    assert.match((await block('list.txt')).stderr, /No list was added: \|\|list\.txt\^ only blocks.*"block:"/)
    assert.match((await block('https://lists.example/ads')).stderr, /\|\|lists\.example\^.*enter its URL/)
    assert.doesNotMatch((await block('https://ads.example/')).stderr, /list/)
    await assert.rejects(block(join(folder, 'list.txt')), { stderr: /copy the file beside resolver\.yaml/ })
  })

  test('explains an answer to others without its rule, and without keys', async t => {
    const forward = 'https://127.0.0.1:9/k3y'
    const { call } = await open(t, JSON.stringify({ allow: other, block: 'list.txt', forward }))
    const why = (name: string) => call(`/why?name=${name}`, undefined, other)
    const { security, rule } = await why('ads.example')
    assert.deepEqual([security, rule], ['blocked', undefined])
    assert.doesNotMatch(
      JSON.stringify([await why('ads.example'), await why('www.example')]),
      /k3y|inxt-resolver-/,
    )
  })

  test('gives its own negative answers an SOA record, and keeps special names at home', async t => {
    const rules = ['ads.example', '||gone.example^$dnsrewrite=NXDOMAIN', '||no.example^$dnsrewrite=REFUSED']
    const { resolve } = await open(t, JSON.stringify({ rules }))
    for (const [name, type, expected] of [
      ['ads.example', types.A, [rcodes.NOERROR, 1, []]],
      ['ads.example', types.HTTPS, [rcodes.NOERROR, 0, [types.SOA]]],
      ['gone.example', types.A, [rcodes.NXDOMAIN, 0, [types.SOA]]],
      ['no.example', types.A, [rcodes.REFUSED, 0, []]],
      ['use-application-dns.net', types.A, [rcodes.NXDOMAIN, 0, [types.SOA]]],
      ['_dns.resolver.arpa', types.SVCB, [rcodes.NOERROR, 0, [types.SOA]]],
    ] as const) {
      const { rcode, answers, authorities } = await resolve(name, other, type)
      assert.deepEqual([rcode, answers.length, authorities.map(set => set.type)], expected, name)
    }
  })

  test('sends a name without a dot only to a forwarder at home', async t => {
    // The host of this forwarder has no address, so nothing leaves this machine.
    const forward = ['tls://dns.invalid', 'nas=127.0.0.1:9']
    const { call } = await open(t, JSON.stringify({ forward, localRecords: ['10.0.0.9 printer'] }))
    const rcodesOf = (...names: string[]) =>
      Promise.all(names.map(async name => (await call(`/why?name=${name}`)).rcode))
    assert.deepEqual(await rcodesOf('wpad', 'printer', 'nas', 'com&type=DS'), [
      'NXDOMAIN',
      'NOERROR',
      'SERVFAIL',
      'SERVFAIL',
    ])
    await call('/settings', { forward: ['127.0.0.1:9'] })
    assert.deepEqual(await rcodesOf('wpad'), ['SERVFAIL'])
  })

  test('names a client in full, also with a slash', async t => {
    const clients = [{ name: 'TV 1/2?', addresses: [other], rules: ['ads.example'] }]
    const { call } = await open(t, JSON.stringify({ clients }))
    assert.equal((await call(`/why?name=ads.example&client=${other}`)).reason, 'blocked by rules of TV 1/2?')
  })

  test('blocks a name whose rule was switched off', async t => {
    const { call, lookUp } = await open(t, 'rules: ["||a.example^$badfilter", "||B.example^$badfilter"]\n')
    await call('/rule', { name: 'a.example', isBlocked: true })
    assert.equal(await lookUp('a.example'), '0.0.0.0')
    assert.match((await call('/rule', { name: 'b.example', isBlocked: true })).what, /badfilter overrides/)
  })

  test('names the rule, unblocks, pauses, and keeps the comments of the file', async t => {
    const { file, folder, call, lookUp } = await open(
      t,
      '# mine\nblock: list.txt\nrules:\n  - one.example # why\n',
    )
    const { rule } = await call('/why?name=https://www.ads.example/page')
    assert.deepEqual(rule, { list: join(folder, 'list.txt'), line: 2, text: '||ads.example^' })
    await call('/rule', { name: 'www.ads.example', isBlocked: false })
    assert.deepEqual([await lookUp('www.ads.example'), await lookUp('ads.example')], ['', '0.0.0.0'])
    assert.match((await call('/rule', { name: 'a.www.ads.example', isBlocked: true })).what, /overrides/)
    const text = await readFile(file, 'utf8')
    assert.match(text, /^# mine\n.*# why\n {2}- "@@\|\|www.ads.example\^"/s)
    for (const wrong of [
      { block: ['/etc/passwd'] },
      { forward: ['lan=10.0.0.1,/etc/passwd'] },
      { clients: [{ name: 'a', addresses: ['10.0.0.1'], unblock: ['/etc/passwd'] }] },
      { localRecords: ['a.lan A 1'] },
      ...['', 'http://cam.lan', 'nas.lan:8080'].map(name => ({ localRecords: [`192.168.1.9 ${name}`] })),
      { clients: ['a', 'b'].map(name => ({ name, addresses: ['10.0.0.1'] })) },
    ])
      assert.equal((await call('/settings', wrong)).status, 400)
    assert.equal(await readFile(file, 'utf8'), text)
    await call('/settings', { localRecords: ['192.168.1.9 nas.lan, printer.lan'] })
    assert.equal(await lookUp('nas.lan'), '192.168.1.9')
    await call('/pause?minutes=5', {})
    assert.equal(await lookUp('ads.example'), '')
    await call('/pause?minutes=0', {})
    assert.equal(await lookUp('ads.example'), '0.0.0.0')
  })

  test('refuses settings from a page that has missed a change of them', async t => {
    const schedules = [{ from: '21:00', to: '07:00', blockServices: [] }]
    const clients = [{ name: 'Tablet', addresses: [other], schedules }]
    const { file, call } = await open(t, JSON.stringify({ block: 'list.txt', clients }))
    const { status: _, ...expected } = await call('/settings')
    assert.equal((await call('/settings', { queryLog: 'clients', expected })).status, 200)
    await call('/rule', { name: 'games.example', isBlocked: true, client: 'Tablet' })
    const text = await readFile(file, 'utf8')
    const { what } = await call('/settings', { clients, expected: { clients: expected.clients } })
    assert.match(what, /"clients" was changed elsewhere/)
    assert.equal(await readFile(file, 'utf8'), text)
    assert.equal((await call('/settings', { rules: ['a.example'], expected: { rules: [] } })).status, 200)
  })

  test('undoes a block without an exception, and not over a later change', async t => {
    const text = 'block:   list.txt # mine\n'
    const { file, call, lookUp } = await open(t, text)
    const first = await call('/rule', { name: 'example', isBlocked: true })
    const second = await call('/rule', { name: 'example', isBlocked: false })
    assert.match((await call('/rule/undo', { undo: first.undo })).what, /changed again/)
    for (const { undo } of [second, first]) assert.equal((await call('/rule/undo', { undo })).status, 200)
    assert.deepEqual([await readFile(file, 'utf8'), await lookUp('ads.example')], [text, '0.0.0.0'])
    assert.match((await call('/rule/undo', { undo: first.undo })).what, /no longer/)
    await call('/rule', { name: 'ads.example', isBlocked: false })
    await call('/rule/remove', { name: 'ads.example', isBlocked: false })
    assert.equal(await lookUp('ads.example'), '0.0.0.0')
  })

  test('keeps every rule if blocking or unblocking fails', async t => {
    const schedules = [{ from: '00:00', to: '24:00', blockAll: true, rules: ['@@||school.example^'] }]
    const own = ['||games.example^', '@@||shop.example^']
    const clients = [{ name: 'Mia', addresses: [other], rules: own, schedules }]
    const rules = ['@@||nas.example^', '||chat.example^']
    const settings = { rules, localRecords: ['10.0.0.9 nas.example'], clients }
    const text = JSON.stringify(settings)
    const { file, folder, call, lookUp, pagePort } = await open(t, text, '127.0.0.1:0')
    const rows: [name: string, isBlocked: boolean, client: string, cause: RegExp][] = [
      ['games.example', false, 'Mia', /schedule 1 of Mia.*Pause blocking for Mia/],
      ['school.example', true, 'Mia', /schedule 1 of Mia.*Remove the exception/],
      ['www.shop.example', true, 'Mia', /your rule @@\|\|shop/],
      ['nas.example', true, '', /a local record/],
    ]
    for (const [name, isBlocked, client, cause] of rows) {
      const { what, hint } = await call('/rule', { name, isBlocked, client })
      assert.match(`${what} ${hint}`, cause)
      assert.deepEqual([await readFile(file, 'utf8'), (await call('/settings')).rules], [text, rules])
    }
    const words = [
      'resolver',
      'unblock',
      'games.example',
      '--client',
      'Mia',
      '--page',
      `127.0.0.1:${pagePort()}`,
    ]
    const command = promisify(execFile)(
      process.execPath,
      [join(import.meta.dirname, '../../cli/inxt.mjs'), ...words],
      { env: { ...process.env, XDG_CACHE_HOME: folder } },
    )
    await assert.rejects(command, { code: 1, stderr: /^error: Nothing is saved.*\nThe resolver refused/m })
    assert.deepEqual((await call('/rule', { name: 'a.example', isBlocked: false })).exceptFor, ['Mia'])

    const unusable = JSON.stringify({ ...settings, listen: `127.0.0.1:${pagePort()}` })
    await replaceFile(file, unusable)
    const { what } = await call('/rule', { name: 'chat.example', isBlocked: false })
    assert.match(what, /port is in use/)
    assert.deepEqual([await readFile(file, 'utf8'), await lookUp('chat.example')], [unusable, '0.0.0.0'])
  })

  test('names the schedule and the pause of a client, but not to others', async t => {
    const schedules = [{ from: '00:00', to: '24:00', blockAll: true }]
    const clients = [{ name: 'Tablet', addresses: ['fd00::7'], schedules }]
    const { call } = await open(t, JSON.stringify({ allow: other, timeZone: 'Asia/Tokyo', clients }))
    const why = () => call('/why?name=www.example&client=Tablet')
    const schedule = { name: 'schedule 1 of Tablet (00:00 to 24:00)', until: null, timeZone: 'Asia/Tokyo' }
    assert.deepEqual((await why()).schedule, schedule)
    const unblock = { name: 'shop.example', isBlocked: false, client: 'Tablet' }
    assert.match((await call('/rule', unblock)).what, /schedule 1 of Tablet .* overrides/)
    assert.equal((await why()).client, 'Tablet')
    await call('/settings', { timeZone: 'Europe/Berlin' })
    assert.equal((await call('/settings', { timeZone: 'Berlin' })).status, 400)
    assert.equal((await why()).schedule.timeZone, 'Europe/Berlin')
    for (const client of ['Tablett', ''])
      assert.equal((await call(`/pause?minutes=5&client=${client}`, {})).status, 400)
    const { pausedUntil } = await call('/pause?minutes=5&client=tablet', {})
    const { security, pauses } = await why()
    assert.deepEqual(
      [security, pauses],
      ['blocked', [{ client: 'Tablet', until: pausedUntil, includesClientRules: false }]],
    )
    assert.equal((await call('/pause?minutes=5&client=FD00:0::7', {})).pauses[1].client, 'fd00::7')
    assert.doesNotMatch(JSON.stringify(await call('/status', undefined, other)), /Tablet|fd00/)
  })

  test('switches a list off and on, and reports the result of an update for each list', async t => {
    const url = 'http://127.0.0.1:9/list'
    const { call, lookUp, folder } = await open(t, `block: [list.txt, ${url}]\ndisabledLists: ./list.txt\n`)
    const list = join(folder, 'list.txt')
    const results = async (body: object): Promise<string[]> =>
      (await call('/lists/update', body)).lists.map((one: { result: string }) => one.result)
    assert.partialDeepStrictEqual((await call('/status')).lists, [
      { file: list, isDisabled: true, bytes: 24 },
      { file: url, isPending: true },
    ])
    assert.match((await call('/lists/update', { list })).what, /switched off/)
    await call('/lists/switch', { list, isDisabled: false })
    assert.equal(await lookUp('ads.example'), '0.0.0.0')
    assert.deepEqual(await results({}), ['unchanged', 'failed'])
    await call('/lists/switch', { list, isDisabled: true })
    assert.equal((await call('/why?name=ads.example')).rule, undefined)
    assert.equal((await call('/lists/switch', { list: '/etc/passwd', isDisabled: true })).status, 400)
  })

  test('shows the title of a list, and updates a list by its title or file name', async t => {
    const { call, folder } = await open(t, 'block: list.txt\n')
    const file = join(folder, 'list.txt')
    const update = async (list: string) => (await call('/lists/update', { list })).lists?.[0]
    await writeFile(file, `# Title: \x1b${'a'.repeat(500)}\nads.example\n`)
    assert.equal((await update('list.txt')).title, `\\x1b${'a'.repeat(76)}`)
    await writeFile(file, '[Adblock Plus]\r\n! Title: My ads \r\n||ads.example^\r\n')
    assert.equal((await update('list.txt')).title, 'My ads')
    assert.equal((await update('My ads')).file, file)
    assert.equal(await update('other.txt'), undefined)
    await call('/lists/switch', { list: file, isDisabled: true })
    assert.equal((await call('/status')).lists[0].title, 'My ads')
    assert.match((await call('/lists/update', { list: 'list.txt' })).what, /switched off/)
  })

  test('shows and updates the list of services, if the settings use it', async t => {
    const listOf = (rule: string) => JSON.stringify({ blocked_services: [{ id: 'chat', rules: [rule] }] })
    let body = listOf('chat.example')
    await using server = createServer((_, response) => response.end(body))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
    const { call, lookUp } = await open(t, `serviceList: ${url}\nblockServices: chat\n`)
    const update = async (): Promise<string> => (await call('/lists/update', {})).lists[0].result
    await update()
    assert.partialDeepStrictEqual((await call('/status')).lists, [{ file: url, kind: 'services', names: 1 }])
    body = listOf('new-chat.example')
    assert.deepEqual([await update(), await lookUp('new-chat.example')], ['updated', '0.0.0.0'])
    assert.equal(await update(), 'unchanged')
    body = '{}'
    assert.deepEqual([await update(), await lookUp('new-chat.example')], ['failed', '0.0.0.0'])
    await call('/settings', { blockServices: [] })
    assert.deepEqual((await call('/status')).lists, [])
  })

  test('finishes an update during which the settings change', async t => {
    let isChanged = false
    await using server = createServer((_, response) => isChanged && response.end('new.example\n'))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
    const { call, lookUp } = await open(t, `block: ${url}\n`)
    const updating = call('/lists/update', {})
    await once(server, 'request')
    isChanged = true
    await call('/settings', { rules: ['a.example'] })
    const [{ names, problem }] = (await updating).lists
    assert.deepEqual([names, problem], [1, undefined])
    assert.equal(await lookUp('new.example'), '0.0.0.0')
  })

  const onLinux = { skip: process.platform !== 'linux' && 'needs several loopback addresses' }
  test('repeated answers stay with their client, and end with a pause', onLinux, async t => {
    const [parent, child] = ['127.0.0.2', '127.0.0.3']
    const schedules = [{ from: '00:00', to: '24:00', rules: ['||games.localhost^'] }]
    const { call, lookUpOften } = await open(t, JSON.stringify({ schedules }))
    const ask = (from: string) => lookUpOften('games.localhost', from)
    const answers = async () => [...(await ask(parent)), ...(await ask(child))]
    assert.deepEqual(await answers(), ['0.0.0.0', '0.0.0.0'])
    await call(`/pause?minutes=5&client=${parent}`, {})
    for (let i = 0; i < 2; i++) assert.deepEqual(await answers(), ['127.0.0.1', '0.0.0.0'])
    await call(`/pause?minutes=0.001&client=${parent}`, {})
    await eventually('the pause has ended', async () => (await call('/status')).pauses.length === 0)
    assert.deepEqual(await answers(), ['0.0.0.0', '0.0.0.0'])
  })

  test('applies the rules of each client', async t => {
    const clients = [
      { name: 'guests', addresses: ['192.0.2.0/24'], rules: ['||games.example^'] },
      { name: 'work', addresses: [other], usesCommonLists: false },
    ]
    const { call } = await open(t, JSON.stringify({ block: ['list.txt'], clients }))
    const blockedFor = async (client: string): Promise<boolean[]> => [
      (await call(`/why?name=ads.example&client=${client}`)).security === 'blocked',
      (await call(`/why?name=games.example&client=${client}`)).security === 'blocked',
    ]
    assert.deepEqual(await blockedFor('10.0.0.1'), [true, false])
    assert.deepEqual(await blockedFor('192.0.2.1'), [true, true])
    assert.deepEqual(await blockedFor(other), [false, false])
    assert.deepEqual(await blockedFor('Guests'), [true, true])
    assert.equal((await call('/why?name=ads.example&client=gusts')).status, 400)
    for (const client of ['gusts', '10.0.0.1']) {
      const { what } = await call('/rule', { name: 'ads.example', isBlocked: false, client })
      assert.match(what, /No client has/)
    }
    const saved = await call('/rule', { name: 'ads.example', isBlocked: false, client: 'guests' })
    assert.equal(saved.client, 'guests')
    assert.deepEqual(await blockedFor('192.0.2.1'), [false, true])
    assert.deepEqual(await blockedFor('10.0.0.1'), [true, false])
    assert.deepEqual((await call('/rule', { name: 'games.example', isBlocked: false })).exceptFor, ['guests'])
    assert.deepEqual((await call('/rule', { name: 'new.example', isBlocked: true })).exceptFor, ['work'])
  })

  test('answers wildcards of both formats, and says that a local record overrides a rule', async t => {
    const localRecords = ['10.0.0.1 *.a.lan', '*.b.lan A 10.0.0.2', '10.0.0.3 x.b.lan', 'x.a.lan A 10.0.0.4']
    const { call, lookUp } = await open(t, JSON.stringify({ localRecords }))
    const found = await Promise.all(['y.z.a.lan', 'y.b.lan', 'x.b.lan', 'x.a.lan'].map(lookUp))
    assert.deepEqual(found, ['10.0.0.1', '10.0.0.2', '10.0.0.3', '10.0.0.4'])
    assert.deepEqual((await call('/why?name=1.0.0.10.in-addr.arpa&type=PTR')).answers, [])
    assert.match((await call('/rule', { name: 'x.b.lan', isBlocked: true })).what, /local record overrides/)
  })

  test('lets other machines read its state, and do more after a sign-in', async t => {
    const { call, lookUp } = await open(t, `allow: ${other}\nqueryLog: clients\nblock: list.txt\n`)
    await lookUp('ads.example')
    assert.equal((await call('/status', undefined, '192.0.2.10')).status, 403)
    assert.doesNotMatch(
      JSON.stringify([await call('/status', undefined, other), await call('/history', undefined, other)]),
      /ads/,
    )
    for (const target of ['/pause?minutes=1', '/flush', '/login', '/settings', '/rule', '/password'])
      assert.equal((await call(target, {}, other)).status, 401, target)
    assert.equal((await call('/queries', undefined, other)).status, 401)
    assert.equal((await call('/flush', {}, '127.0.0.1', ['x-forwarded-for', other])).status, 401)
    assert.equal((await call('/flush', {}, '127.0.0.1', ['origin', 'http://evil.example'])).status, 403)
    assert.match((await call('/sign-in', { password: '' }, other)).what, /no password/)
    await call('/password', { password: 'correct horse' })
    const { token } = await call('/sign-in', { password: 'correct horse' }, other)
    const pause = async () =>
      (await call('/pause?minutes=0', {}, other, ['authorization', `Bearer ${token}`])).status
    assert.equal(await pause(), 200)
    await call('/password', { password: 'another horse' }, other, ['authorization', `Bearer ${token}`])
    assert.equal(await pause(), 401)
    const tries = await Promise.all(
      Array.from({ length: 12 }, () => call('/sign-in', { password: 'x' }, other)),
    )
    assert.deepEqual(new Set(tries.map(({ status }) => status)), new Set([403, 429]))
  })

  test('refuses a bad file of each setting by its name, and keeps the last settings', async t => {
    const { file, folder, lookUp, status } = await open(t, 'block: list.txt\n')
    await writeFile(join(folder, 'empty.pem'), '')
    const withFiles: Record<string, string> = {
      hosts: 'hosts: missing',
      block: 'block: missing',
      unblock: 'unblock: missing',
      records: 'records: missing',
      clients: 'clients: [{ name: tv, addresses: [10.0.0.1], block: [missing.tv] }]',
      serviceList: 'serviceList: missing\nblockServices: tiktok',
      tlsCert: 'dot: 127.0.0.1:0\ntlsCert: missing\ntlsKey: empty.pem',
      tlsKey: 'dot: 127.0.0.1:0\ntlsCert: empty.pem\ntlsKey: missing',
    }
    const withoutFiles =
      `listen dot doh page allow forward fallback router negativeTrustAnchor privateDomain cacheMb
      staleHours rules localRecords queryLog logDays passwordHash pageNames leases disabledLists
      safeSearch blockServices schedules timeZone blockedAnswer`.split(/\s+/)
    const all = Object.keys(mergeSettings({}, {}))
    assert.deepEqual(
      all.sort(),
      [...Object.keys(withFiles), ...withoutFiles].sort(),
      'add the new setting here',
    )
    for (const [setting, text] of Object.entries(withFiles)) {
      await replaceFile(file, `${text}\n`)
      const start = setting === 'clients' ? `block: ${folder}/missing.tv` : `${setting}: ${folder}/missing`
      await eventually(setting, () =>
        status().configuration!.problem?.startsWith(`${start}: there is no such file`),
      )
      assert.equal(await lookUp('ads.example'), '0.0.0.0')
    }
  })

  test('admits no page under a host name without the password, and names the setting for others', async t => {
    const { call } = await open(t, 'pageNames: dns.example\n')
    const flushFrom = (origin: string, ...fields: Field[]) =>
      call('/flush', {}, '127.0.0.1', ['origin', origin], ...fields)
    assert.equal((await flushFrom('https://dns.example')).status, 401)
    assert.match((await flushFrom('https://other.example')).hint, /pageNames: \[other\.example\]/)
    await call('/password', { password: 'correct horse' })
    const { token } = await call('/sign-in', { password: 'correct horse' })
    assert.equal((await flushFrom('https://dns.example', ['authorization', `Bearer ${token}`])).status, 200)
  })

  test('asks this machine for the password too, unless a command sends the local secret', async t => {
    const { call, folder, pagePort, restart } = await open(t, 'queryLog: clients\n', '127.0.0.1:0')
    const page = () => ({ address: '127.0.0.1', httpPort: pagePort() })
    const secretFile = () => pageSecretFile(folder, { address: '127.0.0.1', port: pagePort() })
    const pause = () => callEdge(page(), resolverApi.pause, { query: { minutes: 0 } })
    const asNginx = connect(pagePort(), '127.0.0.1')
    asNginx.write('GET /queries HTTP/1.0\r\nHost: 127.0.0.1\r\n\r\n')
    assert.match((await asNginx.toArray()).join(''), /^HTTP\/1.. 401/)
    await pause()

    await call('/password', { password: 'correct horse' })
    for (const target of [
      '/pause?minutes=1',
      '/flush',
      '/check',
      '/login',
      '/settings',
      '/rule',
      '/password',
    ])
      assert.equal((await call(target, {})).status, 401, target)
    assert.equal((await call('/queries')).status, 401)
    assert.deepEqual((await call('/status')).access, { isAdmitted: false, hasPassword: true })
    await assert.rejects(pause(), { code: 'access/denied', hint: /sudo/ })
    offerSecret({ ...page(), files: [secretFile()] })
    await pause()

    const [oldFile, oldSecret] = [secretFile(), (await readFile(secretFile(), 'utf8')).trim()]
    await restart()
    assert.equal(existsSync(oldFile), oldFile === secretFile())
    assert.equal((await call('/queries', undefined, '127.0.0.1', ['inxt-secret', oldSecret])).status, 401)
    offerSecret({ ...page(), files: [secretFile()] })
    await pause()
  })

  test('repeats answers only to clients with the same rules, and logs each with its client', async t => {
    const clients = [{ name: 'child', addresses: ['127.0.0.2'], rules: ['||games.localhost^'] }]
    const { call, status } = await open(t, JSON.stringify({ queryLog: 'clients', clients }))
    const port = Number(status().addresses[0]!.split(':')[1])
    const query = encodeMessage(queryFor({ name: 'games.localhost', type: types.A }))
    const askFrom = async (address: string): Promise<string> => {
      await using socket = createSocket('udp4').bind(0, address)
      socket.send(query, port, '127.0.0.1')
      const [answer] = await once(socket, 'message', { signal: AbortSignal.timeout(60_000) })
      return addressText(dataOctets(decodeMessage(answer).answers[0]!.data))
    }
    const logged: string[] = []
    for (const forChild of ['0.0.0.0', '127.0.0.1']) {
      for (let i = 0; i < 5; i++)
        for (const client of ['127.0.0.1', '127.0.0.2', '127.0.0.3']) {
          const wanted = client === '127.0.0.2' ? forChild : '127.0.0.1'
          assert.equal(await askFrom(client), wanted)
          logged.unshift(`${client} ${wanted === '0.0.0.0'}`)
        }
      await call('/pause?minutes=5&client=child&clientRules=true', {})
    }
    const queries: { client: string; security: string }[] = (await call('/queries')).queries
    assert.deepEqual(
      queries.map(({ client, security }) => `${client} ${security === 'blocked'}`),
      logged,
    )
  })

  test('names devices by their leases as these change, and a name selects no rules', async t => {
    const clients = [{ name: 'parents', addresses: ['10.0.0.1'], usesCommonLists: false }]
    const settings = { queryLog: 'clients', block: 'list.txt', leases: 'leases', allow: other, clients }
    const { call, lookUp, folder } = await open(t, JSON.stringify(settings))
    await lookUp('ads.example')
    assert.match((await call('/devices')).problems[0], /leases: there is no such file/)
    for (const name of ['Tablet', 'parents']) {
      await replaceFile(join(folder, 'leases'), `0 02:00:5e:10:00:01 127.0.0.1 ${name} *\n`)
      assert.equal(await lookUp('ads.example'), '0.0.0.0')
      const [query] = (await call(`/queries?search=${name.toUpperCase()}`)).queries
      const [client] = (await call('/history')).clients
      assert.deepEqual([query.device, query.label, client.device], [name, '', name])
    }
    assert.equal(await lookUp('ads.example'), '0.0.0.0')
    await call('/settings', { localRecords: ['127.0.0.1 nas.lan'] })
    const { devices, problems } = await call('/devices')
    assert.deepEqual([devices[0].name, devices[0].addresses, problems], ['nas.lan', ['127.0.0.1'], []])
    assert.equal((await call('/devices', undefined, other)).status, 401)
  })

  test('refuses records and forwarders that cannot take effect, and saves none of them', async t => {
    const { call, status, lookUp, file } = await open(t, 'localRecords: [old.lan CNAME old.lan]\n')
    assert.match(status().clientProblems.join(), /old.lan leads into a loop/)
    const own = status().addresses[0]!
    const records = (...lines: string[]) => ({ localRecords: ['old.lan CNAME old.lan', ...lines] })
    const rows: [settings: object, what: RegExp][] = [
      [records('photos.lan CNAME 192.168.77.9'), /target 192.168.77.9 of photos.lan is not a host name/],
      [records('photos.lan CNAME http://nas.lan'), /target http:..nas.lan of photos.lan/],
      [records('nas.lan:8080 A 192.168.77.9'), /nas.lan:8080" is not a host name/],
      [records('192.168.77.9 nas..lan'), /not an address with host names/],
      [records('a.lan CNAME b.lan', 'b.lan CNAME A.lan'), /a.lan leads into a loop/],
      [records('*.home.lan CNAME nas.home.lan'), /leads into a loop/],
      [records('a.lan CNAME b.lan', '192.168.77.9 a.lan'), /a.lan has a CNAME beside another record/],
      [{ forward: ['*.corp.example=127.0.0.1:9'] }, /without an asterisk/],
      [{ forward: ['192.168.1.0/24=127.0.0.1:9'] }, /in-addr.arpa/],
      [{ forward: [own] }, /is this resolver/],
      [{ forward: [`lan=tcp://${own}`] }, /is this resolver/],
    ]
    for (const [settings, what] of rows) assert.match((await call('/settings', settings)).what, what)
    assert.equal(await readFile(file, 'utf8'), 'localRecords: [old.lan CNAME old.lan]\n')
    await call('/settings', records('*.home.lan CNAME nas.home.lan', '192.168.77.9 nas.home.lan'))
    assert.equal(await lookUp('nas.home.lan'), '192.168.77.9')
  })

  test('starts with stored forwarders for addresses, and names them', async t => {
    const { status } = await open(t, 'forward: ["192.168.1.0/24=router", "192.168.1.1=127.0.0.1:9"]\n')
    assert.match(status().clientProblems.join(), /192.168.1.0\/24 is not one.*192.168.1.1 is not one/)
  })

  test('its test of a forwarder finds a loop, although a rule would answer the probe', async t => {
    const { call, status } = await open(t, 'rules: ["/probe/"]\n')
    const { forwarders } = await call('/forwarders/test', { forward: [status().addresses[0]] })
    assert.equal(forwarders[0].problem, 'sends the queries back to this resolver')
  })

  test('a client with a single address in any spelling precedes its network', async t => {
    const clients = [
      { name: 'all', addresses: ['fd77::/64'] },
      { name: 'child', addresses: ['FD77:0:0:0:0:0:0:99'], rules: ['games.localhost'] },
      { name: 'mapped', addresses: ['::ffff:127.0.0.5'], rules: ['games.localhost'] },
    ]
    const { resolve } = await open(t, JSON.stringify({ clients }))
    assert.equal((await resolve('games.localhost', 'fd77::99')).source, 'blocked by rules of child')
    assert.equal((await resolve('games.localhost', '127.0.0.5')).source, 'blocked by rules of mapped')
  })

  test('explains a URL without its scheme, and can end the common pause alone', async t => {
    const { call } = await open(t, 'block: list.txt\n')
    for (const url of ['ads.example/a?b=https://c', 'ads.example:8080', 'https://ads.example/'])
      assert.equal((await call(`/why?name=${encodeURIComponent(url)}`)).source, 'blocked by list.txt')
    await call('/pause?minutes=5&client=10.0.0.1', {})
    await call('/pause?minutes=5', {})
    const { pauses } = await call('/pause?minutes=0&keepOthers=true', {})
    assert.deepEqual([pauses.length, pauses[0].client], [1, '10.0.0.1'])
  })

  test('starts with clients and records of the file that have no effect, and names them', async t => {
    const clients = ['a', 'b'].map(name => ({ name, addresses: ['10.0.0.1'] }))
    const localRecords = ['192.168.1.13 http://cam.lan', '192.168.1.9 nas.lan']
    const { call, lookUp } = await open(t, JSON.stringify({ clients, localRecords }))
    assert.equal(await lookUp('nas.lan'), '192.168.1.9')
    const { clientProblems } = await call('/status')
    assert.equal(clientProblems.length, 2)
    assert.match(
      clientProblems.join(),
      /cam.lan" is not an address with.*Two clients have the address 10.0.0.1/,
    )
  })

  test('names a flooding device, but not to others, and counts its queries as failed', async t => {
    const forward = 'down.example=tcp://127.0.0.1:9'
    const clients = [{ name: 'Gadget', addresses: ['127.0.0.1'] }]
    const { call, lookUp, resolve } = await open(t, JSON.stringify({ forward, clients, allow: other }))
    const flood = Array.from({ length: lookUpsMax }, (_, i) => resolve(`x${i}.down.example`, '127.0.0.1'))
    await Promise.all([...flood, resolve('www.down.example', other)])
    await lookUp('x0.down.example')
    assert.match((await call('/status')).clientProblems.join(), /^Gadget \(127.0.0.1\) sent too many/)
    assert.deepEqual((await call('/status', undefined, other)).clientProblems, [])
    await eventually('it is counted', async () =>
      (await call('/history')).steps.some(({ failed = 0 }) => failed > 0),
    )
  })

  test('gives Prometheus its metrics, without names, clients or keys', async t => {
    const forward = ['udp://127.0.0.1:9', 'corp.example=https://s3cret.dns.example/s3cret?s3cret']
    const text = JSON.stringify({ queryLog: 'clients', block: 'list.txt', forward })
    const { call, lookUp, pagePort } = await open(t, text, '127.0.0.1:0')
    for (const name of ['ads.example', 'localhost']) for (let i = 0; i < 5; i++) await lookUp(name)
    await lookUp('private.example')
    await call('/password', { password: 'correct horse' })
    const metrics = await (await fetch(`http://127.0.0.1:${pagePort()}/metrics`)).text()
    assert.match(metrics, /^inxt_resolver_queries_total\{result="blocked"\} [5-9]$/m)
    assert.match(metrics, /^inxt_resolver_list_rules\{list="1",kind="block",source="list.txt"\} 1$/m)
    assert.match(
      metrics,
      /^inxt_resolver_forwarder_failures_total\{forwarder="1",server="127.0.0.1"\} [1-9]/m,
    )
    assert.match(metrics, /^inxt_resolver_list_age_seconds\{list="1".*\} \d+$/m)
    assert.match(metrics, /server="dns.example"/)
    assert.doesNotMatch(metrics, /s3cret|ads\.|private\.|corp|inxt-resolver-/)
  })

  test('keeps its log and its days over a restart, and deletes a log that is switched off', async t => {
    const { call, lookUp, restart, folder } = await open(t, 'queryLog: clients\nblock: list.txt\n')
    for (let i = 0; i < 120; i++) await lookUp(i % 4 === 0 ? 'ADS.example' : 'localhost')
    await eventually('all are counted', async () => (await call('/status')).statistics.queries >= 120)
    await restart()
    const { days, blocked, clients } = await call('/history?days=2')
    assert.ok(days.reduce((sum: number, day: { queries: number }) => sum + day.queries, 0) >= 120)
    assert.deepEqual([blocked[0].name, clients[0].name], ['ads.example.', '127.0.0.1'])
    assert.ok((await call('/queries?search=Ads&only=blocked')).queries.length >= 30)
    const { queries, hasMore } = await call('/queries')
    assert.ok(hasMore && (await call(`/queries?before=${queries.at(-1).id}`)).queries.length >= 20)
    await call('/settings', { queryLog: 'off' })
    assert.deepEqual([(await call('/queries')).queries, existsSync(join(folder, 'log'))], [[], false])
  })
})
