import assert from 'node:assert/strict'
import { test } from 'node:test'
import { buildFixture, type Tree } from '../../content/dag/testing-dags.ts'
import { joinLine } from '../../edge/sites/headers.ts'
import { compareVersions } from '../publish/compare-versions.ts'
import { findChangedImmutable } from './changed-immutable.ts'

function treeOf(paths: readonly string[], text: string): Tree {
  const groups = [...Map.groupBy(paths, path => path.split('/')[0]!)]
  const entryOf = (name: string, group: string[]) => {
    const below = group.map(path => path.slice(name.length + 1))
    return below[0] === '' ? text : treeOf(below, text)
  }
  return Object.fromEntries(groups.map(([name, group]) => [name, entryOf(name, group)]))
}

/** Changes each of the files, and returns those that stop the publication. */
async function stopping(names: readonly string[], headers = '', nextHeaders = headers) {
  const version = (text: string, _headers: string) =>
    buildFixture({ _headers, [`${text}.3f9a1c2b.js`]: '', ...treeOf(names, text) })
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

test("Nuxt's latest build does not stop, although the later block of its _headers wins", async () => {
  const headers = [
    '/_nuxt/builds/*\n cache-control: public, max-age=1, immutable',
    '/_nuxt/*\n cache-control: public, max-age=31536000, immutable',
  ].join('\n')
  assert.deepEqual(await stopping(['_nuxt/builds/latest.json', '_nuxt/a.js'], headers), ['_nuxt/a.js'])
})

test('an image that Astro has encoded again does not stop, and an edited one does', async () => {
  const [encoded, copied] = ['_astro/hero.BqX1a9Zc_Z1m4TxA.webp', '_astro/hero.BqX1a9Zc.webp']
  assert.deepEqual(await stopping([encoded, copied]), [copied])
})

test('a file does not stop if a joined value makes browsers ask again', async () => {
  const headers = [
    joinLine,
    '/*.js\n Cache-Control: max-age=9999, immutable',
    '/sw.js\n Cache-Control: no-cache',
  ]
  assert.deepEqual(await stopping(['a.js', 'sw.js'], headers.join('\n')), ['a.js'])
})
