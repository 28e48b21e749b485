import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import type { ExportedPage, LoggedRequest } from '../../services/request-log/api.ts'
import { exportFormats } from './export-formats.ts'
import { type EdgePages, mergePages } from './export-requests.ts'

const lineAt = (at: number): LoggedRequest => {
  return {
    at,
    client: '192.0.2.0/24',
    method: 'GET',
    url: 'http://a/',
    status: 200,
    cache: 'hit',
    ms: 1,
    bytes: null,
  }
}
const silent = new Fault('net/unreachable', 'no answer')

function edge(address: string, pages: (number[] | Fault)[], more: Partial<ExportedPage> = {}): EdgePages {
  return {
    address,
    async read(cursor = '0') {
      const page = pages[Number(cursor)]!
      if (page instanceof Fault) throw page
      const next = Number(cursor) + 1 < pages.length ? `${Number(cursor) + 1}` : undefined
      return { isOn: true, isSampled: false, hasGap: false, requests: page.map(lineAt), next, ...more }
    },
  }
}

async function exported(edges: EdgePages[], sinceMs?: number) {
  let text = ''
  const result = await mergePages(edges, { format: 'jsonl', write: part => (text += part), sinceMs })
  return { ...result, times: text.match(/.+/g)?.map(line => JSON.parse(line).at) }
}

test('the pages of all edges are merged by time', async () => {
  const all = await exported([
    edge('a', [[1, 4], [], [5, 9]]),
    edge('b', [[2], [3, 6, 7], [8]]),
    edge('c', [[]]),
  ])
  assert.partialDeepStrictEqual(all, { lines: 9, isComplete: true })
  assert.deepEqual(all.times, [1, 2, 3, 4, 5, 6, 7, 8, 9])
})

test('an export is complete if the logs are older than the site', async () => {
  const request = { format: 'jsonl', write() {}, sinceMs: 3_600_000 } as const
  const isComplete = async (publishedAt: number) =>
    (await mergePages([edge('a', [[9]], { beginsAt: 5 })], request, publishedAt)).isComplete
  assert.deepEqual([await isComplete(6), await isComplete(4)], [true, false])
})

test('no page is read while the output is blocked, or after an abort', async t => {
  const [source, stop] = [edge('a', [[1], [2], [3]]), new AbortController()]
  const read = t.mock.method(source, 'read')
  const write = async (): Promise<void> => {
    await new Promise(setImmediate)
    stop.abort()
  }
  await assert.rejects(mergePages([source], { format: 'jsonl', write, signal: stop.signal }))
  assert.equal(read.mock.callCount(), 1)
})

test('an export that lacks requests is never called complete', async () => {
  const cases: [EdgePages, RegExp, number?][] = [
    [edge('b', [silent]), /requests at b are missing: no answer/],
    [edge('b', [[2], silent]), /later requests at b are missing/],
    [edge('b', [[]], { isOn: false }), /b stores no requests/],
    [edge('b', [[2]], { isSampled: true }), /sampled/],
    [edge('b', [[2]], { hasGap: true, beginsAt: 3 }), /complete only since/],
    [edge('b', [[2]], { beginsAt: 1 }), /complete only since/, 1000],
  ]
  for (const [other, note, sinceMs] of cases) {
    const { isComplete, notes, times } = await exported([edge('a', [[1]]), other], sinceMs)
    assert.deepEqual([isComplete, notes.length, times![0]], [false, 1, 1])
    assert.match(notes[0]!, note)
  }
  const write = () => assert.fail('nothing is written')
  await assert.rejects(mergePages([edge('a', [silent])], { format: 'csv', write }), silent)
})

test("visitors' text stays text", () => {
  const cells = {
    '=1+1': `"'=1+1"`,
    ' @SUM(A1)': `"' @SUM(A1)"`,
    '-2+3': `"'-2+3"`,
    'a","=1': '"a"",""=1"',
    'a;=1; +https://bot.example': `"a;'=1; +https://bot.example"`,
    '\t=1\r\n\x1b[2J\u202e': String.raw`"\t=1\r\n\x1b[2J\u202e"`,
    '12e45': `"'12e45"`,
  }
  for (const [agent, cell] of Object.entries(cells)) {
    const line = { edge: 'e', ...lineAt(0), agent }
    assert.equal(
      exportFormats.csv.line(line),
      `1970-01-01T00:00:00.000Z,"e","192.0.2.0/24",,"GET","http://a/",200,"hit",,1,,,,,${cell},,,,1\r\n`,
    )
    assert.match(exportFormats.jsonl.line(line), /^[ -~]+\n$/)
    assert.deepEqual(JSON.parse(exportFormats.jsonl.line(line)), line)
  }
})

test('exports keep text that is not ASCII, and disarm a formula in full-width characters', () => {
  const line = { edge: 'e', ...lineAt(0), agent: 'Ünï 日本;＝1' }
  assert.match(exportFormats.csv.line(line), /,"Ünï 日本;'＝1",/)
  assert.match(exportFormats.jsonl.line(line), /"Ünï 日本;＝1"/)
})
