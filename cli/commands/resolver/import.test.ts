// Imports into a configuration file, and asks a resolver on loopback that reads it.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { chmod, mkdtemp, readdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, type TestContext, test } from 'node:test'
import { promisify } from 'node:util'
import { eventually } from '../../../base/io/eventually.ts'
import { silentLog } from '../../../base/io/log.ts'
import { integerBelow, sample, seededRandom } from '../../../base/random.ts'
import { ruleFor } from '../../../local-resolver/filter/client-filter.ts'
import { type Gravity, piHole6Export } from '../../../local-resolver/import/io/testing-exports.ts'
import { readConfiguration } from '../../../local-resolver/io/configuration-file.ts'
import { LocalResolver } from '../../../local-resolver/io/local-resolver.ts'
import { createPageHandler } from '../../../local-resolver/page/handler.ts'
import { ownRecords } from '../../../local-resolver/recursive/local-answers.ts'
import { rcodeText, types } from '../../../resolver/wire/codes.ts'
import { parseName } from '../../../resolver/wire/name.ts'
import { dataText } from '../../../resolver/wire/presentation.ts'
import { importSettings } from './import.ts'

/** A list has the names in its path. */
const web = createServer((request, response) => response.end(request.url!.replaceAll(/[/,]/g, '\n')))
await once(web.listen(0, '127.0.0.1'), 'listening')
after(() => web.close())
const listOf = (names: readonly string[]): string =>
  `http://127.0.0.1:${(web.address() as AddressInfo).port}/${names}`

async function household(t: TestContext, exported: string | Uint8Array, text = '') {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-import-'))
  const [source, file] = [join(folder, 'export'), join(folder, 'resolver.yaml')]
  await writeFile(source, exported)
  await writeFile(file, text)
  let resolver: LocalResolver | undefined
  t.after(async () => {
    await resolver?.[Symbol.asyncDispose]()
    await rm(folder, { recursive: true })
  })
  return {
    folder,
    source,
    file,
    run: (dryRun = false) => importSettings(source, { config: file, page: 'off', dryRun }),
    async start(page = 'off'): Promise<LocalResolver> {
      const running = await LocalResolver.start({
        given: { listen: ['127.0.0.1:0'], page, router: 'never' },
        configurationFile: file,
        roots: ['127.0.0.1'],
        serverPort: 9,
        anchors: [],
        network: undefined,
        gateway: undefined,
        folder,
        cacheFile: undefined,
        pageOf: one => createPageHandler(one, async () => undefined),
        secretFolder: join(folder, 'inxt'),
        system: {
          signature: async () => '',
          read: async () => ({ isConnected: true, servers: [], domains: [] }),
        },
        log: silentLog,
      })
      resolver = running
      await eventually('the lists have arrived', () =>
        running.status().lists.every(list => list.isDisabled || list.names > 0),
      )
      return running
    },
  }
}

/** Returns `public` for a name that the resolver would look up. */
async function answerOf(resolver: LocalResolver, text: string, client: string): Promise<string> {
  const [name, { hosts, records }] = [parseName(text), resolver.policy]
  const rule = ruleFor(resolver.filterOf(client), name)
  if (!ownRecords(name, types.A, hosts, records) && !rule?.isBlocked && !rule?.rewrite) return 'public'
  const { rcode, answers } = await resolver.resolve(name, types.A, client)
  return answers.flatMap(set => set.data.map(data => dataText(data, set.type))).join(' ') || rcodeText(rcode)
}

