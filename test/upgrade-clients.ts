// `npm run test:upgrade-clients`: release 0.4.0 founds a private network, whose two edges are then upgraded in turn. At
// each stage, the commands and the libraries of both releases work with it. It needs root, for a network namespace.

import assert from 'node:assert/strict'
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { projectRoot, until } from './e2e/devnet.ts'
import { fetchSite } from './e2e/reader.ts'
import { checkOutEarlier } from './earlier-checkout.ts'
import { enterPrivateNetwork, isNetworkPrivate } from './private-network.ts'
import { removeFolder } from './remove-folder.ts'

enterPrivateNetwork()
assert.ok(isNetworkPrivate(), 'this test needs root, for a network namespace')

const suffix = 'cdn.example.org'
const edges = ['203.0.113.1', '203.0.113.2'] as const
await using stack = new AsyncDisposableStack()
const cwd = mkdtempSync(join(tmpdir(), 'inxt-upgrade-'))
stack.defer(() => removeFolder(cwd))
const [earlier, present] = [join(cwd, 'earlier'), projectRoot]
checkOutEarlier('12232fd3', earlier)
for (const address of edges) execFileSync('ip', ['addr', 'add', `${address}/32`, 'dev', 'lo'])
const servers = new Map<string, ChildProcess>()
stack.defer(async () => void (await Promise.all(edges.map(address => stop(address, 'SIGKILL')))))
mkdirSync(join(cwd, 'site', 'functions'), { recursive: true })
writeFileSync(join(cwd, 'site', '_functions.json'), '{}')
writeFileSync(
  join(cwd, 'site', 'functions', 'word.js'),
  'export default { fetch: (_, env) => new Response(env.WORD) }',
)

const create = `network create --domain ${suffix} --authority none`
await startEdge(earlier, edges[0], create)
const invite = (role: string): string => inxt(earlier, `network invite ${role} --data ${edges[0]}`).invitation
const enter = `edge join ${invite('edge')}`
await startEdge(earlier, edges[1], enter)
// Both releases share one profile, as on a laptop where a project has the earlier one installed.
inxt(earlier, `network join ${invite('administrator')} --as ada`)
await work(present, 'no-edge-upgraded')
await startEdge(present, edges[1], enter)
await work(present, 'one-edge-upgraded')
await work(earlier, 'one-edge-upgraded-earlier-client')
await startEdge(present, edges[0], create)
await work(present, 'both-upgraded')
await work(earlier, 'both-upgraded-earlier-client')

async function work(program: string, stage: string): Promise<void> {
  const shows = async (path: string, text: string): Promise<void> => {
    for (const address of edges)
      await until(`${address} shows ${text}`, 60_000, async () => {
        assert.equal(`${(await fetchSite({ address, httpPort: 80 }, `shop.${suffix}`, path)).body}`, text)
        return true
      })
  }
  writeFileSync(join(cwd, 'site', 'index.html'), stage)
  assert.equal(inxt(program, 'publish site shop').edges.length, 2)
  inxt(program, 'secret set WORD shop --yes', stage)
  await shows('/', stage)
  await shows('/word', stage)
  const { token } = inxt(program === present ? earlier : present, `key new ${stage} --site shop`)
  writeFileSync(join(cwd, 'site', 'index.html'), `${stage} by the library`)
  const script = `const { openKey, publish } = await import('${join(program, 'client', 'inxt.ts')}')
    await publish('site', 'shop', await openKey('${token}'))`
  execFileSync(process.execPath, ['--input-type=module', '-e', script], optionsOf(stage))
  await shows('/', `${stage} by the library`)
  console.log(`${Math.round(performance.now() / 1000)} s: ${stage}`)
}

function optionsOf(user: string) {
  return { cwd, env: { PATH: process.env['PATH'], HOME: join(cwd, `${user}.home`) } }
}

function inxt(program: string, line: string, input = '') {
  const words = [join(program, 'cli', 'inxt.mjs'), ...line.split(' '), '--json']
  return JSON.parse(execFileSync(process.execPath, words, { ...optionsOf('ada'), input, encoding: 'utf8' }))
}

async function stop(address: string, signal: NodeJS.Signals): Promise<void> {
  const child = servers.get(address)
  if (child?.kill(signal)) await once(child, 'exit')
}

async function startEdge(program: string, address: string, command: string): Promise<void> {
  await stop(address, 'SIGTERM')
  const place = `--data ${address} --address ${address} --listen ${address} --as edge${address.at(-1)}`
  const settings = `--set admin.port=948${address.at(-1)} --set domains.roots=127.0.0.1 --set edge.shutdownDelayMs=0`
  const words = [
    join(program, 'cli', 'inxt.mjs'),
    ...`${command} --foreground ${place} ${settings}`.split(' '),
  ]
  const log = join(cwd, `${address}.log`)
  const output = openSync(log, 'w')
  servers.set(
    address,
    spawn(process.execPath, words, { ...optionsOf(address), stdio: ['ignore', output, output] }),
  )
  await until(`${address} serves`, 120_000, async () => {
    assert.match(readFileSync(log, 'utf8'), /edge serves/)
    return true
  })
}
