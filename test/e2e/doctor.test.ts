// Breaks each step of a visitor's way, for a site below the suffix, a claimed domain and an added domain.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import type { Diagnosis } from '../../client/checks/diagnose.ts'
import { startNsd } from '../conformance/lab.ts'
import { labMissing } from '../conformance/tools.ts'
import { invitationFor } from '../harness/launcher.ts'
import { stopProcess, until } from '../harness/processes.ts'
import { toolsMissing } from '../tools.ts'
import { CommandPool } from './command-pool.ts'
import { DomainLab, privateRoot } from './domain-lab.ts'
import { authorityAddress, authorityResolver, authorityUrl, startHttps } from './https-lab.ts'

const [edge, origin, oldServer] = ['50.1.1.10', '50.1.1.20', '50.1.1.30']
const zones = ['suffix.com', 'claimed.com', 'added.com']
/** The argument of `doctor`, and the host that it must visit. */
const kinds = [
  ['app', 'app.suffix.com'],
  ['claimed.com', 'claimed.com'],
  ['added.com', 'shop.added.com'],
] as const
const skip = labMissing() || toolsMissing('curl', 'pebble', 'openssl', 'nft', 'iptables')

describe("doctor takes a visitor's way", { skip }, () => {
  const stack = new AsyncDisposableStack()
  let lab: DomainLab
  /** Processes that trust the lab's authority. */
  let doctors: CommandPool
  let stopOrigin: () => Promise<unknown>
  let delegations = ''

  async function doctor(words: string): Promise<Diagnosis> {
    const command = `inxt doctor ${words} --roots ${privateRoot} --json`
    const { stdout, stderr } = await doctors.runLine(command, lab.callerAt())
    const diagnosis = JSON.parse(stdout || assert.fail(stderr))
    assert.ok('checks' in diagnosis, stdout)
    return diagnosis
  }
  const remarksIn = ({ checks }: Diagnosis): string =>
    checks.flatMap(({ state, what }) => (state === 'ok' ? [] : `${state}: ${what}`)).join('\n')

  async function eachKindSays(expected: (host: string) => string): Promise<void> {
    for (const [name, host] of kinds) assert.match(remarksIn(await doctor(name)), RegExp(expected(host)))
  }
  async function domainCheckSays(expected: RegExp, exitCode = 1): Promise<void> {
    const { code, stdout } = await lab.try('inxt domain check added.com')
    assert.match(stdout, expected)
    assert.equal(code, exitCode)
  }
  function renewProcesses(): void {
    const { namespace } = lab
    const roots = `NODE_EXTRA_CA_CERTS=${join(namespace.folder, 'roots.pem')}`
    doctors = stack.use(new CommandPool([...namespace.launch.inside, 'env', roots]))
    lab.poolCommands(stack)
  }
  async function closePort(port: number, protocol = 'tcp'): Promise<AsyncDisposable> {
    const rule = `type filter hook input priority 0; ip daddr ${edge} ${protocol} dport ${port} drop;`
    await lab.type(`nft 'add table inet provider; add chain inet provider input { ${rule} }'`)
    // A command that a user starts now has no connection from before the rule.
    renewProcesses()
    return { [Symbol.asyncDispose]: async () => void (await lab.type('nft delete table inet provider')) }
  }

  before(async () => {
    lab = await DomainLab.withoutEdges(stack, '', [
      edge,
      origin,
      oldServer,
      authorityAddress,
      authorityResolver,
    ])
    const { namespace } = lab
    const { env } = await startHttps(namespace)
    renewProcesses()
    const server = `http.createServer((_, response) => response.end('origin')).listen(80, '${origin}')`
    const started = await namespace.start('origin', process.execPath, ['-e', server])
    stopOrigin = () => stopProcess(started)
    const create = `network create --domain suffix.com --authority ${authorityUrl}`
    const founder = await lab.setUpEdge(create, 1, edge, `${origin}/32`, {
      ...env,
      XDG_CONFIG_HOME: join(namespace.folder, 'server'),
    })
    stack.use(founder)
    await lab.type(`inxt network join ${await invitationFor('administrator', founder)} --as admin`)
    const [host] = await founder.printed(/e-\w+\.ns\.suffix\.com/)
    delegations = `suffix NS ${host}.\n${host}. A ${edge}\nadded NS a.ns.suffix.com.\nadded NS b.ns.suffix.com.\n`
    await lab.setParent(delegations)
    await lab.startResolver(authorityResolver)
    await lab.type(`inxt proxy app http://${origin} --yes`)
    const claimed = await lab.type('inxt domain claim claimed.com app --yes')
    await lab.type('inxt domain add added.com --yes && inxt domain dns set added.com shop SITE app')
    for (const [server] of claimed.matchAll(/(\w{32}\.)?[ab]\.ns\.suffix\.com/g))
      delegations += `claimed NS ${server}.\n`
    await lab.setParent(delegations)
    for (const name of [...kinds.map(([, host]) => host), 'www.claimed.com']) {
      const visit = `curl -fsS --noproxy '*' --cacert roots.pem --resolve ${name}:443:${edge} https://${name}/`
      await until(name, 120_000, async () => (await lab.try(visit)).code === 0 || undefined)
    }
  })
  after(() => stack.disposeAsync())

  test('a healthy host has only ticks, and they name it', async () => {
    for (const [name, host] of [...kinds, ['www.claimed.com'], ['shop.added.com']]) {
      const report = await doctor(name!)
      assert.equal(remarksIn(report), '')
      for (const check of ['certificate', 'page'])
        assert.ok(report.checks.some(one => one.name === check && one.what.includes(host ?? name!)))
    }
    assert.match(await lab.type('inxt domain check added.com'), /No problem was found/)
    assert.equal((await doctor('missing.added.com')).verdict.readers.state, 'failed')
    assert.equal((await doctor('added.com')).verdict.readers.state, 'ok')
  })

  test('DNS over TCP is blocked', async () => {
    await using _ = await closePort(53)
    await eachKindSays(() => `^warning: the name server ${edge} does not answer over TCP$`)
    await domainCheckSays(/does not answer over TCP/)
  })

  test('port 80 is blocked', async () => {
    await using _ = await closePort(80)
    await eachKindSays(host => `warning: http://${host}/ does not answer`)
    await domainCheckSays(/note +http:\/\/shop.added.com\/ does not answer/, 0)
  })

  test('port 443 is blocked', async () => {
    await using _ = await closePort(443)
    assert.match(remarksIn(await doctor('added.com')), /failed: .* at TCP port 443 for .*added.com/)
    const { stdout } = await lab.try('inxt domain check claimed.com')
    assert.equal(stdout.match(/DNS lists/g)?.length, 1, stdout)
    assert.match(stdout, /certificates at \S+ were not checked/)
    assert.doesNotMatch(stdout, /has no certificate/)
  })

  test('DNS over UDP is blocked', async () => {
    await using _ = await closePort(53, 'udp')
    const { checks } = await doctor('app')
    assert.ok(checks.some(({ what, hint }) => /over UDP/.test(what) && /firewalls .* UDP port 53/.test(hint)))
  })

  test('a forgotten name server gives the old address', async t => {
    const soa = '$TTL 60\n@ SOA ns hostmaster 1 3600 600 86400 60'
    const records = `${soa}\n@ NS old.com.\n@ A ${oldServer}\n* A ${oldServer}\n`
    const partly = `${records}www A ${edge}\nwww AAAA 2001:db8::1\n`
    const file = await lab.namespace.file('old.zone', partly)
    await startNsd(lab.namespace, 'old', [oldServer], new Map(zones.map(zone => [zone, file])))
    t.after(() => lab.setParent(delegations))
    await lab.answered(oldServer, '+short added.com A', /^50/)
    for (const [i, [name, host]] of kinds.entries()) {
      await lab.setParent(`${delegations}old A ${oldServer}\n${zones[i]}. NS old\n`)
      assert.match(remarksIn(await doctor(name)), RegExp(`warning: .* gives ${oldServer} for ${host}`))
    }
    await lab.setParent(`${delegations}old A ${oldServer}\nclaimed NS old\n`)
    assert.match(remarksIn(await doctor('www.claimed.com')), /gives 2001:db8::1 for www.claimed.com/)
  })

  test('a CAA record forbids the certificates', async t => {
    t.after(() => lab.setParent(delegations))
    await lab.setParent(`${delegations}@ CAA 0 issue ";"\n`)
    await eachKindSays(() => 'warning: the CAA records of com ')
  })

  test('two hosts redirect to each other', async () => {
    const hosts = ['claimed.com', 'www.claimed.com']
    const redirect = (from: number) =>
      lab.type(
        `inxt rule add app redirect https://${hosts[1 - from]} --host ${hosts[from]} --keep-path --yes`,
      )
    const says = (text: RegExp) =>
      until(`${text}`, 20_000, async () =>
        (await doctor('claimed.com')).checks.find(({ what }) => text.test(what)),
      )
    const first = await redirect(1)
    assert.equal((await says(/start page of claimed.com, status 30\d for www.claimed.com/)).state, 'ok')
    const second = await redirect(0)
    assert.equal((await says(/^claimed.com redirects in a loop/)).state, 'failed')
    for (const [remove] of (second + first).matchAll(/inxt rule remove \S+ \S+/g))
      await lab.type(`${remove} --yes`)
  })

  test('the origin is down', async () => {
    await stopOrigin()
    await eachKindSays(host => `failed: ${host} has status 50\\d`)
    await domainCheckSays(/shop.added.com has status 50\d/)
    assert.match(remarksIn(await doctor('')), /failed: shop.added.com has status 50\d/)
  })

  test('the site is offline', async () => {
    await lab.type('inxt unpublish app --yes')
    for (const [name, host] of kinds.slice(1)) {
      const what = `the site of ${host} has no live version`
      await until(what, 20_000, async () => (await doctor(name)).verdict.readers.what === what || undefined)
      const { code, stdout } = await lab.try(`inxt doctor ${name} --roots ${privateRoot}`)
      assert.match(stdout, RegExp(`Visitors fail: ${what}`))
      assert.equal(code, 1)
    }
    assert.equal((await doctor('')).verdict.readers.state, 'ok')
  })

  test('a domain that only has DNS records needs no site', async () => {
    await lab.type(`inxt domain dns set claimed.com @ A ${oldServer}`)
    await lab.type('inxt domain dns remove claimed.com www SITE')
    assert.equal(remarksIn(await doctor('claimed.com')), '')
  })

  test("the command for the iptables rules of Oracle's images opens the ports", async t => {
    t.after(() => lab.type('iptables -F INPUT'))
    for (const rule of [
      '-m state --state RELATED,ESTABLISHED -j ACCEPT',
      '-p icmp -j ACCEPT',
      '-i lo -s 127.0.0.1 -j ACCEPT',
      '-p udp --sport 123 -j ACCEPT',
      '-p tcp -m state --state NEW --dport 22 -j ACCEPT',
      '-j REJECT --reject-with icmp-host-prohibited',
    ])
      await lab.type(`iptables -A INPUT ${rule}`)
    const firewall = async () => (await doctor('--data e1')).checks.find(({ name }) => name === 'firewall')!
    const visit = `curl -sS --noproxy '*' -H 'Host: claimed.com' -m 10 http://${edge}/`
    assert.notEqual((await lab.try(visit)).code, 0)
    const [, command] = /`(.*) && sudo netfilter-persistent save`/.exec((await firewall()).hint)!
    await lab.type(command!.replaceAll('sudo ', ''))
    await lab.type(visit)
    assert.equal((await firewall()).state, 'ok')
  })
})
