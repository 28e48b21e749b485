import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runCommand } from './command.ts'

test('invalid arguments are reported with the usage', async () => {
  const rows: [input: string, output: RegExp][] = [
    ['', /^npm run sim -- audits\|clients\|/],
    ['unknown', /^npm run sim -- audits\|clients\|/],
    ['content --seeds few', /^--seeds must be a whole number\nnpm run sim -- content /],
    ['swim --scenario none', /^scenarios: load, .*\nnpm run sim -- swim /],
    ['trust --share 200', /^--share must be a number from 0 to 100\nnpm run sim -- trust /],
    ['trust --graph /none', /^\/none cannot be read: ENOENT/],
    ['selection --seeds 0', /^--seeds must be a whole number from 1 to 100\nnpm run sim -- selection /],
    ['growth --sizes 250,1', /^each of --sizes must be a whole number from 2 to 20000\n/],
    ['swim --json --seeds 0', /^--seeds must be a whole number of at least 1\n/],
    ['grid --none', /^Unknown option '--none'.*\nnpm run sim -- grid /],
  ]
  for (const [input, output] of rows)
    assert.match((await runCommand(input.split(' ').filter(Boolean))) ?? '', output, input)
})
