import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Wallet } from 'ethers/wallet'
import { CID } from 'multiformats/cid'
import { sha256 } from 'multiformats/hashes/sha2'
import { Fault } from '../../base/fault.ts'
import { timeAfter } from '../../base/ordered-time.ts'
import { dayMs } from '../../base/time-units.ts'
import { versionLabel } from '../../edge/sites/version-hosts.ts'
import { withCode } from '../../registry-contract/signed/earlier-code.ts'
import type { NotedVersion, VersionNote } from '../../registry-contract/signed/noted-versions.ts'
import { noteText } from '../../registry-contract/signed/version-note.ts'
import type { SharedStatements } from '../statement-exchange.ts'
import { TestNetwork } from '../testing-host.ts'
import { KeptVersions } from './kept-versions.ts'
import { LiveHistory } from './live-history.ts'
import { noteKind, type StoredNote, storedNote, trimNotes } from './note-statements.ts'

const [owner, builder] = [1, 2].map(i => new Wallet(`0x${`${i}`.repeat(64)}`)) as [Wallet, Wallet]
const accountOf = ({ address }: Wallet): string => address.toLowerCase()
const rootOf = async (text: string) => `${CID.createV1(0x70, await sha256.digest(Buffer.from(text)))}`
const [live, earlier, draft] = [await rootOf('live'), await rootOf('earlier'), await rootOf('draft')]

function noteOf(by: Wallet, isPreview: boolean, ...roots: string[]): VersionNote {
  const note = { at: 1000, isPreview, versions: roots.map(root => ({ root })) }
  return { ...note, signature: by.signMessageSync(noteText('test', 'shop', note)) }
}

function listOf(...versions: NotedVersion[]): VersionNote {
  const note = { at: 1000, isPreview: false, versions }
  return { ...note, signature: owner.signMessageSync(noteText('test', 'shop', note)) }
}

/** An edge of a private network. `startEdge` adds another one. */
async function start(now = () => 2000, previewTtlMs = 60_000) {
  const name = {
    owner: accountOf(owner),
    publishers: [owner, builder].map(accountOf),
    previewers: [] as string[],
    root: live,
  }
  const chain = { senders: new Map<string, string[]>(), sequence: 1, reads: 0, isDown: false, now: 0 }
  const network = Object.assign(new TestNetwork(), { trustsEdges: true })
  const mayPublish = (account: string): boolean => name.publishers.includes(account)
  const hasEverActed = (account: string): boolean => [owner, builder].map(accountOf).includes(account)
  const mayPreview = (account: string): boolean => mayPublish(account) || name.previewers.includes(account)
  const rules = {
    network: 'test',
    nameOf: () => name,
    mayPublish,
    mayPreview,
    hasEverActed,
    previewTtlMs,
    now,
  }
  const clockHistory = { hasAge: (at: number, ageMs: number) => at + ageMs <= now() }
  const startEdge = async (number: number, before?: LiveHistory) => {
    const history = new LiveHistory({
      async read(_, root) {
        chain.reads++
        if (chain.isDown) throw new Fault('chain/unreachable', 'down')
        return chain.senders.get(root) ?? []
      },
      sequenceOf: () => chain.sequence,
      isTrusted: (_, account) => mayPublish(account),
      now: () => chain.now,
      restored: JSON.parse(JSON.stringify(before?.save() ?? [])),
    })
    const kind = noteKind(rules, (label, added) => trimNotes(rules, notes, label, added))
    const notes: SharedStatements<StoredNote> = await network.start(number).statements.open(kind)
    const wasLive = (label: string, root: string) => history.wasLive(label, root)
    const kept = new KeptVersions({ ...rules, notes, wasLive, clockHistory })
    const find = (root: string) => kept.find('shop', versionLabel(root, 'shop')!)
    const addAll = (...all: VersionNote[]) => all.map(note => kept.add('shop', note))
    return { kept, notes, kind, history, find, addAll }
  }
  return { ...(await startEdge(1)), name, chain, network, startEdge, revoke: () => name.publishers.pop() }
}

test('a version that was never live stays a preview, whatever the list of kept versions says', async () => {
  const { kept, find } = await start()
  kept.add('shop', noteOf(builder, false, live, draft))
  assert.deepEqual([await find(draft), await kept.mayRun('shop', draft)], [undefined, false])
  kept.add('shop', noteOf(builder, true, draft))
  assert.deepEqual(await find(draft), { root: draft, isPreview: true })
})

