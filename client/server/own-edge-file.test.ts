import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { mkdtemp, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { knowsOwnEdge, reachedAt } from '../../base/io/own-edge.ts'
import { useOwnEdgeFile, writeOwnEdgeFile } from './own-edge-file.ts'

test('any user of a server behind NAT finds the listeners of its edge', async t => {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-own-edge-'))
  t.after(() => rm(folder, { recursive: true }))
  const file = join(folder, 'own-edge.json')
  await useOwnEdgeFile(file)
  for (const text of ['{', '{"address":1}']) {
    await writeFile(file, text)
    await useOwnEdgeFile(file)
  }
  assert.equal(knowsOwnEdge(), false)

  const ports = [{ registered: 80, listening: 8080 }]
  const edge = { address: '192.0.2.1', hasAddress: false, listensAt: '10.0.0.2', ports }
  process.umask(0o077)
  await writeOwnEdgeFile(edge, file)
  assert.equal((await stat(file)).mode & 0o777, 0o644)
  await useOwnEdgeFile(file)
  assert.deepEqual(reachedAt('192.0.2.1', 80), { host: '10.0.0.2', port: 8080 })

  await writeOwnEdgeFile({ ...edge, hasAddress: true }, file)
  assert.equal(existsSync(file), false)
})
