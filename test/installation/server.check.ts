// Installs, upgrades and removes a server as docs/installation.md says, in containers with an empty Debian 13.

import assert from 'node:assert/strict'
import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { until } from '../harness/processes.ts'
import { enterPrivateNetwork } from '../private-network.ts'
import { removeFolder } from '../remove-folder.ts'
import { bootContainer } from './container-guest.ts'
import { onHost, runInSystem } from './empty-system.ts'
import { createServerSystem, type Guest, guestAddress, hostingPackages } from './guest.ts'
import { assertAllFollowed, follow } from './manual.ts'
import { next, oldFormat, oldFormatFolder, version } from './releases.ts'
import { checksApplications, create, keepsNotes, page, setUp, status, writeSites } from './sample-sites.ts'

enterPrivateNetwork()

const folder = await mkdtemp(join(tmpdir(), 'inxt-installation-'))
const system = join(folder, 'system')
/** Packages that the Debian package, the set-up and the tests install later. */
const cached = `bubblewrap redis-tools ${hostingPackages} ufw firewalld`
let guest: Guest
let notes: string[]

/** Runs a command while apt has dpkg's lock, as during the updates of a new server, until the command says so. */
const whileLocked = (command: string): string =>
  `wait='touch /srv/locked; until grep -qs lock-frontend /srv/warnings; do sleep 2; done'
  apt-get install -o DPkg::Pre-Invoke::="$wait" catatonit >/dev/null 2>&1 &
  until test -e locked; do kill -0 $!; sleep 1; done
  ${command} 2>warnings || { cat warnings; exit 1; }
  grep -q lock-frontend warnings`

const mainPid = (): Promise<string> => guest.run('systemctl show --value -p MainPID inxt-edge')

async function refuses(command: string, message: RegExp): Promise<void> {
  const { code, stdout, stderr } = await guest.attempt(command)
  assert.match(stdout + stderr, message)
  assert.notEqual(code, 0)
}

/** Returns a command that upgrades to a release whose launcher begins with this line. */
const upgradeWith = (line: string): string =>
  `cd /opt/inxt; rm -rf broken; cp -al package broken; sed -i '1a ${line}' broken/bin/inxt; inxt edge upgrade broken`

before(async () => {
  await createServerSystem(system)
  await runInSystem(
    system,
    `for names in ${cached} '${cached}' iptables-persistent; do apt-get install --download-only $names; done`,
  )
  await onHost('cp', ['-aT', oldFormatFolder, join(system, 'srv/earlier')])
  await writeSites(join(system, 'srv'))
})
after(() => removeFolder(folder))

