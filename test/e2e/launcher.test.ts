// `inxt` runs on Node.js 26 whichever version starts it, or explains what to install.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, realpathSync } from 'node:fs'
import { cp, mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { describe, test } from 'node:test'
import packageJson from '../../package.json' with { type: 'json' }
import { inxtPath, ran } from '../harness/processes.ts'
import { assertOutput, stepsIn } from '../manual/examples.ts'
import { removeFolder } from '../remove-folder.ts'

/** Every Node.js in the PATH, including that of the project. */
const nodes = (process.env['PATH'] ?? '')
  .split(delimiter)
  .map(folder => join(folder, 'node'))
  .filter(file => existsSync(file))
  .map(file => realpathSync(file))
const found = [...new Set([process.execPath, ...nodes])]

/** Imitates an older Node.js, which may not be installed, by what the launcher reads of it. */
const pretend = `delete process.execve
Object.defineProperty(process, 'versions', { value: { ...process.versions, node: '20.0.0' } })`
const asOldNode = ['--import', `data:text/javascript,${encodeURIComponent(pretend)}`]

describe('launcher', () => {
  for (const node of found) {
    const whose = node === process.execPath ? 'of the project' : 'of this machine'
    test(`started by the Node.js ${whose}`, async () => {
      const { code, stdout, stderr } = await ran(node, [inxtPath, '--version'])
      assert.equal(stderr, '')
      assert.equal(stdout.trim().replace(/ \(commit \w{7}\)$/, ''), packageJson.version)
      const [example] = await stepsIn('installation.md', 'Check the installation')
      assertOutput(example!, stdout)
      assert.equal(code, 0)
    })

    test(`exit code and arguments pass through (${node === process.execPath ? 'project' : 'another'})`, async () => {
      const { code, stderr } = await ran(node, [inxtPath, 'devnet', '--edges', '0'])
      assert.equal(code, 1)
      assert.match(stderr, /--edges must be from 1/)
    })
  }

  test('a server that an older Node.js started ends when that process is killed', async t => {
    const launcher = spawn(process.execPath, [
      ...asOldNode,
      inxtPath,
      'serve',
      'files',
      import.meta.dirname,
      '--http',
      '127.0.0.1:0',
    ])
    t.after(() => launcher.kill())
    const [ready] = await once(launcher.stdout, 'data', { signal: AbortSignal.timeout(60_000) })
    assert.match(`${ready}`, /^ready/)
    launcher.kill('SIGKILL')
    // The server holds the other end of these pipes, so they close when it has ended.
    await once(launcher, 'close', { signal: AbortSignal.timeout(60_000) })
  })

  test('a server stops when the shell ends through which npx started it', async t => {
    const program = inxtPath
    // Test inputs: none
    const words = [process.execPath, program, 'serve', 'files', import.meta.dirname, '--http', '127.0.0.1:0']
    // With a second command, the shell does not become the first one.
    const env = { ...process.env, npm_lifecycle_event: 'npx' }
    const shell = spawn('sh', ['-c', `'${words.join("' '")}'; true`], { env })
    t.after(() => shell.kill('SIGKILL'))
    let log = ''
    shell.stderr.on('data', text => (log += text))
    await once(shell.stdout, 'data', { signal: AbortSignal.timeout(60_000) })
    shell.kill('SIGTERM')
    await once(shell, 'close', { signal: AbortSignal.timeout(60_000) })
    assert.match(log, /"why":"SIGTERM"/)
  })

  test('an older Node.js without a newer one beside it explains what to install', async t => {
    const folder = await mkdtemp(join(tmpdir(), 'inxt-launcher-'))
    t.after(() => removeFolder(folder))
    await cp(inxtPath, join(folder, 'inxt.mjs'))
    const words = [...asOldNode, join(folder, 'inxt.mjs')]
    const { code, stderr } = await ran(process.execPath, words)
    assert.equal(code, 1)
    assert.equal(stderr.trim().split('\n').length, 3)
    assert.match(stderr, /npm install/)
  })
})
