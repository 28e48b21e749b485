// The real Podman, with a store of its own.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readFile, rename, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { after, test } from 'node:test'
import { delay } from '../../../base/io/clock.ts'
import { containerProblem, Podman, runningFolder } from './podman.ts'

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