describe('a server with the Debian package', () => {
  before(async () => {
    guest = await bootContainer(system)
  })
  after(() => guest?.[Symbol.asyncDispose]())

  test('runs a function, a store and an application', async () => {
    await follow('The Debian package', guest.run)
    await refuses(`ln -s /mnt /var/lib/inxt; trap 'rm /var/lib/inxt' EXIT; ${create}`, /is a symbolic link/)
    notes = await setUp(guest, whileLocked(create))
  })

  test('goes back from a release that only root can run', async () => {
    await refuses(upgradeWith('test $(id -u) = 0 || exit 1'), /The earlier release runs again/)
    await keepsNotes(notes)
  })

  test('goes back from a release whose edge starts, but is not healthy', async () => {
    const upgrade = upgradeWith('test "$2" != runtime || exit 1')
    await refuses(`${upgrade} --backup-folder /var/backups/inxt`, /The earlier release runs again/)
    await guest.run('test -s /var/backups/inxt/before-upgrade-*.tar.gz')
    await keepsNotes(notes)
  })

  test('fails only one run of apt for a failed upgrade', async () => {
    const dropIn = '/etc/systemd/system/inxt-edge.service.d/own.conf'
    await guest.run(
      `mkdir -p $(dirname ${dropIn}); printf '[Service]\\nExecStart=\\nExecStart=/bin/true\\n' >${dropIn}`,
    )
    await refuses(
      `apt-get install --reinstall ./inxt_${version}_amd64.deb`,
      /apt will not repeat this upgrade/,
    )
    await guest.run(
      `apt-get install bubblewrap; test -z "$(dpkg --audit)"; rm ${dropIn}; systemctl daemon-reload`,
    )
  })

  test('keeps all data through an upgrade with a strict umask, and a reboot', async () => {
    await follow('Upgrade', line => checksApplications(guest, `umask 027; ${line}`), /apt/)
    assert.equal((await status()).version, next)
    await guest.run('cd /var/lib/inxt/.backup-upgrade/before; test -s identity.pem; test ! -e blocks')
    await keepsNotes(notes)
    await guest.reboot()
    await keepsNotes(notes)
    const pid = await mainPid()
    await guest.run('dpkg-reconfigure inxt')
    assert.equal(await mainPid(), pid)
  })

  test('stays off while it is masked, also through an upgrade', async () => {
    const pid = await mainPid()
    await refuses(
      'systemctl mask inxt-edge; inxt edge upgrade /opt/inxt/package',
      /is masked, but still runs/,
    )
    assert.equal(await mainPid(), pid)
    await guest.run('systemctl stop inxt-edge')
    const earlier = upgradeWith('test "$1" != --version || exec echo 0.10.0')
    await refuses(earlier, /needs the Debian package to be removed/)
    await refuses('systemctl start inxt-edge', /is masked/)
    await guest.run(`apt-get install --reinstall ./inxt_${next}_amd64.deb`)
    assert.equal(await mainPid(), '0')
    await guest.run('systemctl unmask inxt-edge; systemctl is-enabled inxt-edge; systemctl start inxt-edge')
    assert.equal(await guest.run('systemctl show --value -p WatchdogUSec inxt-edge'), '50s')
    await keepsNotes(notes)
  })

  const rules = 'type filter hook input priority 0; policy drop; iif lo accept; tcp dport 22 accept;'
  const firewalls = {
    nft: [
      `nft 'add table inet filter; add chain inet filter input { ${rules} }'`,
      'nft delete table inet filter',
    ],
    ufw: ['apt-get install ufw; ufw allow 22/tcp; ufw --force enable', 'ufw disable'],
    'firewall-cmd': ['apt-get install firewalld; systemctl start firewalld', 'systemctl stop firewalld'],
    iptables: [
      `apt-get install iptables-persistent; iptables -F INPUT
        for rule in '-i lo' '-m state --state RELATED,ESTABLISHED' '-p tcp --dport 22'; do
          iptables -A INPUT $rule -j ACCEPT
        done
        iptables -A INPUT -j REJECT --reject-with icmp-host-prohibited`,
      'grep -q 21000:21999 /etc/iptables/rules.v4; iptables -F INPUT; rm /etc/iptables/rules.v?',
    ],
  } as const
  for (const [name, [enable, disable]] of Object.entries(firewalls))
    test(`is opened with ${name}`, async t => {
      t.after(() => guest.run(disable))
      await guest.run(enable)
      await until('the port is closed', 120_000, async () => (await page('site', '')) === '' || undefined)
      const command = new RegExp(`sudo ${name} `)
      if (name !== 'nft')
        assert.match((await guest.attempt(`inxt doctor --roots ${guestAddress}`)).stdout, command)
      await follow('Firewall', guest.run, name === 'iptables' ? /iptables|netfilter-persistent/ : command)
      assert.equal(await page('site', ''), 'a site')
    })

  test('keeps all data when the package is purged', async () => {
    await guest.run(
      `cp /opt/inxt/current/node_modules/inxt/deploy/systemd/inxt-resolver.service /etc/systemd/system
        systemctl enable --now inxt-resolver`,
    )
    await guest.run('inxt edge backup /var/backups/daily --keep 2 --schedule daily')
    await guest.run('apt-get remove inxt; systemctl is-enabled inxt-edge')
    await guest.run('apt-get purge inxt; test ! -L /usr/local/bin/inxt')
    assert.doesNotMatch(await guest.run('systemctl list-timers --all'), /inxt/)
    await refuses(
      'systemctl is-active inxt-resolver || systemctl is-enabled inxt-resolver',
      /^inactive\ndisabled/,
    )
    assert.equal(await mainPid(), '0')
    await guest.run(`apt-get install ./inxt_${next}_amd64.deb; systemctl start inxt-edge`)
    assert.match((await guest.attempt(`inxt doctor --roots ${guestAddress}`)).stdout, /inxt-edge is disabled/)
    await keepsNotes(notes)
  })
})

describe(`a server with the archive of release ${oldFormat.version}`, () => {
  before(async () => {
    guest = await bootContainer(system)
    await follow('The release archive', line =>
      guest.run(`cd earlier; ${line.replaceAll(version, oldFormat.version)}`),
    )
    notes = await setUp(guest)
  })
  after(() => guest?.[Symbol.asyncDispose]())

  test('is upgraded, and goes back only with its saved data', async () => {
    const backedUp = [...notes]
    await follow('Skip releases', guest.run, /^tar/)
    await follow('Skip releases', line => checksApplications(guest, line), /edge upgrade/)
    assert.equal((await status()).version, next)
    await keepsNotes(notes)
    await refuses('inxt edge upgrade /opt/inxt/previous', /0\.4\.0 .* is too old to go back to/)
    await follow('Go back', guest.run)
    assert.ok(oldFormat.commit.startsWith((await status()).commit))
    await guest.run('test -s /var/lib/inxt/.backup-upgrade/after-*/stores.sqlite')
    notes = backedUp
    await keepsNotes(notes)
  })

  test('changes to the Debian package, and back to an archive', async () => {
    await follow('The Debian package', guest.run)
    await follow('Upgrade', guest.run, /edge upgrade/)
    assert.equal((await status()).version, next)
    await keepsNotes(notes)
  })

  test('uninstalls the edge with the unit of the package', async () => {
    const unit = '/usr/lib/systemd/system/inxt-edge.service'
    await guest.run(`test -e ${unit}; inxt edge uninstall --yes --discard-copies; test ! -e ${unit}`)
    assert.equal(await mainPid(), '0')
  })
})

test('every command of its sections has run', () => assertAllFollowed('server'))
