// The Compose files of a release under Docker: a network of the earlier release is created, upgraded and joined, and a
// resolver serves a household.

import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { temporaryFolder } from '../harness/place.ts'
import { outputOf, type Ran, ran, until } from '../harness/processes.ts'
import { resolveAt } from '../harness/visitor.ts'
import { earlier, earlierFolder, next, releasesFolder, withoutHttps } from '../installation/releases.ts'
import { commandsIn } from '../manual/commands-in.ts'
import { assertOutput, stepsIn } from '../manual/examples.ts'
import { enterPrivateNetwork, isNetworkPrivate } from '../private-network.ts'
import { addBridge, addHost } from './bridged-hosts.ts'
import { DockerHost } from './docker-host.ts'
import { notesHost, publishNotes, suffix, visitNotes } from './notes-site.ts'

enterPrivateNetwork()
assert.ok(isNetworkPrivate(), 'the check needs a network namespace')

const archiveOf = (version: string): string =>
  join(version === earlier.version ? earlierFolder : releasesFolder, `inxt-${version}-linux-x64.tar.gz`)

describe('an edge under Docker Compose', () => {
  const stack = new AsyncDisposableStack()
  const visitor = '203.0.113.254'
  const up = 'docker compose up --detach --wait'
  const inxt = 'docker compose exec -T edge inxt'
  const OPTIONS = '--set certificates.authority=local --set edge.shutdownDelayMs=0'
  const notes: string[] = []
  let folder: string
  let first: DockerHost
  let second: DockerHost

  /** Checks that the edge has all earlier notes, and adds one. */
  async function keepsNotes({ address }: DockerHost): Promise<void> {
    await until('the function answers', 120_000, async () => {
      assert.equal(await visitNotes(address, '/note?get=none'), 'absent')
      return true
    })
    assert.equal(await visitNotes(address, '/'), 'a page')
    for (const note of notes) assert.equal(await visitNotes(address, `/note?get=${note}`), 'stored', note)
    notes.push(`note${notes.length}`)
    assert.equal(await visitNotes(address, `/note?put=${notes.at(-1)}`), 'stored')
  }

  async function startRelease(version: string): Promise<Ran> {
    await first.writeEnvironment({ DOMAIN: suffix, OPTIONS, INXT_VERSION: version })
    const started = await first.withArchive(archiveOf(version), () => first.attempt(up))
    return { ...started, stdout: await first.run('docker compose logs --tail 40') }
  }

  async function runningVersion({ address }: DockerHost): Promise<string> {
    const status = (await (await fetch(`http://${address}/inxt/status`)).json()) as { version: string }
    return status.version
  }

  before(async () => {
    folder = await temporaryFolder('compose', stack)
    addBridge('bed0', visitor)
    first = new DockerHost(folder, addHost('bed0', 'first', '203.0.113.1'))
    second = new DockerHost(folder, addHost('bed0', 'second', '203.0.113.2'))
    await Promise.all([first.start(stack, next), second.start(stack, next)])
  })
  after(() => stack.disposeAsync())
  for (const signal of ['SIGINT', 'SIGTERM'])
    process.once(signal, () => stack.disposeAsync().finally(() => process.exit(1)))

  test('creates a network, whose functions and stores run, and see the visitor', async () => {
    outputOf(await startRelease(earlier.version))
    await publishNotes(folder, await first.run(`${inxt} network invite publisher`))
    await keepsNotes(first)
    assert.equal(await visitNotes(first.address, '/note?visitor'), visitor)
    assert.deepEqual((await resolveAt(first.address, notesHost, 53, 10_000)).addresses, [first.address])
  })

  test('refuses a release that serves no HTTPS, and says how to go back with all data', async () => {
    const { code, stdout: log } = await startRelease(withoutHttps)
    assert.notEqual(code, 0)
    assert.match(log, /failed its smoke test.*not converted.*earlier tag/s)
    outputOf(await startRelease(earlier.version))
    assert.equal(await runningVersion(first), earlier.version)
    await keepsNotes(first)
  })

  test('is upgraded to a working release, whose commands need no options', async () => {
    outputOf(await startRelease(next))
    assert.equal(await runningVersion(first), next)
    await keepsNotes(first)
    assert.match(await first.run(`${inxt} network members`), /first/)
    for (const step of await stepsIn('operating/containers.md')) {
      if (step.output === undefined) continue
      // The suffix is not delegated here, so `doctor` has complaints.
      assertOutput(step, (await first.attempt(step.command.replace(' exec ', ' exec -T '))).stdout)
    }
  })

  test('is backed up, and restored into a new volume, as the manual says', async () => {
    const [backUp, restore] = await commandsIn('operating/containers.md', 'Back up and restore')
    await first.run(`${backUp}; docker compose down --volumes; ${restore}; ${up}`)
    await keepsNotes(first)
  })

  test('a second server joins, and starts again with a revoked invitation and with none', async () => {
    await second.withArchive(archiveOf(next), () => second.run('docker compose build'))
    assert.match((await second.attempt('docker compose run --rm edge')).stderr, /Set DOMAIN in \.env/)
    const INVITATION = (await first.run(`${inxt} network invite edge`)).trim()
    await second.writeEnvironment({ INVITATION, OPTIONS })
    await second.run(up)
    await keepsNotes(second)
    await first.run(`${inxt} network revoke ${INVITATION}`)
    await second.run('docker compose stop')
    assert.match(await second.run('docker compose ps --all'), /Exited \(0\)/)
    await second.run(up)
    await second.writeEnvironment({})
    await second.run(`docker compose down; ${up}`)
    await keepsNotes(second)
    assert.match(await second.run('docker compose run --rm edge network members'), /first.*second/s)
  })

  test("with Docker's default profile, the message names the option", async () => {
    const file = join(second.project, 'compose.yaml')
    await writeFile(file, (await readFile(file, 'utf8')).replace(/.*seccomp=.*\n/, ''))
    await second.run(up)
    const { stdout } = await second.attempt(`${inxt} doctor`)
    assert.match(stdout, /this container does not allow a sandbox.*--security-opt\s+seccomp=seccomp\.json/s)
  })
})

