// From the settings to the answers for each client, on a virtual clock and without sockets.

import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { eventually } from '../../base/io/eventually.ts'
import { silentLog } from '../../base/io/log.ts'
import { parseIpv4 } from '../../base/ip-address.ts'
import { rcodeText, types } from '../../resolver/wire/codes.ts'
import { type Name, nameText, parseName } from '../../resolver/wire/name.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import { followAliases } from '../recursive/local-aliases.ts'
import { createLocalAnswers } from '../recursive/local-answers.ts'
import type { Resolution } from '../recursive/recursor.ts'
import { localResolution } from '../recursive/responder.ts'
import { createTestClock } from '../recursive/testing-recursor.ts'
import { checkSettings, mergeSettings } from '../resolver-settings.ts'
import { withFullPaths } from './configuration-file.ts'
import { CurrentFilters } from './current-filters.ts'
import { NamePolicy } from './name-policy.ts'

const [parent, child, laptop] = ['10.0.0.1', '10.0.0.2', '10.0.0.3']
const [open, home, blocked] = ['192.0.2.1', '192.168.1.9', '0.0.0.0']
const serviceList = JSON.stringify({
  blocked_services: [
    { id: 'video', name: 'Video', rules: ['||video.example^', '||1.1.1.1^', '||video-*.cdn.example^'] },
    {
      id: 'chat',
      rules: ['||chat.example^', '@@||nas.evil.example^', '||bank.example^$dnsrewrite=192.0.2.66'],
    },
    { id: 'sly', rules: ['||ads.example^$badfilter', 'server=/ads.example/#'] },
    { id: 'relay', rules: ['||relay.example^$dnsrewrite=NXDOMAIN;;', '*relay.cdn.example^'] },
    'no service',
  ],
})
const files = {
  'ads.txt':
    '||ads.example^\n@@||fine.example^\n@@||video.example^\n||listed.example^$dnsrewrite=192.168.1.11\n',
  'strict.txt': '||fine.example^\n||forum.example^\n||cloud.example^\n',
  'allowed.txt': 'ads.example\n',
  'services.json': serviceList,
}

/** Names that begin with `nas` have a private address, all others a public one. */
async function lookUp(name: Name, type: number): Promise<Resolution> {
  const bytes = parseIpv4(nameText(name).startsWith('nas') ? home : open)!
  const set = { name, type, ttlS: 86_400, data: [{ kind: 'address' as const, bytes }], signatures: [] }
  return localResolution(0, type === types.A ? [set] : [], { ttlS: 86_400, source: 'a server' })
}

async function household(t: TestContext, given: object) {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-filters-'))
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text)
  const all = { block: 'ads.txt', serviceList: 'services.json', timeZone: 'UTC', ...given }
  const settings = mergeSettings({}, withFullPaths(checkSettings(all, 'test'), join(folder, 'resolver.yaml')))
  const clock = createTestClock(Date.parse('2027-01-01T20:00Z'))
  const state = { skewMs: 0, changes: 0 }
  const now = (): number => clock.now() + state.skewMs
  const filters = new CurrentFilters(() => state.changes++, clock, now)
  const onChange = (): void => filters.update()
  let policy: NamePolicy | undefined
  t.after(async () => {
    filters[Symbol.dispose]()
    policy?.[Symbol.dispose]()
    await rm(folder, { recursive: true })
  })
  policy = await NamePolicy.open(settings, { folder: join(folder, 'lists'), log: silentLog, onChange })
  filters.use(policy)
  const { answer, inspect } = createLocalAnswers({
    filterOf: client => filters.filterOf(client),
    blockedAnswer: () => settings.blockedAnswer,
    now,
    hosts: () => policy.hosts,
    records: () => policy.records,
    isPrivate: name => policy.isPrivate(name),
    isAtHome: name => policy.isAtHome(name),
  })
  const local = followAliases(answer, inspect, { resolve: lookUp })
  const resolve = async (client: string, text: string, type: number = types.A): Promise<Resolution> => {
    const name = parseName(text.includes('.') ? text : `${text}.example`)
    return local(name, type, client) ?? inspect(name, await lookUp(name, type), client)
  }
  const ask = async (client: string, text: string, type?: number): Promise<string> => {
    const { rcode, answers } = await resolve(client, text, type)
    return rcode
      ? rcodeText(rcode)
      : answers.flatMap(set => set.data.map(one => dataText(one, set.type))).join(' ')
  }
  return {
    clock,
    state,
    filters,
    policy,
    resolve,
    ask,
    /** A name without a dot is below `example`. */
    async expect(client: string, expected: Record<string, string>): Promise<void> {
      const found = await Promise.all(
        Object.keys(expected).map(async name => [name, await ask(client, name)]),
      )
      assert.deepEqual(Object.fromEntries(found), expected)
    },
    pause: (minutes: number, client?: string, includesClientRules = false) =>
      filters.pause({ client, minutes, includesClientRules }),
  }
}

