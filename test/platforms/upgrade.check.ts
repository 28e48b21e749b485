// Upgrades an edge under a real systemd to releases that report good health, and break the pages of visitors. It needs
// Debian's systemd-container and bubblewrap.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { copyFile, mkdir, readlink, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { temporaryFolder } from '../harness/place.ts'
import { type Ran, until } from '../harness/processes.ts'
import { loadPage } from '../harness/visitor.ts'
import { enterPrivateNetwork, isNetworkPrivate } from '../private-network.ts'
import { bootMachine, type Machine } from './container.ts'
import { archiveFor, releaseName } from './downloads.ts'

enterPrivateNetwork()

describe('an upgrade under systemd', () => {
  const stack = new AsyncDisposableStack()
  const [address, originAddress] = ['127.0.0.4', '127.0.0.8']
  const laptop = 'XDG_CONFIG_HOME=/shared/laptop inxt'
  const origin = createServer((_, to) => to.setHeader('cache-control', 'max-age=3600').end('hello'))
  let folder: string
  let machine: Machine

  const current = (): Promise<string> => readlink(join(folder, 'server/opt/inxt/current'))

  async function requireServed(...sites: string[]): Promise<void> {
    for (const site of sites) {
      const host = `${site}.cdn.example.org`
      const page = await loadPage({ address, host, path: '/', scheme: 'https', rejectUnauthorized: false })
      assert.equal(`${page.body}`, 'hello', host)
    }
  }

  /** `edit` is a shell command that changes a copy of the release. */
  async function upgradeWith(edit: string): Promise<Ran> {
    await machine.run(`cd /opt/inxt; rm -rf next; cp -al first next; cd next; ${edit}`)
    return machine.attempt('inxt edge upgrade /opt/inxt/next 2>&1', { timeoutMs: 900_000 })
  }

  async function isUndone(edit: string, message: RegExp): Promise<void> {
    const { code, stdout } = await upgradeWith(edit)
    assert.match(stdout, message)
    assert.match(stdout, /The earlier release runs again, with all data\. These pages work again\./)
    assert.deepEqual([code, await current()], [1, '/opt/inxt/first'])
    await requireServed('program', 'front')
  }

  before(async () => {
    assert.ok(isNetworkPrivate(), 'the check needs a network namespace')
    execFileSync('ip', ['address', 'add', `${address}/32`, 'dev', 'lo'])
    await once(origin.listen(80, originAddress), 'listening')
    stack.defer(() => origin.close().closeAllConnections())
    folder = await temporaryFolder('upgrade', stack)
    const shared = (path: string): string => join(folder, 'shared', path)
    await mkdir(shared('site/functions'), { recursive: true })
    await copyFile(archiveFor(process.arch), shared('inxt.tar.gz'))
    await writeFile(shared('site/_functions.json'), '{}')
    await writeFile(
      shared('site/functions/index.js'),
      "export default { fetch: () => new Response('hello') }",
    )
    machine = stack.use(
      await bootMachine(join(folder, 'server'), join(folder, 'shared'), { hasContainers: true }),
    )
    await machine.run(`mkdir /opt/inxt; cd /opt/inxt; tar -xzf /shared/inxt.tar.gz
      mv ${releaseName(process.arch)} first; ln -s /opt/inxt/first current
      ln -s /opt/inxt/current/bin/inxt /usr/local/bin/inxt`)
    const settings = `--set edge.shutdownDelayMs=0 --set origin.privateNetworks=${originAddress}/32`
    const create = `inxt network create --domain cdn.example.org --address ${address} --authority local --json`
    const { invitations } = JSON.parse(await machine.run(`${create} ${settings}`))
    await machine.run(`${laptop} network join ${invitations.publisher}; ${laptop} publish site program`)
    await machine.run(`${laptop} proxy front http://${originAddress}`)
    await requireServed('program', 'front')
  })
  after(() => stack.disposeAsync())

  test('goes back from a release that drops every TLS handshake', () =>
    isUndone(
      `grep -rl 'await certificates.find(serverName)' node_modules/inxt/dist --include=*.*js |
        xargs sed -i 's/await certificates.find(serverName)/void socket.destroy()/'`,
      /program\.cdn\.example\.org\/ does not answer: HTTPS fails/,
    ))

  test('goes back from a release that reaches no origin', () =>
    isUndone(
      `sed -i '1a test "$2" != --data || set -- "$@" --set origin.proxy=off' bin/inxt`,
      /breaks a page that worked before:\s+front\.cdn\.example\.org\/ answers 502/,
    ))

  test('names an origin that dies meanwhile, and then succeeds without its pages', async () => {
    const upgrading = upgradeWith(`sed -i '1a # next' bin/inxt`)
    await until(
      'the release is selected',
      600_000,
      async () => (await current()) !== '/opt/inxt/first' || undefined,
    )
    origin.close().closeAllConnections()
    assert.match((await upgrading).stdout, /But front\.cdn\.example\.org\/ answers 502.*there too/s)
    const { code, stdout } = await upgradeWith(`sed -i '1a # next' bin/inxt`)
    assert.equal(code, 0, stdout)
    assert.match(await current(), /release-/)
    await requireServed('program')
  })
})