test('a resolver under Docker Compose knows devices by MAC address, and keeps its settings', async () => {
  await using stack = new AsyncDisposableStack()
  const manual = 'resolver/installation.md'
  const laptop = '02:00:00:00:00:50'
  const password = 'the password of a household'
  addBridge('bed1', '192.168.1.50')
  outputOf(await ran('ip', ['link', 'set', 'bed1', 'address', laptop]))
  const host = new DockerHost(await temporaryFolder('compose', stack), addHost('bed1', 'home', '192.168.1.2'))
  const blocks = (name: string) =>
    until(`${name} is blocked`, 60_000, async () =>
      (await resolveAt(host.address, name, 53, 10_000)).addresses.find(address => address === '0.0.0.0'),
    )
  await host.start(stack, next)
  const build =
    'TZ=UTC docker compose -f compose.resolver.yaml build --build-arg BASE=base --build-arg PACKAGES='
  await host.withArchive(archiveOf(next), () => host.run(build))
  for (const line of await commandsIn(manual, 'With Docker Compose'))
    await host.run(line.replace(' exec ', ` exec -T -e INXT_PASSPHRASE='${password}' `))
  await blocks('ads.example')

  const [copyOut, copyBack, importOld] = await commandsIn(manual, 'The settings in a container')
  const clients = `clients: [{ name: laptop, addresses: ["${laptop}"], rules: [games.example] }]`
  await host.run(`${copyOut}; echo '${clients}' >> resolver.yaml; ${copyBack}`)
  await blocks('games.example')
  await host.run(`echo 'user_rules: [old.example]' > AdGuardHome.yaml; ${importOld}`)

  await host.run('docker compose down; docker compose up --detach --wait')
  for (const name of ['ads.example', 'games.example', 'old.example']) await blocks(name)
  const origin = `http://${host.address}:5380`
  assert.equal((await fetch(`${origin}/queries`)).status, 401)
  const signIn = { method: 'POST', headers: { origin }, body: JSON.stringify({ password }) }
  assert.equal((await fetch(`${origin}/sign-in`, signIn)).status, 200)
})
