// WordPress and Gitea with their databases, deployed from ordinary Compose files with the release archive. The servers
// have a real systemd, and each its own network namespace. CONTRIBUTING.md lists the packages that this needs.

import assert from 'node:assert/strict'
import { cp, mkdir, mkdtemp, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, type TestContext, test } from 'node:test'
import { chromium } from 'playwright-core'
import { must } from '../applications/origins.ts'
import { trusting } from '../e2e/browser-trust.ts'
import { writeStorage } from '../e2e/container-image.ts'
import { mailAddresses, mailHost, openOutsideServers } from '../entrances/outside-servers.ts'
import { ran, until } from '../harness/processes.ts'
import { enterPrivateNetwork, isNetworkPrivate } from '../private-network.ts'
import { removeFolder } from '../remove-folder.ts'
import { loadImages } from './applications/images.ts'
import { useGitea, useWordPress } from './applications/visits.ts'
import { bootMachine, type Machine } from './container.ts'
import { archiveFor, releaseName } from './downloads.ts'

enterPrivateNetwork()
assert.ok(process.env['INXT_NETWORK_OWNER'] && isNetworkPrivate(), 'This needs root and network namespaces.')

const applications = [
  { name: 'blog', web: 'wordpress', programs: ['apache2', 'mariadbd'], use: useWordPress },
  { name: 'code', web: 'server', programs: ['gitea', 'postgres'], use: useGitea },
].map(application => ({ ...application, uploads: new Map<string, string>() }))

const stack = new AsyncDisposableStack()
const release = releaseName(process.arch)
const folder = await mkdtemp(join(tmpdir(), 'inxt-real-applications-'))
const shared = join(folder, 'shared')
/** The namespace has no route out, so these public addresses exist only here. */
const addressOf = (server: number): string => `11.0.0.${server + 1}`
const hub = '11.0.0.254'
/** The mail server is in the subnet of the servers, which counts as private. */
const allowMail = `--set origin.privateNetworks=${mailAddresses.public}/32`
const servers: Machine[] = []
let mails: string[]
let edgeInvitation: string

const shell = (line: string): Promise<string> => must('sh', ['-ec', line])

async function laptop(line: string): Promise<string> {
  const variables = [
    `XDG_CONFIG_HOME=${join(folder, 'laptop')}`,
    `CONTAINERS_STORAGE_CONF=${join(folder, 'storage.conf')}`,
    `PATH=${join(shared, 'old', release, 'bin')}:/usr/sbin:/usr/bin`,
  ]
  const words = [...variables, 'sh', '-ec', `exec 2>&1; ${line}`]
  const { code, stdout } = await ran('env', words, { cwd: folder, timeoutMs: 900_000 })
  assert.equal(code, 0, `${line}\n${stdout}`)
  return stdout
}

/** Puts the output into the report, for a person to judge. */
async function shown(t: TestContext, line: string): Promise<string> {
  const output = await laptop(line)
  t.diagnostic(`$ ${line}\n${output}`)
  return output
}

async function boot(server: number): Promise<Machine> {
  const network = `server${server}`
  const machine = await bootMachine(join(folder, network), shared, { hasContainers: true, network })
  servers[server] = stack.use(machine)
  await machine.run(`hostname ${network}; echo nameserver ${hub} >/etc/resolv.conf
    test -e /opt/inxt || { mkdir /opt/inxt; ln -s /shared/old/${release} /opt/inxt/current; }
    ln -s /opt/inxt/current/bin/inxt /usr/local/bin/inxt`)
  return machine
}

/** Returns the ids of the web server and the database. */
function processes(programs: readonly string[]): Promise<string[]> {
  return Promise.all(programs.map(program => servers[0]!.run(`pgrep -ox ${program}`)))
}

function statusShows(name: string, pattern: RegExp): Promise<unknown> {
  return until(`the status of ${name}`, 300_000, async () => {
    assert.match(await laptop(`inxt app status ${name}`), pattern)
    return true
  })
}

async function visitBoth(server: number): Promise<void> {
  // An edge creates its local authority at the first handshake.
  const handshake = `curl -ksS -m 20 --resolve cdn.example.org:443:${addressOf(server)} https://cdn.example.org/`
  await until('the edge speaks TLS', 60_000, () => shell(handshake))
  const authority = join(folder, `server${server}`, 'var/lib/inxt/authority/local-authority.pem')
  const env = { ...process.env, HOME: await trusting(await mkdtemp(join(folder, 'browser-')), authority) }
  const args = ['--no-sandbox', `--host-resolver-rules=MAP *.cdn.example.org ${addressOf(server)}`]
  await using browser = await chromium.launch({ executablePath: '/usr/bin/chromium', env, args })
  for (const { name, use, uploads } of applications) {
    const page = await browser.newPage()
    page.setDefaultTimeout(60_000)
    const front = `https://${name}.cdn.example.org/`
    await until(front, 180_000, async () => (await page.goto(front))?.ok() || undefined)
    const errors: string[] = []
    page.on('response', response => {
      if (response.status() >= 500) errors.push(`${response.status()} ${response.url()}`)
    })
    await use({ page, uploads, mails }).catch(async cause => {
      const text = await page.locator('body').ariaSnapshot()
      throw new Error(`${page.url()} ${errors}\n${text}\n${await laptop(`inxt app logs ${name}`)}`, { cause })
    })
    assert.deepEqual(errors, [])
    await page.close()
  }
}