test('of the code of a revoked key, only the live version runs, and earlier ones stay stored', async () => {
  const { kept, addAll, chain, find, revoke } = await start()
  chain.senders.set(live, [accountOf(builder)]).set(earlier, [accountOf(builder)])
  addAll(noteOf(builder, false, live, earlier), noteOf(builder, true, draft))
  assert.deepEqual(await find(earlier), { root: earlier, isPreview: false })
  revoke()
  assert.deepEqual(await Promise.all([live, earlier, draft].map(find)), [
    { root: live, isPreview: false },
    undefined,
    undefined,
  ])
  assert.deepEqual([...kept.roots()], [earlier])
})

test('the files of a preview stay while its signer could bring it back by regaining the right', async () => {
  let now = 2000
  const { kept, find, name, revoke } = await start(() => now)
  kept.add('shop', noteOf(builder, true, draft))
  assert.deepEqual(kept.suspendedRoots('shop'), [])
  revoke()
  assert.deepEqual([await find(draft), [...kept.roots()]], [undefined, []])
  assert.deepEqual(kept.suspendedRoots('shop'), [draft])
  name.previewers.push(accountOf(builder))
  assert.equal((await find(draft))?.root, draft)
  name.previewers.pop()
  now = 61_000
  assert.deepEqual(kept.suspendedRoots('shop'), [])
  now = 2000
  kept.add('shop', noteOf(owner, false, live))
  assert.deepEqual(kept.suspendedRoots('shop'), [])
})

test("the owner's versions outlast a key that listed them, and cost one reading of the chain", async () => {
  const { kept, chain, find, revoke } = await start()
  chain.senders.set(earlier, [accountOf(owner)])
  kept.add('shop', noteOf(builder, false, live, earlier))
  revoke()
  await Promise.all([find(earlier), find(earlier)])
  chain.sequence++
  assert.deepEqual([await find(earlier), chain.reads], [{ root: earlier, isPreview: false }, 1])
})

