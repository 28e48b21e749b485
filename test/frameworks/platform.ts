// `node test/frameworks/platform.ts PATH/inxt.mjs`: the daily commands of a publisher, on any operating system.
//
// It needs no packages, so it can check an installed program on a machine that cannot run the other tests.

import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { promisify } from 'node:util'
import { hostProjects } from './host-projects.ts'
import { answerText, checkPublished, writeFiles } from './sample-project.ts'

const program = resolve(process.argv[2] ?? 'cli/inxt.mjs')
await using stack = new AsyncDisposableStack()
const folder = await mkdtemp(join(tmpdir(), 'inxt platform '))
stack.defer(() => rm(folder, { recursive: true, force: true, maxRetries: 10, retryDelay: 500 }))
const data = join(folder, 'devnet')
const env = { ...process.env, INXT_NETWORK: data, XDG_CONFIG_HOME: join(folder, 'config') }

async function run(line: string, cwd: string): Promise<string> {
  const { stdout } = await promisify(execFile)(process.execPath, [program, ...line.split(' ')], { cwd, env })
  console.log(`ok inxt ${line}`)
  return stdout
}

/** Returns when the command serves. */
async function start(words: string[], cwd: string): Promise<void> {
  const child = spawn(process.execPath, [program, ...words], { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] })
  const ended = once(child, 'exit')
  stack.defer(async () => void (child.kill() && (await ended)))
  child.stdout.pipe(process.stdout)
  child.stderr.pipe(process.stderr)
  const up = new Promise(done => child.stdout.on('data', chunk => chunk.includes('Ctrl-C') && done(true)))
  assert.equal(await Promise.race([up, ended]), true, `inxt ${words[0]} has ended`)
}

for (const { name, files } of hostProjects) await writeFiles(join(folder, name), files)
const worker = join(folder, 'worker')
await run('init worker', worker)
await assert.rejects(run('deploy', worker), /inxt publish/)
await start(['dev', '--port', '3457'], worker)
const local = { address: '127.0.0.1', port: 3457, host: 'localhost:3457' }
assert.match(await answerText(local, { path: '/api/greet' }), /Hello worker!/)

const backend = stack.use(createServer((_, response) => response.end('the backend')).listen(0, '127.0.0.1'))
await once(backend, 'listening')
const { port } = backend.address() as AddressInfo
const built = join(folder, 'built')
await writeFiles(built, {
  'inxt.json': { name: 'built', folder: 'dist', build: `"${process.execPath}" build.cjs` },
  'build.cjs': "require('fs').cpSync('src', 'dist', { recursive: true })",
  'src/index.html': 'first',
  'functions/api.js': `export const onRequest = () => fetch('http://localhost:${port}/')`,
})
await start(['dev', '--port', '3458'], built)
const rebuilt = { ...local, port: 3458, host: 'localhost:3458' }
assert.match(await answerText(rebuilt, { path: '/api' }), /the backend/)
await writeFiles(built, { 'src/index.html': 'second' })
for (
  const endsAt = Date.now() + 120_000;
  !/second/.test(await answerText(rebuilt, { path: '/' }));
  await setTimeout(200)
)
  assert.ok(Date.now() < endsAt, 'inxt dev has not built the project again')

await start(['devnet', '--data', data, '--edges', '1', '--no-examples'], folder)
const network = JSON.parse(await readFile(join(data, 'network.json'), 'utf8'))
for (const project of hostProjects) {
  const { root } = JSON.parse(await run(`publish . ${project.name} --json`, join(folder, project.name)))
  await checkPublished(project, network, root)
}
await writeFiles(worker, { 'public/a.txt': 'changed', '.dev.vars': 'KEY=value\r\n' })
for (const line of [
  'secret import .dev.vars',
  'publish --preview',
  'promote',
  'rollback',
  'history',
  'sites',
])
  await run(line, worker)
await writeFiles(folder, { 'closed/index.html': 'closed' })
await run('publish closed closed --encrypt', folder)
console.log(`everything works on ${process.platform}`)
