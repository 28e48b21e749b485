// Checks that features are optional: `node test/without-features.ts [NAME ...]`, by default each one in turn.
//
// A copy of the checkout loses a feature, and those that need it. It must then pass the type check, build, and publish
// and serve a site. Tests, benchmarks and the simulator may import any feature, so they are left out.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { features } from '../features/index.ts'
import { projectFiles } from './changed/changed-files.ts'
import { invitationFor, runInxt, startPrivateEdge } from './harness/launcher.ts'
import { reservePlace } from './harness/place.ts'
import { outputOf } from './harness/processes.ts'
import { fetchSite } from './harness/visitor.ts'

const root = join(import.meta.dirname, '..')
/** Hard links need the file system of the checkout. */
const copy = join(root, '.inxt', 'without-feature')
const run = (program: string, ...words: string[]): void =>
  void execFileSync(program, words, { cwd: copy, stdio: 'inherit' })

function withDependants(name: string): string[] {
  const dependants = Object.keys(features).filter(other => features[other]!.needs?.includes(name))
  return [name, ...dependants.flatMap(withDependants)]
}

function copyWithout(names: readonly string[]): void {
  const isRemoved = (path: string): boolean =>
    /\.test\.ts$|^(test|loadtests|sim)\//.test(path) ||
    names.some(name => path.startsWith(`features/${name}/`))
  for (const path of projectFiles(root).filter(path => !isRemoved(path) && existsSync(join(root, path))))
    cpSync(join(root, path), join(copy, path))
  for (const list of globSync(join(copy, 'features/*.{ts,tsx}'))) {
    const lines = readFileSync(list, 'utf8').split('\n')
    writeFileSync(list, lines.filter(line => !names.some(name => line.includes(`./${name}/`))).join('\n'))
  }
  // The build writes to its caches. A link would change the ctime of the lock file, which outdates the first build.
  const packages = readdirSync(join(root, 'node_modules')).filter(
    name => !/^\.(cache|package-lock)/.test(name),
  )
  mkdirSync(join(copy, 'node_modules'))
  run('cp', '-al', ...packages.map(name => join(root, 'node_modules', name)), 'node_modules')
  const copied = [
    'node_modules/.package-lock.json',
    'node_modules/.cache/inxt/{*.tsbuildinfo,contracts}',
    'native/*.node',
  ]
  for (const path of globSync(copied, { cwd: root }))
    cpSync(join(root, path), join(copy, path), { recursive: true })
}

async function publishAndServe(): Promise<void> {
  await using stack = new AsyncDisposableStack()
  const { folder, ports, address } = stack.use(await reservePlace())
  const launch = { program: join(copy, 'dist/cli/inxt.mjs'), cwd: folder, home: join(folder, 'home') }
  const set = [
    `dns.port=${ports.dns}`,
    `http.port=${ports.http}`,
    `overlay.port=${ports.overlay}`,
    'admin.port=0',
    `domains.roots=${address(53)}`,
  ]
  const place = { address: address(1), data: join(folder, 'edge'), home: join(folder, 'server') }
  const edge = stack.use(
    await startPrivateEdge('network create --domain cdn.test --authority none', { ...launch, ...place, set }),
  )
  mkdirSync(join(folder, 'site'))
  writeFileSync(join(folder, 'site', 'index.html'), 'welcome')
  for (const line of [`network join ${await invitationFor('publisher', edge)}`, 'publish site shop'])
    outputOf(await runInxt(line.split(' '), launch), line)
  const { body } = await fetchSite({ address: address(1), httpPort: ports.http }, 'shop.cdn.test', '/')
  assert.equal(body.toString(), 'welcome')
}

for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(features)) {
  assert.ok(name in features, `features/index.ts has no feature ${name}`)
  rmSync(copy, { recursive: true, force: true })
  copyWithout(withDependants(name))
  run('npm', 'run', '--silent', 'types')
  run(process.execPath, 'deploy/prepare.mjs', 'build.ts')
  await publishAndServe()
  rmSync(copy, { recursive: true })
  console.log(`Without ${name}, the program builds, and publishes and serves a site.`)
}
