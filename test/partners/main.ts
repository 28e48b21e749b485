// `npm run test:long -- partners`: two teams with one server each host each other. Each loses its server with the disk,
// and recovers at a new address from the other. Everything runs in a network namespace without a route out.

import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { createPrivateKey, randomBytes } from 'node:crypto'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { unlessMissing, writeWhole } from '../../base/io/file.ts'
import type { NameServer } from '../../registry-contract/names/name-servers.ts'
import { seedsIn } from '../../services/partners/backups/recovery-key.ts'
import { providerAddress, recordIn } from '../e2e/domain-lab.ts'
import { webHost } from '../e2e/https-lab.ts'
import { stopProcess, until } from '../harness/processes.ts'
import { searchPath } from '../tools.ts'
import { useBuild } from '../use-build.ts'
import { bothTeams, helperAddress, north, otherThan, south, type Team, Teams } from './teams.ts'
import { type Expected, Visitor } from './visitor.ts'

process.env['PATH'] = searchPath
useBuild()

const dayMs = 86_400_000
const recordsOf = ({ domain }: Team): string =>
  `@ MX 10 mail\n@ TXT "v=spf1 a:shop.${domain} -all"\nmail A 60.1.1.25\nnote TXT first\n`
const ownServers = ({ domain, suffix }: Team): string =>
  `${domain}. NS a.ns.${suffix}.\n${domain}. NS b.ns.${suffix}.\n`
const partnerServer = (team: Team): string => `a.ns.${otherThan(team).suffix}`
const hiddenOf = ({ data }: Team) => ({
  page: `the salaries of ${data}`,
  code: `the code of ${data}`,
  preview: `the next prices of ${data}`,
  secret: `the-secret-of-${data}`,
  password: `the-password-of-${data}`,
  row: `a-customer-of-${data}`,
})
const functionFiles = (team: Team) => ({
  '_functions.json': '{"databases":{"DB":{"name":"customers"}}}',
  'functions/hello.js': `export default { fetch: (_, env) => new Response('${hiddenOf(team).code} ' + env.TOKEN) }`,
})