before(async () => {
  stack.defer(() => removeFolder(folder))
  await shell(`ip link add bed0 type bridge; ip address add ${hub}/24 dev bed0; ip link set bed0 up`)
  // The hub then reports at once that another address is unreachable.
  await writeFile('/proc/sys/net/ipv4/ip_forward', '1')
  for (const server of [0, 1, 2]) {
    const inside = `ip -n server${server}`
    await shell(`ip netns add server${server}
      ip link add bed1${server} master bed0 up type veth peer name eth0 netns server${server}
      ${inside} address add ${addressOf(server)}/24 dev eth0; ${inside} link set eth0 up; ${inside} link set lo up
      ${inside} route add default via ${hub}`)
  }
  mails = await openOutsideServers(folder, stack, hub)
  await mkdir(join(shared, 'old'), { recursive: true })
  await shell(`tar -xzf '${archiveFor(process.arch)}' -C ${shared}/old; cp -al ${shared}/old ${shared}/new`)
  await writeStorage(folder)
  await loadImages(join(folder, 'images'), words => laptop(`podman ${words}`))
  for (const { name } of applications) {
    await cp(join(import.meta.dirname, 'applications', name), join(folder, name), { recursive: true })
    await writeFile(join(folder, name, '.env'), `DB_PASSWORD=quince-3381\nSMTP_HOST=${mailHost}\n`)
  }
})
after(() => stack.disposeAsync())

describe('WordPress and Gitea on one server', () => {
  test('the guide leads to both deployments', async t => {
    const first = await boot(0)
    const created = await first.run(
      `inxt network create --domain cdn.example.org --authority local --hosting --json ${allowMail}`,
    )
    const { invitations } = JSON.parse(created)
    edgeInvitation = invitations.edge
    await laptop(`inxt network join ${invitations.administrator}`)
    for (const { name } of applications) {
      await shown(t, `cd ${name}; inxt app deploy compose.yaml ${name}`)
      assert.match(await shown(t, `inxt app status ${name}`), /running, healthy.*would not survive/s)
    }
  })

  test('a visitor logs in, uploads and gets mail', async t => {
    await visitBoth(0)
    assert.match(await shown(t, 'inxt app logs blog'), /wordpress.*POST \/wp-login/)
    assert.match(await shown(t, 'inxt app logs code'), /server.*test_mail/)
  })

  test('a restart and an update of the web service leave the database alone', async t => {
    for (const { name, web, programs } of applications) {
      const update = `cd ${name}; echo MAIL_FROM=next@example.org >>.env; inxt app deploy compose.yaml ${name}`
      for (const line of [`inxt app restart ${name} --service ${web}`, update]) {
        const [oldWeb, oldDatabase] = await processes(programs)
        await shown(t, line)
        const [newWeb, newDatabase] = await processes(programs)
        assert.notEqual(newWeb, oldWeb)
        assert.equal(newDatabase, oldDatabase)
      }
      await shown(t, `inxt app status ${name}`)
    }
    await visitBoth(0)
    assert.match(mails.at(-1)!, /^From: .*next@example\.org/m)
  })

  test('all processes run on during an upgrade of the edge', async () => {
    const programs = applications.flatMap(application => application.programs)
    const earlier = await processes(programs)
    await servers[0]!.run(
      `ln -sfn /shared/new/${release} /opt/inxt/current; inxt edge join; systemctl restart inxt-edge`,
    )
    await visitBoth(0)
    assert.deepEqual(await processes(programs), earlier)
  })

  test('a reboot keeps everything', async t => {
    await servers[0]!.shutDown()
    await boot(0)
    await visitBoth(0)
    await shown(t, 'inxt app status code')
  })
})

describe('WordPress and Gitea on three servers', () => {
  test('servers that join become standby machines without a deployment', async t => {
    for (const server of [1, 2])
      t.diagnostic(await (await boot(server)).run(`inxt edge join ${edgeInvitation} --hosting`))
    for (const { name } of applications) {
      await statusShows(name, /standby.*standby.*It would survive/s)
      await shown(t, `inxt app status ${name}`)
    }
  })

  test('a visitor uses another edge', () => visitBoth(1))

  test('the death of the running server loses nothing', async t => {
    await shell('ip link set bed10 down')
    await servers[0]!.kill()
    await visitBoth(2)
    for (const { name } of applications)
      assert.match(await shown(t, `inxt app status ${name}`), /1 of 1 machine/)
  })
})
