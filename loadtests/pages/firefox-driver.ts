// Sends Firefox's version to the parent process (firefox.ts), and then answers each target with a visit.
//
// Speaks WebDriver BiDi itself, because Playwright sends commands that Debian's Firefox does not know.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { completeVisit, originOf, type Target, timingScript, type Visit, viewport } from './visitor.ts'

const profile = mkdtempSync(join(homedir(), 'firefox-'))
const firefox = spawn('firefox-esr', ['--headless', '--profile', profile, '--remote-debugging-port', '0'], {
  stdio: ['ignore', 'ignore', 'pipe'],
})
process.once('exit', () => firefox.kill())
process.once('disconnect', () => firefox.kill())
firefox.once('exit', () => {
  assert.ok(!process.connected, 'Firefox has ended')
  process.exit()
})
const address = await new Promise<string>(resolve =>
  createInterface(firefox.stderr).on('line', line => {
    const url = /BiDi listening on (\S+)/.exec(line)?.[1]
    if (url !== undefined) resolve(url)
  }),
)
const socket = new WebSocket(`${address}/session`)
await once(socket, 'open')

/** The next message is the reply, because commands run one at a time and no event is subscribed to. */
async function command<T>(method: string, params: object): Promise<T> {
  socket.send(JSON.stringify({ id: 1, method, params }))
  const [{ data }] = await once(socket, 'message', { signal: AbortSignal.timeout(90_000) })
  const { type, result } = JSON.parse(data)
  assert.ok(type === 'success' && result.type !== 'exception', `${method} has failed: ${data}`)
  return result
}

/** A new user context has no cache, connection or TLS session. */
async function visit(target: Target): Promise<Visit> {
  const user = await command<{ userContext: string }>('browser.createUserContext', {})
  const { context } = await command<{ context: string }>('browsingContext.create', { type: 'tab', ...user })
  await command('browsingContext.setViewport', { context, viewport })
  await command('browsingContext.navigate', { context, url: originOf(target), wait: 'complete' })
  const { result } = await command<{ result: { value: string } }>('script.evaluate', {
    // Firefox does not always report the largest paint of a text that waits for its font.
    expression: `${timingScript(target.files, false)}.then(JSON.stringify)`,
    target: { context },
    awaitPromise: true,
  })
  await command('browser.removeUserContext', user)
  return completeVisit(target, JSON.parse(result.value))
}

// The temporary profile lacks the certificate authority.
const { capabilities } = await command<{ capabilities: { browserVersion: string } }>('session.new', {
  capabilities: { alwaysMatch: { acceptInsecureCerts: true } },
})
process.on('message', async (target: Target) => process.send!(await visit(target)))
process.send!(capabilities.browserVersion)
