// Counts the requests and bytes of commands on a private network with many domains.

import assert from 'node:assert/strict'
import { mkdir, readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import type { History } from '../../client/team/history.ts'
import type { ListedObjects } from '../../features/stores/client/site-bucket.ts'
import { runInxt } from '../harness/launcher.ts'
import { reservePlace } from '../harness/place.ts'
import { outputOf } from '../harness/processes.ts'
import type { Traffic } from '../harness/traffic.ts'
import { startTeamNetwork, type TeamNetwork } from './team-network.ts'

const stack = new AsyncDisposableStack()
const zoneCount = 40
const zone = '@ 300 A 192.0.2.1\n@ 300 MX 10 mail\nmail 300 A 192.0.2.25\n'
let network: TeamNetwork

async function measure(line: string): Promise<Traffic & { readonly stdout: string }> {
  const { folder } = network
  const nodeFlags = ['--import', import.meta.resolve('../harness/traffic.ts')]
  const ran = await runInxt(line.split(' '), { home: join(folder, 'ada'), cwd: folder, nodeFlags })
  return { stdout: outputOf(ran, line), ...JSON.parse(/^traffic: (.*)/m.exec(ran.stderr)![1]!) }
}

async function writeFiles(folder: string, names: readonly string[], text: string): Promise<void> {
  await mkdir(join(network.folder, folder))
  for (const name of names) await writeFile(join(network.folder, folder, name), text)
}

const numbered = (count: number, ending: string): string[] =>
  Array.from({ length: count }, (_, i) => `n${i}${ending}`)

before(async () => {
  const place = await reservePlace()
  const https = ['certificates.authority=local', `http.tlsPort=${place.ports.https}`]
  network = await startTeamNetwork(2, stack, [https, https], place)
  await measure(`network join ${network.invitation} --as ada`)
  await writeFiles('site', ['index.html'], 'home')
  await measure('publish site shop --yes')
  await writeFiles('first', ['first.example.zone'], zone)
  await measure('domain add ./first')
})
after(() => stack.disposeAsync())

test('a change of a record costs the same after many domains and a site were added', async () => {
  const before = await measure('domain dns add first.example a A 192.0.2.2')
  await writeFiles('zones', numbered(zoneCount, '.example.zone'), zone)
  const added = await measure('domain add ./zones')
  assert.match(added.stdout, /✔ import the records.*40 added/s)
  assert.ok(added.bytes < zoneCount * 5000, `${added.bytes} bytes`)
  await measure('publish site blog --yes')
  const { bytes } = await measure('domain dns add first.example b A 192.0.2.3')
  assert.ok(bytes < Math.min(40_000, before.bytes + 1500), `${bytes} bytes, and ${before.bytes} before`)
})

test('an export downloads each zone once, and the team once for all', async () => {
  const { bytes, paths } = await measure('domain dns export --out saved')
  assert.equal((await readdir(join(network.folder, 'saved'))).length, zoneCount + 1)
  assert.ok(bytes < zoneCount * 7000, `${bytes} bytes`)
  assert.ok(paths.length <= 2 * zoneCount + 15, `${paths.length} requests to two edges`)
})

test('the history lists the changes of many domains without reading their zones', async () => {
  const { paths, stdout } = await measure('network history --json')
  assert.ok(paths.length <= 15, `${paths}`)
  const { changes }: History = JSON.parse(stdout)
  assert.equal(changes.filter(({ what }) => what.endsWith('.example: import')).length > 20, true)
  const [ofDomain] = (await network.json<History>('ada', 'network history first.example')).changes
  assert.deepEqual(ofDomain!.difference, ['+ b 300 A 192.0.2.3'])
  assert.deepEqual(
    changes.find(({ difference }) => difference),
    ofDomain,
  )
})

test('status visits a site at every edge with few requests', async () => {
  const { paths, stdout } = await measure(`status --roots ${network.rootAddress}`)
  assert.match(stdout, /Visitors are served/)
  assert.equal(paths.filter(path => path === '/').length, 4, 'HTTP and HTTPS at two edges')
  assert.ok(paths.length <= 22, `${paths}`)
})

test('the files of a folder are stored in a bucket at the same time', async () => {
  const names = numbered(200, '.txt')
  await writeFiles('files', names, 'x'.repeat(2000))
  await writeFile(join(network.folder, 'files', 'z'), Buffer.alloc(2 ** 21))
  const { openMax, stdout } = await measure('bucket put media files shop --yes')
  assert.match(stdout, /Stored 201 objects/)
  assert.ok(openMax >= 16, `${openMax} requests at once`)
  const { objects } = await network.json<ListedObjects>('ada', 'bucket list media shop --limit 1000')
  assert.deepEqual(
    objects.map(({ key, sizeBytes }) => [key, sizeBytes]),
    [...names.sort().map(name => [name, 2000]), ['z', 2 ** 21]],
  )
})
