import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8 } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { readOptions } from '../../../services/function-files/read-options.ts'
import type { SiteFiles } from '../../../services/site-files.ts'
import { TestClock } from '../../../services/testing-clock.ts'
import { followPublications } from './follow-publications.ts'

test('the responsible edges run a task for each published site, and repeat it while content is missing', async () => {
  const clock = new TestClock()
  const registered: string[] = []
  const failures = [new Fault('content/missing', 'not here yet'), new DOMException('', 'TimeoutError')]
  const sites: Readonly<Record<string, string>> = {
    daily: '{ "crons": ["0 0 * * *"] }',
    late: '{ "crons": ["0 0 * * *"] }',
    other: '{ "crons": ["0 0 * * *"] }',
    never: '{}',
    broken: '{ "crons": 1 }',
  }
  const files: SiteFiles = {
    async read(root, path) {
      if (root === 'late' && failures.length > 0) throw failures.pop()
      return new Map(root in sites ? [[path, utf8(sites[root]!)]] : [])
    },
  }
  const published = followPublications({
    clock,
    rootOf: label => (label === 'removed' ? undefined : label),
    isResponsible: label => label !== 'other',
    async task({ label, root }) {
      if ((await readOptions(files, root))?.crons.length) registered.push(label)
    },
    onBug: error => assert.fail(String(error)),
  })
  published([...Object.keys(sites), 'files', 'removed'])
  await clock.pass(1000)
  assert.deepEqual(registered, ['daily'])
  published(['daily'])
  await clock.pass(30_000)
  assert.deepEqual(registered, ['daily', 'daily', 'late'])
})
