// npm installs the packed program into an empty folder outside the checkout, and it does what the README shows.

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { edgeApi } from '../../base/api/edge.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { replaceEnvironment } from '../../base/io/testing-environment.ts'
import { versionText } from '../../base/io/version.ts'
import { type Devnet, startDevnet } from '../harness/launcher.ts'
import { type Place, reservePlace } from '../harness/place.ts'
import { projectRoot, ran } from '../harness/processes.ts'
import { withRegistries } from '../private-network.ts'
import { removeFolder } from '../remove-folder.ts'
import { toolsMissing } from '../tools.ts'
import { curlArgs, digShort } from './tools.ts'

describe('the installed package', { skip: toolsMissing('dig', 'curl') }, () => {
  let folder: string
  let tarball: string
  let installed: string
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'inxt-package-'))
    // `npm run test:system` has built the program.
    tarball = await pack(projectRoot, '--ignore-scripts')
    const home = join(folder, 'home')
    await mkdir(home)
    await writeFile(join(home, 'package.json'), '{ "type": "module" }')
    const { code, stderr } = await npm(
      home,
      'install',
      '--ignore-scripts',
      '--no-audit',
      '--no-fund',
      tarball,
    )
    assert.equal(code, 0, stderr)
    installed = join(home, 'node_modules', 'inxt')
  })
  after(() => removeFolder(folder))

  /** Runs npm as a user does, without the settings that `npm run test:system` adds to the environment. */
  const npm = (cwd: string, ...words: string[]) => {
    const unset = Object.keys(process.env).flatMap(name => (/^npm_/i.test(name) ? ['-u', name] : []))
    return ran(...withRegistries('env', [...unset, 'npm', ...words]), { cwd })
  }

  /** Returns the path of the tarball. */
  async function pack(source: string, ...words: string[]): Promise<string> {
    const target = await mkdtemp(join(folder, 'packed-'))
    const { code, stderr } = await npm(source, 'pack', '--pack-destination', target, ...words)
    assert.equal(code, 0, stderr)
    return join(target, (await readdir(target))[0]!)
  }

  test('contains only what runs, and brings few other packages', async t => {
    const files = (await readdir(installed, { recursive: true })).sort()
    assert.deepEqual(
      files.filter(file => /\.(test|bench|fuzz)\.|^dist\/(test|sim|loadtests)\b|(?<!\.d)\.ts$/.test(file)),
      [],
    )
    const { stdout } = await npm(join(folder, 'home'), 'ls', '--all', '--parseable')
    const count = stdout.trim().split('\n').length
    t.diagnostic(`${count} packages`)
    assert.ok(count < 30, stdout)
  })

  test('installs the chain and the runtime at their first use, and publishes a site to its own devnet', async () => {
    for (const scope of ['@foundry-rs', '@cloudflare'])
      assert.ok(!existsSync(join(installed, '..', scope)), scope)
    // The devnet has no route out, so only its npm gets to the registry.
    const bin = await mkdtemp(join(folder, 'bin-'))
    const words = withRegistries('env', [`PATH=${process.env['PATH']}`, 'npm']).flat()
    await writeFile(join(bin, 'npm'), `#!/bin/sh\nexec '${words.join("' '")}' "$@"\n`, { mode: 0o755 })
    const own = { PATH: `${bin}:${process.env['PATH']}`, XDG_CACHE_HOME: join(folder, 'cache') }
    const restore = replaceEnvironment({ ...process.env, ...own })
    await tryOut(installed).finally(restore)
    const packages = await readdir(join(folder, 'cache', 'inxt', 'packages'))
    assert.deepEqual(packages.map(name => name.split('-')[0]).sort(), ['anvil', 'workerd'])
  })

  test('the library has types', async () => {
    const home = join(folder, 'home')
    const program = `import { type Publication, openNetwork, publish } from 'inxt'
const site: Publication = await publish('site', 'mysite', { network: await openNetwork('.inxt') })
const urls: readonly string[] = site.urls
// @ts-expect-error
const wrong: number = site.urls
console.log(urls, wrong)
`
    await writeFile(join(home, 'program.ts'), program)
    const modules = join(projectRoot, 'node_modules')
    const options = ['--noEmit', '--strict', '--module', 'nodenext', '--target', 'es2024']
    const types = ['--typeRoots', join(modules, '@types'), '--types', 'node']
    const compiler = join(modules, 'typescript', 'bin', 'tsc')
    const { code, stdout } = await ran(process.execPath, [compiler, ...options, ...types, 'program.ts'], {
      cwd: home,
    })
    assert.equal(code, 0, stdout)
  })
})

async function tryOut(installed: string): Promise<void> {
  const program = join(installed, 'cli', 'inxt.mjs')
  const version = await ran('node', [program, '--version'], { cwd: installed })
  assert.equal(version.stdout.trim(), versionText())
  const place = await reservePlace(2)
  try {
    await usePublishAndRead(program, place)
  } finally {
    await place.remove()
  }
}

async function usePublishAndRead(program: string, place: Place): Promise<void> {
  const devnet = await startDevnet({ ...place, program })
  try {
    const site = join(place.folder, 'site')
    await mkdir(site)
    await writeFile(join(site, 'index.html'), 'from an installed package')
    await publish(program, place, site)
    await read(devnet)
  } finally {
    assert.equal(await devnet.stop(), 0)
  }
}

async function publish(program: string, place: Place, site: string): Promise<void> {
  const data = join(place.folder, '.inxt')
  const published = await ran(process.execPath, [
    program,
    'publish',
    site,
    'mysite',
    '--data',
    data,
    '--json',
  ])
  assert.equal(published.code, 0, published.stderr)
  assert.equal(JSON.parse(published.stdout).name, 'mysite')
}

async function read(devnet: Devnet): Promise<void> {
  const edge = devnet.edges[0]!
  const addresses = (await devnet.network()).edges.map(({ address }) => address)
  const answer = await digShort(edge.address, edge.dnsPort, 'mysite.inxt')
  assert.ok(answer.length > 0 && answer.every(address => addresses.includes(address)), answer.join())
  const { stdout } = await ran('curl', curlArgs(edge, 'mysite.inxt', '/'))
  assert.equal(stdout, 'from an installed package')
  assert.deepEqual((await callEdge(edge, edgeApi.status)).missingAddOns, [])
}
