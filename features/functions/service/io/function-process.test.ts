import assert from 'node:assert/strict'
import { link, mkdir, mkdtempDisposable, readdir, utimes } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { serveBindings } from './bindings-server.ts'
import { removeLeftovers } from './function-process.ts'

test('leftovers are removed, but not the folders of an edge in another PID namespace', async t => {
  await using parent = await mkdtempDisposable(join(tmpdir(), 'inxt-'))
  // Linux has no process id above 2^22.
  const nameOf = (state: string): string => `inxt-function-5000000-${state}`
  const pathOf = (state: string, path = ''): string => join(parent.path, nameOf(state), path)
  const listen = (socket: string) => serveBindings({ socket, token: '' }, {}, assert.ifError)
  for (const state of ['running', 'starting', 'killed', 'old'])
    await mkdir(pathOf(state, 'run'), { recursive: true })
  t.after((await listen(pathOf('running', 'run/edge'))).close)
  const killed = await listen(pathOf('killed', 'socket'))
  await link(pathOf('killed', 'socket'), pathOf('killed', 'run/edge'))
  killed.close()
  for (const state of ['running', 'old']) await utimes(pathOf(state), 0, 0)
  await removeLeftovers(parent.path)
  assert.deepEqual((await readdir(parent.path)).sort(), ['running', 'starting'].map(nameOf))
})
