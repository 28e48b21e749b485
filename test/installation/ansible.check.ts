// The Ansible role on two machines: a private network of the previous release is joined, upgraded, removed and created
// again under systemd. An open network then has one host with systemd and one without.

import assert from 'node:assert/strict'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { packageIn } from '../../cli/commands/upgrade/assemble-release.ts'
import type { Network } from '../../client/network/network-profile.ts'
import { publishFolder } from '../../client/publish/publish.ts'
import { invitationPrefix } from '../../registry-contract/built-in/invitation.ts'
import { openTestbedChain, prepare, type TestbedChain, walletOf } from '../bed/network.ts'
import { until } from '../harness/processes.ts'
import { loadPage, lookUp } from '../harness/visitor.ts'
import { enterPrivateNetwork, isNetworkPrivate } from '../private-network.ts'
import { firstAnswer, Visitors } from '../upgrade/visitors.ts'
import { addressOf, bootFleet, createBridge, type Fleet, type Host } from './ansible-hosts.ts'
import { onHost, timeoutMs } from './empty-system.ts'
import { gateway } from './guest.ts'
import {
  dropHandshakes,
  earlier,
  earlierFolder,
  next,
  releasesFolder,
  version,
  withoutHttps,
} from './releases.ts'
import { writeSites } from './sample-sites.ts'

enterPrivateNetwork()
assert.ok(isNetworkPrivate(), 'This suite needs root and network namespaces.')
await createBridge()

const archiveOf = (release: string, folder = releasesFolder): string =>
  join(folder, `inxt-${release}-linux-x64.tar.gz`)
const quickRestart = { 'edge.shutdownDelayMs': 6000, 'dns.addressTtlS': 2 }
const unchanged = { edge1: 0, edge2: 0 }
let fleet: Fleet

async function load(address: string, url: string): Promise<string> {
  const { protocol, host, pathname, search } = new URL(url)
  const scheme = protocol === 'https:' ? 'https' : 'http'
  const signal = AbortSignal.timeout(120_000)
  const path = pathname + search
  return `${(await loadPage({ address, host, path, scheme, signal, rejectUnauthorized: false })).body}`
}

async function allAnswer(url: string, text: string): Promise<void> {
  for (const { name, address } of fleet.hosts)
    await until(`${name} answers ${url}`, 180_000, async () => {
      assert.equal(await load(address, url), text)
      return true
    })
}

/** Visitors load the page from the edges that DNS names, and none may fail. */
async function whileVisited<Result>(url: string, action: () => Promise<Result>): Promise<Result> {
  await using visitors = new Visitors(fleet.hosts, async order => {
    const addresses = await firstAnswer(order, ({ address }) => lookUp(address, new URL(url).host, 'A'))
    assert.equal(await firstAnswer(addresses, address => load(address, url)), 'a site')
  })
  const result = await action()
  await visitors.requireNoFailure()
  return result
}

async function statusOf({ address }: Host): Promise<{ version: string; commit: string; startedAt: number }> {
  const { version, commit, startedAt } = JSON.parse(await load(address, `http://${address}/inxt/status`))
  return { version, commit, startedAt }
}

const statuses = () => Promise.all(fleet.hosts.map(statusOf))
const versions = async (): Promise<string[]> => (await statuses()).map(status => status.version)

async function changesNothingMore(archive: string): Promise<void> {
  const running = await statuses()
  for (const words of [[], ['--check']]) {
    const { changes, text } = await fleet.apply(archive, words)
    assert.deepEqual(changes, unchanged, text)
  }
  assert.deepEqual(await statuses(), running)
}

async function checksEmptyHosts(archive: string): Promise<void> {
  const { changes } = await fleet.apply(archive, ['--check'])
  assert.ok(changes['edge1']! > 0 && changes['edge2']! > 0)
  for (const { machine } of fleet.hosts) await machine.run('test ! -e /opt/inxt; test ! -e /etc/inxt')
}