describe('the import', { concurrency: true }, () => {
  const names = ['a', 'b', 'c', 'd'].flatMap(label => [
    `${label}.example`,
    `www.${label}.example`,
    `${label}.test.example`,
  ])

  function randomGravity(seed: number, hasAllowLists: boolean): Required<Gravity> {
    const random = seededRandom(seed)
    const some = <T>(items: readonly T[], min: number, max: number): T[] =>
      sample(random, items, min + integerBelow(random, max - min + 1))
    const groups = (): number[] => some([0, 1, 2, 3, 4], 0, 3)
    const enabled = (): 0 | 1 => (integerBelow(random, 6) === 0 ? 0 : 1)
    const domain = (type: number): string => {
      const name = some(names, 1, 1)[0]!
      const escaped = name.replaceAll('.', '\\.')
      return type < 2 ? name : some([`(\\.|^)${escaped}$`, `^${escaped}$`, `^${name[0]}.*test`], 1, 1)[0]!
    }
    return {
      groups: [
        [1, 'Children'],
        [2, 'Guests'],
        [3, 'Work'],
        [4, 'Bedtime', 0],
      ],
      lists: [0, 0, 0, 1, 1].map(type =>
        type === 1 && hasAllowLists
          ? [listOf(some(names, 3, 5)), some([0, 1, 2, 3], 1, 2), 1, 1]
          : [listOf(some(names, 3, 5)), groups(), enabled(), 0],
      ),
      domains: [0, 0, 0, 1, 1, 1, 1, 1, 2, 2, 3, 3, 3].map(type => [type, domain(type), groups(), enabled()]),
      clients: Array.from({ length: 30 }, (_, i) => [`192.168.1.${i}`, groups()]),
    }
  }

  /** The order of docs.pi-hole.net/database/domain-database. */
  function isBlockedByPiHole(
    { lists, domains }: Required<Gravity>,
    groups: readonly number[],
    name: string,
  ): boolean {
    const applies = (ids: number[], enabled = 1) =>
      enabled === 1 && ids.some(id => id !== 4 && groups.includes(id))
    const hasRule = (wanted: number): boolean =>
      domains.some(
        ([type, text, ids, enabled]) =>
          type === wanted &&
          applies(ids, enabled) &&
          (type < 2 ? text === name : new RegExp(text).test(name)),
      )
    const isListed = (wanted: number): boolean =>
      lists.some(
        ([url, ids, enabled, type]) =>
          type === wanted && applies(ids, enabled) && url.split(/[/,]/).includes(name),
      )
    if (hasRule(0) || hasRule(2)) return false
    return hasRule(1) || (!isListed(1) && (isListed(0) || hasRule(3)))
  }

  for (const [seed, hasAllowLists, moreRules] of [
    [1, false, 0],
    [2, true, 0],
    [3, true, 5001],
  ] as const) {
    test(`gives each client of Pi-hole the answers of its groups (seed ${seed})`, async t => {
      const gravity = randomGravity(seed, hasAllowLists)
      const more = Array.from(
        { length: moreRules },
        (_, i) => [1, `ads${i}.example`, [0]] as [number, string, number[]],
      )
      const exported = piHole6Export({ ...gravity, domains: [...gravity.domains, ...more] }, '[dns]')
      const { run, start } = await household(t, exported)
      assert.equal((await run()).files.length > 0, hasAllowLists)
      assert.deepEqual((await run()).changes, [])
      const resolver = await start()
      for (const [client, groups] of [...gravity.clients, ['192.168.2.1', [0]] as const]) {
        const answers = await Promise.all(names.map(name => answerOf(resolver, name, client)))
        const expected = names.filter(name => isBlockedByPiHole(gravity, groups, name))
        assert.deepEqual(
          names.filter((_, i) => answers[i] !== 'public'),
          expected,
          client,
        )
      }
      assert.equal(
        await answerOf(resolver, 'ads5000.example', '192.168.2.1'),
        moreRules ? '0.0.0.0' : 'public',
      )
      assert.equal(await answerOf(resolver, 'www.ads5000.example', '192.168.2.1'), 'public')
    })
  }

  test('gives the clients of AdGuard Home their answers', async t => {
    const { run, start } = await household(
      t,
      `filters: [{enabled: true, url: "${listOf(['ads.example'])}"}]
user_rules:
  - '||games.example^$client=''Tom\\''s tablet''|10.0.0.0/8'
  - '@@||learn.games.example^'
  - '||video.example^$ctag=user_child'
  - '||news.example^$client=~192.168.1.3'
  - '||bet.example^$important'
  - '@@||bet.example^$client=192.168.1.3'
  - '@@||ads.example^$client=192.168.1.3'
  - '||vpn.example^$dnsrewrite=10.0.0.1,client=~10.0.0.0/8'
  - '||*.cdn.example^'
  - '||casino'
  - '/^a\\/?d[0-9]+\\./'
  - 192.168.1.8 printer.lan
filtering:
  rewrites:
    - {domain: '*.home.example', answer: 192.168.1.9}
    - {domain: mail.home.example, answer: A}
    - {domain: '*.lab.example', answer: www.lab.example}
    - {domain: www.lab.example, answer: 192.168.1.10}
    - {domain: old.example, answer: 192.168.1.11, enabled: false}
clients:
  persistent:
    - {name: "Tom's tablet", ids: [192.168.1.2], tags: [user_child], use_global_settings: true}
    - {name: Parents, ids: [192.168.1.3, 192.168.1.4], use_global_settings: true}
    - {name: Console, ids: [192.168.1.5], use_global_settings: false, filtering_enabled: false}
`,
      'allow: [10.0.0.0/8, 192.168.1.0/24]',
    )
    assert.deepEqual(
      (await run()).omissions.map(({ entry }) => entry),
      ['Console', 'Parents (192.168.1.3)'],
    )
    const resolver = await start()
    const [tablet, parent, otherParent, unfiltered, guest] = [2, 3, 4, 5, 99].map(host => `192.168.1.${host}`)
    const [blocked, remote] = ['0.0.0.0', '10.1.2.3']
    const rows = [
      ['www.games.example', blocked, [tablet, remote], [parent, guest]],
      ['learn.games.example', 'public', [tablet, remote, guest], []],
      ['video.example', blocked, [tablet], [guest]],
      ['news.example', blocked, [tablet, otherParent, guest], [parent, unfiltered]],
      ['bet.example', blocked, [parent, guest], [unfiltered]],
      ['ads.example', blocked, [otherParent, guest], [parent, unfiltered]],
      ['vpn.example', '10.0.0.1', [parent, guest], [remote]],
      ['a.cdn.example', blocked, [guest], []],
      ['cdn.example', 'public', [guest], []],
      ['www.casino24.example', blocked, [guest], []],
      ['ad7.example', blocked, [guest], []],
      ['printer.lan', '192.168.1.8', [guest], []],
      ['a.b.home.example', '192.168.1.9', [guest, parent, unfiltered], []],
      ['mail.home.example', 'public', [guest, parent, unfiltered], []],
      ['home.example', 'public', [guest], []],
      ['a.lab.example', 'www.lab.example. 192.168.1.10', [guest], []],
      ['old.example', 'public', [guest], []],
    ] as const
    for (const [name, answer, clients, others] of rows) {
      for (const client of clients)
        assert.equal(await answerOf(resolver, name, client!), answer, `${name} ${client}`)
      for (const client of others)
        assert.equal(await answerOf(resolver, name, client!), 'public', `${name} ${client}`)
    }
  })

  test('keeps what the file has, says what it replaces, and can be repeated', async t => {
    const own = `# My resolver
allow: [192.168.1.0/24] # the home
passwordHash: unchanged
queryLog: off # for now
fallback: tls://other.example
forward:
  - https://dns.example/abc123
  - corp.example=10.0.0.53 # work
rules: "||mine.example^" # one rule
localRecords:
  - nas.lan A 192.168.1.99
clients:
  # bought in May
  - name: Tablet
    addresses: [192.168.1.2] # fixed
`
    const gravity: Gravity = { domains: [[1, 'ads.example', [0]]], clients: [['192.168.1.2', []]] }
    const toml = '[dns]\nupstreams = ["192.0.2.1"]\nhosts = ["192.168.1.9 nas.lan tv.lan"]'
    const { run, file, folder } = await household(t, piHole6Export(gravity, toml), own)
    await chmod(file, 0o660)
    const planned = await run(true)
    assert.deepEqual(await readdir(folder), ['export', 'resolver.yaml'])
    assert.equal(await readFile(file, 'utf8'), own)

    const { changes, replaced, omissions, copy } = await run()
    assert.deepEqual(changes, planned.changes)
    assert.deepEqual(
      replaced.map(({ setting, before, after }) => `${setting}: ${before} > ${after}`),
      [
        'queryLog: off > clients',
        'forward: https://dns.example/… > 192.0.2.1',
        'Tablet: usesCommonLists: true > false',
      ],
    )
    assert.deepEqual(
      omissions.map(({ entry, isImportant }) => `${isImportant ? '!' : ''}${entry}`),
      ['192.168.1.9 nas.lan', '!Tablet', '!tls://other.example'],
    )
    assert.deepEqual(await readConfiguration(file), {
      allow: ['192.168.1.0/24'],
      passwordHash: 'unchanged',
      queryLog: 'clients',
      logDays: 90,
      fallback: ['tls://other.example'],
      forward: ['corp.example=10.0.0.53', '192.0.2.1'],
      rules: ['||mine.example^', 'ads.example'],
      localRecords: ['nas.lan A 192.168.1.99', '192.168.1.9 tv.lan'],
      clients: [
        {
          name: 'Tablet',
          addresses: ['192.168.1.2'],
          usesCommonLists: false,
          block: [],
          rules: ['||mine.example^'],
        },
      ],
    })
    const text = await readFile(file, 'utf8')
    for (const comment of own.match(/# .*/g)!) assert.ok(text.includes(comment), comment)
    assert.equal(await readFile(copy!, 'utf8'), own)
    for (const { mode } of [await stat(file), await stat(copy!)]) assert.equal(mode & 0o777, 0o660)

    assert.partialDeepStrictEqual(await run(), { isSaved: false, copy: null })
    assert.equal(await readFile(file, 'utf8'), text)
  })

  test('a child that lacks one common rule stays protected by the existing lists and schedules', async t => {
    const bedtime = { from: '21:00', to: '07:00', rules: ['games.example'] }
    const own = { block: listOf(['adult.example']), rules: ['@@||video.example^'], schedules: [bedtime] }
    const gravity: Gravity = {
      groups: [[1, 'Children']],
      domains: [
        [1, 'ads.example', [0]],
        [1, 'video.example', [1]],
      ],
      clients: [
        ['192.168.1.2', [0], 'Mum'],
        ['192.168.1.3', [1], 'Kid'],
      ],
    }
    const { run, start } = await household(t, piHole6Export(gravity, '[dns]\nport = 53'), JSON.stringify(own))
    const detached = (await run()).omissions.filter(({ hint }) => hint.includes('usesCommonLists'))
    assert.deepEqual(
      detached.map(({ entry, isImportant }) => [entry, isImportant]),
      [['Kid', true]],
    )
    const resolver = await start()
    const answers = ['adult', 'video', 'ads'].map(label =>
      answerOf(resolver, `${label}.example`, '192.168.1.3'),
    )
    assert.deepEqual(await Promise.all(answers), ['0.0.0.0', '0.0.0.0', 'public'])
    assert.partialDeepStrictEqual(resolver.policy.clientAt('Kid')!.schedules, [bedtime])
  })

  test('a device without filtering gets no lists, unless the configuration has an entry for it', async t => {
    const exported = `filters: [{ enabled: true, url: "${listOf(['ads.example'])}" }]
clients:
  - { name: Work, ids: [192.168.1.2], use_global_settings: false, filtering_enabled: false }
  - { name: Kid, ids: [192.168.1.3], use_global_settings: false, filtering_enabled: false }
user_rules: []`
    const own = { block: listOf(['adult.example']), clients: [{ name: 'Kid', addresses: ['192.168.1.3'] }] }
    const { run, start } = await household(t, exported, JSON.stringify(own))
    await run()
    assert.deepEqual((await run()).changes, [])
    const resolver = await start()
    const answers = [2, 3].map(host => answerOf(resolver, 'adult.example', `192.168.1.${host}`))
    assert.deepEqual(await Promise.all(answers), ['public', '0.0.0.0'])
  })

  test('only imported addresses keep their public records, also those of an earlier import', async t => {
    const own = 'localRecords: [10.0.0.1 own.example, 10.0.0.2 old.example]'
    const { run, start } = await household(t, 'user_rules: [10.0.0.2 old.example new.example]', own)
    assert.deepEqual([(await run()).omissions, (await run()).changes], [[], []])
    const resolver = await start()
    const areLocal = ['own', 'old', 'new'].map(async label => {
      const { source } = await resolver.resolve(parseName(`${label}.example`), types.MX, '127.0.0.1')
      return source === 'local records'
    })
    assert.deepEqual(await Promise.all(areLocal), [true, false, false])
    assert.equal(await answerOf(resolver, 'old.example', '127.0.0.1'), '10.0.0.2')
  })

  test('names the clients and lists that the file keeps from applying', async t => {
    const own = `allow: 192.168.1.0/24
disabledLists: [https://lists.example/adult]
clients:
  - {name: Family, addresses: [192.168.1.2, 192.168.1.3]}
  - {name: Home, addresses: [192.168.1.0/24]}`
    const gravity: Gravity = {
      groups: [[1, 'Children']],
      lists: [['https://lists.example/adult', [1]]],
      clients: [
        ['192.168.1.2', [0], 'Mum'],
        ['192.168.1.3', [0, 1], 'Tom'],
        ['192.168.1.4', [0, 1], 'Ann'],
        ['192.168.1.64/28', [0, 1], 'Consoles'],
        ['198.51.100.2', [0], 'VPN'],
      ],
    }
    const { run } = await household(t, piHole6Export(gravity, '[dns]\nport = 53'), own)
    assert.deepEqual(
      (await run()).omissions.map(({ entry }) => entry),
      [
        '192.168.1.3 of Tom belongs to Family',
        '192.168.1.64/28 of Consoles belongs to Home',
        'https://lists.example/adult',
        '198.51.100.2 of VPN',
      ],
    )
  })

  test('deletes no logged query, and says how to', async t => {
    for (const [querylog, advice] of [
      ['{enabled: false}', /`queryLog: off`/],
      ['{interval: 24h}', /`logDays: 1`/],
    ] as const) {
      const { run } = await household(t, `schema_version: 29\nquerylog: ${querylog}`, 'queryLog: clients')
      const { changes, omissions } = await run()
      assert.deepEqual(changes, [])
      assert.match(omissions[0]!.hint, advice)
    }
  })

  test('writes through a link', async t => {
    const { run, file, folder, source } = await household(t, 'user_rules: [a.example]')
    const target = join(folder, 'target.yaml')
    await writeFile(target, '# first\n')
    await rm(file)
    await symlink(target, file)
    const first = await run()
    await writeFile(source, 'user_rules: [b.example]')
    const second = await run()
    assert.deepEqual((await readConfiguration(target))!.rules, ['a.example', 'b.example'])
    assert.equal(await readFile(first.copy!, 'utf8'), '# first\n')
    assert.deepEqual((await readConfiguration(second.copy!))!.rules, ['a.example'])
  })
})

// The tests above would keep this process, and so the resolver, too busy to answer the command in time.
describe('the command', () => {
  test('says whether the running resolver applies or refuses the file', async t => {
    const { start, folder, source, file } = await household(
      t,
      'user_rules: ["||ads.example^"]\nfiltering: {parental_enabled: true}\n"two\\nlines": 1',
    )
    const resolver = await start('127.0.0.1:0')
    const program = join(import.meta.dirname, '../../inxt.mjs')
    const args = [
      program,
      'resolver',
      'import',
      source,
      '--config',
      file,
      '--page',
      new URL(resolver.listeners.page!).host,
    ]
    const command = () =>
      promisify(execFile)(process.execPath, args, { env: { ...process.env, XDG_CACHE_HOME: folder } })
    const { stdout } = await command()
    assert.match(
      stdout,
      /! Parental control.*\n +filtering.parental_enabled\n.*The running resolver has applied.*To go back: cp /s,
    )
    assert.match(stdout, /two\\nlines/)
    assert.equal(await answerOf(resolver, 'ads.example', '127.0.0.1'), '0.0.0.0')
    await writeFile(file, 'hosts: missing.txt\n')
    await assert.rejects(command(), { code: 1, stdout: /refuses the file.*missing.txt/ })
  })
})
