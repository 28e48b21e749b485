// Updates and adoption of an application in real containers. The runtime outlives each engine, as the service does.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, rm, utimes, writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { after, before, describe, test } from 'node:test'
import { realClock } from '../../../../base/io/clock.ts'
import { silentLog } from '../../../../base/io/log.ts'
import { socketOf, socketsFolderOf } from '../../../../services/io/hosting-places.ts'
import { TestNetwork } from '../../../../services/testing-host.ts'
import type { Application, Service } from '../application.ts'
import type { Running } from '../deployment.ts'
import type { Reports } from '../engine.ts'
import { runtimeOperations } from '../privileged/own-operations.ts'
import { openParts } from '../privileged/parts.ts'
import { serveOperations } from '../privileged/server.ts'
import { skip, until, writeImage } from '../privileged/testing-containers.ts'
import { copiesFile, type FullService, publicPartOf, withDefaults } from '../sealed-services.ts'
import type { Outside } from './links.ts'
import { PodmanEngine } from './podman-engine.ts'
import { runTool } from './run-tool.ts'

/** Defines a service that prints its name when it starts. */
function service(name: string, script: string, own: Partial<FullService> = {}): FullService {
  return {
    ...withDefaults(publicPartOf({ name, processors: 1, memoryBytes: 2 ** 26 } as Service)),
    image: 'docker-archive:image.tar',
    command: ['/bin/sh', '-c', `echo ${name} starts; ${script}`],
    isEntrance: false,
    restart: 'no',
    stopSignal: 'SIGKILL',
    ...own,
  }
}

// A probe of the port hangs up without reading, which `cat` would report.
const db = service(
  'db',
  'cat /proc/sys/kernel/random/uuid > /id; exec nc -ll -p 81 -e /bin/cat /id /settings 2>/dev/null',
  {
    copies: [{ entry: 0, path: '/settings', isReadOnly: true }],
  },
)
const web = (version: string) =>
  service(
    'web',
    `exec nc -ll -p 80 -e /bin/sh -c 'echo $VERSION; nc db 81 -e /bin/sh -c "cat >&3" 3>&1' 2>/dev/null`,
    {
      environment: { VERSION: version },
      isEntrance: true,
    },
  )
const job = service('job', 'exit 0')
const echo = service('echo', 'exec nc -ll -p 7 -e /bin/cat')

