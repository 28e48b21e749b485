import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { EdgeStatus } from '../../base/api/edge.ts'
import { isFault } from '../../base/fault.ts'
import type { requireLive } from '../edges/status.ts'
import { acceptingEdges } from './hash-and-upload.ts'

type Live = ReturnType<typeof requireLive>[number]

const edge = (address: string, siteBytesMax: number, siteBlocksMax: number): Live => {
  const content = { siteBytesMax, siteBlocksMax } as EdgeStatus['content']
  return { edge: { address } as Live['edge'], status: { content } as EdgeStatus }
}

test('a site goes to the edges that accept its size and number of files, before anything is paid', () => {
  const site = (blocks: number, bytes: number): Parameters<typeof acceptingEdges>[0] => {
    const sources = Array.from(
      { length: blocks },
      (_, i) => [`${i}`, { bytes: bytes / blocks, from: undefined as never }] as const,
    )
    return { blocks: new Map(sources) }
  }
  const all = [edge('small', 100, 100), edge('large', 1000, 20)]
  const accepting = (live: Live[], blocks: number, bytes: number): string[] =>
    acceptingEdges(site(blocks, bytes), live).map(({ address }) => address)
  assert.deepEqual(accepting(all, 10, 100), ['small', 'large'])
  assert.deepEqual(accepting(all, 10, 101), ['large'])
  assert.deepEqual(accepting(all, 21, 100), ['small'])
  const tooLarge = (text: RegExp) => (error: unknown) =>
    isFault(error, 'bytes/too-large') && text.test(error.message)
  assert.throws(() => accepting(all.slice(0, 2), 101, 50), tooLarge(/101 files.*at most 100/))
  assert.throws(() => accepting(all.slice(0, 1), 10, 2000), tooLarge(/1\.95 KiB.*at most 100 B/))
  assert.throws(() => accepting(all.slice(0, 2), 50, 500), tooLarge(/50 files.*at most 20/))
})
