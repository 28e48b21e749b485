// Applications in real containers on three machines, deployed from Compose files: one with a web server and Redis,
// which moves with its data when its machine is killed, and one that grows with its load.

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { delay } from '../../base/io/clock.ts'
import type { EdgeEndpoint } from '../../base/io/edge-client.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { type AccountOptions, openChainFor } from '../../cli/open-chain.ts'
import * as library from '../../client/inxt.ts'
import { type ApplicationResponse, hostingApi } from '../../features/containers/api.ts'
import { volumeNameFor } from '../../features/containers/service/compose/compose-mounts.ts'
import { runningFolder } from '../../features/containers/service/privileged/container-podman.ts'
import { OwnerAccount } from '../../features/payments/client/owner-account.ts'
import { reviewEdges } from '../../features/payments/client/review-edges.ts'
import { type Devnet, startDevnet } from '../harness/launcher.ts'
import { type Place, reservePlace } from '../harness/place.ts'
import { inxt, inxtPath, processesNaming, ran, until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { toolsMissing } from '../tools.ts'
import { compose, containerTools, password, writeImage, writeStorage } from './container-image.ts'
import { publish } from './edge-view.ts'

const skip =
  (process.getuid?.() !== 0 && 'needs root, for containers') || toolsMissing(...containerTools, 'curl')

/** A few requests a second are too many for one machine. */
const growing = `
services:
  api:
    build: ./image
    command: [/bin/httpd, -f, -vv, -p, "8000", -h, /www]
    ports: ["8000"]
    stop_signal: SIGKILL
    mem_limit: 32m
    cpus: 0.05
x-inxt: { health: /api/hello, count-max: 3 }`

/** The longest test takes five minutes on two slow cores, beside other files. */
const timeout = 900_000

// The tests run at once, since they mostly wait.
describe('applications', { skip, concurrency: true }, () => {
  const [deployed, registered, grown, linked, paid] = Array.from({ length: 5 }, () =>
    Promise.withResolvers<void>(),
  )
  let place: Place
  let devnet: Devnet
  let data: string
  const command = async <T>(...words: string[]): Promise<T> => {
    const names = ['account', 'app', 'name'].includes(words[0]!) ? 2 : 1
    const all = [...words.slice(0, names), '--data', data, '--json', ...words.slice(names)]
    const { code, stdout, stderr } = await inxt(all)
    assert.equal(code, 0, `${stderr}\n${devnet.output()}`)
    return JSON.parse(stdout)
  }
  /** Asks any edge directly, because a command for each check would keep a core busy. */
  const ask = async <T>(call: (edge: EdgeEndpoint) => Promise<T>): Promise<T> => {
    const { edges } = await devnet.network()
    const asked = edges.map(call)
    return Promise.any(asked)
  }
  const runningOf = async (name: string): Promise<string[]> => {
    const { machines } = await ask(edge => callEdge(edge, hostingApi.application, { params: { name } }))
    return machines.flatMap(({ edge, state }) => (state === 'running' ? [edge] : []))
  }

  before(async () => {
    place = await reservePlace()
    data = join(place.folder, '.inxt')
    const [running] = await Promise.all([startDevnet(place), writeImage(place.folder)])
    devnet = running
    process.env['CONTAINERS_STORAGE_CONF'] = await writeStorage(place.folder)
    await writeFile(join(place.folder, 'compose.yaml'), compose)
    await writeFile(join(place.folder, 'growing.yaml'), growing)
  })
  after(async () => {
    await devnet?.stop()
    // On a busy machine, edges end before Podman has removed their containers.
    await until('all programs have ended', 60_000, async () => {
      const left = await processesNaming(place.folder)
      return left.length === 0 || undefined
    }).finally(() => place.remove())
  })

  test('start on more machines while there is much to do, and on fewer after that', async t => {
    // The others wait for them.
    t.after(() => {
      deployed!.resolve()
      grown!.resolve()
    })
    const { edges } = await devnet.network()
    let isBusy = true
    const visit = async (edge: (typeof edges)[number]): Promise<void> => {
      while (isBusy) await fetchSite(edge, 'api.inxt', '/cgi-bin/work').catch(() => {})
    }
    const untilRunning = (what: string, isEnough: (count: number) => boolean): Promise<true> =>
      until(what, 120_000, async () => isEnough((await runningOf('api')).length) || undefined)
    await until('every machine is offered', 120_000, async () => {
      const { machines } = await ask(edge => callEdge(edge, hostingApi.machines))
      return machines.length === edges.length || undefined
    })
    await until('every machine fits', 60_000, async () => {
      const all = await command<{ fits: boolean }[]>('machines', '--memory', '96m')
      return all.filter(({ fits }) => fits).length === edges.length || undefined
    })
    const file = join(place.folder, 'growing.yaml')
    const { machines: first } = await command<{ machines: string[] }>('app', 'deploy', file, 'api')
    assert.equal(first.length, 1)
    deployed!.resolve()
    const visitors = [...edges, ...edges].map(visit)
    await untilRunning('three machines run it', count => count === 3).finally(() => (isBusy = false))
    grown!.resolve()
    await Promise.all(visitors)
    await untilRunning('fewer machines run it', count => count === 1 || count === 2)
    const { machines } = await command<{ machines: string[] }>('app', 'scale', 'api', '2')
    assert.ok(machines.length >= 2)
    const { stdout } = await inxt(['app', 'logs', 'api', '--data', data])
    assert.match(stdout, /api: /)
    await linked!.promise
    await command('app', 'remove', 'api', '--yes')
    await until('it is gone', 120_000, async () =>
      runningOf('api').then(
        () => undefined,
        () => true,
      ),
    )
  })

  test('answer at every edge, and move with their data when their machine is killed', {
    timeout,
  }, async t => {
    t.after(() => {
      registered!.resolve()
      linked!.resolve()
    })
    await deployed!.promise
    const { edges } = await devnet.network()
    const file = join(place.folder, 'compose.yaml')
    const { machines: running } = await command<{ machines: string[] }>('app', 'deploy', file, 'web')
    assert.equal(running.length, 1)
    registered!.resolve()
    const site = join(place.folder, 'site')
    await mkdir(site)
    await writeFile(join(site, 'index.html'), 'page')
    await writeFile(join(site, '_redirects'), '/api/* app:web')
    await publish(data, site, 'front')
    const authority = join(data, 'authority', 'local-authority.pem')
    /** Over HTTPS, under the name of a site and that of the application. */
    const answers = (left: typeof edges) =>
      until('every edge answers', 120_000, async () => {
        const pages = left.flatMap(({ address, httpsPort }) =>
          ['front.inxt', 'web.inxt'].map(host => {
            const at = ['--cacert', authority, '--resolve', `${host}:${httpsPort}:${address}`]
            return ran('curl', ['-sS', '-m', '60', ...at, `https://${host}:${httpsPort}/api/hello`])
          }),
        )
        return (
          (await Promise.all(pages)).every(({ stdout }) => stdout === 'hello from a container') || undefined
        )
      })
    await answers(edges)
    const visit = async (edge: (typeof edges)[number]): Promise<number> =>
      Number((await fetchSite(edge, 'web.inxt', '/cgi-bin/visits')).body.toString())
    for (const edge of edges) assert.ok((await visit(edge)) > 0)
    const first = await fetchSite(edges[1]!, 'web.inxt', '/cgi-bin/cached')
    assert.match(first.body.toString(), /^[0-9a-f-]{36}$/)
    const second = await fetchSite(edges[1]!, 'web.inxt', '/cgi-bin/cached')
    assert.deepEqual(second.body, first.body, 'the cache of the edge answers')
    const probe = [
      'alias b=/bin/busybox',
      'b grep CapBnd /proc/self/status; b grep -c : /proc/net/dev; b touch /probe; echo $?',
      'b fallocate -l 2000000000 /large 2>&1; b rm /large',
      'redis-cli -h cache.internal set colour ochre; redis-cli -h edge.internal get colour',
      'b wget -qO- http://other/api/hello; b wget -qO- http://stranger/ 2>&1 || true',
    ]
    const inside = await command<{ stdout: string }>(
      'app',
      'exec',
      'web',
      '--',
      '/bin/sh',
      '-c',
      probe.join('\n'),
    )
    linked!.resolve()
    assert.match(
      inside.stdout,
      /CapBnd:\s+0+405fb\n2\n0\n.*No space left/,
      'the usual capabilities, one interface beside loopback, and a writable layer with a quota',
    )
    assert.match(
      inside.stdout,
      /\nOK\nNOAUTH.*\s+hello from a container.*503/,
      'its store, and applications of its owner',
    )
    const { root } = await command<ApplicationResponse>('app', 'status', 'web')
    const { body: blocks } = await fetchSite(edges[0]!, edges[0]!.address, `/ipfs/${root}?format=car`)
    assert.deepEqual(
      ['_app.json', password, 'appendonly', 'hello from'].map(text => blocks.includes(text)),
      [true, false, false, false],
    )
    /** The next number follows the last one, so no write was lost. */
    const keepsWrites = async (edge: (typeof edges)[number], event: () => Promise<void>): Promise<void> => {
      const last = await visit(edge)
      await event()
      const next = await until('it counts again', 120_000, async () => (await visit(edge)) || undefined)
      assert.equal(next, last + 1)
    }
    await keepsWrites(edges[0]!, async () => {
      await command('app', 'restart', 'web', '--service', 'db')
      await command('app', 'stop', 'web')
      await until('every edge says that it is stopped', 60_000, async () => {
        const pages = await Promise.all(edges.map(edge => fetchSite(edge, 'web.inxt', '/api/hello')))
        return (
          pages.every(({ status, body }) => status === 503 && body.includes('stopped by its owner')) ||
          undefined
        )
      })
      const { stdout } = await inxt(['app', 'status', 'web', '--data', data])
      assert.match(
        stdout,
        /web: stopped by its owner.*db +\S+ +stopped.*db +\S+ +was restarted by its owner/s,
      )
      const unknown = await inxt(['app', 'start', 'web', '--service', 'dbb', '--data', data])
      assert.match(unknown.stderr, /web has no service dbb, but .*db/)
      await command('app', 'start', 'web')
    })
    await keepsWrites(edges[0]!, async () => {
      const words = ['app', 'deploy', file, 'web', '--data', data]
      const start = `START=/bin/sh -c 'printf "cannot open "; printf "my files\\n"; exit 3'`
      const broken = await ran('env', [start, process.execPath, inxtPath, ...words])
      assert.match(
        broken.stderr,
        /the service db exited with code 3.*db: cannot open my files.*previous version/s,
      )
      assert.notEqual(broken.code, 0)
    })
    const exec = [process.execPath, inxtPath, 'app', 'exec', 'web', '--data', data]
    const counting = [
      ...exec,
      '-i',
      '--service',
      'db',
      '--',
      '/bin/sh',
      '-c',
      'cat /data/seed; busybox wc -c; exit 7',
    ]
    const counted = await ran('sh', ['-c', 'head -c 3000000 /dev/zero | "$@"', 'sh', ...counting])
    assert.deepEqual([counted.stdout, counted.code], ['from the image\n3000000\n', 7], counted.stderr)
    const archive = join(place.folder, 'data.tar')
    const volume = (kind: string, file: string, ...more: string[]) =>
      inxt(['app', 'volume', kind, 'web', volumeNameFor('db /data'), file, '--data', data, ...more])
    await keepsWrites(edges[0]!, async () => {
      assert.equal((await volume('export', archive)).stderr, '')
      await visit(edges[0]!)
      const request = { network: await library.openNetwork(data), site: 'web' }
      await assert.rejects(
        library.importVolume({ ...request, volume: volumeNameFor('db /data'), file: archive }),
        { code: 'input/declined' },
      )
      const cut = join(place.folder, 'cut.tar')
      await writeFile(cut, (await readFile(archive)).subarray(0, 512))
      assert.match((await volume('import', cut, '--yes')).stderr, /cut\.tar is truncated/)
      const seed = ['/bin/sh', '-c', 'cat /data/seed; exit 3']
      const { code, stdout } = await library.runInApplication({ ...request, service: 'db', command: seed })
      assert.deepEqual([code, stdout], [3, 'from the image\n'])
      assert.equal((await volume('import', archive, '--yes', '--skip-backup')).stderr, '')
    })
    await keepsWrites(edges[0]!, async () => {
      const { backup } = JSON.parse((await volume('import', archive, '--yes', '--json')).stdout)
      assert.equal((await stat(backup)).mode & 0o777, 0o600)
      assert.match((await volume('import', backup, '--yes')).stdout, /import this file:.*runs again/s)
      const backups = dirname(backup)
      assert.equal((await readdir(backups)).length, 2)
      await rm(backups, { recursive: true })
      await writeFile(backups, 'not a folder')
      assert.match((await volume('import', archive, '--yes')).stderr, /so nothing was imported/)
      await rm(backups)
    })
    const host = edges.find(({ address }) => address === running[0])!
    const left = edges.filter(edge => edge !== host)
    await grown!.promise
    await keepsWrites(left[0]!, async () => void process.kill(host.pid, 'SIGKILL'))
    await answers(left)
    const folder = runningFolder(join(data, `edge-${host.number}`, 'hosting'))
    await until('nothing is left of its containers', 60_000, async () => !existsSync(folder) || undefined)
    await paid!.promise
    // New volumes, such as a buyer's, wait for the first machine of the list, because it may have data.
    await keepsWrites(left[0]!, () => command('app', 'deploy', file, 'web', '--drop-silent-machines'))
    await command('name', 'transfer', 'web', `0x${'11'.repeat(20)}`, '--yes')
    await until('the buyer does not get the password', 120_000, async () => {
      const { machines: now } = await command<ApplicationResponse>('app', 'status', 'web')
      return now.find(({ why }) => why.includes('former owner'))
    })
  })

  test('are paid for, and their machines measured', async t => {
    t.after(() => paid!.resolve())
    await deployed!.promise
    await command('account', 'deposit', '100', '--yes')
    // The deposit covers the names that exist, from the next period on. By then, `api` may have been removed.
    await registered!.promise
    await command('account', 'accept', 'web', '--yes')
    await until('machines with measurements', 120_000, async () => {
      const { machines } = await ask(edge =>
        callEdge(edge, hostingApi.machines, { query: { bandwidth: 1000 } }),
      )
      return machines.some(({ measured }) => measured !== undefined && measured.bytesPerS > 0) || undefined
    })
    await using chain = await openChainFor({ data } as AccountOptions)
    const wallet = await chain.openWallet()
    const account = await OwnerAccount.read(chain, wallet.address)
    await until('the statement of a machine shows the lease', 180_000, async () => {
      await delay(5000)
      const { edges } = await reviewEdges(account, wallet, 5)
      const uses = edges.flatMap(({ charges }) => charges.flatMap(charge => charge.uses))
      return uses.find(({ unit }) => unit === 'reserved-cpu-ms')
    })
  })
})
