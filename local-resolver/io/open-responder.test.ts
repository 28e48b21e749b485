// A schedule that blocks everything, with the parts of the resolver that can exempt a name from it.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { silentLog } from '../../base/io/log.ts'
import { parseIpv4 } from '../../base/ip-address.ts'
import { runToEnd } from '../../base/work-in-steps.ts'
import { types } from '../../resolver/wire/codes.ts'
import { isWithin, type Name, parseName } from '../../resolver/wire/name.ts'
import { createBlockedNames } from '../filter/blocked-names.ts'
import { readBlockList } from '../filter/parse-block-lists.ts'
import { createMatcher } from '../filter/regular-expressions.ts'
import { NetworkRecursor } from '../recursive/io/network-recursor.ts'
import { localResolution } from '../recursive/responder.ts'
import { mergeSettings } from '../resolver-settings.ts'
import { openResponder, type ResolverParts } from './open-responder.ts'

function rulesOf(text: string) {
  const rules = createBlockedNames('rules', createMatcher())
  runToEnd(readBlockList(text, rules))
  return [rules]
}

async function answerWith(address: string, name: Name, source: string) {
  const data = [{ kind: 'address' as const, bytes: parseIpv4(address)! }]
  return localResolution(0, [{ name, type: types.A, ttlS: 5, data, signatures: [] }], { ttlS: 5, source })
}

async function atBedtime(t: TestContext) {
  const network = { isConnected: true, servers: ['127.0.0.1'], domains: [] }
  const recursor = new NetworkRecursor(
    {
      roots: ['127.0.0.1'],
      serverPort: 9,
      forwards: [],
      fallbacks: [],
      routerUse: 'never',
      anchors: [],
      negativeAnchors: [],
      cacheBytesMax: 0,
      staleMaxS: 0,
    },
    { system: { signature: async () => 'home', read: async () => network }, log: silentLog, onChange() {} },
  )
  t.after(() => recursor.close())
  await recursor.start()
  t.mock.method(recursor, 'resolve', (name: Name) => answerWith('192.0.2.1', name, 'a server'))
  const rule = { isBlocked: true, source: 'bedtime', line: 0 }
  const filter = {
    own: rulesOf('@@||games.inxt^'),
    lists: [],
    blockAll: { rule, exceptions: rulesOf('@@||school.inxt^') },
  }
  const parts = {
    settings: mergeSettings({}, {}),
    recursor,
    policy: { hosts: new Map(), records: new Map(), isPrivate: () => false, isAtHome: () => false },
    filterOf: () => filter,
    provedAnswer: (name: Name) =>
      isWithin(name, parseName('inxt')) ? answerWith('192.168.1.2', name, 'the network') : undefined,
  }
  const { responder } = openResponder(parts as unknown as ResolverParts, silentLog)
  const sourceOf = async (name: string) =>
    (await responder.resolve(parseName(name), types.A, '10.0.0.2')).source
  return { recursor, sourceOf }
}

test('only the exceptions of the schedule exempt a name of the network', async t => {
  const { sourceOf } = await atBedtime(t)
  assert.equal(await sourceOf('games.inxt'), 'blocked by bedtime')
  assert.equal(await sourceOf('school.inxt'), 'the network')
})

test('a log-in does not lift the schedule', async t => {
  const { recursor, sourceOf } = await atBedtime(t)
  recursor.logIn(10)
  assert.equal(await sourceOf('games.example'), 'blocked by bedtime')
})
