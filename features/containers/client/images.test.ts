import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runTool } from './images.ts'

test('a failed build shows the cause above the summary', async () => {
  const script = 'console.error("no such package" + "\\nsummary".repeat(10)); process.exitCode = 1'
  await assert.rejects(runTool(process.execPath, ['-e', script]), { message: /no such package/ })
})
