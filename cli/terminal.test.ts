import assert from 'node:assert/strict'
import { Writable } from 'node:stream'
import { test } from 'node:test'
import { Fault } from '../base/fault.ts'
import { durationText } from '../client/operations/duration-text.ts'
import { createTerminal, faultLines, printFault, printJson, tableLines } from './terminal.ts'

test('table columns line up with and without colours', () => {
  assert.deepEqual(
    tableLines(
      ['edge', 'dns'],
      [
        ['1', '\x1b[32mok\x1b[39m'],
        ['eleven', 'x'],
      ],
    ),
    ['  edge    dns', '  1       \x1b[32mok\x1b[39m', '  eleven  x'],
  )
})

test('durations have one unit', () => {
  assert.equal(durationText(999), '999 ms')
  assert.equal(durationText(12_340), '12.3 s')
  assert.equal(durationText(739_500), '12 minutes 19 seconds')
  assert.equal(durationText(26 * 3_600_000), '1 day 2 hours')
  assert.equal(durationText(200 * 3_600_000), '8 days 8 hours')
})

test('a Fault has three lines; any other error is reported as a bug', () => {
  assert.equal(faultLines(new Fault('name/taken', 'welcome is taken')).length, 3)
  assert.equal(faultLines(new TypeError('x'))[1], 'This is a bug in inxt.')
})

test('text from others is printed as text, on a terminal and elsewhere', () => {
  const hostile = 'edge\x1b]0;title\x07\x1b[2J\u202e\nerror: none'
  for (const isTTY of [true, false]) {
    let output = ''
    const stream = Object.assign(
      new Writable({
        write(chunk, _, done) {
          output += chunk
          done()
        },
      }),
      { isTTY, hasColors: () => isTTY, getColorDepth: () => 8 },
    ) as unknown as NodeJS.WriteStream
    const terminal = createTerminal(stream)
    terminal.table(['edge'], [[hostile]])
    terminal.line(terminal.paint('red', hostile))
    printFault(new Fault('publish/refused', hostile, { hint: hostile }), stream)
    printJson({ hostile }, stream)
    // biome-ignore lint/suspicious/noControlCharactersInRegex: colours are the only escape sequences
    const rest = output.replaceAll(/\x1b\[\d+m/g, isTTY ? '' : 'colour')
    // biome-ignore lint/suspicious/noControlCharactersInRegex: nothing else may be left
    assert.doesNotMatch(rest, /[\0-\x09\x0b-\x1f\x7f-\x9f\u202e]|colour/)
    assert.match(rest, /edge\\x1b\]0;title\\x07\\x1b\[2J\\u202e\\nerror: none/)
  }
})

test('an error is printed without the lines that say nothing', () => {
  let output = ''
  const stream = Object.assign(new Writable(), { write: (text: string) => (output += text) })
  for (const code of ['config/invalid', 'input/invalid'] as const)
    printFault(new Fault(code, 'the cause'), stream as unknown as NodeJS.WriteStream)
  assert.equal(output, 'error: the cause\nerror: the cause\nAdd --help to the command to see its options.\n')
})
