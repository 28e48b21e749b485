import assert from 'node:assert/strict'
import { test } from 'node:test'
import { quiet } from '../../terminal.ts'
import { printSilent } from './print-servers.ts'

test('the advice for a silent name server keeps the NS set that the edges report', () => {
  const lines: unknown[] = []
  printSilent({ ...quiet, line: text => void lines.push(text) }, ['192.0.2.1'])
  assert.match(lines.join(), /192\.0\.2\.1\. Enter all the names.*the address of another/)
})
