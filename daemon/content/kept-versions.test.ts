import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Wallet } from 'ethers/wallet'
import { CID } from 'multiformats/cid'
import { sha256 } from 'multiformats/hashes/sha2'
import type { VersionNote } from '../../base/api/publisher.ts'
import { Fault } from '../../base/fault.ts'
import { timeAfter } from '../../base/ordered-time.ts'
import { versionLabel } from '../../edge/sites/version-hosts.ts'
import { noteText } from '../../registry-contract/signed/version-note.ts'
import { KeptVersions } from './kept-versions.ts'
import { createLiveCheck } from './live-history.ts'

const [owner, builder] = [1, 2].map(i => new Wallet(`0x${`${i}`.repeat(64)}`)) as [Wallet, Wallet]
const accountOf = ({ address }: Wallet): string => address.toLowerCase()
const rootOf = async (text: string) => `${CID.createV1(0x70, await sha256.digest(Buffer.from(text)))}`
const [live, earlier, draft] = [await rootOf('live'), await rootOf('earlier'), await rootOf('draft')]

function noteOf(by: Wallet, isPreview: boolean, ...roots: string[]): VersionNote {
  const note = { at: 1000, isPreview, versions: roots.map(root => ({ root })) }
  return { ...note, signature: by.signMessageSync(noteText('test', 'shop', note)) }
}

function start() {
  const name = {
    owner: accountOf(owner),
    owners: [accountOf(owner)],
    publishers: [owner, builder].map(accountOf),
    root: live,
  }
  const chain = { senders: new Map<string, string[]>(), sequence: 1, reads: 0, isDown: false, now: 0 }
  const kept = new KeptVersions({
    network: 'test',
    nameOf: () => name,
    wasLive: createLiveCheck({
      async read(_, root) {
        chain.reads++
        if (chain.isDown) throw new Fault('chain/unreachable', 'down')
        return chain.senders.get(root) ?? []
      },
      sequenceOf: () => chain.sequence,
      isTrusted: (_, account) => name.publishers.includes(account),
      now: () => chain.now,
    }),
    previewTtlMs: 60_000,
    bytesMax: 1000,
    sizeOf: () => 1,
    now: () => 2000,
  })
  const find = (root: string) => kept.find('shop', versionLabel(root, 'shop')!)
  return { name, chain, kept, find, revoke: () => name.publishers.pop() }
}

test('a version that was never live stays a preview, whatever the list of kept versions says', async () => {
  const { kept, find } = start()
  kept.add('shop', noteOf(builder, false, live, draft))
  assert.deepEqual([await find(draft), await kept.mayRun('shop', draft)], [undefined, false])
  kept.add('shop', noteOf(builder, true, draft))
  assert.deepEqual(await find(draft), { root: draft, isPreview: true })
})

test('of the code of a revoked key, only the live version runs, and earlier ones stay stored', async () => {
  const { kept, chain, find, revoke } = start()
  chain.senders.set(live, [accountOf(builder)]).set(earlier, [accountOf(builder)])
  kept.addAll('shop', [noteOf(builder, false, live, earlier), noteOf(builder, true, draft)])
  assert.deepEqual(await find(earlier), { root: earlier, isPreview: false })
  revoke()
  assert.deepEqual(await Promise.all([live, earlier, draft].map(find)), [
    { root: live, isPreview: false },
    undefined,
    undefined,
  ])
  assert.ok([...kept.roots()].includes(earlier))
})

test("the owner's versions outlast a key that listed them, and cost one reading of the chain", async () => {
  const { kept, chain, find, revoke } = start()
  chain.senders.set(earlier, [accountOf(owner)])
  kept.add('shop', noteOf(builder, false, live, earlier))
  revoke()
  await Promise.all([find(earlier), find(earlier)])
  chain.sequence++
  assert.deepEqual([await find(earlier), chain.reads], [{ root: earlier, isPreview: false }, 1])
})

test('the chain is read again after a failure, and after a change of the name', async () => {
  const { kept, chain } = start()
  const twice = async () => [
    await kept.mayRun('shop', earlier),
    await kept.mayRun('shop', earlier),
    chain.reads,
  ]
  chain.isDown = true
  assert.deepEqual(await twice(), [false, false, 1])
  Object.assign(chain, { isDown: false, now: 10_000 })
  assert.deepEqual(await twice(), [false, false, 2])
  chain.senders.set(earlier, [accountOf(owner)])
  chain.sequence++
  assert.deepEqual(await twice(), [true, true, 3])
})

test('a refused note does not end a batch', () => {
  const { kept, revoke } = start()
  const list = noteOf(owner, false, live, earlier)
  revoke()
  assert.equal(kept.addAll('shop', [noteOf(builder, true, draft), list]), true)
  assert.deepEqual(kept.notesOf('shop'), [list])
})

test('the list of the owner before an heir is accepted only from another edge', () => {
  const { kept, name } = start()
  const list = noteOf(owner, false, live, earlier)
  name.publishers.shift()
  assert.throws(() => kept.add('shop', list), { code: 'publish/refused' })
  kept.addAll('shop', [noteOf(owner, true, draft), list])
  assert.deepEqual(kept.notesOf('shop'), [list])
})

test('notes end with a sale, and the list with an unpublish', () => {
  const { kept, name } = start()
  const preview = noteOf(owner, true, draft)
  kept.addAll('shop', [noteOf(owner, false, live, earlier), preview])
  name.root = draft
  assert.deepEqual(kept.notesOf('shop'), [preview])
  name.owner = accountOf(builder)
  assert.deepEqual(kept.notesOf('shop'), [])
})

test('notes from a time when the clocks were ahead give way to later ones, and cannot be replayed', () => {
  const name = { ...start().name, root: 'live' }
  const today = 1e12
  let now = today + 100 * 86_400_000
  const limits = { previewTtlMs: 1e6, bytesMax: 1e6, sizeOf: () => 1, wasLive: async () => true }
  const kept = new KeptVersions({ ...limits, network: 'test', nameOf: () => name, now: () => now })
  const signed = (at: number, isPreview: boolean, ...roots: string[]) => {
    const note = {
      at,
      isPreview,
      versions: roots.map(root => ({ root, ...(isPreview && { branch: 'main' }) })),
    }
    return { ...note, signature: owner.signMessageSync(noteText('test', 'shop', note)) }
  }
  const [list, preview] = [signed(now, false, 'live', 'dropped'), signed(now, true, 'old')]
  for (const note of [list, preview]) assert.equal(kept.add('shop', note), true)
  now = today
  const later = [signed(timeAfter([kept.listedAt('shop')!], now), false, 'live'), signed(now, true, 'new')]
  for (const note of later) assert.equal(kept.add('shop', note), true)
  assert.equal(kept.add('shop', list), false)
  for (const note of [preview, signed(8e15, false, 'live')])
    assert.throws(() => kept.add('shop', note), { code: 'publish/refused' })
  assert.deepEqual(kept.notesOf('shop'), later)
})
