import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import { type TestContext, test } from 'node:test'
import { Wallet } from 'ethers'
import { delay } from '../../base/io/clock.ts'
import type { EdgeEndpoint } from '../../base/io/edge-client.ts'
import { runToEnd } from '../../base/work-in-steps.ts'
import { readChange } from '../../resolver/changes/change.ts'
import type { Author } from '../../resolver/changes/change-key.ts'
import { ChangeLog } from '../../resolver/changes/change-log.ts'
import type { SignedChange } from '../../resolver/changes/signed-change.ts'
import { adding, changeOf } from '../../resolver/changes/testing-changes.ts'
import { RemoteZone } from './remote-zone.ts'

const id = { network: 'test', domain: 'example.com', owner: `0x${'11'.repeat(20)}` }
const author: Author = { by: 'owner', sign: () => assert.fail('the edit changes nothing') }

/** Starts an edge with an empty log, which learns of the claim after refusing `refusals` reads. */
function edgeAt(t: TestContext, address: string, refusals: number): Promise<EdgeEndpoint> {
  return serve(t, address, (_, response) => {
    const isKnown = refusals-- <= 0
    response.statusCode = isKnown ? 200 : 400
    const refusal = { code: 'name/invalid', what: 'example.com is not claimed' }
    response.end(JSON.stringify(isKnown ? { ids: [], changes: [] } : refusal))
  })
}

async function serve(t: TestContext, address: string, answer: RequestListener): Promise<EdgeEndpoint> {
  const server = createServer(answer)
  await once(server.listen(0, address), 'listening')
  t.after(() => server.close().closeAllConnections())
  return { address, httpPort: (server.address() as AddressInfo).port }
}

test('a change waits for the second edge to learn of a new claim', async t => {
  const edges = [await edgeAt(t, '127.0.0.1', 0), await edgeAt(t, '127.0.0.2', 2)]
  const zone = await RemoteZone.open(id, edges, { claimMs: 30_000 })
  await zone.change(author, 'nothing', () => {})
  assert.equal(zone.answering.length, 2)
})

test('a change names the edge that never learns of the claim', async t => {
  const edges = [await edgeAt(t, '127.0.0.1', 0), await edgeAt(t, '127.0.0.2', Number.POSITIVE_INFINITY)]
  const zone = await RemoteZone.open(id, edges)
  await assert.rejects(
    zone.change(author, 'nothing', () => {}),
    /do not know the claim: 127\.0\.0\.2$/,
  )
})

test('a change waits for the rate limit of each edge, as in an import of many zones', async t => {
  const wallet = new Wallet(`0x${'22'.repeat(32)}`)
  const owner: Author = { by: 'owner', sign: text => wallet.signMessage(text) }
  const limited = (): RequestListener => {
    let refusals = 1
    return async (request, response) => {
      const { proposed, changes } = (await json(request)) as {
        proposed?: SignedChange
        changes?: SignedChange[]
      }
      if (changes !== undefined && refusals-- > 0)
        return void response.writeHead(429).end(JSON.stringify({ code: 'net/limited', what: 'too many' }))
      const ids = [proposed ?? [], changes ?? []].flat().map(signed => readChange(signed).id)
      response.end(JSON.stringify({ ids, changes: [] }))
    }
  }
  const edges = [await serve(t, '127.0.0.1', limited()), await serve(t, '127.0.0.2', limited())]
  const zone = await RemoteZone.open({ ...id, owner: wallet.address.toLowerCase() }, edges)
  const soa = adding('@ SOA example.com. hostmaster.example.com. 0 60 60 60 60')
  assert.deepEqual((await zone.change(owner, 'import', soa)).confirmed, ['127.0.0.1', '127.0.0.2'])
})

