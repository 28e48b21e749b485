// Lists the code that requests pages of sites by itself. Before adding a file, apply
// docs/design/publishing.md#smoke-tests to it, and add its requests to the manual's table.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'

function filesWith(pattern: string): string[] {
  const paths = ['*.ts', '*.tsx', ':!*.test.ts', ':!test/', ':!loadtests/']
  const options = { cwd: join(import.meta.dirname, '..'), encoding: 'utf8' } as const
  return execFileSync('git', ['grep', '--untracked', '-lE', pattern, '--', ...paths], options)
    .trim()
    .split('\n')
}

test('only these files call the client for pages', () => {
  assert.deepEqual(filesWith('[^a-z] visitPage\\(|(await|return) visitPage\\('), [
    // Routes of the edge, and a start page that the edge answers itself.
    'client/checks/probe-client.ts',
    // Commands; its callers are below.
    'client/smoke-test/request-page.ts',
    // The start page of an origin, or a named path.
    'edge/proxy/check-origin.ts',
    // Files of sites without functions and origins.
    'services/partners/io/open-wire.ts',
    // The comparison of edges: start pages, named paths and checks of origins.
    'services/reachability/io/check-path.ts',
    // The pages of a smoke test, in a version that is not live yet.
    'services/smoke-test/smoke-test-route.ts',
  ])
})

test('only these parts of commands request a page', () => {
  assert.deepEqual(filesWith('import .*[ ,](requestPage|visitAt)[ ,]|^  (requestPage|visitAt),'), [
    // A route of the edge.
    'cli/commands/upgrade/test-first-start.ts',
    // The next three request the start page. For a new proxy, site-origin.ts adds three files that this page loads.
    'client/checks/visit-host.ts',
    'client/proxy/site-origin.ts',
    'client/publish/request-pages.ts',
    // Removed pages, which no function and no origin answers.
    'client/smoke-test/publication-test.ts',
    // The pages of choose-pages.ts.
    'client/smoke-test/smoke-test.ts',
  ])
})