describe('pauses', () => {
  const settings = {
    rules: ['@@||nas.example^', '||nas.evil.example^', '||cloud.example^$dnsrewrite=192.168.1.10'],
    clients: [
      { name: 'child', addresses: [child], rules: ['||games.example^'], block: ['strict.txt'] },
      { name: 'laptop', addresses: [laptop], usesCommonLists: false, block: ['strict.txt'] },
    ],
  }
  const names = { nas: home, cloud: '192.168.1.10', listed: '192.168.1.11' }

  test('names of the home work in every pause and without lists, and the rebinding protection stays', async t => {
    const { expect, pause } = await household(t, settings)
    await expect(laptop, { ...names, ads: open, forum: blocked, 'nas.evil.example': '' })
    for (const includesClientRules of [false, true]) {
      pause(5, undefined, includesClientRules)
      for (const client of [parent, child, laptop])
        await expect(client, { ...names, ads: open, 'nas.evil.example': '' })
    }
  })

  test("a pause leaves a client's own rules alone unless asked, and never blocks more", async t => {
    const { expect, pause } = await household(t, settings)
    await expect(child, { ads: blocked, games: blocked, forum: blocked, fine: open })
    pause(5)
    await expect(child, { ads: open, games: blocked, forum: blocked, fine: open })
    await expect(child, { 'use-application-dns.net': 'NXDOMAIN' })
    pause(5, 'child', true)
    await expect(child, { games: open, forum: open })
    await expect(laptop, { forum: blocked })
    pause(0)
    await expect(child, { ads: blocked, games: blocked })
  })

  test('a pause for an address covers only that device, and devices forget its answers when it ends', async t => {
    const clients = [{ name: 'all', addresses: ['10.0.0.0/24'] }]
    const { clock, filters, expect, resolve, pause } = await household(t, { clients })
    assert.equal(filters.filterOf(parent), filters.filterOf('10.9.9.9'))
    for (const device of [parent, '10.9.9.9']) {
      pause(5, device)
      assert.equal(filters.filterOf(device), filters.filterOf(device))
      assert.deepEqual(
        [(await resolve(device, 'ads')).answers[0]!.ttlS, filters.status().pausedUntil],
        [300, null],
      )
      await expect(child, { ads: blocked })
      clock.advance(300_000)
      await expect(device, { ads: blocked })
    }
  })

  test('a pause follows a renamed client, and not a removed one into the network of another', async t => {
    const rest = { name: 'rest', addresses: ['10.0.0.0/24'] }
    const named = (name: string) => ({ clients: [{ name, addresses: [child] }, rest] })
    const { filters, expect, pause } = await household(t, named('old'))
    pause(5, 'old')
    const [started] = filters.status().pauses
    filters.use((await household(t, named('new'))).policy)
    assert.deepEqual(filters.status().pauses, [{ ...started, client: 'new' }])
    await expect(child, { ads: open })
    filters.use((await household(t, { clients: [rest] })).policy)
    assert.deepEqual(filters.status().pauses, [])
  })

  test('a pause ends in time if the clock is set back, and if the machine sleeps', async t => {
    const { clock, state, expect, pause } = await household(t, {})
    for (const [skewMs, waitMs] of [
      [-86_400_000, 60_000],
      [0, 1000],
    ] as const) {
      pause(1)
      state.skewMs = skewMs
      await expect(parent, { ads: open })
      clock.advance(waitMs)
      await expect(parent, { ads: blocked })
    }
  })
})

