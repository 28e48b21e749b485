import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as v from 'valibot'
import { type NameOfKind, operations } from './all-operations.ts'
import type { Operation, ServerContext } from './operation.ts'
import { replacement } from './replacement.ts'

const adds = 'It only adds, and fails or does nothing if the item exists.'
const endsAll = 'It ends all signatures so far. Nobody stores them, so there is nothing to show.'
const restorable = 'It makes a restore point first.'

/** Why a change needs no `shown`. */
const reasons: Record<NameOfKind<'unconditional'>, string> = {
  'app.restart': 'It keeps all data.',
  'database.migrate': restorable,
  'database.query': 'The visitor writes the conditions into the statement.',
  'database.restore': restorable,
  'deny.add': adds,
  'deny.remove': 'The input is the whole rule.',
  'device.link': adds,
  'device.signOut': 'Leaving a shared computer must always work.',
  'domain.add': adds,
  'domain.addFiles': adds,
  'domain.restore': adds,
  'key.create': adds,
  'member.invite': adds,
  'name.renew': adds,
  'origin.purge': 'It drops only copies.',
  'partner.invite': adds,
  'previewLink.revoke': endsAll,
  'purgeKey.create': adds,
  'purgeKey.revoke': endsAll,
  'redis.create': adds,
  'redis.revoke': endsAll,
  'rule.liftBans': 'Edges make bans by themselves, and again if the client goes on.',
  'rule.remove': 'An id never names another rule.',
}

test('every change requires what its dialog has shown, or has a reason not to', async () => {
  const reads = /^(list|read|get|follow|check|export|preview|history|diff)/
  const otherReadings =
    /^(statistics|rankTraffic|functions|edgeRules|health|registrar|queries|status|points)$/
  for (const [name, row] of Object.entries<Operation>(operations)) {
    const verb = name.split('.')[1]!
    assert.equal(row.kind === 'reading', reads.test(verb) || otherReadings.test(verb), name)
    assert.equal(row.kind === 'unconditional', name in reasons, name)
    if (row.kind === 'replacement') assert.equal(v.is(row.input.entries['shown']!, undefined), false, name)
    if (row.kind === 'reviewed')
      await assert.rejects(row.run({}, {} as ServerContext), { code: 'input/declined' }, name)
  }
})

test('a replacement is refused if the item changes while the visitor answers a question', async () => {
  let stored = { at: 1, visits: 0 }
  const row = replacement({
    input: {},
    shown: v.nullable(v.object({ at: v.number() })),
    what: () => 'The item',
    current: async () => stored,
    question: () => 'Replace it?',
    run: (_, { request }) => request.ask({ kind: 'consent', text: 'Continue?' }),
  })
  const run = (shown: { at: number } | null, meanwhile: Partial<typeof stored>) => {
    const ask = async () => Boolean((stored = { ...stored, ...meanwhile }))
    return row.run({ shown }, { request: { ask } } as unknown as ServerContext)
  }
  assert.equal(await run({ at: 1 }, { visits: 1 }), true)
  assert.equal(await run(null, { visits: 2 }), true)
  await assert.rejects(run({ at: 1 }, { at: 2 }), /The item has changed since the page showed it/)
  await assert.rejects(run(null, { at: 3 }), /The item has changed since the page showed it/)
})
