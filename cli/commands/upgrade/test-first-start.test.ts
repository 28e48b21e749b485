import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Log } from '../../../base/io/log.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { findFailure, logPass } from './test-first-start.ts'

async function logOf(hasRuntime: boolean, run: string): Promise<string> {
  const lines: string[] = []
  const write = (level: string) => (fields: { what?: string }, message: string) =>
    lines.push(`${level}: ${message}${fields.what ? `: ${fields.what}` : ''}`)
  const edge = {
    targets: [],
    settings: { 'functions.run': run } as unknown as Settings,
    status: () => ({}) as never,
    hasRuntime,
    log: { info: write('info'), warn: write('warn') } as unknown as Log,
  }
  assert.equal(await findFailure(edge, undefined), undefined)
  logPass(edge, { from: 'A', to: 'B' })
  return lines.join('\n')
}

test('without workerd, the edge starts, and the log says what was not tested', async () => {
  assert.match(
    await logOf(false, 'on'),
    /^warn: .* only in part: functions and stores were not tested, .* workerd 1\./,
  )
  for (const [hasRuntime, run] of [
    [true, 'on'],
    [false, 'off'],
  ] as const)
    assert.equal(await logOf(hasRuntime, run), 'info: the upgrade has passed its smoke test')
})
