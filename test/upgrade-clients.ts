// `npm run test:long -- upgrade-clients`: release 0.4.0 founds a private network, whose two edges are then upgraded in
// turn. At each stage, the commands and the libraries of both releases work with it. It needs root, for a network
// namespace.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { writeStorage } from './e2e/container-image.ts'
import { checkOutEarlier, previousRelease } from './earlier-checkout.ts'
import { type Launch, startPrivateEdge } from './harness/launcher.ts'
import { projectRoot, type Started } from './harness/processes.ts'
import { enterPrivateNetwork, isNetworkPrivate } from './private-network.ts'
import { removeFolder } from './remove-folder.ts'
import { Publisher } from './upgrade-work.ts'

enterPrivateNetwork()
assert.ok(isNetworkPrivate(), 'this test needs root, for a network namespace')

const suffix = 'cdn.example.org'
const edges = ['203.0.113.1', '203.0.113.2'] as const
await using stack = new AsyncDisposableStack()
const cwd = mkdtempSync(join(tmpdir(), 'inxt-upgrade-'))
stack.defer(() => removeFolder(cwd))
const [earlier, present] = [join(cwd, 'earlier'), projectRoot]
checkOutEarlier(previousRelease, earlier)
for (const address of edges) execFileSync('ip', ['addr', 'add', `${address}/32`, 'dev', 'lo'])
const servers = new Map<string, Started>()
stack.defer(async () => void (await Promise.all(edges.map(address => stop(address)))))
const ada = new Publisher({
  folder: cwd,
  suffix,
  edges: edges.map(address => ({ address, httpPort: 80 })),
  env: { ...optionsOf('ada').env, INXT_NETWORK: suffix, CONTAINERS_STORAGE_CONF: await writeStorage(cwd) },
})

const create = `network create --domain ${suffix} --authority none`
await startEdge(earlier, edges[0], create)
const invite = (role: string): string => inxt(earlier, `network invite ${role} --data ${edges[0]}`).invitation
const enter = `edge join ${invite('edge')}`
await startEdge(earlier, edges[1], enter)
// Both releases share one profile, as on a laptop where a project has the earlier one installed.
inxt(earlier, `network join ${invite('administrator')} --as ada`)
await ada.changeSite(earlier, 'before')
await ada.deploy(earlier, 'before')
await work(present, 'no-edge-upgraded')
await startEdge(present, edges[1], enter)
await ada.checkNotes()
await work(present, 'one-edge-upgraded')
await work(earlier, 'one-edge-upgraded-earlier-client')
await ada.deploy(present, 'one-edge-upgraded')
await startEdge(present, edges[0], create)
await ada.checkNotes()
await work(present, 'both-upgraded')
await work(earlier, 'both-upgraded-earlier-client')
await ada.deploy(earlier, 'earlier-command')
await ada.deploy(earlier, 'earlier-library', 'library')
for (const line of [
  'app status notes',
  'app logs notes',
  'app volume export notes notes notes.tar',
  'stats shop',
  'logs shop',
  'history shop',
  'rollback shop',
  'network history',
])
  await ada.command(earlier, line)

/** The library uses a key that the other release has made. */
async function work(program: string, stage: string): Promise<void> {
  const { token } = await ada.command(
    program === present ? earlier : present,
    `key new ${stage} --site shop --scope publish,values`,
  )
  await ada.changeSite(program, stage, token)
}

function optionsOf(user: string) {
  return {
    cwd,
    env: {
      PATH: process.env['PATH'],
      INXT_BUILT: process.env['INXT_BUILT'],
      HOME: join(cwd, `${user}.home`),
    },
  }
}

function inxt(program: string, line: string) {
  const words = [join(program, 'cli', 'inxt.mjs'), ...line.split(' '), '--json']
  return JSON.parse(execFileSync(process.execPath, words, { ...optionsOf('ada'), encoding: 'utf8' }))
}

async function stop(address: string): Promise<void> {
  await servers.get(address)?.stop()
}

async function startEdge(program: string, address: string, command: string): Promise<void> {
  await stop(address)
  const number = address.at(-1)
  const set = [
    'hosting.run=on',
    `admin.port=948${number}`,
    'domains.roots=127.0.0.1',
    'edge.shutdownDelayMs=0',
  ]
  const variables = Object.entries(optionsOf(address).env).filter(([, value]) => value !== undefined)
  const inside = ['env', '-i', ...variables.map(entry => entry.join('='))]
  const launch: Launch = {
    program: join(program, 'cli', 'inxt.mjs'),
    cwd,
    inside,
    set,
    stopSignal: 'SIGTERM',
  }
  servers.set(
    address,
    await startPrivateEdge(`${command} --as edge${number}`, { ...launch, address, data: address }),
  )
}
