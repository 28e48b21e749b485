import assert from 'node:assert/strict'
import { test } from 'node:test'
import { lineOf } from './command-line.ts'

test('no argument becomes an option, or a word of the shell', () => {
  const request = {
    command: 'kv get',
    arguments: ['--wallet=x', "it's"],
    options: { json: true, tls: false },
  }
  assert.equal(lineOf(request), `inxt kv get --json -- --wallet=x 'it'"'"'s'`)
})
