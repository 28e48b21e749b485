import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PeerId } from '../../overlay/peer-id.ts'
import type { SignedRecord } from '../../overlay/records/record.ts'
import { encodeReport } from '../../overlay/records/value-formats.ts'
import { createReportReader, reportsMax } from './read-reports.ts'

const edges = ['a', 'b', 'c'] as PeerId[]
const wrong = encodeReport({ verified: 0, unanswered: 0, wrong: 1 })

function record(publisher: string, about: string, value: Uint8Array = wrong): SignedRecord {
  const signature = new Uint8Array(64)
  return {
    key: `trust/${about}`,
    publisher: publisher as PeerId,
    value,
    sequence: 1,
    expiresAt: 1,
    signature,
  }
}

test('reports are kept for a minute after a peer did not answer, and end when they are withdrawn', async () => {
  let range: SignedRecord[] = [record('a', 'b'), record('c', 'b'), record('stranger', 'b')]
  const read = createReportReader({ range: async () => range, get: async () => [] })
  const accusers = async (now: number): Promise<string> =>
    (await read(edges, now)).map(({ publisher }) => publisher).join()
  assert.equal(await accusers(0), 'a,c')
  range = [record('c', 'b', new Uint8Array())]
  assert.equal(await accusers(10_000), 'a')
  assert.equal(await accusers(60_000), 'a')
  assert.equal(await accusers(60_100), '')
})

test('a flood of reports by unregistered peers hides none of a registered edge', async () => {
  const flood = Array.from({ length: reportsMax }, (_, i) => record(`stranger-${i}`, 'a'))
  const get = async (key: string): Promise<SignedRecord[]> => (key === 'trust/b' ? [record('c', 'b')] : [])
  const reports = await createReportReader({ range: async () => flood, get })(edges, 0)
  assert.deepEqual(
    reports.map(({ publisher, about }) => [publisher, about]),
    [['c', 'b']],
  )
})
