import assert from 'node:assert/strict'
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { findSyntaxError } from './try-functions.ts'

test('a syntax error in any function is found without running one', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'inxt-syntax-'))
  const write = (path: string, text: string) => writeFileSync(join(folder.path, path), text)
  mkdirSync(join(folder.path, 'functions'))
  write('_functions.json', '{}')
  write('functions/index.js', 'throw new Error("runs"); export const onRequest = () => 1 < 2')
  assert.equal(await findSyntaxError(folder.path), undefined)
  write('functions/api.js', 'export const onRequest = () => {')
  assert.match((await findSyntaxError(folder.path))!, /^functions\/api\.js: /)
})
