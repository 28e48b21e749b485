// Redis's own tests for strings, hashes and expiry against the embedded store.
//
// They come from Debian's source package. The tests send no password, so a relay in front of the server does; those for
// passwords start servers of their own and cannot run here.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { cp, mkdir, readdir, symlink, writeFile } from 'node:fs/promises'
import { type AddressInfo, connect, createServer } from 'node:net'
import { basename, join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { stripVTControlCharacters } from 'node:util'
import { openTestStores } from '../../features/stores/service/io/testing-stores.ts'
import { temporaryFolder } from '../harness/place.ts'
import { ran } from '../harness/processes.ts'
import { withRegistries } from '../private-network.ts'
import { toolsMissing } from '../tools.ts'
import { linkRedisServer } from './redis-program.ts'

/** What fails, with the reason. docs/features/stores.md lists the commands that are refused. */
const refused: Readonly<Record<string, readonly RegExp[]>> = {
  'there are no lists and sets, which these tests use beside strings': [
    /^MGET against non-string key/,
    /^SETBIT against key with wrong type/,
    /^SETRANGE against key with wrong type/,
    /^Extended SET GET with incorrect type/,
    /^EXPIRE - write on expire should work/,
  ],
  'several keys do not change as one step': [/^MSETNX/, /^MSET\/MSETNX/],
  'it takes too long': [/^LCS/],
  'the form in which Redis stores values is its own': [/^Hash ziplist of various encodings/],
}

const source =
  'deb-src [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian bookworm main\n'

/** Commands by which the suite prepares a server, and which this one does not need. */
const preparation = /^\*\d\r\n\$\d\r\n(function|config|memory)\r\n/
const ping = '*1\r\n$4\r\nPING\r\n'

/** Unpacks the package with lists of its own, so the machine's package sources stay as they are. */
async function download(folder: string): Promise<string> {
  await mkdir(join(folder, 'lists', 'partial'), { recursive: true })
  await writeFile(join(folder, 'sources'), source)
  const options = [
    '-qq',
    '-o',
    `Dir::Etc::SourceList=${join(folder, 'sources')}`,
    '-o',
    'Dir::Etc::SourceParts=/dev/null',
    '-o',
    `Dir::State::Lists=${join(folder, 'lists')}`,
  ]
  for (const words of [['update'], ['source', 'redis']]) {
    const { status } = spawnSync(...withRegistries('apt-get', [...options, ...words]), {
      cwd: folder,
      stdio: 'ignore',
    })
    if (status !== 0) throw new Error(`apt-get ${words.join(' ')} failed`)
  }
  const name = (await readdir(folder)).find(one => /^redis-\d/.test(one) && !one.includes('tar'))
  return join(folder, name!)
}

async function startServer(stack: AsyncDisposableStack): Promise<number> {
  const [server] = await openTestStores(stack, { settings: { 'redis.engine': 'off' } })
  const relay = createServer(client => {
    const upstream = connect(server!.port, '127.0.0.1', () => upstream.write('AUTH suite any\r\n'))
    upstream.once('data', () => {
      client.on('data', chunk => upstream.write(preparation.test(chunk.toString('latin1')) ? ping : chunk))
      client.on('end', () => upstream.end())
      upstream.pipe(client)
    })
    client.on('error', () => upstream.destroy())
    upstream.on('error', () => client.destroy())
  })
  await new Promise<void>(resolve => void relay.listen(0, '127.0.0.1', resolve))
  stack.defer(() => void relay.close())
  return (relay.address() as AddressInfo).port
}

/**
 * A value has at most 1 MB, and a larger one ends the connection of the suite. The others take seconds of CPU
 * time for what shorter tests cover.
 */
const skipped = '/(Very big payload|512 fields|(BIT|RANGE) fuzzing|Stress test the hash|big hash)'

describe('Redis’s own tests', {
  concurrency: true,
  skip: toolsMissing('redis-check-rdb', 'tclsh', 'dpkg-source'),
}, () => {
  const stack = new AsyncDisposableStack()
  let folder: string
  let suite: string
  before(async () => {
    folder = await temporaryFolder('redis-suite', stack)
    suite = await download(folder)
    for (const tool of ['redis-cli', 'redis-benchmark'])
      await symlink(`/usr/bin/${tool}`, join(suite, 'src', tool))
    await linkRedisServer(join(suite, 'src'))
  })
  after(() => stack.disposeAsync())

  for (const [unit, passedMin, basePort] of [
    ['unit/type/string', 50, 21_000],
    ['unit/type/hash', 50, 22_000],
    ['unit/expire', 50, 23_000],
  ] as const) {
    test(unit, async () => {
      const port = await startServer(stack)
      // Each run empties the folder of its tests.
      const own = join(folder, basename(unit))
      await cp(join(suite, 'tests'), join(own, 'tests'), { recursive: true })
      await symlink(join(suite, 'src'), join(own, 'src'))
      const tags = '-needs:repl -needs:debug -needs:save -needs:config-maxmemory -external:skip -slow'
      const { stdout } = await ran(
        'tclsh',
        [
          'tests/test_helper.tcl',
          '--host',
          '127.0.0.1',
          '--port',
          `${port}`,
          '--singledb',
          '--ignore-encoding',
          '--ignore-digest',
          '--durable',
          '--tags',
          tags,
          '--single',
          unit,
          '--skiptest',
          skipped,
          '--baseport',
          `${basePort}`,
          '--portcount',
          '900',
        ],
        { cwd: own },
      )
      const text = stripVTControlCharacters(stdout)
      const namesOf = (result: string): string[] =>
        [...text.matchAll(new RegExp(`^\\[${result}\\]: (.*)`, 'gm'))].map(([, name]) => name!)
      const known = Object.values(refused).flat()
      const failed = namesOf('err').filter(name => !known.some(pattern => pattern.test(name)))
      assert.deepEqual(failed, [], text)
      const passed = namesOf('ok').length
      assert(passed >= passedMin, `only ${passed} tests passed: ${text}`)
    })
  }
})