describe('an application in a pod', { skip }, () => {
  const stack = new AsyncDisposableStack()
  const lines: string[] = []
  const bugs: unknown[] = []
  const reports: Reports = { onLine: (_, __, line) => lines.push(line), onBug: error => bugs.push(error) }
  let root: string
  let engine: PodmanEngine
  let running: Running | undefined
  let firstAnswer: string

  const openEngine = async (): Promise<void> => {
    const peers = { channel: { listen() {} } } as never
    const host = Object.create(new TestNetwork().start(1, { peers }), {
      clock: { value: realClock },
      folder: { value: root },
    })
    engine = await PodmanEngine.open(host, join(root, 'hosting'), { links: {} } as Outside)
  }
  const supervise = async ({ instance }: Running): Promise<void> => {
    instance.resume!()
    instance.supervisor!.follow({ orders: () => [], onExit() {} })
    await until(async () => instance.supervisor!.isReady || instance.supervisor!.startFailure())
  }
  const writeSettings = async (content: string, changedAt: number): Promise<void> => {
    await writeFile(join(root, 'copies', '0'), content)
    await utimes(join(root, 'copies', '0'), changedAt, changedAt)
    await runTool('tar', '-C', join(root, 'copies'), '-cf', join(root, copiesFile), '.')
  }
  /** Returns whether the update was in place. */
  const deploy = async (
    services: readonly FullService[],
    mustReplace = false,
    cid = '',
    port = 80,
  ): Promise<boolean> => {
    const application = {
      services,
      entrance: { port, health: '' },
      overlaps: true,
      serviceKeys: {},
    } as unknown as Application
    const deployment = { name: 'app', tenure: 'app', root: cid, application }
    const [before, pod] = [running, `app-${randomBytes(4).toString('hex')}`]
    const places = { pod, folder: root, stateFolder: root }
    const launch = { ...reports, ...places, deployment, services, before, mustReplace, async makeRoom() {} }
    const instance = await engine.start({ ...launch, spareBytes: 2 ** 26 })
    const isInPlace = instance === before?.instance
    running = { ...deployment, instance, pod: isInPlace ? before.pod : pod }
    await supervise(running)
    return isInPlace
  }
  const visit = (): Promise<string> => text(connect(running!.instance.socket))
  const restartEdge = async (): Promise<Running[]> => {
    await engine.close()
    lines.length = 0
    await openEngine()
    return engine.adopt(() => reports)
  }

  before(async () => {
    root = await mkdtemp(join(tmpdir(), 'inxt-engine-'))
    stack.defer(() => rm(root, { recursive: true }))
    const folder = join(root, 'hosting')
    const socketsFolder = socketsFolderOf(folder)
    for (const path of [socketsFolder, join(root, 'copies'), join(root, 'images')]) await mkdir(path)
    stack.defer(() => rm(socketsFolder, { recursive: true }))
    await Promise.all([writeImage(root), writeSettings('small', 1000)])
    const parts = await openParts({ folder, socketsFolder, edgeGroupId: 0, log: silentLog })
    stack.defer(parts.endAll)
    const check = { operation: runtimeOperations.check, run: () => ({ version: '' }) }
    const find = async (name: string) => [check, ...parts.handlers].find(one => one.operation.name === name)
    stack.defer((await serveOperations(socketOf(folder), find, silentLog)).close)
    await openEngine()
    stack.defer(() => engine.close())
    await deploy([db, web('1'), job])
    assert.equal(running!.instance.problem(), '', `${lines}`)
    firstAnswer = await visit()
    assert.match(firstAnswer, /^1\n[0-9a-f-]{36}\nsmall$/)
  })
  after(async () => {
    await stack.disposeAsync()
    assert.deepEqual(bugs, [])
  })

  test('goes on under the next edge, which repeats no service and no line', async () => {
    ;[running] = await restartEdge()
    assert.equal(running!.instance.state(), 'starting')
    await assert.rejects(visit(), 'no traffic passes before it resumes')
    await supervise(running!)
    assert.equal(await visit(), firstAnswer)
    assert.deepEqual(lines.toSorted(), ['db starts', 'job starts', 'web starts'])
  })

  test('restarts only what has changed, also when services come and go', async () => {
    await writeSettings('small', 2000)
    assert.ok(await deploy([service('added', 'exec sleep 999'), web('2'), db]))
    assert.equal(await visit(), firstAnswer.replace('1', '2'))
    const { stdout } = await engine.execute(running!, 'db', ['/bin/cat', '/etc/hosts'])
    assert.match(stdout, /172\.17\.255\.5 added\n172\.17\.255\.3 web\n172\.17\.255\.2 db\n/)
    assert.doesNotMatch(stdout, /job/)
  })

  test("finds services in DNS, also at the address of Docker's resolver", async () => {
    for (const server of [[], ['127.0.0.11']]) {
      const { stdout } = await engine.execute(running!, 'web', ['/bin/busybox', 'nslookup', 'db', ...server])
      assert.match(stdout, /Address: 172\.17\.255\.2\n/)
    }
  })

  const inside = async (name: string, script: string): Promise<string> =>
    (await engine.execute(running!, name, ['/bin/sh', '-c', script])).stdout
  const askWeb = (from: string) => inside(from, 'nc web 80 -e /bin/sh -c "cat >&3" 3>&1')

  test('serves the old version throughout a failed update with another port, and the return from it', async () => {
    await inside('web', 'echo old > /mark')
    const seen = new Set<string>()
    let isOver = false
    const visits = until(async () => seen.add(running!.instance.state()).add(await visit()) && isOver)
    assert.ok(await deploy([db, service('web', 'sleep 3; exit 3', { isEntrance: true })], true, '', 8080))
    assert.match(running!.instance.supervisor!.startFailure(), /web exited with code 3/)
    seen.add(await askWeb('db'))
    assert.ok(await deploy([db, web('2')], true))
    isOver = true
    await visits
    assert.deepEqual([...seen], ['running', firstAnswer.replace('1', '2')])
    assert.equal(await inside('web', 'cat /mark'), 'old\n')
  })

  test('is adopted after such an update without a restart', async () => {
    await supervise((running = (await restartEdge())[0]!))
    assert.equal(await inside('web', 'cat /mark'), 'old\n')
  })

  test('hands the address to a version that listens only there, and keeps its connections', async () => {
    const script = `echo bound > /index.html; : > /sent; busybox tail -f /sent | nc echo 7 > /received &
      exec busybox httpd -f -p 172.17.255.3:80 -h /`
    const waitsFor = [{ service: 'echo', until: 'service_started' }] as FullService['waitsFor']
    await deploy([db, echo, service('web', script, { isEntrance: true, waitsFor })])
    assert.equal(await inside('db', 'busybox wget -qO- http://172.17.255.3/'), 'bound\n')
    await inside('web', 'echo open >> /sent')
    await until(async () => (await inside('web', 'cat /received')) === 'open\n')
  })

  test('completes an update that the last edge left with both versions', async () => {
    const health = { command: ['/bin/cat', '/none'], intervalMs: 1000, timeoutMs: 0, retries: 1, startMs: 0 }
    await deploy([db, echo, { ...web('1'), health }])
    assert.equal(await inside('db', 'busybox wget -qO- http://web/'), 'bound\n')
    await supervise((running = (await restartEdge())[0]!))
    assert.equal(await askWeb('db'), firstAnswer)
    await deploy([db, web('1')])
    assert.equal(await visit(), firstAnswer)
  })

  test('gets a second pod if every service changes, and the next edge keeps the first', async () => {
    await writeSettings('large', 2000)
    assert.ok(!(await deploy([db, web('3')])))
    assert.match(await visit(), /^3\n.*\nlarge$/)
    const second = running!.pod
    const adopted = await restartEdge()
    assert.equal(adopted.length, 1)
    await supervise((running = adopted[0]!))
    assert.equal(await visit(), firstAnswer)
    await until(async () => !existsSync(join(root, 'hosting', 'pods', second)))
  })
})
