// `npm run test:long -- partners`: two teams with one server each, as in docs/operating/partners.md. One loses its
// server for 13 days, and restores an older backup. Everything runs in a network namespace without a route out.

import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { createPrivateKey, randomBytes } from 'node:crypto'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { unlessMissing, writeWhole } from '../../base/io/file.ts'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import { providerAddress, recordIn } from '../e2e/domain-lab.ts'
import { webHost } from '../e2e/https-lab.ts'
import { stopProcess, until } from '../harness/processes.ts'
import { searchPath } from '../tools.ts'
import { useBuild } from '../use-build.ts'
import { helperAddress, host, owner, Teams } from './teams.ts'
import { Visitor } from './visitor.ts'

process.env['PATH'] = searchPath
useBuild()

const dayMs = 86_400_000
const records = '@ MX 10 mail.example.com.\nmail A 60.1.1.25\nnote TXT first\n'
const ownServers = `example NS a.ns.${owner.suffix}.\nexample NS b.ns.${owner.suffix}.\n`
const partnerServer = `a.ns.${host.suffix}`
const hidden = {
  page: 'the salaries of the staff',
  code: 'the code of a function',
  preview: 'the prices of next year',
  secret: 'the-secret-of-a-site',
  password: 'the-password-of-the-staff',
}
const functionFiles = {
  '_functions.json': '{}',
  'functions/hello.js': `export default { fetch: () => new Response('${hidden.code}') }`,
}

