import assert from 'node:assert/strict'
import { tmpdir } from 'node:os'
import { test } from 'node:test'
import { flushFileSystem } from './flush-files.ts'
import { Shell } from './shell.ts'

test('one shell starts all programs with their exact words, and is replaced after its end', async t => {
  const shell = new Shell(output => new Error(output))
  t.after(() => shell.close())
  const pid = (): Promise<string> => shell.run('sh', '-c', 'echo $PPID')
  const first = await pid()
  assert.equal(await shell.run('printf', '%s', "it's $HOME; *"), "it's $HOME; *")
  await assert.rejects(shell.run('echo', 'one\necho two'), /line break/)
  assert.equal(await flushFileSystem(`${tmpdir()}/no/such/folder`, shell), false)
  assert.equal(await flushFileSystem('/proc', shell), true)
  assert.equal(await pid(), first)
  await assert.rejects(shell.run('kill', first.trim()))
  assert.notEqual(await pid(), first)
})
