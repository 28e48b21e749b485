// `npm run test:long -- capacity [--sites N] [--fits MB] [--overloaded MB] [--seconds N]`: one server with a memory
// limit runs many active sites of one member. With the memory of `--fits` it must refuse nothing, and with that of
// `--overloaded` it must refuse clearly. It never loses a confirmed write or a stream. 0 skips a size. It needs root.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { cp, mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { delay } from '../../base/io/clock.ts'
import { thisPlatform } from '../../base/io/platform.ts'
import { commitOf } from '../../base/io/version.ts'
import { isBuildCurrent } from '../../cli/current-build.mjs'
import { installPackage } from '../bed/servers.ts'
import { root } from '../groups.ts'
import { until } from '../harness/processes.ts'
import { enterPrivateNetwork, isNetworkPrivate } from '../private-network.ts'
import { MemoryGroup } from './memory-group.ts'
import { roots, Server } from './server.ts'
import { Shop, shopFiles } from './shop.ts'

const { values } = parseArgs({
  options: {
    sites: { type: 'string', default: '30' },
    fits: { type: 'string', default: '4096' },
    overloaded: { type: 'string', default: '1024' },
    // Longer than processes may stay idle.
    seconds: { type: 'string', default: '70' },
  },
})
for (const [name, value] of Object.entries(values))
  assert.match(value, /^\d+$/, `--${name} must be a whole number`)
enterPrivateNetwork()
assert.ok(process.getuid?.() === 0 && isNetworkPrivate(), 'The suite needs root and network namespaces.')
const mib = 1024 ** 2
const orderIntervalMs = 2000

/** Opens all streams at once, and orders at every site. Returns the sites that refused a request. */
async function visit(when: string, shops: readonly Shop[], group: MemoryGroup): Promise<Shop[]> {
  const endsAt = performance.now() + 1000 * Number(values.seconds)
  let peakBytes = 0
  await Promise.all(
    shops.map(async shop => {
      shop.refusals.length = 0
      do {
        if (!shop.hasStream) await shop.openStream()
        await Promise.all([shop.order(), delay(orderIntervalMs)])
        peakBytes = Math.max(peakBytes, group.usedBytes)
      } while (performance.now() < endsAt)
    }),
  )
  await Promise.all(shops.map(shop => shop.closeStream()))
  const refused = shops.filter(({ refusals }) => refusals.length > 0)
  console.log(
    `  ${when}: ${shops.length - refused.length} sites without a refusal, ` +
      `${shops.flatMap(({ confirmed }) => confirmed).length} orders so far, ` +
      `at most ${Math.round(peakBytes / mib)} MB without the page cache`,
  )
  assert.ok(refused.length < shops.length, `no site was served throughout: ${refused[0]?.refusals[0]}`)
  return refused
}

async function checkRefusals(server: Server, shops: readonly Shop[], fits: boolean): Promise<void> {
  for (const { name, refusals } of shops) {
    const wrong = refusals.find(refusal => fits || !/^503 .*memory/.test(refusal))
    if (wrong) assert.fail(`${wrong}\n${await server.asMember(`logs ${name}`)}`)
  }
}

async function expectReports(server: Server, refused: Shop | undefined): Promise<void> {
  assert.ok(refused, 'the server was not overloaded: use more sites or less memory')
  assert.match(await server.asMember(`logs ${refused.name}`), /memory/)
  await until('doctor names the refusals', 90_000, async () => {
    const { stdout } = await server.run('operator', `doctor --data edge --roots ${roots}`)
    assert.match(stdout, /memory of the server[^\n]*refused/)
    return true
  })
}

async function check(server: Server, group: MemoryGroup, fits: boolean): Promise<void> {
  await server.start(group)
  await server.addMember()
  const shops = Array.from({ length: Number(values.sites) }, (_, i) => new Shop(`shop${i + 1}`))
  for (const { name } of shops) await server.asMember(`publish shop ${name} --yes`)
  await visit('after publishing', shops, group)
  await Promise.all(shops.slice(0, fits ? undefined : 1).map(shop => shop.order('later')))
  await shops[0]!.beginEndlessWork()
  await checkRefusals(server, shops, fits)
  await server.stop()
  await server.start(group)
  assert.match(await server.asMember('logs shop1'), /1 waitUntil\(\) task was cut off .*GET \/endless/)
  const refused = await visit('after a restart', shops, group)
  await checkRefusals(server, shops, fits)
  for (const shop of shops) assert.deepEqual(await shop.lostOrders(), [])
  assert.equal(group.outOfMemoryKills, 0)
  if (!fits) await expectReports(server, refused[0])
  await server.stop()
  console.log('  ✔ no stream was cut, the kernel killed nothing, and no confirmed order is missing')
}

if (!isBuildCurrent(commitOf(root)))
  execFileSync(process.execPath, [join(root, 'deploy', 'build.ts')], { stdio: 'inherit' })
await using temporary = await mkdtempDisposable(join(tmpdir(), 'inxt-capacity-'))
const prefix = await installPackage(temporary.path)
// Commands install these at their first use, but the test's network has no registry.
for (const name of ['esbuild', thisPlatform.esbuildPackage, thisPlatform.workerdPackage])
  await cp(join(root, 'node_modules', name!), join(prefix, 'node_modules', name!), { recursive: true })
for (const size of ['fits', 'overloaded'] as const) {
  if (Number(values[size]) === 0) continue
  console.log(`${values.sites} sites with ${values[size]} MB`)
  const folder = join(temporary.path, size)
  await mkdir(join(folder, 'shop'), { recursive: true })
  for (const [name, text] of Object.entries(shopFiles)) await writeFile(join(folder, 'shop', name), text)
  await using group = new MemoryGroup(Number(values[size]) * mib)
  const server = new Server(folder, prefix)
  await check(server, group, size === 'fits').catch(async error => {
    console.log(`  ✖ ${error.stack}\n\nThe end of the edge's log:\n${server.log().slice(-3000)}`)
    process.exitCode = 1
  })
}
