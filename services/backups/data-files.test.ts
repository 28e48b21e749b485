// test/e2e/operating.test.ts also checks the files that running edges have written.

import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { isBackedUp } from './data-files.ts'

const root = join(import.meta.dirname, '..', '..')

test('the longest path decides, and an unknown file is in neither list', () => {
  const rows = [
    ['blocks/shards/zq/bafkreizqe', true],
    ['blocks/half/bafkreizqe', false],
    ['chain/blocks', true],
    ['chain/state.sqlite', false],
    ['stores.sqlite', true],
    ['stores.sqlite-wal', false],
    ['domains/secrets/a.12-0.half', false],
    ['hosting/volumes/app/vote.json', true],
    ['hosting/volumes/app/disk.img', false],
    ['hosting/volumes/app/disk/live/data/vote.json', false],
    ['sitesXjson', undefined],
    ['hosting/new.json', undefined],
  ] as const
  for (const [path, expected] of rows) assert.equal(isBackedUp(path), expected, path)
})

test('each file that the code of an edge names is in one of the lists', () => {
  /** Source files that write outside the data folder. */
  const others = [
    /\.test\.ts$|^daemon\/standalone\/|^services\/backups\//,
    /\/(function-process|redis-engine|try-engine|push-image|container-groups)\.ts$/,
  ]
  const folders = ['chain', 'blocks', 'hosting', 'hosting/volumes', 'gateway']
  /** A file of these parts may also be in this folder. */
  const places = [
    [/^(daemon|services)\/chain\/|^registry-contract\//, 'chain'],
    [/^services\/certificates\//, 'certificates'],
    [/^(daemon|services)\/gateway\//, 'gateway'],
    [/^features\/stores\/sqlite\//, 'databases'],
    [/^content\//, 'blocks'],
    [/\/(replicate-volumes|volume-(?!handlers)\w+|migrate-volumes)\.ts$/, 'hosting/volumes/app'],
    [/\/container-(files|layers|pod)\.ts$/, 'hosting/pods/app'],
    [/\/sealed-files\.ts$/, 'hosting/images-a'],
    [/\/(run-application|container-self-test)\.ts$/, 'hosting/sockets/app'],
    [/^features\/containers\/|\/hosting-places\.ts$/, 'hosting'],
  ] as const
  const naming =
    /(?:(?:join|resolve)\((?:[\w#.]*\.#?)?folder, |openStateFile(?:<\w+>)?\(\s*)'([^']+)'|'([\w-]+\.sqlite)'/g
  const sources = [
    'daemon/**/*.ts',
    'services/**/*.ts',
    'features/stores/sqlite/*.ts',
    'features/*/{edge.ts,service/**/*.ts}',
    'registry-contract/built-in/io/*.ts',
  ]
  const named = globSync([...sources, 'content/io/{disk-store,block-flusher}.ts'], { cwd: root })
    .filter(source => !others.some(pattern => pattern.test(source)))
    .flatMap(source =>
      [...readFileSync(join(root, source), 'utf8').matchAll(naming)].map(([, one, other]) => {
        const name = (one ?? other)!
        const place = places.find(([part]) => part.test(source))?.[1] ?? ''
        // Podman's variables are in the folder of an instance.
        const path = name === 'variables' ? 'hosting/sockets' : join(place, name)
        return { source, name, paths: [name, path] }
      }),
    )
  assert.ok(named.length > 40, 'the pattern finds the names')
  const isListed = (path: string): boolean => folders.includes(path) || isBackedUp(path) !== undefined
  assert.deepEqual(
    named.filter(({ paths }) => !paths.some(isListed)).map(({ source, name }) => `${source}: ${name}`),
    [],
    'Add these files to a list in services/backups/data-files.ts.',
  )
})
