// `npm run test:long -- upgrade [--from COMMIT] [--only PATTERN]`: networks of earlier releases are upgraded to this
// checkout. It needs root, for a network namespace.

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { parseArgs } from 'node:util'
import { checkOutEarlier, previousRelease } from '../earlier-checkout.ts'
import { oldFormat } from '../installation/releases.ts'
import { enterPrivateNetwork, isNetworkPrivate } from '../private-network.ts'
import { useBuild } from '../use-build.ts'
import { changeTag, changeTagWithConversion } from './changed-tag.ts'
import { goBackAndReturn } from './going-back.ts'
import { upgradeOpenNetwork } from './open-network.ts'
import { upgradePrivateNetwork } from './private-network.ts'

/** Release 0.9.0. */
const lastOfFormat2 = 'a8192052d'

enterPrivateNetwork()
assert.ok(isNetworkPrivate(), 'The suite needs root, for a network namespace.')
useBuild()
const { values } = parseArgs({
  options: { from: { type: 'string', default: previousRelease }, only: { type: 'string', default: '' } },
})
const parts = [
  { name: 'open network', from: values.from, run: upgradeOpenNetwork },
  { name: 'private network', from: values.from, run: upgradePrivateNetwork },
  { name: 'going back', from: previousRelease, run: goBackAndReturn },
  { name: 'changed tag and format', from: lastOfFormat2, run: changeTagWithConversion },
  { name: 'changed tag and format', from: oldFormat.commit, run: changeTagWithConversion },
].filter(({ name }) => new RegExp(values.only).test(name))
const changesTag = new RegExp(values.only).test('changed tag')
assert.ok(parts.length > 0 || changesTag, '--only matches none of open, private, tag and back.')

describe('an upgrade', () => {
  if (changesTag)
    test('changed tag', async () => {
      await using stack = new AsyncDisposableStack()
      await changeTag(stack)
    })
  for (const { name, from, run } of parts)
    test(`${name} of ${from}`, async () => {
      await using stack = new AsyncDisposableStack()
      await run(checkOutEarlier(from), stack)
    })
})
