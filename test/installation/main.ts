// `npm run test:long -- installation`: every command of docs/installation.md on an empty Debian 13, with a clone of the
// last commit. With INXT_INSTALLATION=FOLDER, the releases stay in that folder, and the next run skips their build.

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import packageJson from '../../package.json' with { type: 'json' }
import { writeNotesApplication } from '../e2e/notes-image.ts'
import { projectRoot, ran, until } from '../harness/processes.ts'
import { commandsIn } from '../manual/commands-in.ts'
import { enterPrivateNetwork, isNetworkPrivate } from '../private-network.ts'
import { removeFolder } from '../remove-folder.ts'
import { createSystem, onHost, runInSystem } from './empty-system.ts'
import { bootContainer, bootGuest, type Guest, guestAddress, prepareGuest } from './guest.ts'

enterPrivateNetwork()
assert.ok(process.getuid?.() === 0 && isNetworkPrivate(), 'This suite needs root and network namespaces.')

const { version } = packageJson
const next = version.replace(/\d+$/, patch => `${Number(patch) + 1}`)
const earlier = { version: '0.4.0', commit: '12232fd3' }
const folder = await mkdtemp(join(tmpdir(), 'inxt-installation-'))
const [builder, server] = [join(folder, 'builder'), join(folder, 'server')]
const releases = process.env['INXT_INSTALLATION'] ?? join(folder, 'releases')
const skip = existsSync(join(releases, 'earlier')) && 'the releases are those of an earlier run'
const laptop = 'XDG_CONFIG_HOME=/srv/laptop inxt'
const network = `--domain cdn.example.org --address ${guestAddress} --authority none`
const create = `inxt network create ${network} --hosting --json`
const followed = new Set<string>()
let guest: Guest
let notes: string[] = []

async function follow(section: string, chosen = /./, run = guest.run): Promise<void> {
  const lines = (await commandsIn('installation.md', section)).filter(line => chosen.test(line))
  assert.notDeepEqual(lines, [])
  for (const line of lines) {
    await run(line)
    followed.add(line)
  }
}

const worker = `export default {
  async fetch(request, env) {
    const [action, key] = new URL(request.url).search.slice(1).split('=')
    if (action === 'put') await env.KV.put(key, 'stored')
    return new Response((await env.KV.get(key)) ?? 'absent', { headers: { 'cache-control': 'no-store' } })
  },
}`

async function page(site: string, path: string): Promise<string> {
  const options = ['-q', '-s', '--noproxy', '*', '--connect-timeout', '10', '-m', '120']
  return (await ran('curl', [...options, '-H', `Host: ${site}.cdn.example.org`, `${guestAddress}/${path}`]))
    .stdout
}

/** Returns the answers of the function with its store, and of the application with its volume. */
const ask = async (action: 'get' | 'put', note: string): Promise<string> =>
  `${await page('site', `note?${action}=${note}`)} ${await page('notes', `cgi-bin/${action}?${note}`)}`

async function keepsNotes(): Promise<void> {
  await until('the function and the application answer', 600_000, async () => {
    assert.equal(await ask('get', 'none'), 'absent absent')
    return true
  })
  for (const note of notes) assert.equal(await ask('get', note), 'stored stored', note)
  notes.push(`note${notes.length}`)
  assert.equal(await ask('put', notes.at(-1)!), 'stored stored')
}

/** Runs a command while apt has dpkg's lock, as during the updates of a new server, until the command says so. */
const whileLocked = (command: string): string =>
  `wait='touch /srv/locked; until grep -qs lock-frontend /srv/warnings; do sleep 2; done'
  apt-get install -o DPkg::Pre-Invoke::="$wait" catatonit >/dev/null 2>&1 &
  until test -e locked; do kill -0 $!; sleep 1; done
  ${command} 2>warnings || { cat warnings; exit 1; }
  grep -q lock-frontend warnings`

async function setUp(command = create): Promise<void> {
  const { invitations } = JSON.parse(await guest.run(command))
  await guest.run(`${laptop} network join ${invitations.administrator}`)
  // The option allows the slow start of an emulated function.
  await guest.run(`${laptop} publish site site --skip-trial`)
  await guest.run(`${laptop} app deploy notes/compose.yaml notes`)
  notes = []
  await keepsNotes()
}

const status = async () =>
  JSON.parse(await onHost('curl', ['-qs', '--noproxy', '*', `${guestAddress}/inxt/status`]))