test('the chain is read again after a failure, and after a change of the name', async () => {
  const { kept, chain } = await start()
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

test('a new edge gets the list of a revoked key, but not its preview, and clients can send neither', async () => {
  const { addAll, network, startEdge, revoke } = await start()
  const [list, preview, own] = [
    noteOf(builder, false, live, earlier),
    noteOf(builder, true, draft),
    noteOf(owner, true, live),
  ]
  addAll(preview, list, own)
  revoke()
  const { kept } = await startEdge(2)
  for (const note of [list, preview]) assert.throws(() => kept.add('shop', note), { code: 'publish/refused' })
  await network.pass(1000)
  assert.deepEqual(new Set(kept.notesOf('shop')), new Set([list, own]))
})

test('a note must have the signer that another edge names', async () => {
  const { notes, name, revoke } = await start()
  revoke()
  const forged = { owner: name.owner, by: name.owner, note: noteOf(builder, true, draft) }
  assert.throws(() => notes.add('shop', forged, true), { code: 'publish/refused' })
})

test('two edges choose the same list if two publishers sign the same time', async () => {
  const { kept, network, startEdge } = await start()
  const other = await startEdge(2)
  kept.add('shop', noteOf(owner, false, live, earlier))
  other.kept.add('shop', noteOf(builder, false, live, draft))
  await network.pass(1000)
  assert.deepEqual(kept.notesOf('shop'), other.kept.notesOf('shop'))
})

test('earlier versions are served after a start without the chain', async () => {
  const { addAll, history, chain, network, startEdge } = await start()
  chain.senders.set(earlier, [accountOf(builder)])
  addAll(noteOf(owner, false, live, earlier))
  assert.equal(await history.readAhead('shop', earlier), true)
  await network.stop(1)
  chain.isDown = true
  const { find } = await startEdge(1, history)
  assert.deepEqual([await find(earlier), chain.reads], [{ root: earlier, isPreview: false }, 1])
})

test('notes end with a sale, and the list with an unpublish', async () => {
  const { kept, addAll, name } = await start()
  const preview = noteOf(owner, true, draft)
  addAll(noteOf(owner, false, live, earlier), preview)
  name.root = draft
  assert.deepEqual(kept.notesOf('shop'), [preview])
  assert.deepEqual(kept.notesOf('shop', 0), [preview])
  assert.deepEqual(kept.notesOf('shop', Number.MAX_SAFE_INTEGER), [])
  name.owner = accountOf(builder)
  assert.deepEqual(kept.notesOf('shop'), [])
})

test('notes from a time when the clocks were ahead give way to later ones, and cannot be replayed', async () => {
  const today = 1e12
  let now = today + 100 * 86_400_000
  const { kept } = await start(() => now, 1e6)
  const signed = (at: number, isPreview: boolean, ...roots: string[]) => {
    const note = {
      at,
      isPreview,
      versions: roots.map(root => ({ root, ...(isPreview && { branch: 'main' }) })),
    }
    return { ...note, signature: owner.signMessageSync(noteText('test', 'shop', note)) }
  }
  const [list, preview] = [signed(now, false, live, earlier), signed(now, true, earlier)]
  for (const note of [list, preview]) assert.ok(kept.add('shop', note))
  now = today
  const later = [signed(timeAfter([kept.listedAt('shop')!], now), false, live), signed(now, true, draft)]
  for (const note of later) assert.ok(kept.add('shop', note))
  assert.equal(kept.add('shop', list), undefined)
  for (const note of [preview, signed(8e15, false, live)])
    assert.throws(() => kept.add('shop', note), { code: 'publish/refused' })
  assert.deepEqual(kept.notesOf('shop'), later)
})

test('a key for previews makes isolated previews, and cannot list kept versions', async () => {
  const { kept, name, find, revoke } = await start()
  name.previewers.push(revoke()!)
  assert.throws(() => kept.add('shop', noteOf(builder, false, live, draft)), { code: 'publish/refused' })
  kept.add('shop', noteOf(builder, true, draft))
  kept.add('shop', noteOf(owner, true, earlier))
  assert.deepEqual(await find(draft), { root: draft, isPreview: true })
  assert.deepEqual([kept.isIsolated('shop', draft), kept.isIsolated('shop', earlier)], [true, false])
  name.previewers.pop()
  assert.equal(await find(draft), undefined)
})

test('earlier code is stored and served for a week after the end of its day', async () => {
  let now = 3 * dayMs
  const { kept, name } = await start(() => now)
  const code = { root: draft, days: [2, 0] }
  kept.add('shop', listOf(withCode({ root: live }, code), { root: earlier }), true)
  const stateAt = (at: number) => {
    now = at
    return [kept.earlierCode('shop', live)?.days, [...kept.roots()].includes(draft)]
  }
  assert.deepEqual([kept.earlierRoots('shop', live), kept.earlierCode('shop', earlier)], [[], undefined])
  assert.deepEqual(stateAt(8 * dayMs - 1), [[2, 0], true])
  assert.deepEqual(stateAt(8 * dayMs), [[2], true])
  assert.deepEqual(stateAt(10 * dayMs), [undefined, false])
  now = 3 * dayMs
  name.root = await rootOf('not listed')
  assert.equal(kept.earlierCode('shop', name.root), undefined)
})

test('earlier code ends with a command of release 0.10.0, which may remove its protection', async () => {
  const { kept } = await start()
  kept.add('shop', listOf({ root: live }, withCode({ root: earlier }, { root: draft, days: [0] })), true)
  assert.deepEqual([kept.earlierCode('shop', live), kept.earlierRoots('shop', live)], [undefined, [earlier]])
})

test('earlier code counts only after an edge has checked that its signer may use it', async () => {
  const { kept, notes, startEdge } = await start()
  const other = await startEdge(2)
  const list = listOf(withCode({ root: live }, { root: draft, days: [0] }), { root: earlier })
  // An edge of release 0.10.0 passes on every list that a publisher has signed.
  const unchecked = storedNote('test', 'shop', accountOf(owner), list)
  notes.add('shop', unchecked)
  assert.deepEqual([kept.listedCode('shop'), [...kept.roots()]], [undefined, [earlier]])
  notes.add('shop', other.kept.add('shop', list, true)!)
  assert.deepEqual([notes.add('shop', unchecked), kept.listedCode('shop')?.root], ['old', draft])
})

test('a list of release 0.10.0 keeps the code of its versions for a week', async () => {
  let now = 2000
  const { kept, addAll } = await start(() => now)
  addAll(noteOf(owner, false, live, earlier))
  assert.deepEqual(kept.earlierRoots('shop', live), [earlier])
  now += 7 * dayMs
  assert.deepEqual(kept.earlierRoots('shop', live), [])
})
