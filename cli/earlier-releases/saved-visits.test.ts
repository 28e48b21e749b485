import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { test } from 'node:test'
import { readSavedVisits } from './saved-visits.ts'

for (const release of ['0.4.0', '0.5.0'])
  test(`the sites, and none of their paths, are read from a data folder of release ${release}`, async () => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-saved-visits-'))
    const archive = join(import.meta.dirname, '../../test/releases', release, 'data.tar.gz')
    execFileSync('tar', ['-xzf', archive, '-C', folder.path])
    const data = join(folder.path, 'edge')
    const pages = async (): Promise<string[]> =>
      (await readSavedVisits(data, 'cdn.test')).map(
        ({ host, visited }) => `${host} ${visited.map(one => one.path)}`,
      )
    {
      using database = new DatabaseSync(join(data, 'traffic.sqlite'))
      const add = database.prepare("INSERT INTO usage1 VALUES (?, 'shop_00', 'traffic', ?, ?)")
      add.run('2999-01-03', 'path /heating/off', 7)
    }
    assert.deepEqual(await pages(), ['shop.cdn.test '])
  })
