import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Wallet } from 'ethers/wallet'
import { noteText } from '../../registry-contract/signed/version-note.ts'
import type { SharedStatements } from '../statement-exchange.ts'
import { TestNetwork } from '../testing-host.ts'
import { type StoredNote, storedNote } from './note-statements.ts'
import { openPastLists } from './past-lists.ts'

const [publisher, stranger] = [1, 2].map(i => new Wallet(`0x${`${i}`.repeat(64)}`)) as [Wallet, Wallet]
const owner = publisher.address.toLowerCase()

/** The list after `count` publications, whose messages are their numbers. */
function listAfter(count: number, by = publisher): StoredNote {
  const versions = Array.from({ length: Math.min(count, 10) }, (_, i) => ({
    root: `b${'a'.repeat(9 + ((count - i) % 100))}`,
    message: `${count - i}`,
  }))
  const note = { at: count, isPreview: false, versions }
  const signature = by.signMessageSync(noteText('test', 'shop', note))
  return storedNote('test', 'shop', owner, { ...note, signature })
}

async function start() {
  const name = { owner, root: undefined }
  const isOwner = (account: string): boolean => account === owner
  const rights = { mayPublish: isOwner, mayPreview: isOwner, hasEverActed: isOwner }
  const rules = { network: 'test', nameOf: () => name, ...rights, previewTtlMs: 0, now: () => 2000 }
  const { statements } = new TestNetwork().start(1)
  let table!: SharedStatements<StoredNote>
  const past = await openPastLists(rules, { open: async kind => (table = await statements.open(kind)) })
  return { name, past, table }
}

test('a hundred versions keep their messages, until the name is sold', async () => {
  const { name, past, table } = await start()
  for (let count = 1; count <= 125; count++) past.keep('shop', listAfter(count))
  assert.deepEqual(
    past.of('shop').flatMap(({ versions }) => versions.map(({ message }) => Number(message))),
    Array.from({ length: 100 }, (_, i) => 120 - i),
  )
  assert.deepEqual([table.add('shop', listAfter(10)), table.of('shop').length], ['old', 10])
  name.owner = stranger.address.toLowerCase()
  assert.deepEqual(past.of('shop'), [])
})

test('the last ten versions stay, online or not, until a list deletes the earlier ones', async () => {
  const { name, past } = await start()
  let present: StoredNote | undefined
  let at = 0
  /** Each letter is a version. */
  const stayingAfter = (letters: string): string => {
    const versions = [...letters].map(letter => ({ root: `b${letter.repeat(9)}` }))
    const note = { at: ++at, isPreview: false, versions }
    const signature = publisher.signMessageSync(noteText('test', 'shop', note))
    const replaced = present
    present = storedNote('test', 'shop', owner, { ...note, signature })
    past.keep('shop', present, replaced)
    return past
      .lastRoots('shop', present)
      .map(root => root[1])
      .join('')
  }
  assert.deepEqual(['ba', 'c', 'dc', 'adc'].map(stayingAfter), ['ba', 'cba', 'dcba', 'adcb'])
  assert.deepEqual(['ee', 'fee', 'ef', 'g'].map(stayingAfter), ['e', 'fe', 'ef', 'gef'])
  assert.equal([...'hijklmnopqrs'].map(stayingAfter).at(-1), 'srqponmlkj')
  name.owner = stranger.address.toLowerCase()
  assert.deepEqual(past.lastRoots('shop', present!), [])
})

test('another edge cannot invent a list', async () => {
  const { table } = await start()
  const forged = listAfter(10, stranger)
  for (const list of [forged, { ...forged, by: owner }])
    assert.throws(() => table.add('shop', list, true), { code: 'publish/refused' })
})
