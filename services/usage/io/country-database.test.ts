import assert from 'node:assert/strict'
import { mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { MessageChannel } from 'node:worker_threads'
import { gzipSync } from 'node:zlib'
import { eventually } from '../../../base/io/eventually.ts'
import { silentLog } from '../../../base/io/log.ts'
import { Link } from '../../../base/io/threads/link.ts'
import { ThreadGroup } from '../../../base/io/threads/thread-group.ts'
import { startOrigin } from '../../../edge/io/testing-proxy.ts'
import { builtAtOf, installedCountryFile, readCountryFile } from '../../io/country-file.ts'
import { openCountries, openThreadCountries } from './country-database.ts'

const ripe = '193.0.6.139'

/** Returns a database with one node, whose two halves of the address space are in `country`. */
function database(country: string, builtAt = Date.now()): Buffer {
  const text = (value: string) => Buffer.concat([Buffer.of(0x40 + value.length), Buffer.from(value)])
  const integer = (value: number) => Buffer.from(`c4${value.toString(16).padStart(8, '0')}`, 'hex')
  const map = (entries: Record<string, Buffer>) =>
    Buffer.concat([
      Buffer.of(0xe0 + Object.keys(entries).length),
      ...Object.entries(entries).flatMap(([key, value]) => [text(key), value]),
    ])
  return Buffer.concat([
    Buffer.of(0, 0, 17, 0, 0, 17),
    Buffer.alloc(16),
    map({ country: map({ iso_code: text(country) }) }),
    Buffer.from('\xab\xcd\xefMaxMind.com', 'latin1'),
    map({
      node_count: integer(1),
      record_size: integer(24),
      ip_version: integer(4),
      build_epoch: integer(Math.floor(builtAt / 1000)),
      database_type: text('DBIP-Country-Lite'),
    }),
  ])
}

async function temporaryFolder(t: TestContext): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-countries-'))
  t.after(() => rm(folder, { recursive: true }))
  return folder
}

/** Opens the database on both sides of a link. */
async function open(stack: AsyncDisposableStack, source: string, folder?: string) {
  const settings = { 'clients.countries': source }
  let reload = (): void => {}
  const main = await openCountries(
    { settings, log: silentLog, stack, onReload: apply => (reload = apply) },
    folder,
  )
  const { port1, port2 } = new MessageChannel()
  stack.defer(() => port1.close())
  const group = new ThreadGroup()
  main.share(group)
  group.add(new Link(port1))
  const thread = await openThreadCountries(new Link(port2))
  return {
    main,
    thread,
    shows: (country: string) => eventually(country, () => main(ripe) === country && thread(ripe) === country),
    status: () => main.status()!,
    set(next: string) {
      settings['clients.countries'] = next
      reload()
    },
  }
}

test('the installed database has countries, and the date that the status states', async () => {
  await using stack = new AsyncDisposableStack()
  const { main, shows } = await open(stack, '')
  await shows('NL')
  assert.deepEqual(['2001:67c:2e8::/56', '127.0.0.1', '10.1.2.3'].map(main), ['NL', undefined, undefined])
  assert.equal(main.status()!.builtAt, builtAtOf(await readCountryFile(installedCountryFile()!)))
})

test('a replaced file and a changed setting apply at once, and the status follows', async t => {
  const file = join(await temporaryFolder(t), 'countries.mmdb')
  await writeFile(file, database('FR', Date.UTC(2020, 1, 3)))
  await using stack = new AsyncDisposableStack()
  const { thread, shows, status, set } = await open(stack, file)
  await shows('FR')
  const old = { name: 'DB-IP', builtAt: Date.UTC(2020, 1, 3), isOld: true }
  assert.deepEqual(status(), { ...old, isUsedByRules: false, error: undefined })
  assert.equal(await thread.awaited(ripe), 'FR')
  await eventually('the use is reported', () => status().isUsedByRules)
  await writeFile(`${file}.new`, database('PT'))
  await rename(`${file}.new`, file)
  await shows('PT')
  assert.equal(status().isOld, false)
  set('')
  await shows('NL')
})

test('a download is used only if it is valid, and outlasts a restart', async t => {
  const folder = await temporaryFolder(t)
  const packed = gzipSync(database('PT'))
  const bodies: Record<string, Buffer> = { cut: packed.subarray(0, -9), empty: database('ZZ') }
  const { url, seen } = await startOrigin(t, (from, to) => to.end(bodies[from.url!.split('/')[1]!] ?? packed))
  const good = `${url}/good/{month}.mmdb.gz`
  {
    await using stack = new AsyncDisposableStack()
    const { shows, status, set } = await open(stack, `${url}/cut/secret`, folder)
    await eventually('a warning', () => /^127[\d.:]+: it is not an MMDB/.test(`${status().error}`))
    await shows('NL')
    set(good)
    await shows('PT')
    assert.match(seen.at(-1)!.url!, /^\/good\/20\d\d-\d\d\.mmdb\.gz$/)
    set(`${url}/empty/`)
    await eventually('a warning', () => /lacks the countries/.test(`${status().error}`))
    await shows('PT')
  }
  {
    await using stack = new AsyncDisposableStack()
    assert.equal((await open(stack, good, folder)).thread(ripe), 'PT')
  }
  for (const name of await readdir(join(folder, 'countries'))) {
    const copy = join(folder, 'countries', name)
    await writeFile(copy, (await readFile(copy)).subarray(0, 20))
  }
  await using stack = new AsyncDisposableStack()
  await (await open(stack, good, folder)).shows('PT')
})

test('rejects a file that is not a database', async () => {
  await using stack = new AsyncDisposableStack()
  await assert.rejects(open(stack, import.meta.filename), { code: 'config/invalid' })
})