/** Returns a log of four pages, the same with one more change, and its first two pages. */
async function largeLogs(): Promise<[ChangeLog, ChangeLog, ChangeLog]> {
  const wallet = new Wallet(`0x${'22'.repeat(32)}`)
  const owner: Author = { by: 'owner', sign: text => wallet.signMessage(text) }
  let log = new ChangeLog({ ...id, owner: wallet.address.toLowerCase() })
  const add = async (...lines: string[]) =>
    runToEnd(log.withVerified([await changeOf(log, adding(...lines), owner)]))
  log = await add('@ SOA example.com. hostmaster.example.com. 0 60 60 60 60')
  let half = log
  for (let page = 0; page < 4; page++) {
    if (page === 2) half = log
    log = await add(...Array.from({ length: 30 }, (_, i) => `h${page}-${i} TXT ${'x'.repeat(10_000)}`))
  }
  return [log, await add('last A 192.0.2.1'), half]
}

function pagesOf(log: ChangeLog, isSent: (from: number, changes: number) => boolean): RequestListener {
  return async (request, response) => {
    const { known, from } = (await json(request)) as { known: string[]; from: number }
    const page = log.page(known, from)
    if (isSent(from, page.changes.length)) response.end(JSON.stringify({ ...page, ids: log.ids() }))
  }
}

test('one edge sends a large log, and cannot hide the change of another', async t => {
  const [early, late] = await largeLogs()
  let sent = 0
  const count = (from: number, changes: number): boolean => {
    if (from > 0) sent += changes
    return true
  }
  const edges = [early, early, late].map((log, i) => serve(t, `127.0.0.${i + 1}`, pagesOf(log, count)))
  const zone = await RemoteZone.open(late.id, await Promise.all(edges))
  assert.equal(zone.log.digest, late.digest)
  assert.equal(sent, 4, 'each change after the first page came once')
})

test('a large log is read whole although one edge stalls in it, and another has missed it', async t => {
  const [log] = await largeLogs()
  let laterPages = 0
  const answer = pagesOf(log, from => from === 0 || ++laterPages > 1)
  const zone = await RemoteZone.open(log.id, [
    await serve(t, '127.0.0.1', answer),
    await serve(t, '127.0.0.2', answer),
    await edgeAt(t, '127.0.0.3', 0),
  ])
  assert.equal(zone.log.digest, log.digest)
  assert.equal(zone.answering.length, 2)
})

test('a broken download fails the read only if it has shown signed changes that the others lack', async t => {
  const [log, , half] = await largeLogs()
  const breaking: RequestListener = (request, response) =>
    pagesOf(log, from => {
      if (from > 0) response.destroy()
      return from === 0
    })(request, response)
  const edges = [
    await serve(t, '127.0.0.1', breaking),
    await serve(
      t,
      '127.0.0.2',
      pagesOf(half, () => true),
    ),
  ]
  await assert.rejects(RemoteZone.open(log.id, edges), /127\.0\.0\.1 did not answer with all records/)
  const empty = await edgeAt(t, '127.0.0.3', 0)
  const ofOtherOwner = await RemoteZone.open(id, [edges[0]!, empty])
  assert.deepEqual(ofOtherOwner.answering, [empty])
})

test('a slow edge is awaited if the quick one has only a part of a large log', async t => {
  const [log, , half] = await largeLogs()
  let pages = 0
  const slow: RequestListener = async (request, response) => {
    if (++pages <= 2) await delay(2000)
    pagesOf(log, () => true)(request, response)
  }
  const edges = [
    await serve(t, '127.0.0.1', slow),
    await serve(
      t,
      '127.0.0.2',
      pagesOf(half, () => true),
    ),
  ]
  assert.equal((await RemoteZone.open(log.id, edges)).log.digest, log.digest)
})

test('an invalid change on a later page does not hide the valid ones before it', async t => {
  const [log] = await largeLogs()
  const spoiling: RequestListener = async (request, response) => {
    const { known, from } = (await json(request)) as { known: string[]; from: number }
    const { changes, next } = log.page(known, from)
    const sent =
      next === undefined ? changes.map(one => ({ ...one, body: one.body.replace('xxx', 'yyy') })) : changes
    response.end(JSON.stringify({ changes: sent, next, ids: log.ids() }))
  }
  const edges = [await serve(t, '127.0.0.1', spoiling), await edgeAt(t, '127.0.0.2', 0)]
  await assert.rejects(RemoteZone.open(log.id, edges), /did not answer with all records/)
})
