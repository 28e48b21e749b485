// `inxt` runs on Node.js 26, and explains what to install if an older one starts it.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import packageJson from '../../package.json' with { type: 'json' }
import { inxtPath, projectRoot, ran } from '../harness/processes.ts'
import { assertOutput, stepsIn } from '../manual/examples.ts'

/** Imitates an older Node.js, which may not be installed, by what the launcher reads of it. */
const pretend = `Object.defineProperty(process, 'versions', { value: { ...process.versions, node: '20.0.0' } })`
const asOldNode = ['--import', `data:text/javascript,${encodeURIComponent(pretend)}`]

describe('launcher', () => {
  test('prints the version', async () => {
    const { code, stdout, stderr } = await ran(process.execPath, [inxtPath, '--version'])
    assert.equal(stderr, '')
    assert.equal(stdout.trim().replace(/ \(commit \w{7}\)$/, ''), packageJson.version)
    const [example] = await stepsIn('installation.md', 'Check the installation')
    assertOutput(example!, stdout)
    assert.equal(code, 0)
  })

  test('passes arguments and the exit code through', async () => {
    const { code, stderr } = await ran(process.execPath, [inxtPath, 'devnet', '--edges', '0'])
    assert.equal(code, 1)
    assert.match(stderr, /--edges must be from 1/)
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

  test('an older Node.js gets one message from the command and from the installation', async () => {
    for (const script of [inxtPath, join(projectRoot, 'deploy/prepare.mjs')]) {
      const { code, stdout, stderr } = await ran(process.execPath, [...asOldNode, script])
      assert.deepEqual([code, stdout], [1, ''])
      assert.match(stderr, /^inxt needs Node\.js 26 or newer\. This is Node\.js 20\.0\.0\.\nInstall .*\n$/)
    }
  })
})