describe('a private network under systemd', () => {
  const stack = new AsyncDisposableStack()
  const site = 'https://site.cdn.example.org/'
  const oldArchive = archiveOf(earlier.version, earlierFolder)
  const settingsOf = (number: number) => ({
    ...quickRestart,
    'edge.address': addressOf(number),
    'certificates.authority': 'local',
  })
  const keepsNote = (): Promise<void> => allAnswer(`${site}note?get=first`, 'stored')

  async function logsNoInvitation(archive: string, host: string): Promise<void> {
    const { text } = await fleet.apply(archive, ['--limit', host, '-vvv', '--diff'])
    const journals = await Promise.all(fleet.hosts.map(({ machine }) => machine.run('journalctl -o export')))
    for (const log of [text, ...journals]) assert.ok(!log.includes(invitationPrefix))
  }

  before(async () => {
    fleet = await bootFleet(
      number => ({ inxt_domain: 'cdn.example.org', inxt_settings: settingsOf(number) }),
      stack,
    )
  })
  after(() => stack.disposeAsync())

  test('the second host does not create a network', async () => {
    await checksEmptyHosts(oldArchive)
    const { code, text } = await fleet.play(oldArchive, ['--limit', 'edge2'])
    assert.match(text, /No edge gave an invitation/)
    assert.notEqual(code, 0)
  })

  test(`a host joins one that the role of release ${earlier.version} has set up`, async () => {
    await onHost('sh', ['-c', 'git archive "$0" deploy | tar -xC "$1"', earlier.commit, fleet.shared])
    await fleet.apply(oldArchive, ['--limit', 'edge1'], fleet.shared)
    await logsNoInvitation(oldArchive, 'edge2')
    await writeSites(fleet.shared)
    const laptop = 'XDG_CONFIG_HOME=/shared/laptop inxt'
    const publish = `${laptop} network join "$(inxt network invite publisher)"; ${laptop} publish site site`
    const { code, stdout, stderr } = await fleet.hosts[1].machine.attempt(publish, { timeoutMs })
    assert.equal(code, 0, stdout + stderr)
    await allAnswer(site, 'a site')
    await allAnswer(`${site}note?put=first`, 'stored')
  })

  // An upgrade goes back by itself only within one data format, so this one precedes the failing release.
  test('the present release replaces the old one on both hosts, and saves their data', async () => {
    await whileVisited(site, () => fleet.apply(archiveOf(version)))
    assert.deepEqual(await versions(), [version, version])
    await keepsNote()
    for (const { machine } of fleet.hosts)
      await machine.run('test -s /var/lib/inxt/.backup-upgrade/before/identity.pem; inxt network members')
  })

  test('a release without HTTPS is undone on the first host, and does not reach the second', async () => {
    const name = `inxt-${version}-linux-x64`
    const broken = archiveOf(withoutHttps, fleet.shared)
    await onHost('tar', ['-xf', archiveOf(version), '-C', fleet.shared])
    dropHandshakes(packageIn(join(fleet.shared, name)))
    await onHost('tar', ['-I', 'gzip --fast', '-cf', broken, '-C', fleet.shared, name])
    const [first, second] = await statuses()
    const { code, changes, text } = await whileVisited(site, () => fleet.play(broken))
    assert.match(text, /the new release has not become healthy:.*HTTPS/s)
    assert.match(text, /The earlier release runs again, with all data/)
    assert.notEqual(code, 0)
    assert.deepEqual(Object.keys(changes), ['edge1'])
    const [restored, untouched] = await statuses()
    assert.deepEqual([restored!.version, restored!.commit], [version, first!.commit])
    assert.deepEqual(untouched, second)
    await keepsNote()
  })

  test('a working release then reaches both hosts', async () => {
    await whileVisited(site, () => fleet.apply(archiveOf(next)))
    assert.deepEqual(await versions(), [next, next])
    await keepsNote()
  })

  test('a second run changes nothing', () => changesNothingMore(archiveOf(next)))

  test('check mode reports a setting, and a run shows why the command refuses it', async () => {
    const words = ['-e', JSON.stringify({ inxt_settings: { 'dns.port': 'none' } })]
    assert.deepEqual((await fleet.apply(archiveOf(next), [...words, '--check'])).changes, {
      edge1: 1,
      edge2: 1,
    })
    const { code, changes, text } = await fleet.play(archiveOf(next), words)
    assert.match(text, /dns\.port/)
    assert.notEqual(code, 0)
    assert.deepEqual(changes, { edge1: 0 })
  })

  test('the edges are removed, and the first host creates a new network', async () => {
    await fleet.hosts[0]!.machine.run('inxt edge backup /var/backups/daily --keep 2 --schedule daily')
    await fleet.apply('', [
      '-e',
      'inxt_state=absent',
      '-e',
      'inxt_remove_data=true',
      '-e',
      'inxt_serial=100%',
    ])
    for (const { machine } of fleet.hosts)
      await machine.run(`test "$(systemctl is-active inxt-edge)" = inactive
        test -z "$(systemctl list-timers --all --no-legend 'inxt-*')"
        for path in /opt/inxt /var/lib/inxt /etc/inxt; do test ! -e $path; done; test ! -L /usr/local/bin/inxt`)
    await logsNoInvitation(archiveOf(next), 'edge1')
    assert.deepEqual(await lookUp(addressOf(1), 'cdn.example.org', 'A'), [addressOf(1)])
  })
})

