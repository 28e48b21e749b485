import assert from 'node:assert/strict'
import { test } from 'node:test'
import { buildFixture } from '../../content/dag/testing-dags.ts'
import { compareVersions } from '../publish/compare-versions.ts'
import { findChangedImmutable } from './changed-immutable.ts'

/** Changes each of the files, and returns those that stop the publication. */
async function stopping(names: readonly string[], headers = '', nextHeaders = headers) {
  const version = (text: string, _headers: string) =>
    buildFixture({
      _headers,
      [`${text}.3f9a1c2b.js`]: '',
      ...Object.fromEntries(names.map(name => [name, text])),
    })
  const [live, next] = [await version('old', headers), await version('new', nextHeaders)]
  const findings = await findChangedImmutable(await compareVersions(live, next), live)
  return findings.flatMap(({ paths }) => paths)
}

test('only a changed file that was sent as immutable stops', async () => {
  const headers = '/font.woff\n Cache-Control: max-age=9999, immutable\n/b.*\n Cache-Control: no-cache'
  const names = ['a.3f9a1c2b.js', 'b.3f9a1c2b.js', 'font.woff', 'Report-FY2025Q3.pdf']
  assert.deepEqual(await stopping(names, headers), ['a.3f9a1c2b.js', 'font.woff'])
})

test('the headers of the live version decide', async () => {
  assert.deepEqual(await stopping(['a.3f9a1c2b.js'], '', '/*\n Cache-Control: no-cache'), ['a.3f9a1c2b.js'])
  assert.deepEqual(await stopping(['a.js'], '', '/*\n Cache-Control: max-age=9999, immutable'), [])
})

test('files that ordinary builds change under their names do not stop', async () => {
  const headers = [
    '/*\n Cache-Control: public, max-age=31536000, immutable',
    '/latest.json\n Cache-Control: public, max-age=1, immutable',
  ].join('\n')
  const derived = ['map', 'gz', 'br', 'LICENSE.txt'].map(ending => `a.3f9a1c2b.js.${ending}`)
  assert.deepEqual(await stopping([...derived, 'latest.json', '_redirects'], headers), [])
})
