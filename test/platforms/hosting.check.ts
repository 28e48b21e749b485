// Applications on a server with a real systemd, set up by the manual with the release archive. It needs Debian's
// systemd-container, and the packages that `--hosting` installs.

import assert from 'node:assert/strict'
import { copyFile, mkdir, mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { writeNotesApplication } from '../e2e/notes-image.ts'
import { ran, until } from '../harness/processes.ts'
import { commandsIn } from '../manual/commands-in.ts'
import { enterPrivateNetwork } from '../private-network.ts'
import { removeFolder } from '../remove-folder.ts'
import { bootMachine, type Machine } from './container.ts'
import { archiveFor, releaseName } from './downloads.ts'

enterPrivateNetwork()

describe('applications under systemd', () => {
  const address = '127.0.0.4'
  const release = releaseName(process.arch)
  const laptop = 'XDG_CONFIG_HOME=/shared/laptop inxt'
  const create = `inxt network create --domain cdn.example.org --address ${address} --authority none --json`
  const notes: string[] = []
  let folder: string
  let machine: Machine

  /** A name that was used before is the same disk. */
  async function boot(name: string): Promise<void> {
    await machine?.[Symbol.asyncDispose]()
    machine = await bootMachine(join(folder, name), join(folder, 'shared'), { hasContainers: true })
    await machine.run(
      `test -e /opt/inxt || { mkdir /opt/inxt; ln -s /shared/old/${release} /opt/inxt/current; }`,
    )
    await machine.run('ln -s /opt/inxt/current/bin/inxt /usr/local/bin/inxt')
  }

  async function follow(section: string): Promise<string> {
    const commands = await commandsIn('features/container-hosts.md', section)
    return machine.run(
      commands
        .filter(line => !/network create|INVITATION/.test(line))
        .join('; ')
        .replaceAll('sudo ', ''),
    )
  }

  async function page(path: string): Promise<string> {
    const words = [
      '-sS',
      '-m',
      '40',
      '-H',
      'Host: notes.cdn.example.org',
      `http://${address}/cgi-bin/${path}`,
    ]
    return (await ran('curl', words)).stdout
  }

  /** All earlier notes are there, and a new one is taken. */
  async function keepsNotes(): Promise<void> {
    await until(
      'the application answers',
      120_000,
      async () => (await page('version')) === 'first' || undefined,
    ).catch(() => machine.run(`${laptop} app status notes; false`))
    for (const note of notes) assert.equal(await page(`get?${note}`), 'stored', note)
    notes.push(`note${notes.length}`)
    assert.equal(await page(`put?${notes.at(-1)}`), 'stored')
  }

  const programs = async (): Promise<string> => (await machine.attempt('pgrep -of "^/bin/httpd"')).stdout
  const mainPid = async (unit: string): Promise<string> =>
    (await machine.run(`systemctl show --value -p MainPID ${unit}`)).trim()
  const userOfEdge = async (): Promise<string> =>
    (await machine.run(`ps -o user= -p ${await mainPid('inxt-edge')}`)).trim()

  async function keepsRunning(command: string, output = /^/): Promise<void> {
    const [before, runtime] = [await programs(), await mainPid('inxt-hosting')]
    assert.notEqual(before, '')
    assert.match(await machine.run(command), output)
    await keepsNotes()
    assert.equal(await programs(), before)
    assert.notEqual(await mainPid('inxt-hosting'), runtime)
  }

  async function deploy(created: string): Promise<void> {
    notes.length = 0
    await machine.run(
      `rm -rf laptop; ${laptop} network join ${JSON.parse(created).invitations.administrator}`,
    )
    await until('a machine fits', 30_000, () => machine.run(`${laptop} machines | grep fits`))
    await machine.run(`${laptop} app deploy notes/compose.yaml notes`)
    await keepsNotes()
  }

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'inxt-hosting-'))
    await mkdir(join(folder, 'shared'))
    await copyFile(archiveFor(process.arch), join(folder, 'shared', 'inxt.tar.gz'))
    await writeNotesApplication(join(folder, 'shared', 'notes'))
    await boot('first')
    await machine.run('mkdir old; tar -xzf inxt.tar.gz -C old; cp -al old new')
  })
  after(async () => {
    await machine?.[Symbol.asyncDispose]()
    await removeFolder(folder)
  })

  test('one option offers the machine, and the edge has no root', async () => {
    const created = await machine.run(`${create} --hosting`)
    assert.ok(JSON.parse(created).offer.diskBytes > 0)
    await deploy(created)
    assert.equal(await userOfEdge(), 'inxt')
    assert.match(await machine.run('inxt doctor || true'), /✔ applications +run in containers, with volumes/)
    assert.equal(await machine.run('stat -c "%U:%G %a" /run/inxt-hosting'), 'root:inxt 750\n')
    const links = await machine.run(`nsenter --net -t ${await mainPid('inxt-hosting')} ip -brief address`)
    assert.doesNotMatch(links, /^(?!lo |$)/m)
    assert.notEqual(
      await machine.run(`readlink /proc/${await mainPid('inxt-hosting')}/ns/net`),
      await machine.run('readlink /proc/1/ns/net'),
    )
  })

  test('a function runs under the filter of system calls in the unit', async () => {
    const code = 'export default { fetch: () => new Response("computed") }'
    await machine.run(`mkdir worker; echo '${code}' >worker/_worker.js; echo {} >worker/_functions.json`)
    await machine.run(`${laptop} publish worker worker`)
    const words = ['-sS', '-m', '40', '-H', 'Host: worker.cdn.example.org', `http://${address}/`]
    assert.equal((await ran('curl', words)).stdout, 'computed')
  })

  test('a second run changes nothing, with or without the option', async () => {
    for (const option of ['', '--hosting'])
      assert.equal(JSON.parse(await machine.run(`inxt edge join --json ${option}`)).isChanged, false)
  })

  test('the application runs on during a restart', () => keepsRunning('systemctl restart inxt-edge'))

  test('the application runs on during an upgrade', () =>
    keepsRunning(
      `ln -sfn /shared/new/${release} /opt/inxt/current; inxt edge join; systemctl restart inxt-edge`,
    ))

  test('the application runs on during `edge upgrade`, which checks it', () =>
    keepsRunning('inxt edge upgrade inxt.tar.gz', /✔ the applications run as before/))

  test('the application runs on after a crash of the runtime', () =>
    keepsRunning(
      'systemctl kill --kill-who=main -s KILL inxt-hosting; sleep 1; systemctl start inxt-hosting',
    ))

  test('the application returns with its data after a reboot', async () => {
    await machine.shutDown()
    await boot('first')
    await keepsNotes()
  })

  test('hosting.run=off ends the containers, and keeps the volumes', async () => {
    await follow('Stop offering a machine')
    assert.equal(await programs(), '')
    await machine.run('test ! -e /etc/systemd/system/inxt-hosting.service; ! grep inxt-hosting /proc/mounts')
    await machine.run('test ! -e /var/lib/inxt-hosting/store/overlay-images')
    assert.match(await follow('Set-up'), /Applications may use/)
    await keepsNotes()
  })

  test('a backup brings the volumes to an empty machine', async () => {
    await machine.run('inxt edge backup backup.tar.gz')
    await boot('second')
    await machine.run(`inxt edge restore backup.tar.gz --address ${address} --original-is-gone`)
    await keepsNotes()
    assert.equal(await userOfEdge(), 'inxt')
    assert.equal(await machine.run('stat -c %U:%G /etc/inxt/edge.json'), 'root:inxt\n')
  })

  test('uninstalling leaves nothing', async () => {
    await machine.run('inxt edge uninstall --yes --discard-copies')
    assert.equal(await programs(), '')
    assert.equal(
      await machine.run('find /etc/systemd /var/lib /run -maxdepth 3 -name "inxt*" ! -path "/run/systemd/*"'),
      '',
    )
  })

  test('an edge that ran as root keeps its volumes when it gives up root', async () => {
    await boot('third')
    const dropIns = '/etc/systemd/system/inxt-edge.service.d'
    const asRoot = ['[Service]', 'User=root', 'Group=root', 'CapabilityBoundingSet=~', 'SystemCallFilter=']
    const unit = '/opt/inxt/current/node_modules/inxt/deploy/systemd/inxt-edge.service'
    const protections = await machine.run(`grep -oE '^(Protect|Private|RestrictReal|Lock|NoNew)\\w+' ${unit}`)
    const off = protections
      .trim()
      .split('\n')
      .map(name => `${name}=${name === 'ProtectProc' ? 'default' : 'no'}`)
    await machine.run(
      `mkdir ${dropIns}; printf '%s\\n' '${[...asRoot, ...off].join("' '")}' >${dropIns}/root.conf`,
    )
    await deploy(await machine.run(`${create} --set hosting.run=on`))
    assert.equal(await userOfEdge(), 'root')
    await follow('Set-up')
    await keepsNotes()
    assert.equal(await userOfEdge(), 'inxt')
    assert.equal(await machine.run('find /var/lib/inxt -name disk.img'), '')
  })
})
