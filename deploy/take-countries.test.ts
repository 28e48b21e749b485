import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { gzipSync } from 'node:zlib'
import { startOrigin } from '../edge/io/testing-proxy.ts'
import {
  builtAtOf,
  installedCountryFile,
  installedEdition,
  readCountryFile,
} from '../services/io/country-file.ts'
import { licenceTexts } from './bundled-packages.ts'

// Test inputs: deploy/take-countries.ts
const take = (...args: string[]) =>
  promisify(execFile)(process.execPath, [join(import.meta.dirname, 'take-countries.ts'), ...args])

test('a release takes a valid edition, and otherwise keeps the one that it has', async t => {
  using work = mkdtempDisposableSync(join(tmpdir(), 'inxt-edition-'))
  const folder = join(work.path, 'countries')
  const fromNpm = installedCountryFile()!
  const packed = gzipSync(readFileSync(fromNpm), { level: 1 })
  const { url } = await startOrigin(t, (from, to) =>
    to.end(from.url === '/cut' ? packed.subarray(0, 999) : packed),
  )
  assert.equal(installedEdition(folder).file, fromNpm)

  mkdirSync(folder)
  writeFileSync(join(folder, '1000.mmdb'), '')
  const failed = await take(`${url}/cut`, folder)
  assert.match(failed.stderr, /The download failed: .*not an MMDB database/)
  assert.match(failed.stdout, /country database of .*1970-01-01/)
  assert.deepEqual(installedEdition(folder), { file: join(folder, '1000.mmdb'), builtAt: 1000 })

  const { stdout } = await take(`${url}/{month}.mmdb.gz`, folder)
  const { file, builtAt } = installedEdition(folder)
  assert(stdout.includes(new Date(builtAt).toISOString()))
  assert.equal(file, join(folder, `${builtAt}.mmdb`))
  assert.equal(builtAt, builtAtOf(await readCountryFile(file!)))
})

test('the licences of the package credit the sources of its data', () => {
  assert.match(licenceTexts(join(import.meta.dirname, '..'), []), /CC BY 4\.0.*GeoNames.*DB-IP/s)
})
