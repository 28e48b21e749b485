import assert from 'node:assert/strict'
import { PassThrough } from 'node:stream'
import { test } from 'node:test'
import { startProgress } from './brief-progress.ts'
import { printFailedSteps } from './failed-steps.ts'
import { statusText } from './status-line.ts'

test('a log gets notes, and each failed step once if the command fails', async () => {
  const stream = new PassThrough({ encoding: 'utf8' })
  using terminal = startProgress('Publishing shop', { json: false }, stream as unknown as NodeJS.WriteStream)
  await terminal.step('hashed', async () => {})
  await terminal.note('a rule has no effect')
  await terminal.step('tested', async rename => rename('note: not tested'))
  for (let attempt = 0; attempt < 2; attempt++)
    await assert.rejects(terminal.step('stored', () => Promise.reject(new Error())))
  assert.equal(stream.read(), '  note a rule has no effect\n  note not tested\n')
  printFailedSteps(true)
  assert.equal(stream.read(), '  ✖ stored\n')
})

test('a command that succeeds shows no cross, also with all steps shown', async () => {
  for (const verbose of [false, true]) {
    const stream = new PassThrough({ encoding: 'utf8' })
    using terminal = startProgress('', { json: false, verbose }, stream as unknown as NodeJS.WriteStream)
    await assert.rejects(terminal.step('stored', () => Promise.reject(new Error())))
    printFailedSteps(false)
    assert.equal(stream.read(), verbose ? '  note an attempt at this step failed: stored\n' : null)
  }
})

test('a failed attempt is reported before the step that follows it', async () => {
  const stream = new PassThrough({ encoding: 'utf8' })
  using terminal = startProgress('', { json: false, verbose: true }, stream as unknown as NodeJS.WriteStream)
  await assert.rejects(terminal.step('stored', () => Promise.reject(new Error())))
  await terminal.step('stored', async () => {})
  printFailedSteps(true)
  assert.match(stream.read(), /^ {2}note an attempt .*\n {2}✔ stored .*\n$/)
})

test('a narrow terminal keeps the percentage', () => {
  const status = { title: 'Publishing shop', share: 0.5 }
  assert.equal(statusText(status, 42), 'Publishing shop ██████████░░░░░░░░░░  50 %')
  assert.equal(statusText(status, 41), 'Publishing shop  50 %')
  assert.equal(statusText(status, 14), 'Publish…  50 %')
})

test('the progress says what is running, and never a result that is still to come', async t => {
  const timer = t.mock.method(globalThis, 'setInterval')
  const stream = new PassThrough({ encoding: 'utf8' })
  using terminal = startProgress('Publishing shop', { json: false }, stream as unknown as NodeJS.WriteStream)
  const logProgress = timer.mock.calls[0]!.arguments[0] as () => void
  await terminal.bar({ title: 'uploaded 4 blocks', activity: 'uploading' }, 4, async advance => {
    advance(1)
    logProgress()
  })
  await terminal.step('shop points to the new content', async () => logProgress())
  assert.match(stream.read(), /^ +Publishing shop: uploading \S+ +25 %\n +Publishing shop\n$/)
})

test('with all steps shown, a note has no tick', async () => {
  const stream = new PassThrough({ encoding: 'utf8' })
  using terminal = startProgress('', { json: false, verbose: true }, stream as unknown as NodeJS.WriteStream)
  await terminal.note('a rule has no effect')
  assert.equal(stream.read(), '  note a rule has no effect\n')
})