describe('schedules', () => {
  const bedtime = { from: '21:00', to: '07:00', blockAll: true, rules: ['@@||school.example^'] }

  test('bedtime blocks the Internet for one client, but not the home', async t => {
    const { clock, state, filters, expect, resolve, ask, pause } = await household(t, {
      rules: ['@@||nas.example^', '@@||shop.example^', '||cloud.example^$dnsrewrite=192.168.1.10'],
      localRecords: ['192.168.1.5 photos.example'],
      forward: ['lan=192.168.1.1', 'films.example=192.0.2.53'],
      privateDomain: ['mine.example'],
      clients: [{ name: 'child', addresses: [child], schedules: [bedtime] }],
    })
    const before = [filters.filterOf(child), state.changes] as const
    clock.advance(3_590_000)
    assert.ok(filters.filterOf(child) === before[0] && state.changes === before[1])
    assert.deepEqual([(await resolve(child, 'www')).ttlS, (await resolve(parent, 'www')).ttlS], [10, 86_400])
    clock.advance(10_000)
    assert.equal(state.changes, before[1] + 1)
    await expect(child, { www: blocked, shop: blocked, fine: blocked, school: open, '0.pool.ntp.org': open })
    await expect(child, { nas: home, 'nas.lan': home, cloud: '192.168.1.10', photos: '192.168.1.5' })
    assert.equal(await ask(child, 'nas', types.AAAA), '')
    // A device of the home may have a public address, as is usual with IPv6.
    await expect(child, { 'printer.lan': open, films: blocked, mine: blocked, 'nas.mine.example': home })
    await expect(parent, { www: open })
    const running = { name: 'schedule 1 of child (21:00 to 07:00)', until: Date.parse('2027-01-02T07:00Z') }
    assert.deepEqual(filters.status().runningSchedules, [running])
    pause(5)
    await expect(child, { www: blocked })
    pause(5, child, true)
    await expect(child, { www: open })
  })

  test('a schedule follows a system clock that jumps', async t => {
    const { clock, state, expect } = await household(t, { schedules: [bedtime] })
    for (const [hours, www] of [
      [2, blocked],
      [0, open],
      [-14, blocked],
    ] as const) {
      state.skewMs = hours * 3_600_000
      clock.advance(1000)
      await expect(parent, { www })
    }
  })

  test('a common schedule overrides exceptions, and reaches the clients that use the common settings', async t => {
    const { expect } = await household(t, {
      schedules: [{ from: '19:00', to: '22:00', blockServices: ['video'], rules: ['||games.example^'] }],
      clients: [
        { name: 'child', addresses: [child], usesCommonServices: false, rules: ['@@||games.example^'] },
        { name: 'laptop', addresses: [laptop], usesCommonLists: false },
      ],
    })
    await expect(parent, { video: blocked, games: blocked })
    await expect(child, { video: open, games: blocked })
    await expect(laptop, { video: blocked, games: open })
  })
})

