// Two minutes of `npm run test:long -- soak`, always with the same seed.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { soakMissing } from '../soak/network.ts'
import { runSoak } from '../soak/run.ts'

/** With its set-up and last check, the test takes up to nine minutes on two slow cores, beside other files. */
const options = { skip: soakMissing(), timeout: 1_200_000 }

test('a network of three servers loses nothing that it has confirmed', options, async t => {
  const steps: string[] = []
  const summary = await runSoak({
    servers: 3,
    seed: 1,
    spanMs: 120_000,
    writeLog: line => steps.push(line),
  }).catch(({ message }: Error) => assert.fail([...steps, message].join('\n')))
  t.diagnostic(summary)
})
