// The C++ of native/ has the format of .clang-format, and compiles without a warning.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { globSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { root } from './groups.ts'
import { toolsMissing } from './tools.ts'

const run = (command: string, words: readonly string[]): void => {
  const { status, stderr } = spawnSync(command, words, { cwd: root, encoding: 'utf8' })
  assert.equal(status, 0, stderr)
}

test('the add-ons are formatted', { skip: toolsMissing('clang-format') }, () => {
  run('clang-format', ['--dry-run', '--Werror', ...globSync('native/*.{cc,h}', { cwd: root })])
})

test('the add-ons compile without a warning', { skip: toolsMissing('g++') }, () => {
  const headers = join(dirname(dirname(process.execPath)), 'include', 'node')
  const warnings = ['-Wall', '-Wextra', '-Werror']
  const words = ['-std=c++17', '-fsyntax-only', '-DSOURCE_HASH=""', '-isystem', headers]
  run('g++', [...words, ...warnings, ...globSync('native/*.cc', { cwd: root })])
})