const mainPid = (): Promise<string> => guest.run('systemctl show --value -p MainPID inxt-edge')

async function refuses(command: string, message: RegExp): Promise<void> {
  const { code, stdout, stderr } = await guest.attempt(command)
  assert.match(stdout + stderr, message)
  assert.notEqual(code, 0)
}

async function checksApplications(upgrade: string): Promise<string> {
  const output = await guest.run(`${upgrade} 2>&1`)
  assert.match(output, /the applications run as before/)
  return output
}

/** Returns a command that upgrades to a release whose launcher begins with this line. */
const upgradeWith = (line: string): string =>
  `cd /opt/inxt; rm -rf broken; cp -al package broken; sed -i '1a ${line}' broken/bin/inxt; inxt edge upgrade broken`

async function runsUnderProfile(): Promise<void> {
  await keepsNotes()
  assert.match(await guest.run('cat /proc/$(pgrep -n workerd)/attr/current'), /^inxt-edge /)
  const { functions, stores } = await until(
    'the sandboxes are tried',
    120_000,
    async () => (await status()).sandbox,
  )
  assert.ok(functions.works && stores.works, `${functions.what}; ${stores.what}`)
}

before(() => createSystem(server))
after(() => removeFolder(folder))

describe('a fresh clone', { skip }, () => {
  const inClone = (name: string) => (line: string) => runInSystem(builder, `cd /srv/${name}; ${line}`)
  const isInstalled = async (): Promise<void> =>
    assert.equal((await runInSystem(builder, 'inxt --version')).split(' ')[0], version)

  before(async () => {
    await onHost('cp', ['-a', server, builder])
    for (const name of ['release', 'pack', 'earlier'])
      await onHost('git', ['clone', '--quiet', '--no-hardlinks', projectRoot, join(builder, 'srv', name)])
  })

  test('builds a release', async () => {
    const run = inClone('release')
    await follow('Build a release', /./, run)
    assert.equal((await run('cd release; sha256sum --check SHA256SUMS')).split('\n').length, 7)
    await run(`npm version --no-git-tag-version ${next}; npm run release -- --arch x64 --out next`)
    await run('mv next/inxt* release')
    await inClone('earlier')(
      `git checkout ${earlier.commit}; npm install; npm run bundle -- --out ../release/release/earlier`,
    )
    await onHost('cp', ['-aT', join(builder, 'srv/release/release'), releases])
  })

  test('is installed with npm, from its package and from git', async () => {
    const run = inClone('pack')
    await follow('The npm package', /pack$|tgz/, run)
    await isInstalled()
    await run('npm uninstall -g inxt; test ! -e /usr/local/bin/inxt')
    for (const step of [/git/, /tgz/])
      await follow('The npm package', step, line => inClone('.')(line.replace('URL', 'file:///srv/pack')))
    await isInstalled()
    await run(`inxt edge upgrade ../release/release/inxt-${next}.tgz; inxt --version | grep ^${next}`)
  })
})

