// A program manages a private network of one edge through the entry of the package, with the defaults of each function.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { checkUserAgent } from '../../base/health-checks/check-http.ts'
import { eventually } from '../../base/io/eventually.ts'
import { writeWhole } from '../../base/io/file.ts'
import * as inxt from '../../client/inxt.ts'
import { fetchSite, loadPage } from '../harness/visitor.ts'
import { startTeamNetwork, type TeamNetwork } from './team-network.ts'

describe('the library', () => {
  const stack = new AsyncDisposableStack()
  const [site, domain] = ['shop', 'example.test']
  const declined = { code: 'input/declined' }
  const ask = async () => true
  let team: TeamNetwork
  let network: inxt.Network
  const at = (path: string): string => join(team.folder, path)
  const page = async (): Promise<string> =>
    `${(await fetchSite(team.edges[0]!, `shop.${team.suffix}`, '/')).body}`

  before(async () => {
    team = await startTeamNetwork(1, stack, [['origin.privateNetworks=127.0.0.1/32', 'origin.ports=1-65535']])
    for (const kind of ['CONFIG', 'CACHE']) process.env[`XDG_${kind}_HOME`] = at('ada')
    await team.json('ada', `network join ${team.invitation} --as ada`)
    await team.json('server', `network role ada administrator --data ${team.edges[0]!.data}`)
    network = await inxt.openNetwork(team.suffix)
    await writeWhole(at('site/index.html'), 'first')
    await inxt.publish(at('site'), site, { network })
  })
  after(() => stack.disposeAsync())

  test('a plan and a preview leave the site as it is', async () => {
    await writeWhole(at('site/index.html'), 'second')
    const plan = await inxt.planPublish(at('site'), site, { network })
    assert.deepEqual([plan.ownership, plan.changes.length], ['yours', 1])
    const { cid } = await inxt.publishPreview(at('site'), site, { network })
    assert.deepEqual([cid, await page()], [plan.root, 'first'])
    await inxt.promote({ network, site, version: cid })
    assert.equal(await page(), 'second')
  })

  test('a site that was meant to be encrypted is never published in clear', async () => {
    const invalid = { code: 'input/invalid', message: /encrypt/i }
    const withPassphrase = { network, readerPassphraseFile: at('passphrase') }
    for (const publish of [inxt.publish, inxt.publishPreview, inxt.publishFromIpfs])
      await assert.rejects(publish(at('site'), 'secret', withPassphrase), invalid)
    const encrypted = { network, encrypt: true }
    await assert.rejects(inxt.publishFromIpfs(at('site.car'), 'secret', encrypted), invalid)
  })

  test('a diagnosis finds a missing site, and an edge explains its answer', async () => {
    const { verdict } = await inxt.diagnose({ network, site: 'nothing', roots: [team.rootAddress] })
    assert.deepEqual(verdict.readers, { state: 'failed', what: 'nothing is not registered' })
    assert.equal(verdict.changes.state, 'ok')
    const { answer } = await inxt.explainAnswer({ network, name: site })
    assert.deepEqual(answer.addresses, [team.edges[0]!.address])
  })

  test('migrations run once, and a database is deleted and restored only after consent', async () => {
    const request = { network, site, database: 'orders', folder: at('migrations') }
    await writeWhole(at('migrations/1.sql'), 'CREATE TABLE orders (id INTEGER);')
    assert.deepEqual((await inxt.migrateDatabase({ ...request, dryRun: true })).missing, ['1.sql'])
    assert.deepEqual((await inxt.migrateDatabase(request)).applied, ['1.sql'])
    assert.deepEqual((await inxt.migrateDatabase(request)).applied, [])
    await assert.rejects(inxt.deleteDatabase(request), declined)
    assert.equal((await inxt.listDatabases(request)).length, 1)
    await inxt.deleteDatabase({ ...request, ask })
    assert.deepEqual(await inxt.listDatabases(request), [])
    const reasons = (await inxt.listRestorePoints(request)).map(({ reason }) => reason)
    assert.deepEqual(reasons, ['migration', 'deletion'])
    await assert.rejects(inxt.restoreDatabase({ ...request, point: 'last' }), declined)
    await assert.rejects(inxt.restoreDatabase({ ...request, point: 'yesterday', ask }), {
      code: 'input/invalid',
    })
    const { undo } = await inxt.restoreDatabase({ ...request, point: 'last', ask })
    const file = at('orders.sql')
    await inxt.exportDatabaseFile({ ...request, file })
    await inxt.restoreDatabase({ ...request, point: undo.id, ask })
    assert.deepEqual(await inxt.listDatabases(request), [])
    await inxt.importDatabaseFile({ ...request, file })
    assert.deepEqual((await inxt.migrateDatabase(request)).applied, [])
  })

  test('a recovery needs consent, and leaves a working store alone', async () => {
    await assert.rejects(inxt.recoverStore({ network, site }), declined)
    assert.equal(await inxt.recoverStore({ network, site, ask }), 'intact')
  })

  test('a migration that fails stops a publication', async () => {
    const migrations = { table: 'applied', files: [{ name: '1.sql', sql: 'CREATE NOTHING' }] }
    await writeWhole(
      at('worker/_functions.json'),
      JSON.stringify({ databases: { DB: { name: 'fresh', migrations } } }),
    )
    await writeWhole(at('worker/_worker.js'), 'export default { fetch: () => new Response("third") }')
    await assert.rejects(inxt.publish(at('worker'), site, { network }), /syntax error/)
    assert.equal(await page(), 'second')
  })

  test('neither a publication nor a promotion goes live without its migrations', async () => {
    await inxt.migrateDatabase({ network, site, database: 'orders', folder: at('migrations') })
    const migrations = { table: 'd1_migrations', files: [{ name: '2.sql', sql: 'CREATE TABLE items (a)' }] }
    await writeWhole(
      at('worker/_functions.json'),
      JSON.stringify({ databases: { DB: { name: 'orders', migrations } } }),
    )
    const refusal = { code: 'publish/broken', message: /orders lacks the migrations 2\.sql/ }
    await assert.rejects(inxt.publish(at('worker'), site, { network, skipTrial: true }), refusal)
    const { cid } = await inxt.publishPreview(at('worker'), site, { network })
    await assert.rejects(inxt.promote({ network, site, version: cid }), refusal)
    assert.equal(await page(), 'second')
  })

  test('a failed smoke test names the migrations that it has applied', async () => {
    const migrations = { table: 'applied', files: [{ name: '1.sql', sql: 'CREATE TABLE items (a)' }] }
    await writeWhole(
      at('broken/_functions.json'),
      JSON.stringify({ databases: { DB: { name: 'tried', migrations } } }),
    )
    await writeWhole(
      at('broken/_worker.js'),
      "export default { fetch: () => new Response('', { status: 500 }) }",
    )
    const { cid } = await inxt.publishPreview(at('broken'), site, { network })
    await assert.rejects(inxt.promote({ network, site, version: cid }), {
      code: 'publish/broken',
      meaning: /tried got the migrations 1\.sql/,
    })
    assert.equal(await page(), 'second')
  })

  /** Three anonymous visitors make a page public. Returns what each of them has got. */
  function visitAsThree(name: string, path: string): Promise<string[]> {
    const { address, httpPort: port } = team.edges[0]!
    const host = `${name}.${team.suffix}:${port}`
    const visits = ['127.0.0.71', '127.0.0.72', '127.0.0.73'].map(localAddress =>
      loadPage({ address, port, host, path, localAddress }),
    )
    return Promise.all(visits.map(async page => `${(await page).body}`))
  }

  test('a migration that breaks a visited page fails, and names its restore point', async () => {
    const name = 'till'
    const request = { network, site: name }
    const files = [{ name: '1.sql', sql: 'CREATE TABLE sales (a)' }]
    const publish = async (table: string) => {
      const database = { name: 'main', migrations: { table: 'd1_migrations', files }, migratesLive: true }
      await writeWhole(at('till/_functions.json'), JSON.stringify({ databases: { DB: database } }))
      await writeWhole(
        at('till/_worker.js'),
        `export default { fetch: async ({ url }, { DB }) =>
          new Response(url.endsWith('/sales')
            ? await DB.prepare('SELECT count(*) n FROM ${table}').first('n') : 'till') }`,
      )
      return inxt.publish(at('till'), name, { network })
    }
    const status = async () => (await fetchSite(team.edges[0]!, `${name}.${team.suffix}`, '/sales')).status
    const restoreAfter = async (change: Promise<unknown>): Promise<void> => {
      const fault = await change.then(
        () => assert.fail('the change has succeeded'),
        (error: Record<'code' | 'message' | 'meaning' | 'hint', string>) => error,
      )
      assert.equal(fault.code, 'publish/broken')
      assert.match(fault.message, /\/sales answers 500/)
      assert.match(fault.meaning, /The live site is broken now/)
      assert.equal(await status(), 500, 'nothing was restored')
      const point = /To return .*\ninxt db restore till --database main --to (\S+)$/.exec(fault.hint)![1]!
      await inxt.restoreDatabase({ ...request, point, ask })
      assert.equal(await status(), 200)
    }
    await publish('sales')
    assert.deepEqual(await visitAsThree(name, '/sales'), ['0', '0', '0'])
    files.push({ name: '2.sql', sql: 'ALTER TABLE sales RENAME TO orders' })
    await restoreAfter(publish('sales'))
    await writeWhole(at('till-migrations/3.sql'), 'DROP TABLE sales')
    await restoreAfter(inxt.migrateDatabase({ ...request, database: 'main', folder: at('till-migrations') }))
    files[1] = { name: '4.sql', sql: 'ALTER TABLE sales RENAME TO receipts' }
    await publish('receipts')
    assert.equal(await status(), 200, 'only the replaced code needed the old name')
  })

  test('a version is undone only if that repairs a page and drops no rule, and a move names lost pages', async () => {
    const requested: string[] = []
    let isDown = false
    await using origin = createServer(({ url = '', headers }, response) => {
      // The edge checks the start page at times of its own, which must not begin the outage again.
      if (headers['user-agent'] === checkUserAgent && url.endsWith('/')) {
        response.writeHead(isDown ? 500 : 200).end()
        return
      }
      // A version that leads to /late/ or /outage/ passes the test before it is live.
      const isRepeated = requested.includes(url)
      requested.push(url)
      isDown ||= isRepeated && url.startsWith('/outage/')
      if (isDown || (isRepeated && url.startsWith('/late/'))) response.writeHead(500).end()
      else response.setHeader('cache-control', 'max-age=600').end('old')
    })
    await once(origin.listen(0, '127.0.0.1'), 'listening')
    const { port } = origin.address() as AddressInfo
    const name = 'moved'
    const warnings: string[] = []
    const options = { network, ask, onWarning: (text: string) => void warnings.push(text) }
    let versions = 0
    const folderWith = async (files: Record<string, string>): Promise<string> => {
      const folder = at(`moved-${++versions}`)
      for (const [path, text] of Object.entries(files)) await writeWhole(join(folder, path), text)
      return folder
    }
    const publish = async (files: Record<string, string>) =>
      inxt.publish(await folderWith(files), name, options)
    const visit = async (path: string) =>
      `${(await fetchSite(team.edges[0]!, `${name}.${team.suffix}`, path)).body}`
    const _redirects = `/* http://127.0.0.1:${port}/:splat 200`
    await publish({ 'index.html': 'static' })
    await publish({ _redirects })
    for (const path of ['/pricing', '/about', '/team', '/app.css'])
      assert.deepEqual(await visitAsThree(name, path), ['old', 'old', 'old'])
    for (let i = 0; i < 3; i++) assert.equal(await visit('/heating/off'), 'old')
    requested.length = 0

    await assert.rejects(publish({ _redirects: `/pricing http://127.0.0.2:${port}/ 200\n${_redirects}` }), {
      message: /breaks a page .*\nmoved\.\S+\/pricing answers 502/,
      meaning: 'It was not made live.',
    })
    const leadingTo = (folder: string) => ({ _redirects: _redirects.replace(':splat', `${folder}/:splat`) })
    await assert.rejects(publish(leadingTo('late')), {
      message: /the new version breaks .*\/about answers 500/s,
      meaning: 'The new version was undone. The live site works.',
    })
    await assert.rejects(publish(leadingTo('outage')), {
      meaning: /^Without the new version, .* answers 500\. So it was put back\. The live site is broken now/,
    })
    assert.match(requested.at(-1)!, /^\/outage\//)
    isDown = false
    await inxt.publish(await folderWith({ _redirects }), name, { ...options, skipTrial: true })
    const access = [{ path: '/about', passwordSecret: 'UNSET' }]
    await assert.rejects(publish({ _redirects, '_proxy.json': JSON.stringify({ access }) }), {
      message: /\/about answers 503/,
      meaning: /^The new version stays, because the last version lacks its rule/,
    })
    assert.notEqual(await visit('/about'), 'old')
    assert.ok(!requested.some(url => url.includes('heating')))

    const files = { 'index.html': 'new', 'about.html': 'new', _redirects: '/team /about 301' }
    const removed = [{ host: `${name}.${team.suffix}`, path: '/pricing', requests: 3 }]
    assert.deepEqual((await inxt.planPublish(await folderWith(files), name, options)).removedPages, removed)
    warnings.length = 0
    assert.deepEqual((await publish(files)).removedPages, removed)
    assert.match(warnings.join(), /removes 1 page .*\/pricing \(3 requests\)/)
    assert.deepEqual((await publish({ ...files, 'index.html': 'newer' })).removedPages, [])
  })

  test('only a deployment migrates live data', async () => {
    const name = 'ledger'
    const request = { network, site: name }
    const files = [{ name: '1.sql', sql: 'CREATE TABLE t (a); INSERT INTO t VALUES (1)' }]
    const addMigration = async (factor: number): Promise<void> => {
      files.push({ name: `${factor}.sql`, sql: `UPDATE t SET a = a * ${factor}` })
      const database = { name: 'main', migrations: { table: 'applied', files }, migratesLive: true }
      await writeWhole(at('ledger/_functions.json'), JSON.stringify({ databases: { DB: database } }))
    }
    const visit = async (host = `${name}.${team.suffix}`, path = '/') =>
      `${(await fetchSite(team.edges[0]!, host, path)).body}`
    const stored = async () =>
      (await inxt.queryDatabase({ ...request, database: 'main', sql: 'SELECT a FROM t' })).rows[0]![0]
    await writeWhole(
      at('ledger/_worker.js'),
      "export default { fetch: async (_, { DB }) => new Response(await DB.prepare('SELECT a FROM t').first('a')) }",
    )
    await addMigration(2)
    await inxt.publish(at('ledger'), name, { network })
    assert.equal(await visit(), '2')

    await addMigration(3)
    const bad = await inxt.publish(at('ledger'), name, { network, skipTrial: true })
    await inxt.restoreDatabase({ ...request, point: 'last', ask })
    const restoredAtS = Math.floor(Date.now() / 1000)
    assert.equal(await visit(), '2')
    await inxt.rollback(request)
    const { hostname } = new URL(bad.versionUrls[0]!)
    const { search } = new URL((await inxt.listVersions(request)).versions[1]!.url!)
    assert.match(await visit(hostname), /needs a link/)
    assert.equal(await visit(hostname, `/${search}`), '2')
    await inxt.rollback({ ...request, version: bad.root })
    assert.equal(await visit(), '2')
    const refusal = { code: 'publish/broken', message: /has undone the migrations 3\.sql/ }
    await inxt.promote({ ...request, version: bad.root, skipTrial: true })
    await assert.rejects(inxt.publish(at('ledger'), name, { network }), refusal)
    assert.equal(await stored(), 2)
    files.pop()
    files.push({ name: '3.sql', sql: 'UPDATE t SET a = a + 3' })
    await addMigration(4)
    await inxt.publish(at('ledger'), name, { network })
    assert.equal(await stored(), 20)

    await addMigration(5)
    const { cid } = await inxt.publishPreview(at('ledger'), name, { network })
    assert.equal(await stored(), 20)
    // Blocks are dated in whole seconds, and a restore in the second of a deployment counts as the later one.
    await eventually('the second of the restore has passed', () => Date.now() >= 1000 * (restoredAtS + 1))
    await team.json('ada', `name set ${name} --content ${cid}`)
    await eventually('the edge has finished the deployment', async () => (await stored()) === 100)
  })

  test('a site follows the pins of a key until it stops', async () => {
    const { root } = await inxt.makePinningKey({ network, site })
    assert.equal((await inxt.readFollowing({ network, site })).edges[0]!.root, root)
    assert.equal((await inxt.stopFollowing({ network, site }))!.root, root)
    assert.equal((await inxt.readFollowing({ network, site })).source, null)
  })

  test('a second name points to the content of the site', async () => {
    const { record, proof } = await inxt.proveName({ network, site })
    assert.equal(proof, 'verified')
    const request = { network, site: 'mirror' }
    assert.equal((await inxt.registerName(request)).contenthash, '0x')
    assert.equal(
      (await inxt.setName({ ...request, content: record.contenthash })).contenthash,
      record.contenthash,
    )
  })

  test('a network without hosting offers no machine', async () => {
    assert.deepEqual(await inxt.listMachines({ network }), [])
  })

  test('a domain is signed and unsigned', async () => {
    const request = { network, domain, roots: team.rootAddress }
    await inxt.claimDomain({ ...request, site })
    const { records } = await inxt.signDomain({ ...request, edges: 'all' })
    assert.deepEqual((await inxt.readDomain(request)).signer!.facts.ds, records.ds)
    assert.ok((await inxt.prepareZoneKeys({ zone: domain })).ds.includes(`${domain}. IN DS ${records.ds[0]}`))
    const warnings: string[] = []
    await inxt.unsignDomain({ ...request, onWarning: text => warnings.push(text) })
    assert.match(warnings.join(), /never reached the parent/)
    const { signer, claims, says } = await inxt.readDomain(request)
    assert.deepEqual([signer, claims[0]!.ownerName], [undefined, 'the team'])
    assert.doesNotMatch(says, /0x/)
  })

  test('a revoked key names the secondary that has used it', async () => {
    const request = { network, domain, name: 'copy', server: team.rootAddress }
    await inxt.createDnsKey({ ...request, isReadOnly: true, file: at('copy.key') })
    assert.deepEqual((await inxt.listDnsKeys(request)).keys, [
      { name: 'copy', names: [], types: [], isKnownToEdges: true, madeBy: 'ada', isValid: true },
    ])
    await inxt.addSecondary({ ...request, keyName: 'copy' })
    await assert.rejects(
      inxt.setPrimary({ ...request, tsigFile: at('copy.key') }),
      /may not change all records/,
    )
    assert.deepEqual((await inxt.revokeDnsKey(request)).stoppedServers, [request.server])
    assert.equal((await inxt.listTransfers(request)).servers[0]!.key, null)
    await inxt.removeSecondary(request)
    assert.deepEqual((await inxt.listTransfers(request)).servers, [])
  })

  test('an empty list is refused where an omitted one means all', async () => {
    const grant = { network, role: 'publisher', sites: [], member: 'ada', team: site } as const
    const key = { network, domain, name: 'wide', file: at('wide.key') }
    for (const call of [
      () => inxt.inviteMember(grant),
      () => inxt.setRole(grant),
      () => inxt.setOpenTeamRole(grant),
      () => inxt.addToTeam({ ...grant, code: '', name: 'bob' }),
      () => inxt.createDnsKey({ ...key, names: [] }),
      () => inxt.createDnsKey({ ...key, types: [] }),
      () => inxt.registerService({ network, under: site, name: 'db', type: 'http', port: 80, allow: [] }),
      () => inxt.allowEdges({ network, named: [] }),
      () => inxt.publishFromIpfs(at('site.car'), site, { network, gateway: [] }),
    ])
      await assert.rejects(call, { code: 'input/invalid', message: /is an empty list/ })
    assert.equal((await inxt.inviteMember({ network, role: 'viewer' })).sites, 'all')
    assert.deepEqual((await inxt.createDnsKey(key)).key.names, ['*'])
  })

  test('a service is listed while it is kept, and is withdrawn afterwards', async () => {
    const request = { network, under: site, name: 'wiki', type: 'http', port: 8080, check: 'none' }
    const service = await inxt.registerService({ ...request, hosts: ['127.0.0.1'], keep: true })
    assert.deepEqual([service.address, service.confirmedBy], [`http://wiki.shop.${team.suffix}:8080/`, 1])
    assert.equal((await inxt.listServices(request))[0]!.name, 'wiki')
    await service.keepUntil!(AbortSignal.abort())
    assert.deepEqual(await inxt.listServices(request), [])
  })

  test('a refused origin names the setting, and its publication has a valid receipt', async () => {
    const warnings: string[] = []
    const request = { network, site: 'front', onWarning: (text: string) => warnings.push(text) }
    const { receipts } = await inxt.proxySite({
      ...request,
      settings: { origin: `http://${team.rootAddress}` },
    })
    assert.match(warnings.join(), /502: .*origin\.privateNetworks/)
    const checked = await inxt.verifyReceipts({
      network,
      receipts: [...receipts, { ...receipts[0]!, signedAt: 1 }],
    })
    assert.deepEqual(
      checked.map(({ problem }) => problem),
      [undefined, 'the signature is not that of the edge'],
    )
  })

  test('a webhook gets a test message, and is removed again', async () => {
    let messages = 0
    await using server = createServer((_, response) => response.end(`${++messages}`)).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    await inxt.changeNotifications({ network, webhook: `${origin}/hook` })
    assert.ok(messages > 0)
    const { webhook } = await inxt.readNotifications({ network })
    assert.equal(webhook!.origin, origin)
    const other = await inxt.changeNotifications({ network, webhook: `${origin}/other` })
    assert.ok(other.webhook!.setAt! > webhook!.setAt!)
    await team.json('ada', `network notify remove --network ${team.suffix}`)
    assert.ok(!(await inxt.readNotifications({ network })).webhook)
  })
})
