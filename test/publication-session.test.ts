// The reads that a publication starts early, on a real chain and with the recorded statuses of released edges.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { after, before, describe, type TestContext, test } from 'node:test'
import { withdrawKeys } from '../base/io/key-proofs.ts'
import { createPinnedServer } from '../base/io/pinned/testing-server.ts'
import { edgeReports } from '../client/edges/status.ts'
import { write } from '../client/gate/testing-repository.ts'
import { actsAsMember } from '../client/io/as-member.ts'
import { parseProfile } from '../client/network/network-profile.ts'
import { hashFiles } from '../client/publish/hash-folder.ts'
import { contenthashOf, ownName, pointName } from '../client/publish/point-name.ts'
import { type LocalVersion, openSession, type SessionOptions } from '../client/publish/publication-session.ts'
import { keepVersions } from '../client/publish/version-notes.ts'
import { cidOf, formatCid, rawCodec } from '../content/dag/cid.ts'
import { scanFolder } from '../content/io/scan-folder.ts'
import { edgeUrls } from '../registry-contract/built-in/edge-urls.ts'
import { startEdge } from '../registry-contract/built-in/io/testing-edge.ts'
import { newPrivateKey, TestNetwork } from '../registry-contract/built-in/io/testing-network.ts'
import { accessMethod } from '../registry-contract/built-in/public-methods.ts'
import { type RpcRequest, rpcText, signText } from '../registry-contract/built-in/signatures.ts'

const version = (number: number) => cidOf(rawCodec, Uint8Array.of(number))