describe('two teams keep each other online', () => {
  const stack = new AsyncDisposableStack()
  const expected = new Map<Team, Expected>(
    bothTeams.map(team => [team, { page: `the first of ${team.data}`, note: 'first' }]),
  )
  let teams: Teams
  let visitor: Visitor
  let capture: ChildProcess

  const at = (...path: string[]): string => join(teams.lab.namespace.folder, ...path)
  const expect = (team: Team, change: Partial<Expected>) =>
    expected.set(team, { ...expected.get(team)!, ...change })
  /** Runs a command with the key of the team's edge. */
  const onServer = (team: Team, args: string): Promise<string> =>
    teams.on(team, `${args} --data ${team.data}`)
  const eventually = (what: string, check: () => Promise<unknown>, withinMs = 90_000) =>
    until(what, withinMs, () => check().then(() => true))
  const namedBy = async ({ address }: Team, ...names: string[]): Promise<string> =>
    (await teams.lab.dig(address, '+short', ...names)).trim()
  const untilProblem = (team: Team, problem: RegExp) =>
    eventually(`${problem}`, async () =>
      assert.match(`${(await teams.partnerOf(team, 'owner')).problems}`, problem),
    )

  async function publish(team: Team, name: string, page: string, more = {}, options = ''): Promise<string> {
    const files = {
      'index.html': page,
      _redirects: '/old / 301\n',
      _headers: '/*\n  X-Shop: open\n',
      ...more,
    }
    const folder = `${team.data}-site`
    await teams.lab.type(`rm -rf ${folder}`)
    for (const [path, content] of Object.entries<string>(files)) await writeWhole(at(folder, path), content)
    if (name === 'shop' && options === '') expect(team, { page })
    return teams.on(team, `publish ./${folder} ${name} --yes ${options} 2>&1`)
  }

  async function untilCurrent(): Promise<void> {
    for (const team of bothTeams)
      await eventually(`the copies and the backup of ${team.data} are current`, async () => {
        const { state, problems, backup } = await teams.partnerOf(team, 'owner')
        assert.equal(state, 'current', problems.join('; '))
        assert.ok(backup?.count && backup.problem === undefined, JSON.stringify(backup))
        assert.equal((await teams.partnerOf(otherThan(team), 'host')).state, 'current')
        assert.equal(await namedBy(otherThan(team), `shop.${team.domain}`), team.address)
      })
  }

  async function filesOf({ data }: Team): Promise<Map<string, Buffer>> {
    const files = new Map<string, Buffer>()
    for (const entry of await readdir(at(data), { recursive: true, withFileTypes: true })) {
      const path = join(entry.parentPath, entry.name)
      const bytes = entry.isFile() ? await readFile(path).catch(unlessMissing) : undefined
      if (bytes !== undefined) files.set(path, bytes)
    }
    return files
  }

  const pathsWith = (files: ReadonlyMap<string, Buffer>, needle: string | Buffer): string[] =>
    [...files].filter(([, bytes]) => bytes.includes(needle)).map(([path]) => path)

  async function setUp(team: Team): Promise<void> {
    const { domain } = team
    const hidden = hiddenOf(team)
    const { invitation } = JSON.parse(await onServer(team, 'network invite administrator --json'))
    await teams.on(team, `network join ${invitation} --as ada`)
    await publish(team, 'shop', expected.get(team)!.page)
    await publish(team, 'shop', hidden.preview, {}, '--preview')
    await publish(team, 'app', 'a site with functions', functionFiles(team))
    await publish(team, 'staff', hidden.page)
    await teams.on(team, 'secret set TOKEN app', hidden.secret)
    await teams.lab.namespace.file(
      `${team.data}.sql`,
      `CREATE TABLE c (name); INSERT INTO c VALUES ('${hidden.row}');`,
    )
    await teams.on(team, `db import ${team.data}.sql app --database customers`)
    await teams.lab.namespace.file(`${team.data}.zone`, `$ORIGIN ${domain}.\n$TTL 30\n${recordsOf(team)}`)
    await teams.on(team, `domain add ${domain} ${team.data}.zone --yes`)
    for (const site of ['shop', 'app', 'staff'])
      await teams.on(team, `domain dns set ${domain} ${site} SITE ${site}`)
    await teams.on(team, 'rule add staff password --yes', hidden.password)
  }

  async function delegate(team: Team): Promise<void> {
    const { domain } = team
    await teams.register(domain, ownServers(team))
    const signed = await teams.on(team, `domain dns sign ${domain}`)
    await teams.register(`key of ${domain}`, recordIn(signed, 'DS'))
  }

  async function changeAfterBackup(team: Team): Promise<void> {
    await publish(team, 'shop', `the last of ${team.data}`)
    await teams.on(team, `domain dns set ${team.domain} note TXT last`)
    expect(team, { note: 'last' })
    await untilCurrent()
    // The state has the time of its last change.
    const changedAt = teams.now()
    await teams.on(team, 'secret set CHANGED app', 'after all other changes')
    await eventually(
      'the partner has the state',
      async () => assert.ok((await teams.partnerOf(team, 'owner')).backup!.stateAt! >= changedAt),
      60_000,
    )
  }

  async function destroy(team: Team): Promise<void> {
    await teams.kill(team)
    await teams.lab.type(`rm -rf ${team.data}`)
    await visitor.requireServed(expect(team, { isDown: true }))
    assert.equal((await teams.partnerOf(otherThan(team), 'host')).state, 'owner-down')
  }

  function restore(team: Team, options = `--key ${team.data}.key`): Promise<string> {
    const addresses = `--address ${team.spareAddress} --listen ${team.spareAddress}`
    return onServer(
      team,
      `edge restore --partner ${otherThan(team).suffix} ${options} ${addresses} --original-is-gone`,
    )
  }

  /** Without systemd, the command runs again once the edge has started, and prints the records. */
  async function recover(team: Team): Promise<void> {
    const { domain, suffix } = team
    const hidden = hiddenOf(team)
    const unpacked = await restore(team)
    assert.match(unpacked, /The state of .* is restored/)
    assert.doesNotMatch(unpacked, /Newer at/)
    team.address = team.spareAddress
    await teams.resume(team)
    const output = await restore(team)
    console.log(output)
    assert.doesNotMatch(output, /Newer at/)
    const [glue, server] = new RegExp(`(\\S+) \\d+ IN A ${team.address}\n`).exec(output)!
    await teams.register(suffix, `${suffix}. NS ${server}\n${glue.replace(/ \d+ IN/, '')}`)
    await visitor.requireServed(expect(team, { isDown: false }))
    await untilCurrent()
    assert.match(await visitor.load(team.address, '/', `staff.${domain}`), /^HTTP\/\S+ 401/)
    assert.match(await visitor.load(team.address, '/hello', `app.${domain}`), new RegExp(hidden.secret))
    // The member has only her old profile.
    assert.match(
      await teams.on(team, "db query 'SELECT * FROM c' app --database customers"),
      new RegExp(hidden.row),
    )
  }

  before(async () => {
    teams = await Teams.open(stack, recordsOf(north))
    visitor = new Visitor(teams.lab)
    await Promise.all(bothTeams.map(setUp))
    for (const team of bothTeams) await delegate(team)
    await teams.lab.stopProvider()
    const helper = [
      join(import.meta.dirname, 'webhook-and-detour.mjs'),
      helperAddress,
      south.address,
      providerAddress,
      webHost,
    ]
    await teams.lab.namespace.start('helper', process.execPath, helper)
    // The uploads are over, so whatever the capture finds was sent by an edge.
    capture = await teams.lab.namespace.start('tcpdump', 'tcpdump', '-Z root -i lo -U -w capture'.split(' '))
  })
  after(() => stack.disposeAsync())

  test('each team adds the other, gets its recovery key, and keeps its visitors', async () => {
    for (const team of bothTeams) {
      const { invitation } = JSON.parse(await onServer(otherThan(team), 'partner invite --json'))
      const output = await teams.on(
        team,
        `partner add ${invitation} --webhook http://${helperAddress}/alarm --yes`,
      )
      console.log(output)
      assert.match(output, new RegExp(`Add the name server ${partnerServer(team)}`))
      assert.match(output, /app +not mirrored: it has functions/)
      assert.match(output, /staff +not mirrored/)
      assert.doesNotMatch(output, /AGE-SECRET-KEY/)
      const shown = await teams.on(team, `partner key ${otherThan(team).suffix}`)
      await teams.lab.namespace.file(`${team.data}.key`, /AGE-SECRET-KEY-\w+\n/.exec(shown)![0])
      assert.deepEqual(seedsIn(await onServer(team, `partner key ${otherThan(team).suffix}`)), seedsIn(shown))
      await teams.register(team.domain, `${ownServers(team)}${team.domain}. NS ${partnerServer(team)}.\n`)
    }
    await visitor.requireServed(expected)
    await untilCurrent()
    console.log(await onServer(north, 'partner list'))
    assert.match(
      await teams.on(north, `doctor --json --data ${north.data} || true`),
      /has a backup that was made/,
    )
  })

  test('a version above the quota is reported, and visitors do not notice', async () => {
    await onServer(south, `partner quota ${north.suffix} --disk 2MiB`)
    await publish(north, 'shop', 'a large version', { 'large.txt': randomBytes(3_000_000).toString('hex') })
    await untilProblem(north, /site shop is not current/)
    await visitor.visit(north, expected.get(north)!)
    await assert.rejects(onServer(north, `edge backup --partner ${south.suffix}`), /the quota has room for/)
    await onServer(south, `partner quota ${north.suffix} --disk 5GiB`)
  })

  test('a partner with wrong pages is reported', async () => {
    const detour = `ip daddr ${south.address} ip saddr != ${helperAddress} tcp dport 443 dnat to ${helperAddress}`
    await teams.lab.type(
      `nft 'table ip detour { chain out { type nat hook output priority -100; ${detour}; }; }'`,
    )
    try {
      await publish(north, 'shop', 'the second version')
      await untilProblem(north, /fails at the partner: it(s content| answers)/)
    } finally {
      await teams.lab.type('nft delete table ip detour')
    }
    await untilCurrent()
  })

  test('a site leaves the partner before it gets functions', async () => {
    assert.doesNotMatch(
      await publish(north, 'shop', 'a dynamic version', functionFiles(north)),
      /reached|not answer/,
    )
    assert.doesNotMatch(await visitor.load(south.address, '/', webHost).catch(() => ''), /version/)
  })

  test('age opens the stored backups, and a new version and record arrive after them', async () => {
    console.log(await onServer(north, `edge backup --partner ${south.suffix}`))
    const names = await teams.lab.type(`age -d -i north.key south/partner-backups/????????/2-*.age | tar -tz`)
    assert.match(names, /data\/identity.pem/)
    assert.doesNotMatch(names, /partner-backups/)
    await changeAfterBackup(north)
  })

  test("neither a partner's disk nor the capture has a secret or a protected page", async () => {
    await stopProcess(capture)
    for (const team of bothTeams) {
      const files = await filesOf(otherThan(team))
      for (const needle of [expected.get(team)!.page, 'age-encryption.org/v1'])
        assert.notDeepEqual(pathsWith(files, needle), [], `the search cannot see ${needle}`)
      files.set('capture', await readFile(at('capture')))
      assert.ok(files.get('capture')!.includes('\x04shop\x07example'), 'the capture is empty')
      const pem = await readFile(at(team.data, 'identity.pem'), 'utf8')
      const recoveryKey = (await readFile(at(`${team.data}.key`), 'utf8')).trim()
      const keys = [
        Buffer.from(createPrivateKey(pem).export({ format: 'jwk' }).d!, 'base64url'),
        Buffer.from(seedsIn(recoveryKey)[0]!, 'hex'),
      ].flatMap(key => [key, key.toString('hex'), key.toString('base64').slice(0, 40)])
      for (const needle of [...Object.values(hiddenOf(team)), pem.split('\n')[1]!, recoveryKey, ...keys])
        assert.deepEqual(pathsWith(files, needle), [], `${needle}`)
      const withSigningKeys = pathsWith(files, '"secrets":[{')
      assert.deepEqual(
        pathsWith(files, team.domain).filter(path => withSigningKeys.includes(path)),
        [],
      )
    }
  })

  test('without the first server, its partner answers alone, and both teams are told', async () => {
    await assert.rejects(
      teams.on(north, `edge restore --partner ${south.suffix} --key north.key --data copy`),
      /still runs at/,
    )
    await destroy(north)
    await eventually(
      'the webhook has a message',
      async () => assert.match(await teams.lab.namespace.logOf('helper'), new RegExp(north.suffix)),
      45_000,
    )
  })

  test('it still does after 13 days, with a certificate that it has ordered alone', async () => {
    const serial = async () => /^Serial Number:.*/m.exec(await visitor.load(south.address, '/', webHost))![0]
    const first = await serial()
    await teams.kill(south)
    await teams.setClock(13 * dayMs)
    // Pebble's clock has not moved, so no certificate is due.
    await teams.lab.type(`rm -rf ${south.data}/certificates`)
    await teams.resume(south)
    await visitor.requireServed(expected)
    assert.notEqual(await serial(), first)
  })

  test('without the key, the host exports the zone and the public site', async () => {
    const { id } = await teams.partnerOf(south, 'host')
    await onServer(south, 'edge backup host.tar.gz')
    console.log(await teams.on(south, 'edge contents host.tar.gz'))
    await teams.on(south, `edge extract host.tar.gz site shop@${id} exported`)
    assert.equal(await readFile(at('exported', 'index.html'), 'utf8'), 'the last of north')
    await teams.on(south, 'edge extract host.tar.gz zone example.com exported.zone')
    const zone = await readFile(at('exported.zone'), 'utf8')
    console.log(zone)
    assert.doesNotMatch(zone, /RRSIG|DNSKEY| NS |47\.1\.1\.1/)
    await teams.lab.namespace.file('renamed.zone', zone.replaceAll('example.com', 'third.com'))
    await teams.on(south, 'domain add third.com renamed.zone --yes')
    const imported = await teams.on(south, 'domain dns export third.com')
    for (const record of [/^note\s.*"last"/m, /MX\s10 mail/, /shop \d+ SITE shop/])
      assert.match(imported, record)
    await teams.on(south, 'domain release third.com --yes')
  })

  test('a wrong key and a backup that the host has changed restore nothing', async () => {
    await assert.rejects(restore(north, '--key south.key'), /no partnership with this recovery key/)
    await assert.rejects(restore(north, '--key north.key --skip 2'), /has 2 of your backups/)
    // The same archive, encrypted by somebody who knows only the public key.
    const reencrypt = 'age -d -i north.key $f | age -r $(age-keygen -y north.key) >forged && mv forged $f'
    await teams.lab.type(`f=$(ls south/partner-backups/????????/1-*.age) && ${reencrypt}`)
    await assert.rejects(restore(north, '--key north.key --skip 1'), /damaged or altered/)
  })

  test('the first team recovers at a new address', () => recover(north))

  test('the second team loses its server, and the recovered one answers for it', async () => {
    await changeAfterBackup(south)
    await destroy(south)
  })

  test('the second team recovers at a new address', () => recover(south))

  test('a removed administrator who has the recovery key is reported', async () => {
    await onServer(south, 'network remove ada --yes')
    await untilProblem(south, /ada got the recovery key/)
  })

  test('removal deletes the copies and the backups, and names the change at the registrar', async () => {
    const { id } = await teams.partnerOf(north, 'owner')
    assert.match(
      await onServer(north, `partner remove ${id} --yes`),
      new RegExp(`registrar .*${partnerServer(north)}`),
    )
    assert.match(await teams.lab.dig(south.address, 'example.com', 'MX'), /status: REFUSED/)
    await visitor.visit(north, expected.get(north)!)
    await teams.register(north.domain, ownServers(north))
    await eventually(
      'the files are deleted',
      async () => {
        const files = await filesOf(south)
        for (const needle of ['the last of north', 'mail.example.com', 'age-encryption.org/v1'])
          assert.deepEqual(pathsWith(files, needle), [])
      },
      50_000,
    )
  })

  test('a domain that was only claimed gets a partner too, and keeps its answers', async () => {
    const domain = 'claimed.com'
    const claim = await onServer(north, `domain claim ${domain} shop --yes --json`)
    const servers: NameServer[] = JSON.parse(claim).servers
    await teams.register(domain, servers.map(server => `${domain}. NS ${server.host}.\n`).join(''))
    const requireAnswers = async (team: Team): Promise<void> =>
      assert.equal(await namedBy(team, domain, `www.${domain}`), `${north.address}\n${north.address}`)
    await eventually('the owner answers', () => requireAnswers(north), 120_000)
    const { invitation } = JSON.parse(await onServer(south, 'partner invite --json'))
    assert.match(await onServer(north, `partner add ${invitation} --yes`), /zone +claimed.com +current/)
    for (const team of bothTeams) await requireAnswers(team)

    await onServer(north, `domain dns add ${domain} _acme-challenge.mail TXT token`)
    await eventually(
      'the partner has the challenge',
      async () => assert.equal(await namedBy(south, `_acme-challenge.mail.${domain}`, 'TXT'), '"token"'),
      30_000,
    )
    const outputOf = (command: string) => teams.on(north, `${command} --json --data ${north.data} || true`)
    assert.match(await outputOf('doctor'), /registrar of claimed.com lacks/)
    assert.match(
      await outputOf(`domain check ${domain}`),
      new RegExp(`Add the name server ${partnerServer(north)}`),
    )
    const rule = `rule add shop password --yes --data ${north.data} 2>&1`
    assert.match(await teams.on(north, rule, hiddenOf(north).password), /does not serve shop/)
  })
})
