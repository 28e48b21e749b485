// The add-on for UDP, compiled with checks of memory and of undefined behaviour.

import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'

const buildFile = join(import.meta.dirname, '..', 'native', 'build.mjs')

test('every client gets its own answers, without an error of memory', t => {
  const folder = mkdtempSync(join(tmpdir(), 'inxt-native-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  const file = join(folder, 'udp.node')
  spawnSync(process.execPath, [buildFile, '--sanitize', file])
  if (!existsSync(file)) return t.skip('needs Linux and g++ with its sanitizers')
  // The checks must be loaded before Node.js starts, so it gets a process of its own.
  const library = execFileSync('g++', ['-print-file-name=libasan.so'], { encoding: 'utf8' }).trim()
  const run = (...words: readonly [string, ...string[]]) =>
    spawnSync(
      words[0],
      [...words.slice(1), process.execPath, join(import.meta.dirname, 'testing-batched-udp.ts')],
      {
        encoding: 'utf8',
        timeout: 300_000,
        env: { ...process.env, LD_PRELOAD: library, ASAN_OPTIONS: 'detect_leaks=0', INXT_NATIVE: file },
      },
    )
  const { status, stderr } = run('env')
  assert.equal(status, 0, stderr)
  // Answers that leave together are too long for this network, and are sent again one by one.
  const narrow = ['sh', '-c', 'ip link set lo up mtu 600 && exec "$@"', 'sh'] as const
  if (spawnSync('unshare', ['-rn', ...narrow, 'true']).status !== 0) return
  const inNarrow = run('unshare', '-rn', ...narrow, 'env', 'ONLY=exchange')
  assert.equal(inNarrow.status, 0, inNarrow.stderr)
  const route = 'ip link set lo up && ip route add local 127.0.0.9 dev lo mtu 600 && exec "$@"'
  const onNarrowPath = run('unshare', '-rn', 'sh', '-c', route, 'sh', 'env', 'ONLY=path')
  assert.equal(onNarrowPath.status, 0, onNarrowPath.stderr)
})
