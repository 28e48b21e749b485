// The shortest `npm run test:long -- soak`: the first work of a team, and one power cut of all its servers.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { soakMissing } from '../soak/network.ts'
import { runSoak } from '../soak/run.ts'

test('a network of two servers loses nothing that it has confirmed', { skip: soakMissing() }, async t => {
  const steps: string[] = []
  const summary = await runSoak({
    servers: 2,
    seed: 1,
    spanMs: 100,
    only: /^power cut of all$/,
    writeLog: line => steps.push(line),
  }).catch(({ message }: Error) => assert.fail([...steps, message].join('\n')))
  assert.match(summary, /power cut of all: 1/)
  t.diagnostic(summary)
})
