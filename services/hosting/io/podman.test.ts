// The real Podman, with a store of its own.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { after, test } from 'node:test'
import { delay } from '../../../base/io/clock.ts'
import type { Service } from '../application.ts'
import { publicPartOf, withDefaults } from '../sealed-services.ts'
import { containerProblem, Podman, runningFolder } from './podman.ts'
import { runTool } from './run-tool.ts'

const skip = (await containerProblem()) ?? false
const root = await mkdtemp(join(tmpdir(), 'inxt-podman-'))
after(() => rm(root, { recursive: true, force: true }))

test('a store opens by a relative path and after a move, and keeps its volumes', { skip }, async () => {
  const [before, moved] = [join(root, 'before'), join(root, 'moved')]
  const first = await Podman.open(relative(process.cwd(), before))
  assert.equal(first.volumesFolder, join(before, 'store', 'volumes'))
  await first.prune()
  await mkdir(join(first.volumesFolder, 'app.data'), { recursive: true })
  await first.close()
  await rename(before, moved)
  const second = await Podman.open(moved)
  assert.ok(existsSync(join(second.volumesFolder, 'app.data')))
  await second.removeVolumes(['app.data'])
  assert.ok(!existsSync(join(second.volumesFolder, 'app.data')))
  await second.close()
})

test('an edge that is killed during a start leaves no containers', { skip }, async () => {
  const folder = join(root, 'killed')
  const program = `
    const podman = await (await import(process.argv[1])).Podman.open(process.argv[2])
    await podman.create({ name: 'app', services: [], prepare(pid) {
      console.log('%d', pid)
      process.kill(process.pid, 'SIGKILL')
    } })`
  const words = ['--input-type=module', '-e', program, import.meta.resolve('./podman.ts'), folder]
  const edge = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'inherit'] })
  const signal = AbortSignal.timeout(120_000)
  const [pid] = await once(edge.stdout, 'data', { signal })
  while (existsSync(runningFolder(folder))) {
    signal.throwIfAborted()
    await delay(100)
  }
  assert.match(
    await readFile(`/proc/${Number(`${pid}`)}/stat`, 'utf8').catch(() => ') Z'),
    /\) Z/,
    'it has ended',
  )
})

test('variables reach a container unchanged, and are on no command line', { skip }, async () => {
  const folder = join(root, 'variables')
  const podman = await Podman.open(folder)
  await using stack = new AsyncDisposableStack()
  stack.defer(() => podman.close())
  const environment = {
    PLAIN: ' "hidden" = #1 ',
    EMPTY: '',
    'a.b[0]': 'hidden=\nsecond line\n',
    RETURN: 'hidden\r',
    LONG: 'hidden'.repeat(12_000),
    PATH: '/hidden\n',
  }
  const store = ['--root', join(folder, 'store'), '--runroot', runningFolder(folder)]
  const ask = (...words: string[]) => runTool('podman', ...store, ...words)
  const hostsFile = join(folder, 'hosts')
  await writeFile(hostsFile, '')
  const pod = {
    hostsFile,
    sharesLoopback: true,
    copiesFolder: '',
    volumeFolders: new Map(),
    async prepare() {},
  }
  // The first pod makes Podman's pause image, which the service runs.
  await podman.create({ ...pod, name: 'first', services: [] })
  const imageId = (await ask('images', '--quiet')).trim()
  const service = withDefaults(publicPartOf({ name: 'web', processors: 1, memoryBytes: 2 ** 26 } as Service))
  const services = [{ ...service, environment, imageId, logFile: join(folder, 'log') }]
  await podman.create({ ...pod, name: 'app', services })
  const pid = await podman.start('app', 'web', async () => {})
  const found = (await readFile(`/proc/${pid}/environ`, 'utf8')).split('\0')
  for (const [key, value] of Object.entries(environment)) assert.ok(found.includes(`${key}=${value}`), key)
  assert.doesNotMatch(await ask('inspect', '--format', '{{.Config.CreateCommand}}', 'app.web'), /hidden/)
  await podman.remove('app')
  assert.doesNotMatch(await ask('secret', 'ls', '--noheading'), /\w/)
})