describe('a server', () => {
  before(async () => {
    const files = join(server, 'srv')
    await onHost('cp', ['-aT', releases, files])
    await mkdir(join(files, 'site/functions'), { recursive: true })
    const site = { 'index.html': 'a site', '_functions.json': '{}', 'functions/note.js': worker }
    for (const [name, text] of Object.entries(site)) await writeFile(join(files, 'site', name), text)
    await writeNotesApplication(join(files, 'notes'))
    await prepareGuest(server)
  })

  describe('with the Debian package', () => {
    before(async () => {
      guest = await bootGuest(server)
    })
    after(() => guest?.[Symbol.asyncDispose]())

    test('runs a function under our profile, a store and an application', async () => {
      assert.equal(await guest.run('stat -f -c %T /sys/fs/cgroup; aa-enabled'), 'cgroup2fs\nYes')
      await follow('The Debian package')
      await refuses(`ln -s /mnt /var/lib/inxt; trap 'rm /var/lib/inxt' EXIT; ${create}`, /is a symbolic link/)
      await setUp(whileLocked(create))
      await follow('Supported systems')
      await runsUnderProfile()
    })

    test('is not restarted for a release that only root can run', async () => {
      const pid = await mainPid()
      await refuses(upgradeWith('test $(id -u) = 0 || exit 1'), /the trial of the new release failed/)
      assert.equal(await mainPid(), pid)
      await guest.run('test ! -e /var/lib/inxt-trial')
    })

    test('goes back from a release that passes the trial and then fails', async () => {
      await refuses(upgradeWith('test "$3" != /var/lib/inxt || exit 1'), /The earlier release runs again/)
      await keepsNotes()
    })

    test('goes back from a release whose edge starts, but is not healthy', async () => {
      await refuses(upgradeWith('test "$2" != runtime || exit 1'), /The earlier release runs again/)
      await guest.run('test -s /var/backups/inxt/before-upgrade-*.older')
      await keepsNotes()
    })

    test('keeps all data through an upgrade with a strict umask, and a reboot', async () => {
      await follow('Upgrade', /apt/, line => checksApplications(`umask 027; ${line}`))
      assert.equal((await status()).version, next)
      await runsUnderProfile()
      await guest.reboot()
      await runsUnderProfile()
      const pid = await mainPid()
      await guest.run('dpkg-reconfigure inxt')
      assert.equal(await mainPid(), pid)
    })

    const rules = 'type filter hook input priority 0; policy drop; iif lo accept; tcp dport 22 accept;'
    const firewalls = {
      nft: [
        `nft 'add table inet filter; add chain inet filter input { ${rules} }'`,
        'nft delete table inet filter',
      ],
      ufw: ['apt-get install ufw; ufw allow 22/tcp; ufw --force enable', 'ufw disable'],
      'firewall-cmd': ['apt-get install firewalld; systemctl start firewalld', 'systemctl stop firewalld'],
    } as const
    for (const [name, [enable, disable]] of Object.entries(firewalls))
      test(`is opened with ${name}`, async t => {
        t.after(() => guest.run(disable))
        await guest.run(enable)
        await until('the port is closed', 120_000, async () => (await page('site', '')) === '' || undefined)
        const command = new RegExp(`sudo ${name} `)
        if (name !== 'nft')
          assert.match((await guest.attempt(`inxt doctor --roots ${guestAddress}`)).stdout, command)
        await follow('Firewall', command)
        assert.equal(await page('site', ''), 'a site')
      })

    test('keeps all data when the package is purged', async () => {
      await guest.run(
        `cp /opt/inxt/current/node_modules/inxt/deploy/systemd/inxt-resolver.service /etc/systemd/system
        systemctl enable --now inxt-resolver`,
      )
      await guest.run('apt-get purge inxt; test ! -L /usr/local/bin/inxt')
      await refuses(
        'systemctl is-active inxt-resolver || systemctl is-enabled inxt-resolver',
        /^inactive\ndisabled/,
      )
      assert.equal(await mainPid(), '0')
      await guest.run(`apt-get install ./inxt_${next}_amd64.deb; systemctl enable --now inxt-edge`)
      await keepsNotes()
    })
  })

  describe(`with the archive of release ${earlier.version}`, () => {
    before(async () => {
      // Under emulation, that release ends every function for the CPU time of its start.
      guest = await bootContainer(server)
      await follow('The release archive', /./, line =>
        guest.run(`cd earlier; ${line.replaceAll(version, earlier.version)}`),
      )
      await setUp()
    })
    after(() => guest?.[Symbol.asyncDispose]())

    test('is upgraded, and goes back only with its backup', async () => {
      const backedUp = [...notes]
      await follow('From release 0.4.0', /^tar/)
      await follow('From release 0.4.0', /edge upgrade/, checksApplications)
      assert.equal((await status()).version, next)
      await keepsNotes()
      await refuses('inxt edge upgrade /opt/inxt/previous', /cannot open the newer data/)
      await follow('Go back')
      assert.ok(earlier.commit.startsWith((await status()).commit))
      await guest.run('test -s /var/lib/after-upgrade/inxt/stores.sqlite')
      notes = backedUp
      await keepsNotes()
    })

    test('changes to the Debian package, and back to an archive', async () => {
      await follow('The Debian package')
      await follow('Upgrade', /edge upgrade/)
      assert.equal((await status()).version, next)
      await keepsNotes()
    })
  })
})

test('every command of the page has run', { skip }, async () => {
  const text = await readFile(join(projectRoot, 'docs/installation.md'), 'utf8')
  const lines = [...text.matchAll(/^```sh\n(.*?)\n```/gms)].flatMap(([, block]) => block!.split('\n'))
  assert.deepEqual([...new Set(lines).difference(followed)], [])
})
