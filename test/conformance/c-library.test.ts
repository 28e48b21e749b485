import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { cLibrary, requireGlibc } from '../../base/io/c-library.ts'
import { findProgram, optionalPackages } from '../../base/io/optional-packages.ts'
import { toolsMissing } from '../tools.ts'

test('musl and an old glibc are refused by name', () => {
  assert.throws(() => requireGlibc('the chain', 35, 'musl'), /the chain needs glibc 2\.35 .* has musl/)
  assert.throws(() => requireGlibc('the chain', 35, 'glibc 2.34'), /has glibc 2\.34/)
  assert.throws(() => requireGlibc('the chain', 35, 'glibc 2.4'), /has glibc 2\.4/)
  requireGlibc('the chain', 35, 'glibc 2.35')
})

test('the limits are those of the pinned programs', { skip: toolsMissing('g++') }, () => {
  assert.equal(cLibrary(), execFileSync('getconf', ['GNU_LIBC_VERSION'], { encoding: 'utf8' }).trim())
  for (const name of ['anvil', 'workerd'] as const) {
    const needs = execFileSync('objdump', ['-p', findProgram(name)!], { encoding: 'utf8' })
    const minors = [...needs.matchAll(/GLIBC_2\.(\d+)/g)].map(([, minor]) => Number(minor))
    assert.equal(Math.max(...minors), optionalPackages[name].glibcMinor, name)
  }
})