describe('a partner keeps a team online', () => {
  const stack = new AsyncDisposableStack()
  let teams: Teams
  let visitor: Visitor
  let capture: ChildProcess

  const at = (...path: string[]): string => join(teams.lab.namespace.folder, ...path)
  /** Runs a command with the key of the owner's edge. */
  const onServer = (args: string): Promise<string> => teams.on(owner, `${args} --data ${owner.data}`)
  /** Runs a command as the administrator who joined on that machine. */
  const asMember = (args: string, input = ''): Promise<string> => teams.on(owner, args, input)

  async function publish(name: string, page: string, more = {}, options = ''): Promise<string> {
    const files = {
      'index.html': page,
      _redirects: '/old / 301\n',
      _headers: '/*\n  X-Shop: open\n',
      ...more,
    }
    await teams.lab.type('rm -rf site')
    for (const [path, content] of Object.entries<string>(files)) await writeWhole(at('site', path), content)
    return asMember(`publish ./site ${name} --yes ${options} 2>&1`)
  }

  async function untilCurrent(): Promise<void> {
    await until('both sides agree', 90_000, async () => {
      for (const team of [owner, host]) {
        const { state, problems } = await teams.partnerOf(team)
        assert.equal(state, 'current', `${team.data}: ${problems.join('; ')}`)
      }
      return true
    })
  }

  async function namedByHost(name = webHost): Promise<string> {
    return (await teams.lab.dig(host.address, '+short', name, 'A')).trim()
  }

  async function filesOfHost(): Promise<Map<string, Buffer>> {
    const files = new Map<string, Buffer>()
    for (const entry of await readdir(at(host.data), { recursive: true, withFileTypes: true })) {
      const path = join(entry.parentPath, entry.name)
      const bytes = entry.isFile() ? await readFile(path).catch(unlessMissing) : undefined
      if (bytes !== undefined) files.set(path, bytes)
    }
    return files
  }

  const pathsWith = (files: ReadonlyMap<string, Buffer>, needle: string | Buffer): string[] =>
    [...files].filter(([, bytes]) => bytes.includes(needle)).map(([path]) => path)

  before(async () => {
    teams = await Teams.open(stack, records)
    visitor = new Visitor(teams.lab)
    const { invitation } = JSON.parse(await onServer('network invite administrator --json'))
    await asMember(`network join ${invitation} --as ada`)
    await publish('shop', 'the first version')
    await publish('shop', hidden.preview, {}, '--preview')
    await publish('app', 'a site with functions', functionFiles)
    await publish('staff', hidden.page)
    await asMember('secret set TOKEN shop', hidden.secret)
    await teams.lab.namespace.file('export.txt', `$ORIGIN example.com.\n$TTL 30\n${records}`)
    await asMember('domain add example.com export.txt --yes')
    for (const site of ['shop', 'app', 'staff'])
      await asMember(`domain dns set example.com ${site} SITE ${site}`)
    await teams.register('name servers', ownServers)
    await teams.register('key', recordIn(await asMember('domain dns sign example.com'), 'DS'))
    await teams.lab.stopProvider()
    await asMember('rule add staff password --yes', hidden.password)
    const helper = [
      join(import.meta.dirname, 'webhook-and-detour.mjs'),
      helperAddress,
      host.address,
      providerAddress,
      webHost,
    ]
    await teams.lab.namespace.start('helper', process.execPath, helper)
    // The uploads are over, so whatever the capture finds was sent by an edge.
    capture = await teams.lab.namespace.start('tcpdump', 'tcpdump', '-Z root -i lo -U -w capture'.split(' '))
  })
  after(() => stack.disposeAsync())

  test('two commands and one name server begin it, and only the static site is mirrored', async () => {
    const { invitation } = JSON.parse(
      await teams.on(host, `partner invite --disk 2MiB --json --data ${host.data}`),
    )
    const output = await asMember(`partner add ${invitation} --webhook http://${helperAddress}/alarm --yes`)
    console.log(output)
    assert.match(output, new RegExp(`Add the name server ${partnerServer}`))
    assert.match(output, /app +not mirrored: it has functions/)
    assert.match(output, /staff +not mirrored: it has rules/)
    await teams.register('name servers', `${ownServers}example NS ${partnerServer}.\n`)
    await visitor.requireServed({ page: 'the first version', note: 'first' })
    await untilCurrent()
    assert.deepEqual(
      [await namedByHost(), await namedByHost('staff.example.com')],
      [host.address, owner.address],
    )
    await onServer('edge backup ./old.tar.gz')
  })

  test('a partner with an old version leaves the answers, and the publication does not notice', async () => {
    await publish('shop', 'a large version', { 'large.txt': randomBytes(3_000_000).toString('hex') })
    await visitor.requireServed({ page: 'a large version', note: 'first', only: owner.address })
    assert.match(`${(await teams.partnerOf(owner)).problems}`, /site shop is not current/)
  })

  test('a site leaves the partner before it gets functions', async () => {
    await publish('shop', 'the second version')
    await untilCurrent()
    assert.doesNotMatch(await publish('shop', 'a dynamic version', functionFiles), /reached|not answer/)
    assert.notEqual(await namedByHost(), host.address)
    assert.doesNotMatch(await visitor.load(host.address, '/').catch(() => ''), /version/)
  })

  test('a new version and a new record arrive', async () => {
    await publish('shop', 'the last version')
    await asMember('domain dns set example.com note TXT last')
    await visitor.requireServed({ page: 'the last version', note: 'last' })
    assert.equal(await namedByHost(), host.address)
  })

  test('a partner with wrong pages leaves the answers, and returns', async () => {
    const detour = `ip daddr ${host.address} ip saddr != ${helperAddress} tcp dport 443 dnat to ${helperAddress}`
    await teams.lab.type(
      `nft 'table ip detour { chain out { type nat hook output priority -100; ${detour}; }; }'`,
    )
    try {
      await visitor.requireServed({ page: 'the last version', note: 'last', only: owner.address })
      assert.match(
        `${(await teams.partnerOf(owner)).problems}`,
        /fails at the partner: it(s content| answers)/,
      )
    } finally {
      await teams.lab.type('nft delete table ip detour')
    }
    await untilCurrent()
  })

  test("neither the partner's disk nor the capture has a secret or a protected page", async () => {
    await stopProcess(capture)
    const files = await filesOfHost()
    assert.notDeepEqual(pathsWith(files, 'the last version'), [], 'the search cannot see pages')
    files.set('capture', await readFile(at('capture')))
    assert.ok(files.get('capture')!.includes('\x04shop\x07example'), 'the capture is empty')
    const pem = await readFile(at(owner.data, 'identity.pem'), 'utf8')
    const table = await readFile(at(owner.data, 'statements', 'partners.json'), 'utf8')
    const keys = [
      Buffer.from(createPrivateKey(pem).export({ format: 'jwk' }).d!, 'base64url'),
      Buffer.from(/"seed":"(\w{64})"/.exec(table)![1]!, 'hex'),
    ].flatMap(key => [key, key.toString('hex'), key.toString('base64').slice(0, 40)])
    for (const needle of [...Object.values(hidden), pem.split('\n')[1]!, ...keys])
      assert.deepEqual(pathsWith(files, needle), [], `${needle}`)
    assert.deepEqual(pathsWith(files, '"secrets":[{'), [], 'the sealed signing keys of the zone')
  })

  test('without the server, the partner answers alone, and both teams are told', async () => {
    await teams.kill(owner)
    await teams.lab.type(`rm -rf ${owner.data}`)
    await visitor.requireServed({ page: 'the last version', note: 'last', only: host.address })
    assert.equal((await teams.partnerOf(host)).state, 'owner-down')
    const isTold = async () => /reaches none of its servers/.test(await teams.lab.namespace.logOf('helper'))
    await until('the webhook has a message', 30_000, async () => (await isTold()) || undefined)
  })

  test('it still does after 13 days', async () => {
    await teams.setClock(13 * dayMs)
    await visitor.requireServed({ page: 'the last version', note: 'last', only: host.address })
  })

  test('it gets a new certificate by itself', async () => {
    const serial = async () => /^Serial Number:.*/m.exec(await visitor.load(host.address, '/'))![0]
    const first = await serial()
    await teams.kill(host)
    // Pebble's clock has not moved, so no certificate is due.
    await teams.lab.type(`rm -rf ${host.data}/certificates`)
    await teams.resume(host)
    await visitor.requireServed({ page: 'the last version', note: 'last', only: host.address })
    assert.notEqual(await serial(), first)
  })

  test('an older backup names what is newer at the partner, and takes it', async () => {
    const addresses = `--address ${owner.address} --listen ${owner.address}`
    assert.match(
      await onServer(`edge restore ./old.tar.gz ${addresses} --original-is-gone`),
      /inxt partner list/,
    )
    await teams.resume(owner)
    await until('the newer copies are named', 60_000, async () => {
      const newer = (await teams.partnerOf(owner)).copies.filter(({ state }) => state === 'newer')
      assert.deepEqual(newer.map(({ name }) => name).sort(), ['example.com', 'shop'])
      return true
    })
    const taken = await teams.on(owner, `partner take ${host.suffix} --yes --data ${owner.data} 2>&1`)
    console.log(taken)
    assert.match(taken, /is newer there\.\n.*note.*first[\s\S]*Rules that were added/)
    await visitor.requireServed({ page: 'the last version', note: 'last' })
    await untilCurrent()
    assert.match(await visitor.load(owner.address, '/'), /the last version/)
    assert.match(await visitor.load(owner.address, '/', 'staff.example.com'), /^HTTP\/\S+ 401/)
  })

  test('removal deletes the copies, and names the change at the registrar', async () => {
    assert.match(
      await onServer(`partner remove ${host.suffix} --yes`),
      new RegExp(`registrar .*${partnerServer}`),
    )
    assert.match(await teams.lab.dig(host.address, 'example.com', 'MX'), /status: REFUSED/)
    await visitor.requireServed({ page: 'the last version', note: 'last', only: owner.address })
    await teams.register('name servers', ownServers)
    const files = await filesOfHost()
    for (const needle of ['the last version', 'mail.example.com'])
      assert.deepEqual(pathsWith(files, needle), [])
  })

  test('a domain that was only claimed gets a partner too, and keeps its answers', async () => {
    const domain = 'claimed.com'
    const claim = await onServer(`domain claim ${domain} shop --yes --json`)
    const servers: NameServer[] = JSON.parse(claim).servers
    await teams.register(domain, servers.map(server => `${domain}. NS ${server.host}.\n`).join(''))
    const answersOf = async ({ address }: { address: string }): Promise<string> => {
      const names = [domain, `www.${domain}`]
      return (await teams.lab.dig(address, '+short', ...names)).trim()
    }
    const untilNamed = (team: { address: string }) =>
      until(`${team.address} names itself`, 120_000, async () => {
        assert.equal(await answersOf(team), `${team.address}\n${team.address}`)
        return true
      })
    await untilNamed(owner)
    const { invitation } = JSON.parse(await teams.on(host, `partner invite --json --data ${host.data}`))
    const output = await onServer(`partner add ${invitation} --yes`)
    console.log(output)
    assert.match(output, /zone +claimed.com +current/)
    assert.equal(await answersOf(owner), `${owner.address}\n${owner.address}`)
    await untilNamed(host)

    await onServer(`domain dns add ${domain} _acme-challenge.mail TXT token`)
    await until('the partner has the challenge', 30_000, async () => {
      assert.match(await teams.lab.dig(host.address, `_acme-challenge.mail.${domain}`, 'TXT'), /"token"/)
      return true
    })
    const outputOf = (command: string) => teams.on(owner, `${command} --json --data ${owner.data} || true`)
    assert.match(await outputOf('doctor'), /registrar of claimed.com lacks/)
    assert.match(await outputOf(`domain check ${domain}`), new RegExp(`Add the name server ${partnerServer}`))
    const ruleOutput = await teams.on(
      owner,
      `rule add shop password --yes --data ${owner.data} 2>&1`,
      hidden.password,
    )
    assert.match(ruleOutput, /no longer serves shop/)
  })
})