describe('an open network, whose second host runs its edge without systemd', () => {
  const stack = new AsyncDisposableStack()
  const site = 'http://site.inxt/'
  const ports = { dnsPort: 53, httpPort: 80, httpsPort: 0, overlayPort: 4001 }
  let chain: TestbedChain

  function variablesOf(number: number): object {
    const { members, rpc, addressesFile } = chain.plan
    const config = number === 1 ? '/etc/inxt' : '/srv/config'
    const plain = {
      inxt_service: 'plain',
      inxt_home: '/srv/inxt',
      inxt_config: config,
      inxt_data: '/srv/data',
    }
    return {
      ...(number === 1 ? { inxt_home: '/srv/releases' } : plain),
      inxt_files: { 'operator.json': walletOf(members[number - 1]!), 'contracts.json': addressesFile },
      inxt_settings: {
        ...quickRestart,
        'edge.address': addressOf(number),
        'dns.port': ports.dnsPort,
        'http.port': ports.httpPort,
        'overlay.bootstrap': members.map(({ address }) => `${address}:${ports.overlayPort}`).join(),
        'chain.rpc': rpc,
        'chain.addresses': `${config}/contracts.json`,
        'chain.pollMs': 500,
        'chain.wallet': `${config}/operator.json`,
      },
    }
  }

  before(async () => {
    const places = { hub: gateway, address: addressOf, inside: () => [], own: async () => {} }
    chain = await openTestbedChain(places, 2, stack)
    for (const member of chain.plan.members) await prepare(member, chain.plan)
    fleet = await bootFleet(variablesOf, stack)
    // Without systemd, nothing gives the user of the service the right to open the usual ports.
    await fleet.hosts[1].machine.run('echo 0 >/proc/sys/net/ipv4/ip_unprivileged_port_start')
  })
  after(() => stack.disposeAsync())

  test('the role installs edges that serve, and shows no key', async () => {
    await checksEmptyHosts(archiveOf(version))
    const { text } = await fleet.apply(archiveOf(version), ['-e', 'inxt_serial=100%', '--diff'])
    assert.doesNotMatch(text, /mnemonic|chain\.rpc/)
    const { rpc, addressesFile, members } = chain.plan
    const edges = members.map(({ number, address }) => ({ number, address, pid: 0, ...ports }))
    const walletFile = walletOf(members[0]!)
    const network = {
      version: 1,
      suffix: 'inxt',
      rpc,
      addressesFile,
      walletFile,
      edges,
      chainPid: 0,
    } as Network
    const folder = join(fleet.shared, 'site')
    await mkdir(folder)
    await writeFile(join(folder, 'index.html'), 'a site')
    await publishFolder({ folder, name: 'site', network })
    await allAnswer(site, 'a site')
  })

  test('both hosts are upgraded, and a second run changes nothing', async () => {
    await whileVisited(site, () => fleet.apply(archiveOf(next)))
    assert.deepEqual(await versions(), [next, next])
    for (const { machine } of fleet.hosts) assert.ok((await machine.run('inxt --version')).includes(next))
    await changesNothingMore(archiveOf(next))
  })

  test('without systemd, a release that does not serve fails each run, and the earlier one returns', async () => {
    const name = 'inxt-9.0.0-linux-x64'
    const broken = archiveOf('9.0.0', fleet.shared)
    await mkdir(join(fleet.shared, name, 'bin'), { recursive: true })
    await writeFile(join(fleet.shared, name, 'bin/inxt'), '#!/bin/sh\ntest "$1" = --version\n', {
      mode: 0o755,
    })
    await onHost('tar', ['-czf', broken, '-C', fleet.shared, name])
    for (const run of ['first', 'second']) {
      const { code, text } = await fleet.play(broken, ['--limit', 'edge2', '-e', 'inxt_ready_timeout=2'])
      assert.match(text, /The edge does not serve with inxt-9\.0\.0/, `${run} run: ${text}`)
      assert.match(text, /The earlier release was started again/)
      assert.notEqual(code, 0)
      await allAnswer(site, 'a site')
    }
    await fleet.apply(archiveOf(next), ['--limit', 'edge2'])
    const kept = await fleet.hosts[1].machine.run('ls -d /srv/inxt/archive-*')
    assert.equal(kept.trim().split('\n').length, 2)
  })

  test('a host whose drop-in replaces ExecStart gets another release', async () => {
    const command = '/opt/inxt/current/bin/inxt edge --config /etc/inxt/edge.json --data /var/lib/inxt'
    await fleet.hosts[0].machine.run(`cd /etc/systemd/system; mkdir -p inxt-edge.service.d
      printf '[Service]\\nExecStart=\\nExecStart=${command}\\n' >inxt-edge.service.d/own.conf
      systemctl daemon-reload`)
    await fleet.apply(archiveOf(version), ['--limit', 'edge1'])
    assert.deepEqual(await versions(), [version, next])
    await allAnswer(site, 'a site')
  })
})
