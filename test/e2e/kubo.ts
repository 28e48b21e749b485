// A real kubo node on loopback. It has no peers, and asks only the router that the test names.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { outputOf, type Ran, ran, until } from '../harness/processes.ts'

export interface Kubo extends AsyncDisposable {
  /** Trustless gateway that serves only local blocks. */
  readonly gateway: string
  run(...words: string[]): Promise<Ran>
  /** Returns the output of a command that must succeed. */
  output(...words: string[]): Promise<string>
}

export interface KuboOptions {
  readonly folder: string
  readonly gateway: { readonly address: string; readonly port: number }
  /** URL of a delegated routing server. */
  readonly router: string
}

export async function startKubo({ folder, gateway, router }: KuboOptions): Promise<Kubo> {
  const run = (...words: string[]) => ran('ipfs', ['--repo-dir', folder, ...words])
  const output = async (...words: string[]): Promise<string> =>
    outputOf(await run(...words), `ipfs ${words.join(' ')}`).trim()
  await output('init', '--profile', 'test,autoconf-off')
  const file = join(folder, 'config')
  const config = JSON.parse(await readFile(file, 'utf8'))
  config.Addresses.Gateway = `/ip4/${gateway.address}/tcp/${gateway.port}`
  config.Gateway.NoFetch = true
  config.Routing = { Type: 'delegated', DelegatedRouters: [router] }
  config.Provide = { Enabled: false }
  config.Plugins = { Plugins: { telemetry: { Disabled: true } } }
  await writeFile(file, JSON.stringify(config))
  const daemon = spawn('ipfs', ['--repo-dir', folder, 'daemon'], { stdio: ['ignore', 'pipe', 'pipe'] })
  const ended = once(daemon, 'exit')
  let log = ''
  for (const stream of [daemon.stdout, daemon.stderr]) stream.on('data', chunk => (log += chunk))
  const stop = async (): Promise<void> => {
    daemon.kill('SIGKILL')
    await ended
  }
  await until('kubo is ready', 120_000, async () => {
    assert.match(log, /Daemon is ready/)
    return true
  }).catch(async error => {
    await stop()
    throw error
  })
  return { gateway: `http://${gateway.address}:${gateway.port}`, run, output, [Symbol.asyncDispose]: stop }
}
