import assert from 'node:assert/strict'
import { test } from 'node:test'
import { buildFixture } from '../../content/dag/testing-dags.ts'
import { compareVersions } from '../publish/compare-versions.ts'
import { warnOfChangedImmutable } from './changed-immutable.ts'

test('only a changed file that was immutable gives a warning', async () => {
  const _headers = '/font.woff\n Cache-Control: max-age=9999, immutable\n/b.*\n Cache-Control: no-cache'
  const names = ['a.3f9a1c2b.js', 'a.3f9a1c2b.js.map', 'b.3f9a1c2b.js', 'font.woff', 'Report-FY2025Q3.pdf']
  const version = (text: string) =>
    buildFixture({
      _headers,
      [`${text}.3f9a1c2b.js`]: '',
      ...Object.fromEntries(names.map(name => [name, text])),
    })
  const [live, next] = [await version('old'), await version('new')]
  const warnings: string[] = []
  await warnOfChangedImmutable(await compareVersions(live, next), next, text => warnings.push(text))
  assert.match(warnings.join(), /have changed: a\.3f9a1c2b\.js, font\.woff\. Earlier visitors/)
})