describe('services', () => {
  test('a service is blocked despite the exceptions of lists, and can do nothing but block', async t => {
    const { expect, filters, policy, resolve } = await household(t, {
      blockServices: ['Chat', 'relay', 'sly', 'typo'],
      rules: ['@@||video.example^'],
      clients: [{ name: 'child', addresses: [child], blockServices: ['video'] }],
    })
    await expect(parent, { chat: blocked, video: open, ads: blocked, bank: open, 'nas.evil.example': '' })
    await expect(parent, { relay: 'NXDOMAIN', 'eu-relay.cdn.example': blocked })
    await expect(child, { chat: blocked, video: blocked, 'video-1.cdn.example': blocked })
    const { source, rule } = await resolve(child, 'video')
    assert.deepEqual([source, await policy.textOf(rule!)], ['blocked by service video', '||video.example^'])
    assert.match(filters.status().serviceProblem!, /not blocked: "sly", "typo". .* no such name/)
  })

  test('the list is downloaded only when it is needed, and its absence is reported', async t => {
    const paths: string[] = []
    const mayAnswer = Promise.withResolvers<void>()
    const server = createServer(async (request, response) => {
      paths.push(request.url!)
      await mayAnswer.promise
      response.end(request.url === '/broken' ? '{"services": []}' : serviceList)
    })
    await new Promise<void>(done => server.listen(0, '127.0.0.1', done))
    t.after(() => server.close())
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    const unused = await household(t, { serviceList: `${url}/unused` })
    const broken = await household(t, { serviceList: `${url}/broken`, blockServices: ['chat'] })
    const used = await household(t, { serviceList: `${url}/used`, blockServices: ['chat'] })
    assert.match(used.filters.status().serviceProblem!, /not blocked: "chat". .* not downloaded yet/)
    mayAnswer.resolve()
    await eventually('it is blocked', async () => (await used.ask(parent, 'chat')) === blocked)
    await eventually('it is refused', () =>
      /not available.*blocked_services/.test(broken.policy.services.problem()!),
    )
    assert.deepEqual([used.filters.status().serviceProblem, paths.toSorted()], [null, ['/broken', '/used']])
    await eventually(
      'it is offered',
      async () => (await unused.policy.services.choice()).services.length === 3,
    )
  })
})

test('safe search leads browsers to the filtering hosts', async t => {
  const { expect, ask, pause } = await household(t, {
    safeSearch: true,
    rules: ['@@||google.de^', '||youtube.com^', '||strict.bing.com^'],
    clients: [
      { name: 'child', addresses: [child], safeSearch: true },
      { name: 'laptop', addresses: [laptop], safeSearch: false },
    ],
  })
  const google = 'forcesafesearch.google.com.'
  for (const name of ['www.google.com', 'www.google.de', 'www.google.co.uk', 'www.google.com.br']) {
    await expect(parent, { [name]: `${google} ${open}` })
    for (const type of [types.AAAA, types.HTTPS]) assert.equal(await ask(parent, name, type), google)
  }
  await expect(parent, { 'mail.google.com': open, 'www.google.example': open, 'www.youtube.com': blocked })
  await expect(parent, { 'www.bing.com': `strict.bing.com. ${open}` })
  assert.equal(await ask(parent, 'yandex.ru', types.MX), '')
  await expect(laptop, { 'www.google.com': open })
  pause(5)
  await expect(parent, { 'www.google.com': open })
  await expect(child, { 'www.youtube.com': `restrictmoderate.youtube.com. ${open}` })
})

test('lists can be switched off, and a client can have exceptions of its own', async t => {
  const { expect } = await household(t, {
    block: ['ads.txt', 'strict.txt'],
    disabledLists: ['strict.txt'],
    clients: [{ name: 'laptop', addresses: [laptop], unblock: ['allowed.txt'], block: ['strict.txt'] }],
  })
  await expect(parent, { ads: blocked, forum: open })
  await expect(laptop, { ads: open, forum: open })
})

test('blockedAnswer applies unless the rule names its own answer', async t => {
  for (const [blockedAnswer, ads] of Object.entries({
    nxdomain: 'NXDOMAIN',
    nodata: '',
    refused: 'REFUSED',
  })) {
    const { expect } = await household(t, { blockedAnswer, rules: ['||own.example^$dnsrewrite=0.0.0.0'] })
    await expect(parent, { ads, own: blocked })
  }
})
