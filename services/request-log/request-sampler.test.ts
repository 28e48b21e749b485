import assert from 'node:assert/strict'
import { test } from 'node:test'
import { seededRandom } from '../../base/random.ts'
import { describeRequest } from './describe-request.ts'
import { type Batch, RequestSampler } from './request-sampler.ts'
import { RequestSearch } from './request-search.ts'
import { endedRequest } from './testing-requests.ts'

function bench() {
  const random = seededRandom(1)
  const batches: Batch[] = []
  const sampler = new RequestSampler({
    describe: ended => describeRequest(ended, 0, 0),
    random: () => random.next(),
    send: batch => void batches.push(batch),
  })
  const search = (site: string, status?: string, id?: string) => {
    const found = new RequestSearch({ sinceAt: 0, untilAt: 0, limit: 100_000, status, id })
    for (const { tenure, text } of batches) if (tenure.startsWith(site)) found.add(text)
    return { ...found.summary(), lineCount: found.lines().length }
  }
  return { sampler, batches, search }
}

test('a flood is sampled with the right shares, and hides neither failures nor other sites', () => {
  const { sampler, search } = bench()
  const [usual, heavy] = [endedRequest(), endedRequest({ address: '192.0.2.66' })]
  for (let i = 1; i <= 200_000; i++) {
    sampler.add('busy', i % 4 === 0 ? usual : heavy)
    if (i % 1000 === 0) sampler.add('busy', endedRequest({ status: 502 }))
    if (i % 1000 === 0) sampler.add('quiet', usual)
    if (i % 50_000 === 0) sampler.endWindow()
  }
  const { total, isSampled, lineCount, top } = search('busy', '2xx')
  assert.deepEqual([total, isSampled, top.clients[0]!.value], [200_000, true, '192.0.2.66'])
  assert(Math.abs(top.clients[0]!.count / total - 0.75) < 0.05)
  assert(lineCount < 3000, `${lineCount} lines`)
  for (const whole of [search('busy', '5xx'), search('quiet')])
    assert.partialDeepStrictEqual(whole, { total: 200, lineCount: 200, isSampled: false })
})

test('a search for an id says that successes were sampled, because they have ids too', () => {
  const { sampler, search } = bench()
  for (let i = 0; i < 2000; i++) sampler.add('busy', endedRequest())
  sampler.endWindow()
  assert.partialDeepStrictEqual(search('busy', undefined, '9f3c41d07be2a655'), { total: 0, isSampled: true })
})

test('many busy sites share a bounded number of lines, and sampling ends with the load', () => {
  const { sampler, batches, search } = bench()
  const ended = endedRequest()
  const linesOf = (requests: number, sites: number): number => {
    batches.length = 0
    for (let i = 0; i < requests; i++) sampler.add(`site${i % sites}`, ended)
    sampler.endWindow()
    const { total, lineCount } = search('site')
    assert.equal(total, requests)
    return lineCount
  }
  assert(linesOf(100_000, 200) < 15_000)
  assert(linesOf(100_000, 200) < 4000)
  linesOf(10, 1)
  assert.equal(linesOf(256, 1), 256)
})
