import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Field, IngressRequest } from '../semantics/message.ts'
import { noticeReader } from './page-notices.ts'
import { cacheable, createTestCache, readResponse, respond } from './testing-cache.ts'

const reload: Field = ['Cache-Control', 'no-cache']
const blocked = '192.0.2.66'

/** Two edges in front of one origin. The first tells the second, which has copies of 30 pages. */
async function twoEdges() {
  const origin = { text: 'old', status: 200 }
  const answer = ({ method, client }: IngressRequest) => {
    const status = client === blocked ? 403 : origin.status
    return method === 'GET' && status === 200 ? cacheable(origin.text) : { ...respond(''), status }
  }
  const other = createTestCache(answer)
  const read = noticeReader(() => other.clock.now)
  const first = createTestCache(answer, { onNotice: notice => read(other.state.of('shop', ''), notice) })
  const pages = Array.from({ length: 30 }, (_, i) => `/${i}`)
  const visit = async (path = '/0') => {
    const { status, text, how } = await other.get(path)
    await nextTurn()
    return status === 200 ? `${text}${how!.includes('; hit') ? ' hit' : ''}` : status
  }
  for (const path of pages) await visit(path)
  const send = (more: Partial<IngressRequest>, path = '/0') => first.send(path, more).then(readResponse)
  const outage = (): void => {
    origin.status = 503
    other.pass(70_000)
  }
  return { origin, pages, visit, send, outage }
}

test('a change at one edge reaches the readers of another, and spares other pages', async () => {
  for (const method of ['POST', 'PUT', 'DELETE']) {
    const { origin, visit, send } = await twoEdges()
    origin.text = 'new'
    await send({ method, secure: true })
    assert.deepEqual([await visit(), await visit(), await visit('/1')], ['new', 'new hit', 'old hit'], method)
  }
})

test('a changed page still hides an outage, and a deleted one does not', async () => {
  const { visit, send, outage } = await twoEdges()
  await send({ method: 'POST' })
  await send({ method: 'DELETE' }, '/1')
  outage()
  assert.deepEqual([await visit(), await visit('/1')], ['old', 503])
})

test('a page that is withdrawn at an edge without a copy does not return at another', async () => {
  const user: Field = ['Cookie', 'sid=1']
  for (const [status, ...fields] of [[404], [410], [403], [301], [410, user]] as [number, ...Field[]][]) {
    const { origin, visit, send, outage } = await twoEdges()
    origin.status = status
    await send({ fields })
    outage()
    assert.deepEqual([await visit(), await visit('/1')], [503, 'old'], `${status}`)
  }
})

test('a fresh copy of a withdrawn page is not served, whether the origin works or fails', async () => {
  for (const status of [410, 403])
    for (const later of [status, 503]) {
      const { origin, visit, send } = await twoEdges()
      origin.status = status
      await send({})
      origin.status = later
      assert.deepEqual([await visit(), await visit()], [later, later])
    }
})

test('beyond the allowance, a fresh copy is served once more', async () => {
  for (const later of [403, 503]) {
    const { origin, pages, visit, send } = await twoEdges()
    origin.status = 403
    for (const path of pages) await send({}, path)
    origin.status = later
    assert.deepEqual([await visit('/29'), await visit('/29')], ['old hit', later])
  }
})

test('a blocked visitor costs the readers of another edge ten hits, and no stale copy', async () => {
  const { pages, visit, send, outage } = await twoEdges()
  for (let round = 0; round < 3; round++)
    for (const path of pages) await send({ client: blocked, fields: [reload] }, path)
  for (const [i, path] of pages.entries()) assert.equal(await visit(path), i < 10 ? 'old' : 'old hit')
  outage()
  for (const path of pages) assert.equal(await visit(path), 'old')
})

test('one client outdates ten pages of another edge, however many requests it sends', async () => {
  for (const method of ['POST', 'DELETE']) {
    const { origin, pages, visit, send } = await twoEdges()
    for (let i = 0; i < 50; i++) await send({ method }, `/api/${i}`)
    for (const path of pages) await send({ method }, path)
    let hits = 0
    for (const path of pages) if ((await visit(path)) === 'old hit') hits++
    assert.equal(hits, 20)
    origin.text = 'new'
    await send({ method, client: '198.51.100.1' })
    assert.equal(await visit(), 'new')
  }
})

test('no page of a mass deletion returns in an outage', async () => {
  const { origin, pages, visit, send, outage } = await twoEdges()
  origin.status = 410
  for (const path of pages) await send({}, path)
  outage()
  for (const path of pages) assert.equal(await visit(path), 503)
})
