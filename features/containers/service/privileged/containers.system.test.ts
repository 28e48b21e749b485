// The operations on containers, with the real Podman and a store of its own.

import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { createReadStream, existsSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, readFile, rename, rm, symlink, writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { text } from 'node:stream/consumers'
import { after, before, describe, test } from 'node:test'
import { silentLog } from '../../../../base/io/log.ts'
import { socketsFolderOf } from '../../../../services/io/hosting-places.ts'
import { Forwarder } from '../io/forwarder-control.ts'
import { hashOf } from '../io/pod-version.ts'
import { runTool } from '../io/run-tool.ts'
import { podAddresses } from '../pod-addresses.ts'
import { grantedCapabilities } from '../sealed-services.ts'
import { connectToSocket, createRuntimeClient } from './client.ts'
import { type ContainerDefinition, containerOperations as operations } from './container-operations.ts'
import { Podman, podmanProblem, runningFolder } from './container-podman.ts'
import { tryContainer } from './container-self-test.ts'
import { forwarderUser } from './container-users.ts'
import { endContainers } from './open-runtime.ts'
import type { RuntimeParts } from './operation.ts'
import { openParts } from './parts.ts'
import { type RuntimeServer, serveOperations } from './server.ts'
import { skip, until, writeImage } from './testing-containers.ts'

const root = await mkdtemp(join(tmpdir(), 'inxt-containers-'))
after(() => rm(root, { recursive: true, force: true }))
const { bridge: bridgeAddress, service: serviceAddress } = podAddresses
const mib = 2 ** 20

test('a store opens by a relative path and after a move, and keeps its volumes', { skip }, async () => {
  const [old, moved] = [join(root, 'old'), join(root, 'moved')]
  const first = await Podman.open(relative(process.cwd(), old))
  assert.equal(first.volumesFolder, join(old, 'store', 'volumes'))
  await first.prune()
  await mkdir(join(first.volumesFolder, 'app.data'), { recursive: true })
  await first.removeAll()
  await rename(old, moved)
  const second = await Podman.open(moved)
  assert.deepEqual(await second.pods(), [])
  assert.ok(existsSync(join(second.volumesFolder, 'app.data')))
  await second.removeVolumes(['app.data'])
  assert.ok(!existsSync(join(second.volumesFolder, 'app.data')))
  await second.removeAll()
})

test('containers that cannot be ended are an error', { skip }, async t => {
  const folder = join(root, 'broken')
  for (const path of [socketsFolderOf(folder), runningFolder(folder)])
    t.after(() => rm(path, { recursive: true, force: true }))
  await mkdir(join(folder, 'pods', 'app'), { recursive: true })
  await writeFile(join(folder, 'store'), 'no folder')
  await assert.rejects(endContainers(folder), { code: 'app/failed' })
})

test('the Podman of Ubuntu 22.04 is too old', async () => {
  const problemOf = (version: string) => podmanProblem(async () => `podman version ${version}\n`)
  assert.match((await problemOf('3.4.4'))!, /3.4.4 is too old/)
  for (const version of ['4.3.1', '10.0.0-dev']) assert.equal(await problemOf(version), undefined)
})

describe('a pod', { skip }, () => {
  const [folder, socketsFolder, socket, pod] = [
    join(root, 'own'),
    join(root, 'run'),
    join(root, 'sock'),
    'app',
  ]
  const { call } = createRuntimeClient(() => connectToSocket(socket))
  const podman = (...words: string[]) =>
    runTool('podman', '--root', join(folder, 'store'), '--runroot', runningFolder(folder), ...words)
  let parts: RuntimeParts
  let server: RuntimeServer | undefined
  let imageId: string
  /** The new runtime knows only what is on the disk. */
  const restartRuntime = async (): Promise<void> => {
    await server?.close()
    parts = await openParts({ folder, socketsFolder, edgeGroupId: 0, log: silentLog })
    const find = async (name: string) => parts.handlers.find(({ operation }) => operation.name === name)
    server = await serveOperations(socket, find, silentLog)
  }
  const create = (service: string, slot: number, script: string, own: Partial<ContainerDefinition> = {}) => {
    const lists = { entrypoint: [], environment: [], capabilities: [], switches: [], temporary: [] }
    const definition = {
      ...lists,
      ...{ imageId, hostName: service, user: '', workingFolder: '', volumes: [], copies: [] },
      ...{ command: ['/bin/sh', '-c', script], sharedMemoryBytes: mib, stopSignal: 'SIGKILL', stopMs: 1000 },
      ...own,
    }
    const hash = hashOf(definition)
    return call(operations.create, { pod, service, slot, hash, tenure: 'app', definition, seeds: [] })
  }
  const start = (service: string, attempt = randomUUID()) => call(operations.start, { pod, service, attempt })
  const exitOf = (service: string) => until(async () => (await call(operations.state, { pod, service })).exit)
  const pidOf = async (service: string) =>
    (await podman('inspect', '--format', '{{.State.Pid}}', `${pod}.${service}`)).trim()
  const inside = async (service: string, script: string) =>
    (await call(operations.execute, { pod, service, command: ['/bin/sh', '-c', script], timeoutMs: 60_000 }))
      .stdout

  before(async () => {
    await mkdir(socketsFolder)
    await restartRuntime()
    const input = createReadStream(await writeImage(root))
    imageId = await call(operations.importImage, { format: 'docker-archive', bytesMax: 100 * mib }, { input })
    await call(operations.createPod, { pod, sharesLoopback: false, writtenBytesMax: 64 * mib })
    await call(operations.shareMemory, { bytesMax: 128 * mib })
    await create('web', 0, 'echo started; exec nc -ll -p 80 -e /bin/sh -c "echo hello"', { user: '1000' })
    await start('web')
  })
  after(async () => {
    await parts.endAll()
    await server?.close()
    assert.ok(!existsSync(runningFolder(folder)))
    assert.ok(!(await readFile('/proc/mounts', 'utf8')).includes(root))
  })

  test('passes variables on unchanged, and on no command line', async () => {
    const variables = {
      PLAIN: ' "hidden" = #1 ',
      EMPTY: '',
      'a.b[0]': 'hidden=\nsecond line\n',
      RETURN: 'hidden\r',
      LONG: 'hidden'.repeat(12_000),
      PATH: '/hidden\n',
    }
    await create('values', 1, '', { command: ['/bin/sleep', '999'], environment: Object.entries(variables) })
    await start('values')
    const found = (await readFile(`/proc/${await pidOf('values')}/environ`, 'utf8')).split('\0')
    for (const [key, value] of Object.entries(variables)) assert.ok(found.includes(`${key}=${value}`), key)
    assert.doesNotMatch(
      await podman('inspect', '--format', '{{.Config.CreateCommand}}', 'app.values'),
      /hidden/,
    )
    await call(operations.remove, { pod, service: 'values' })
    assert.doesNotMatch(await podman('secret', 'ls', '--noheading'), /\w/)
  })

  test('gives capabilities to root only, and a tmpfs its size, owner and mode', async () => {
    const capabilities = grantedCapabilities.filter(name => name !== 'CHOWN')
    const tmpfsOptions = [{ path: '/www', sizeBytes: 8 * mib, uid: 1000, gid: 50, mode: 0o750, flags: [] }]
    const maskOf = async (service: string, set: string) => {
      const status = await readFile(`/proc/${await pidOf(service)}/status`, 'utf8')
      return new RegExp(`^Cap${set}:\\s0*(\\w+)`, 'm').exec(status)![1]
    }
    for (const user of ['', '1000']) {
      await create('rights', 1, 'exec sleep 999', { user, capabilities, temporary: ['/www'], tmpfsOptions })
      await start('rights')
      const masks = await Promise.all(['Bnd', 'Eff', 'Amb'].map(set => maskOf('rights', set)))
      assert.deepEqual(masks, ['405fa', user === '' ? '405fa' : '0', '0'])
      const script = 'echo >/www/a && busybox stat -c "%u %g %a" /www && busybox df -k /www'
      assert.match(await inside('rights', script), /^1000 50 750\n.*\ntmpfs +8192 /)
    }
    assert.equal(await maskOf('web', 'Bnd'), '0')
    await call(operations.remove, { pod, service: 'rights' })
  })

  test('lets a program open /dev/stdout and /dev/stderr, as root and as another user', async () => {
    for (const user of ['', '1000']) {
      await create('logger', 9, 'echo out >/dev/stdout && echo error >/dev/stderr', { user })
      await start('logger')
      assert.equal((await exitOf('logger')).code, 0)
    }
    await call(operations.remove, { pod, service: 'logger' })
  })

  test('outlives its runtime, and a repeated call starts nothing twice', async () => {
    const [pid, attempt] = [await pidOf('web'), randomUUID()]
    await create('job', 1, 'echo done; exit 3')
    await start('job', attempt)
    await call(operations.writeNote, { pod, note: 'kept' })
    await restartRuntime()
    assert.deepEqual(await call(operations.list, {}), [{ pod, isAlive: true }])
    assert.equal(await call(operations.readNote, { pod }), 'kept')
    assert.deepEqual(await exitOf('job'), { code: 3, isOutOfMemory: false })
    await create('job', 1, 'echo done; exit 3')
    await start('job', attempt)
    await start('web')
    assert.equal(await pidOf('web'), pid)
    const first = await call(operations.readLog, { pod, service: 'job' })
    assert.match(first.text, /^\S+ stdout F done\n$/)
    await start('job')
    await exitOf('job')
    const second = await call(operations.readLog, { pod, service: 'job', cursor: first.cursor })
    assert.match(second.text, /^\S+ stdout F done\n$/)
  })

  test('starts again although Podman cleans up after the last run too late', async t => {
    const { run } = Podman.prototype
    let isLate = true
    t.mock.method(Podman.prototype, 'run', async function (this: Podman, ...args: Parameters<typeof run>) {
      const output = await run.apply(this, args)
      if (args[0][0] === 'init' && isLate) {
        isLate = false
        await podman('container', 'cleanup', `${pod}.job`)
      }
      return output
    })
    await start('job')
    assert.deepEqual([isLate, await exitOf('job')], [false, { code: 3, isOutOfMemory: false }])
  })

  test('has a forwarder without root, in both directions', async () => {
    const sockets = await call(operations.startForwarder, { pod })
    using forwarder = await Forwarder.open(sockets)
    const hosts = [{ address: bridgeAddress, names: ['outside'] }]
    await call(operations.setNetwork, { pod, network: { hosts, addresses: [] } })
    await forwarder.follow({
      bytesPerSMax: 1e9,
      entrances: [{ socket: 'in', addresses: [serviceAddress(0)], port: 80 }],
      ways: [{ address: bridgeAddress, port: 25, accept: other => other.end('from the edge') }],
    })
    assert.equal(await text(connect(join(sockets, 'in'))), 'hello\n')
    assert.equal(await inside('web', 'nc outside 25'), 'from the edge')
    const { pid } = JSON.parse(await readFile(join(folder, 'pods', pod, 'pod.json'), 'utf8')).forwarder
    const status = await readFile(`/proc/${pid}/status`, 'utf8')
    assert.match(status, new RegExp(`Uid:(\\s+${forwarderUser}){4}.*CapPrm:\\s+0+\n.*NoNewPrivs:\\s+1`, 's'))
    forwarder[Symbol.dispose]()
    await until(async () => !existsSync(`/proc/${pid}`))
  })

  test('gives services without a limit the memory that the others leave, and names a kill', async () => {
    const taking = (megabytes: number) => `exec dd if=/dev/zero of=/dev/null bs=${megabytes}M count=1`
    await create('job', 1, taking(90))
    await start('job')
    assert.deepEqual(await exitOf('job'), { code: 0, isOutOfMemory: false })
    await create('limited', 2, taking(90), { memoryBytes: 64 * mib })
    await call(operations.shareMemory, { bytesMax: 128 * mib })
    for (const service of ['job', 'limited']) {
      await start(service)
      assert.deepEqual(await exitOf(service), { code: 137, isOutOfMemory: true }, service)
    }
    const [usage, ...others] = await call(operations.usage, { pod })
    assert.deepEqual([usage?.service, others], ['web', []])
    assert.ok(usage!.cpuMs > 0 && usage!.memoryBytes > 0)
  })

  test('mounts copies, and refuses a link in place of one', async () => {
    const files = join(root, 'copies')
    await mkdir(files)
    await writeFile(join(files, '0'), 'copied', { mode: 0o600 })
    await symlink('0', join(files, '1'))
    await runTool('tar', '-C', files, '-cf', `${files}.tar`, '.')
    const add = (entry: number) =>
      call(
        operations.addCopies,
        { pod, copies: [{ entry, id: hashOf(entry), writable: 'nothing' }] },
        { input: createReadStream(`${files}.tar`) },
      )
    await assert.rejects(add(1), /the copy 1 of the application is not a file or folder/)
    await add(0)
    const copies = [{ id: hashOf(0), path: '/file', isReadOnly: true }]
    await create('reader', 3, 'cat /file; echo', { copies, user: '1000' })
    await start('reader')
    await exitOf('reader')
    assert.match((await call(operations.readLog, { pod, service: 'reader' })).text, /copied/)
  })

  test('has no image under the name of the pause image after an import that failed', async () => {
    const named = () => podman('images', '--quiet', '--filter', 'reference=localhost/podman-pause')
    assert.match(await named(), /\w/)
    const request = { format: 'docker-archive', bytesMax: 2 ** 40 } as const
    await assert.rejects(
      call(operations.importImage, request, { input: [Buffer.from('none')] }),
      /podman pull/,
    )
    assert.equal(await named(), '')
    await call(operations.createPod, { pod: 'next', sharesLoopback: true })
    await call(operations.removePod, { pod: 'next' })
  })

  test('goes on beside a self-test, which leaves no pod and no volume', async () => {
    await tryContainer({ call }, folder)
    assert.deepEqual(await call(operations.list, {}), [{ pod, isAlive: true }])
    assert.deepEqual(await readdir(join(folder, 'volumes')), [])
  })

  test('refuses fields that are not valid', async () => {
    const fields: object[] = [
      { imageId: '--help' },
      { temporary: ['/a:exec'] },
      { workingFolder: '/a/../b' },
      { environment: [['A*', '']] },
      { capabilities: ['SYS_ADMIN'] },
      { volumes: [{ name: '../other', path: '/a', isReadOnly: false }] },
      { copies: [{ id: '..', path: '/a', isReadOnly: false }] },
      { privileged: true },
    ]
    for (const own of fields) await assert.rejects(create('odd', 4, '', own), { code: 'bytes/malformed' })
    await assert.rejects(call(operations.removePod, { pod: '--all' }), { code: 'bytes/malformed' })
    await assert.rejects(call(operations.readLog, { pod, service: '../note' }), { code: 'bytes/malformed' })
  })

  test('is removed by the next runtime once its processes have ended, as after a reboot', async () => {
    await podman('pod', 'kill', pod)
    await until(async () => (await call(operations.check, { pod })) === 'its pod has exited')
    await restartRuntime()
    assert.deepEqual(await call(operations.list, {}), [])
    assert.doesNotMatch(await podman('ps', '--all', '--quiet'), /\w/)
  })
})
