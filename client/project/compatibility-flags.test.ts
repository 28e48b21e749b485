import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hasNodeModules } from './compatibility-flags.ts'
import { withNodeModules } from './node-module-flags.ts'

test('a Worker has the modules of Node.js by either flag, or by its date', () => {
  const has = (date: string, ...flags: string[]): boolean =>
    hasNodeModules({ compatibility_date: date, compatibility_flags: flags })
  assert.ok(has('2026-08-04'))
  assert.ok(has('2024-01-01', 'nodejs_compat_v2'))
  assert.ok(!has('2026-08-03', 'nodejs_compat_populate_process_env'))
  assert.ok(!has('2026-08-04', 'no_nodejs_compat', 'no_nodejs_compat_v2'))
  assert.ok(withNodeModules(['nodejs_compat_v2'], ['node:os'])?.includes('enable_nodejs_os_module'))
})