describe('a publication session', () => {
  let chain: TestNetwork
  before(async () => {
    chain = await TestNetwork.found([{ kind: 'founded', administrators: [] }])
  })
  after(() => chain[Symbol.asyncDispose]())

  /** The first edge of the profile gives no status. */
  async function serve(t: TestContext, release = '0.10.0', access = () => 'public'): Promise<SessionOptions> {
    const { addresses, folder } = chain
    const sequencer = chain.edges[0]!
    const file = join(import.meta.dirname, 'releases', '0.10.0', 'responses.json')
    const status = { ...JSON.parse(await readFile(file, 'utf8'))['GET /inxt/status'], version: release }
    const server = createPinnedServer(async (request, response) => {
      if (request.method === 'GET') return void response.end(JSON.stringify(status))
      const body = (await json(request)) as RpcRequest
      const result =
        body.method === accessMethod ? access() : await sequencer.rpc.call(body.method, body.params)
      const signature = signText(sequencer.key, 'rpc', rpcText(body, { result }, rpc))
      response.end(JSON.stringify({ jsonrpc: '2.0', id: body.id, result, edges: rpc, signature }))
    }, sequencer.key)
    await once(server.listen(0, '127.0.0.1'), 'listening')
    t.after(() => server.close().closeAllConnections())
    const httpPort = (server.address() as AddressInfo).port
    const live = { address: '127.0.0.1', httpPort, peerKey: sequencer.peerKey }
    const rpc: string = edgeUrls([live])
    const edges = [await startEdge(t), live].map(edge => ({ ...edge, dnsPort: 53 }))
    const profile = JSON.stringify({ version: 1, suffix: addresses.suffix, addresses, rpc, edges })
    return {
      network: { ...parseProfile(profile, 'the profile'), walletFile: join(folder, 'absent.json') },
      openWallet: () => sequencer.wallet(),
    }
  }

  test('only live edges stand in for the endpoint', async t => {
    const options = await serve(t)
    await using session = await openSession(options, 'shop')
    assert.deepEqual(session.account.chain.edges, options.network.edges.slice(1))
  })

  test('reads carry a grant from the start', async t => {
    await using session = await openSession(await serve(t), 'shop')
    assert.ok(session.isTeam && actsAsMember(session.account.chain))
    await session.channel()
  })

  test('an edge that is too old stops a publication, and says what to upgrade', async t => {
    await assert.rejects(openSession(await serve(t, '0.9.0'), 'shop'), {
      message: '127.0.0.1 runs inxt 0.9.0, which is too old for this release',
      hint: /0\.10\.0 first/,
    })
  })

  test('an external wallet is not opened while the files are hashed, nor after that fails', async t => {
    t.after(() => withdrawKeys())
    const denied = Promise.withResolvers<void>()
    const options = await serve(t, '0.10.0', () => {
      denied.resolve()
      return 'denied'
    })
    const openWallet = t.mock.fn(options.openWallet!)
    const hash = async (): Promise<LocalVersion> => {
      await denied.promise
      // The denial arrives during this round trip.
      await edgeReports(options.network)
      throw new Error('a file is unreadable')
    }
    await assert.rejects(openSession({ ...options, openWallet }, 'shop', hash()), /unreadable/)
    assert.equal(openWallet.mock.callCount(), 0)
  })

  test('the list of kept versions is not replaced after a colleague has published', async t => {
    await using session = await openSession(await serve(t), 'wiki')
    const { account, confirm, steps } = session
    const name = await ownName(account, 'wiki', version(1), confirm, steps)
    await pointName(account, name, version(2))
    const theirs = { at: 1, isPreview: false, versions: [{ root: formatCid(version(2)) }], signature: '0x' }
    await assert.rejects(
      keepVersions(session, name, { root: formatCid(version(1)) }, { notes: [theirs], listedAt: [1] }),
      { code: 'publish/conflict' },
    )
  })

  test('a deletion that no edge accepts is reported, although no earlier version is online', async t => {
    await using session = await openSession(await serve(t), 'archive')
    const { account, confirm, steps } = session
    const name = await ownName(account, 'archive', version(1), confirm, steps)
    t.mock.method(session.monitor, 'live', () => [])
    const note = t.mock.method(steps, 'note')
    const next = { root: formatCid(version(1)), dropEarlier: true }
    await keepVersions(session, name, next, { notes: [], listedAt: [] })
    assert.match(`${note.mock.calls.map(call => call.arguments)}`, /no edge has dropped the earlier versions/)
  })

  test('an encrypted version deletes nothing if no edge tells whether the last one was plain', async t => {
    const options = await serve(t)
    await using first = await openSession(options, 'diary')
    const { account, confirm, steps } = first
    await pointName(account, await ownName(account, 'diary', version(1), confirm, steps), version(1))
    await using session = await openSession(options, 'diary')
    const folder = join(chain.folder, 'diary')
    write(folder, { 'inxt-index': '1', 'inxt-worker.js': '2' })
    const encrypted = await hashFiles(await scanFolder(folder))
    const name = await session.prepareName({ name: 'diary', version: encrypted }, true)
    assert.deepEqual([name.mayBecomeEncrypted, name.becomesEncrypted], [true, false])
  })

  test('the sequencer refuses one of two simultaneous changes, unless they are equal', async t => {
    await using session = await openSession(await serve(t), 'news')
    const { account, confirm, steps } = session
    const race = async (...numbers: number[]) => {
      const name = await ownName(account, 'news', undefined, confirm, steps)
      // Both have passed their own check before either sends.
      const checked = Promise.withResolvers<void>()
      let waiting = 0
      const send: typeof account.wallet.send = async call => {
        if (++waiting === numbers.length) checked.resolve()
        await checked.promise
        return account.wallet.send(call)
      }
      const racer = { ...account, wallet: { ...account.wallet, send } }
      const point = (number: number) =>
        pointName(racer, name, version(number)).then(
          () => number,
          error => error.code,
        )
      return (await Promise.all(numbers.map(point))).sort()
    }
    for (const numbers of [
      [1, 2],
      [3, 4],
    ]) {
      const [winner, failure] = await race(...numbers)
      assert.equal(failure, 'publish/conflict')
      assert.equal((await account.registrar.record('news')).contenthash, contenthashOf(version(winner)))
    }
    assert.deepEqual(await race(5, 5), [5, 5])
  })

  test('the slower of two first publications is told of the other one', async t => {
    const options = await serve(t)
    const wallet = await chain.edges[0]!.wallet(newPrivateKey())
    await chain.members(wallet).join(wallet, chain.invitations.publisher, 'publisher', 'ben')
    await using theirs = await openSession({ ...options, openWallet: async () => wallet }, 'jobs')
    await using session = await openSession(options, 'jobs')
    const { account, confirm, steps, rights } = session
    await theirs.account.registrar.register('jobs', {})
    await assert.rejects(ownName(account, 'jobs', version(1), confirm, steps, { known: rights }), {
      code: 'publish/conflict',
    })
  })

  test('the name is not changed if the note fails, or if a colleague publishes while it is signed', async t => {
    await using session = await openSession(await serve(t), 'blog')
    const { account, confirm, steps } = session
    const name = await ownName(account, 'blog', version(1), confirm, steps)
    await assert.rejects(
      pointName(account, name, version(1), Promise.reject(new Error('refused'))),
      /refused/,
    )
    const signSlowly = async (): Promise<void> => {
      await account.registrar.setContenthash('blog', contenthashOf(version(2)))
      t.mock.timers.enable({ apis: ['Date'], now: Date.now() + 1000 })
    }
    await assert.rejects(pointName(account, name, version(1), signSlowly()), { code: 'publish/conflict' })
    assert.equal((await account.registrar.record('blog')).contenthash, contenthashOf(version(2)))
  })
})
