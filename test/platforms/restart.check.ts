// Restarts, kills and upgrades edges under a real systemd, with the release archive. A visitor counts what is refused,
// lost or answered wrongly, and measures its longest wait. It needs Debian's systemd-container and bubblewrap.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { copyFile, mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, type TestContext, test } from 'node:test'
import type { Settings } from '../../config/all-settings.ts'
import { withSettings } from '../../config/edit-settings.ts'
import { temporaryFolder } from '../harness/place.ts'
import { until } from '../harness/processes.ts'
import { enterPrivateNetwork, isNetworkPrivate } from '../private-network.ts'
import { bootMachine, type Machine } from './container.ts'
import { archiveFor, releaseName } from './downloads.ts'
import { readAll, readDuring, type Target } from './steady-visitor.ts'

enterPrivateNetwork()

describe('a restart under systemd', () => {
  const stack = new AsyncDisposableStack()
  const release = releaseName(process.arch)
  const restart = 'systemctl restart inxt-edge'
  const kill = 'pid=$(systemctl show --value -p MainPID inxt-edge); test $pid -gt 0; kill -KILL $pid'
  const crash = `${kill}; while kill -0 $pid 2>/dev/null; do sleep 0.1; done
    until systemctl is-active -q inxt-edge; do sleep 0.1; done`
  const openPorts = 'ss -Hlntu "( sport = :53 or sport = :80 or sport = :443 )"'
  const laptop = 'XDG_CONFIG_HOME=/shared/laptop inxt'
  const target: Target = { address: '127.0.0.4', host: 'mysite.cdn.example.org', httpPort: 80 }
  let folder: string
  let first: Machine
  let second: Machine
  let invitations: { edge: string; publisher: string }

  async function boot(name: string): Promise<Machine> {
    const machine = stack.use(await bootMachine(join(folder, name), join(folder, 'shared')))
    await machine.run(`mkdir /opt/inxt; ln -s /shared/old/${release} /opt/inxt/current`)
    await machine.run('ln -s /opt/inxt/current/bin/inxt /usr/local/bin/inxt')
    return machine
  }

  const outcomes = async (at = target): Promise<string> => [...new Set(await readAll(at))].join()
  const serves = (at = target) =>
    until(`${at.address} serves`, 20_000, async () => {
      assert.equal(await outcomes(at), 'right')
      return true
    })

  async function configure(values: Partial<Settings>): Promise<void> {
    const text = withSettings(await first.run('cat /etc/inxt/edge.json'), values)
    await writeFile(join(folder, 'shared', 'edge.json'), text)
    await first.run('cat edge.json >/etc/inxt/edge.json')
  }

  async function losesNothing(t: TestContext, command: string, at = target): Promise<void> {
    const counts = await readDuring(at, () => first.run(command))
    for (const { kind, ...count } of counts) t.diagnostic(`${kind}: ${JSON.stringify(count)}`)
    assert.deepEqual(
      counts.filter(({ outcomes }) => Object.keys(outcomes).join() !== 'right'),
      [],
    )
  }

  async function refusesNobody(t: TestContext, command: string): Promise<void> {
    const counts = await readDuring(target, () => first.run(`${command}; sleep 1`))
    for (const { kind, ...count } of counts) t.diagnostic(`${kind}: ${JSON.stringify(count)}`)
    for (const { kind, outcomes } of counts) {
      const { right = 0, ECONNRESET: cut = 0, lost = 0, ...others } = outcomes
      // Only requests in progress may fail, and the visitor sends ten a second.
      assert.ok(right > 0 && cut + lost <= 5, `${kind}: ${JSON.stringify(outcomes)}`)
      assert.deepEqual(others, {}, kind)
    }
  }

  const closes = (withinMs: number) =>
    until('the ports close', withinMs, async () => (await first.run(openPorts)) === '' || undefined)

  /** Runs `script` in each thread of the next processes, before the program. */
  async function preload(script: string): Promise<void> {
    await writeFile(join(folder, 'shared', 'preload.mjs'), script)
  }

  before(async () => {
    assert.ok(isNetworkPrivate(), 'the check needs a network namespace')
    // DNS at a wildcard listens only on the addresses of interfaces.
    execFileSync('ip', ['address', 'add', `${target.address}/32`, 'dev', 'lo'])
    folder = await temporaryFolder('restart', stack)
    const shared = (path: string): string => join(folder, 'shared', path)
    await mkdir(shared('site/functions'), { recursive: true })
    await copyFile(archiveFor(process.arch), shared('inxt.tar.gz'))
    await writeFile(shared('site/index.html'), 'hello')
    await writeFile(shared('site/_functions.json'), '{}')
    await writeFile(
      shared('site/functions/hello.js'),
      "export default { fetch: () => new Response('hello') }",
    )
    first = await boot('first')
    await first.run('mkdir old; tar -xzf inxt.tar.gz -C old; cp -al old new')
    const create = `inxt network create --domain cdn.example.org --address ${target.address} --authority local --json`
    invitations = JSON.parse(await first.run(`${create} --set edge.shutdownDelayMs=2s`)).invitations
    await first.run(`${laptop} network join ${invitations.publisher}; ${laptop} publish site mysite`)
    await preload('')
    await first.run(`cd /etc/systemd/system; mkdir -p inxt-edge.service.d
      printf '[Service]\\nEnvironment=NODE_OPTIONS=--import=/shared/preload.mjs\\n' >inxt-edge.service.d/test.conf
      systemctl daemon-reload`)
    await serves()
  })
  after(() => stack.disposeAsync())

  test('the only edge loses nothing in a restart', t => losesNothing(t, restart))

  test('the only edge loses nothing in an upgrade', t =>
    losesNothing(t, `ln -sfn /shared/new/${release} /opt/inxt/current; systemctl daemon-reload; ${restart}`))

  test('the only edge refuses nobody when it crashes twice', async t => {
    await refusesNobody(t, crash)
    await refusesNobody(t, crash)
  })

  test('a frozen edge is restarted, and one that is merely slow is not', async () => {
    const mainPid = async () => Number(await first.run('systemctl show --value -p MainPID inxt-edge'))
    const pid = await mainPid()
    await first.run(`for i in 1 2 3; do kill -STOP ${pid}; sleep 20; kill -CONT ${pid}; sleep 1; done`)
    assert.equal(await mainPid(), pid)
    await first.run(`kill -STOP ${pid}`)
    await until('the edge is restarted', 60_000, async () => (await mainPid()) !== pid || undefined)
    await serves()
  })

  for (const threads of [1, 3])
    test(`the sockets of ${threads} failed threads get no visitors, and their successors' are held`, async t => {
      await preload(`const workers = []
        process.on('worker', worker => /^(http|dns)$/.test(worker.threadName) && workers.push(worker))
        process.on('SIGUSR2', () => workers.forEach(worker => worker.terminate()))`)
      await configure({ 'http.workers': threads, 'dns.workers': threads })
      await first.run(restart)
      const sockets = async () => (await first.run(`${openPorts} -e | grep -o 'ino:[0-9]*'`)).split('\n')
      const earlier = await sockets()
      await first.run('kill -USR2 $(systemctl show --value -p MainPID inxt-edge)')
      await until('new sockets have replaced all', 30_000, async () => {
        const later = await sockets()
        assert.equal(later.length, earlier.length)
        assert.ok(!later.some(inode => inode !== '' && earlier.includes(inode)))
        assert.equal(
          await first.run('systemctl show --value -p NFileDescriptorStore inxt-edge'),
          `${later.length - 1}\n`,
        )
        return true
      })
      await losesNothing(t, 'sleep 2')
      await preload('')
      await refusesNobody(t, crash)
    })

  test('threads, addresses and ports can change, and threads lose nothing', async t => {
    await configure({ 'http.workers': 3, 'dns.workers': 2, 'http.port': 8080, 'edge.listen': '0.0.0.0' })
    await first.run(restart)
    await serves({ ...target, httpPort: 8080 })
    assert.equal(await first.run('ss -Hltn sport = :80'), '')
    await losesNothing(t, restart, { ...target, httpPort: 8080 })
    await configure({ 'http.workers': 1, 'dns.workers': 1, 'http.port': 80, 'edge.listen': target.address })
    await first.run(restart)
    await serves()
  })

  test('a stopped edge refuses visitors, and stays stopped', async () => {
    await first.run('systemctl stop inxt-edge')
    await until('it refuses', 5000, async () => (await outcomes()) === 'ECONNREFUSED' || undefined)
    assert.equal((await first.attempt('systemctl is-active inxt-edge')).stdout, 'inactive\n')
    await first.run('systemctl start inxt-edge')
  })

  test('a program that cannot start leaves nobody waiting', async () => {
    await first.run('cp -p /etc/inxt/edge.json /var/tmp; echo broken >/etc/inxt/edge.json')
    await first.run('rm /var/lib/inxt/last-settings.json')
    assert.notEqual((await first.attempt(restart)).code, 0)
    assert.equal(await first.run(openPorts), '')
    await first.run(`cp -p /var/tmp/edge.json /etc/inxt; ${restart}`)
    await serves()
  })

  test('a crash loop closes the ports, is slow, and ends when its cause does', async () => {
    const restarts = async () => Number(await first.run('systemctl show --value -p NRestarts inxt-edge'))
    const earlier = await restarts()
    await preload('process.exit(1)')
    await first.run(kill)
    await closes(5000)
    await first.run('sleep 11')
    assert.ok([3, 4].includes((await restarts()) - earlier))
    await preload('')
    await serves()
  })

  test('a start that hangs closes the ports after 15 s, and may still succeed', async () => {
    await preload(`import fs from 'node:fs/promises'
      import { syncBuiltinESMExports } from 'node:module'
      import { setTimeout } from 'node:timers/promises'
      const { link } = fs
      fs.link = async (from, to) => link(from, to, to.endsWith('/lock') && (await setTimeout(22_000)))
      syncBuiltinESMExports()`)
    await first.run(`until systemctl is-active -q inxt-edge; do sleep 0.1; done; ${kill}; sleep 12`)
    await preload('')
    assert.notEqual(await first.run(openPorts), '')
    await closes(8000)
    await first.run('systemctl start inxt-edge')
    await serves()
  })

  test('the ports of a removed program close', async () => {
    await first.run(`mv /opt/inxt/current /opt/inxt/removed; ${kill}`)
    await closes(5000)
    await first.run(`mv /opt/inxt/removed /opt/inxt/current; ${restart}`)
    await serves()
  })

  test('a unit without a descriptor store works', async () => {
    const unit = '/etc/systemd/system/inxt-edge.service'
    await first.run(`sed -i.new '/^FileDescriptorStoreMax/d' ${unit}; systemctl daemon-reload`)
    await first.run(restart)
    await serves()
    await first.run(`mv ${unit}.new ${unit}; systemctl daemon-reload; ${restart}`)
  })

  test('one of two edges refuses nobody when it restarts or crashes', async t => {
    await first.run(`echo later >site/later.txt; ${laptop} publish site mysite`)
    second = await boot('second')
    const join = `inxt edge join ${invitations.edge} --address 127.0.0.5 --as second`
    assert.match(await second.run(join), /need both/)
    await serves({ ...target, address: '127.0.0.5' })
    // The laptop learns of the second server when it next uses the network.
    await first.run(`${laptop} status`)
    await losesNothing(t, restart)
    await refusesNobody(t, crash)
  })

  test('the second server has the earlier versions after the loss of the first', async () => {
    await until('the second server has copied both versions', 30_000, async () => {
      const { edges } = JSON.parse(await second.run(`${laptop} status --json`))
      const edge = edges.find(({ address }: Target) => address === '127.0.0.5')
      return edge.content.holds.length >= 2 || undefined
    })
    await first.run('systemctl kill -s KILL inxt-edge; systemctl stop inxt-edge')
    await second.run(`inxt network take-over --without ${target.address}`)
    await second.run(`inxt network remove ${target.address} --yes --discard-copies`)
    await second.run(`${laptop} rollback mysite --yes`)
    const later = `curl -s -o /dev/null -w '%{http_code}' -H 'Host: ${target.host}' http://127.0.0.5/later.txt`
    assert.equal(await second.run(later), '404')
  })
})
