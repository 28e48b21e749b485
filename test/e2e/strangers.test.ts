// What an unauthenticated client, or a member of another site, can read from a private network.
// Each thing that must stay private contains a marker.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { globSync } from 'node:fs'
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { after, before, describe, test } from 'node:test'
import { type EdgeStatus, edgeApi } from '../../base/api/edge.ts'
import { callEdge, requestEdge } from '../../base/io/edge-client.ts'
import { writeWhole } from '../../base/io/file.ts'
import { createHttpClient, type HttpRequestOptions } from '../../base/io/http-client.ts'
import { proofField, proofText } from '../../base/io/key-proofs.ts'
import { silentLog } from '../../base/io/log.ts'
import { keyText, processKey } from '../../base/io/pinned/key-certificate.ts'
import { createMeter } from '../../base/meter.ts'
import { dayMs } from '../../base/time-units.ts'
import { checkServer } from '../../cli/commands/edge/check-server.ts'
import { openChainFor } from '../../cli/open-chain.ts'
import { signedGrant } from '../../client/access/signed-grant.ts'
import { findEdges } from '../../client/io/find-network.ts'
import { PrivateEdges } from '../../client/io/private-edges.ts'
import { readBlocksFrom } from '../../client/io/read-blocks-from-edges.ts'
import { contenthashOf } from '../../client/publish/point-name.ts'
import type { Preview } from '../../client/publish/preview.ts'
import { withLinkTokens } from '../../client/publish/preview-links.ts'
import type { Publication } from '../../client/publish/publish.ts'
import type { DescribedVersion, SitePreview } from '../../client/publish/version-history.ts'
import { edgeSettings } from '../../client/server/edge-settings.ts'
import { blockOf } from '../../content/dag/block.ts'
import { writeCar } from '../../content/dag/car.ts'
import { formatCid, parseCid, rawCodec } from '../../content/dag/cid.ts'
import { buildFixture } from '../../content/dag/testing-dags.ts'
import { dashboardOfEdge } from '../../dashboard/server/edge-dashboard.ts'
import { startDashboard } from '../../dashboard/server/start.ts'
import { chunksOf, collect, noBody } from '../../edge/semantics/body.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import { openSiteGateway } from '../../local-resolver/io/site-gateway.ts'
import type { RegistryNames } from '../../local-resolver/registry-names.ts'
import { openIdentity } from '../../overlay/io/identity.ts'
import { noHash } from '../../registry-contract/built-in/blocks.ts'
import { selector } from '../../registry-contract/built-in/call-data.ts'
import { parseEdgeUrls } from '../../registry-contract/built-in/edge-urls.ts'
import { sealEnvelope } from '../../registry-contract/built-in/signatures.ts'
import { readTeam } from '../../registry-contract/io/read-team.ts'
import { NameTransactions } from '../../registry-contract/io/wallet/name-transactions.ts'
import { createWallet } from '../../registry-contract/io/wallet/wallet.ts'
import { domainHash } from '../../registry-contract/names/domain-claims.ts'
import { childNode } from '../../registry-contract/names/label.ts'
import { withCode } from '../../registry-contract/signed/earlier-code.ts'
import { readKeyToken } from '../../registry-contract/signed/key-token.ts'
import { allSites, smokeTestRoot, versionsRoot } from '../../registry-contract/signed/upload-grant.ts'
import { noteText } from '../../registry-contract/signed/version-note.ts'
import { unauthenticatedStatus } from '../../services/monitoring/public-status.ts'
import { publisherApi } from '../../services/publish/api/publisher.ts'
import { createDashboardClient } from '../dashboard-client.ts'
import { runInxt } from '../harness/launcher.ts'
import { outputOf, until } from '../harness/processes.ts'
import { apiTables } from '../manual/api-tables.ts'
import { startTeamNetwork, type TeamEdge, type TeamNetwork, withCommandPool } from './team-network.ts'

const marker = `marker${randomBytes(8).toString('hex')}`
const rules = JSON.stringify({ access: [{ path: ['/staging/*', '/plan.html'], passwordSecret: 'USERS' }] })
const middleware = `export const onRequest = () => new Response('no', { status: 403 }) // ${marker}`
const folders = {
  open: { 'index.html': 'for everybody' },
  draft: { 'index.html': `draft ${marker}`, [`${marker}.txt`]: 'a name', 'a.css': `/* ${marker} */` },
  closed: {
    'index.html': 'start page',
    'staging/index.html': `staging ${marker}`,
    'staging/404.html': `lost ${marker}`,
    [`staging/${marker}.bin`]: marker + randomBytes(1 << 20).toString('hex'),
    'plan.html': `plan ${marker}`,
    '_proxy.json': rules,
    _redirects: '/go/* /staging/:splat 200\n/lost /staging/404.html 404\n',
  },
  sealed: {
    '_functions.json': '{}',
    'functions/inner/_middleware.js': middleware,
    'inner/a.html': `inner ${marker}`,
    _redirects: '/go/* /inner/:splat 200\n',
  },
  ruled: {
    'index.html': 'beside rules',
    // Edges refuse this port, so nothing connects to it.
    _redirects: `/api/* http://127.0.0.1:1/${marker}/:splat 200\n`,
    _headers: `/absent\n  X-Key: ${marker}\n`,
    '_smoke-test': `/\n# ${marker}\n`,
  },
  hosted: { '_app.json': '{}', 'images/layer': `layer ${marker}`, _redirects: '/* app:hosted 200!\n' },
  readable: {
    '_functions.json': '{}',
    'functions/inner/_middleware.js': middleware,
    'inner/a.html': `readable ${marker}`,
    _redirects: '/go/* /:splat 200\n',
  },
}
const paths = [
  '',
  'staging/',
  'plan',
  'plan.html',
  'lost',
  'a.css',
  'images/layer',
  'inner/a',
  'functions/inner/_middleware.js',
  'api/a',
  '_redirects',
  '_headers',
  '_smoke-test',
]
const cidOf = (text: string): string => formatCid(blockOf(rawCodec, Buffer.from(text)).cid)
const markedBlocks = Object.values(folders)
  .flatMap(files => Object.values(files))
  .flatMap(text => (text.includes(marker) && text.length < 1000 ? cidOf(text) : []))

describe('an unauthenticated client at a private network', () => {
  const stack = new AsyncDisposableStack()
  const client = createHttpClient({ connectionsMax: 4 })
  const roots: Record<string, string> = {}
  let network: TeamNetwork
  let preview: Preview
  let closed: Publication

  async function ask(edge: TeamEdge, target: string, options: Partial<HttpRequestOptions> = {}) {
    const url = `http://${edge.address}:${edge.httpPort}${target}`
    const { status, headers, body } = await client.request(url, {
      bytesMax: 1e8,
      totalMs: 30_000,
      ...options,
    })
    return { status, headers, text: body!.toString('latin1') }
  }

  function visit(url: string, headers: Record<string, string> = {}, edge = network.edges.at(-1)!) {
    const { host, pathname, search } = new URL(url)
    return ask(edge, pathname + search, { headers: { host, ...headers } })
  }

  async function answerOf(handler: Handler, host: string, target: string) {
    const { status, body } = await handler({
      method: 'GET',
      target,
      version: '1.1',
      secure: false,
      client: '127.0.0.1',
      body: noBody,
      fields: [['Host', host]],
      receivedAt: Date.now(),
      signal: AbortSignal.timeout(30_000),
    })
    return { status, text: body === undefined ? '' : `${Buffer.from(await collect(chunksOf(body), 1e7))}` }
  }

  before(async () => {
    stack.defer(() => client.close())
    network = withCommandPool(await startTeamNetwork(2, stack), stack)
    for (const [name, files] of Object.entries(folders))
      for (const [path, text] of Object.entries(files)) {
        await mkdir(dirname(join(network.folder, name, path)), { recursive: true })
        await writeFile(join(network.folder, name, path), text)
      }
    await writeFile(join(network.folder, 'users'), 'USERS=sesame')
    await network.json('ada', `network join ${network.invitation} --as ada`)
    const publish = async (name: string, more = '') => {
      const done = await network.json<Publication>('ada', `publish ${name} ${name} -m ${marker}${more}`)
      roots[name] = done.root
      return done
    }
    await publish('open')
    closed = await publish('closed')
    await publish('sealed')
    await publish('ruled')
    await publish('hosted')
    await publish('readable', ' --public-code')
    await network.json('ada', 'secret import users closed')
    preview = await network.json('ada', `publish draft open --preview --branch next -m ${marker}`)
    roots['draft'] = preview.cid
    const [{ address, httpPort }] = network.edges as [TeamEdge]
    await network.json('eve', `network add http://${address}:${httpPort}/.well-known/inxt-network.json`)
  })
  after(() => stack.disposeAsync())

  test('edges copy what strangers cannot read, and publishing does not warn of a disclosure', async () => {
    for (const edge of network.edges)
      await until(`${edge.address} stores all versions`, 60_000, async () => {
        const { holds } = (await callEdge(edge, edgeApi.status)).content
        return Object.values(roots).every(root => holds.includes(root)) || undefined
      })
    assert.doesNotMatch(closed.ruleNotes.join('\n'), /by their CID|does not apply/)
  })

  test('no route of the API has the marker, also not over the channel with a grant of a stranger', async () => {
    const [edge] = network.edges as [TeamEdge]
    await using chain = await openChainFor({ data: edge.data })
    const channel = await PrivateEdges.open(chain)
    const key = { privateKey: `0x${randomBytes(32).toString('hex')}` }
    const wallet = await createWallet({ rpc: chain.rpc, chainId: chain.addresses.chainId, key })
    const terms = {
      name: allSites,
      root: versionsRoot,
      untilAt: Date.now() + 600_000,
      holder: channel.holder,
    }
    const authorization = await signedGrant(wallet, terms)
    const ways = [{}, { connect: channel.encrypted(edge).connect, headers: { authorization } }]
    const cids = [...Object.values(roots), ...markedBlocks]
    const routes = (await apiTables()).flatMap(table => table.routes)
    assert.ok(routes.length > 50)
    for (const { method, path, isForTeam } of routes) {
      const values = /<(cid|hash|id)>/.test(path) ? cids : path.includes('<') ? Object.keys(roots) : ['']
      const body = method === 'POST' && JSON.stringify({ cids, roots: cids })
      for (const value of values)
        for (const way of ways) {
          const target = path.replace(/<\w+>/g, value)
          const { status, text } = await until(`${target} is within its rate`, 30_000, async () => {
            const answer = await ask(edge, target, { method, ...way, ...(body && { body }) })
            return answer.status === 429 ? undefined : answer
          })
          assert.ok(!text.includes(marker), `${method} ${target}`)
          if (isForTeam) assert.equal(status, 403, `${method} ${target}: ${text}`)
        }
    }
    for (const way of ways)
      for (const cid of [...markedBlocks, roots['closed'], roots['readable'], roots['draft']])
        assert.equal((await ask(edge, `/ipfs/${cid}?format=raw`, way)).status, 403, cid)
  })

  test('the chain shows a stranger the edges and a known name, and neither blocks nor members', async () => {
    await using chain = await openChainFor({ data: network.edges[0]!.data })
    const { contracts, suffixNode, builtIn } = chain.addresses
    const { address: names } = contracts.NameRegistry
    const post = (path: string, body: object) =>
      ask(network.edges[0]!, `/inxt/chain/${path}`, { method: 'POST', body: JSON.stringify(body) })
    const call = (method: string, ...params: unknown[]) => post('rpc', { id: 1, method, params })
    for (const refused of [
      call('inxt_teamEvents', 'latest'),
      call('eth_getLogs', { fromBlock: '0x0' }),
      call('eth_getLogs', { fromBlock: '0x0', address: [contracts.EdgeRegistry.address, names] }),
      call('eth_getBlockByNumber', '0x1', true),
      call('eth_getProof', names, ['0x0'], 'latest'),
      call('eth_call', { to: builtIn!.members, data: selector('members()') }),
    ])
      assert.equal((await refused).status, 403)
    assert.deepEqual(JSON.parse((await call('eth_getBlockByNumber', '0x1')).text).result.transactions, [])
    assert.ok(JSON.parse((await call('inxt_name', childNode(suffixNode, 'open'))).text).result.sequence > 0)
    // A removed server has such requests, with the signatures of the other edges.
    const { key } = await openIdentity(join(network.edges[1]!.data, 'identity.pem'))
    const request = {
      id: '1',
      terms: [],
      promise: { number: 1, sequencer: noHash },
      hash: noHash,
      holdMs: 0,
      blocks: [],
    }
    const { text } = await post('sync', sealEnvelope(key, 'sync-request', request))
    assert.deepEqual(JSON.parse(JSON.parse(text).text).blocks, [])
    const status = await callEdge(network.edges[0]!, edgeApi.status)
    // A peer id or the hash of the commit may contain the first three letters of a CID.
    assert.doesNotMatch(JSON.stringify(unauthenticatedStatus(status)), /bafybei|bafkrei|hosted/)
    using blocks = readBlocksFrom(parseEdgeUrls(chain.rpc.url))
    assert.match(`${await blocks.get(parseCid(cidOf(folders.hosted['images/layer'])))}`, /^layer/)
  })

  test('the details of the status need the local secret, also from the server itself', async () => {
    const [edge, otherEdge] = network.edges as [TeamEdge, TeamEdge]
    const secretOf = async ({ data }: TeamEdge) => (await readFile(join(data, 'local-secret'), 'utf8')).trim()
    const statusWith = async (headers: Record<string, string>) =>
      JSON.parse((await ask(edge, '/inxt/status', { headers })).text)
    for (const headers of [{}, { 'inxt-secret': await secretOf(otherEdge) }]) {
      const { ends, serving, startedAt } = await statusWith(headers)
      assert.equal(ends, undefined)
      // `inxt edge upgrade` of 0.5.0 and the Ansible role have no secret.
      assert.ok(serving.includes(edge.address) && startedAt > 0)
    }
    assert.ok((await statusWith({ 'inxt-secret': await secretOf(edge) })).ends)
    const line = `status --data ${edge.data}`
    const { edges } = await network.json<{ edges: EdgeStatus[] }>('server', line)
    assert.deepEqual(
      edges.filter(({ ends }) => ends).map(({ address }) => address),
      [edge.address],
    )
  })

  test('the gateway sends public versions, and no block, CAR or listing of the others', async () => {
    for (const edge of network.edges) {
      assert.match((await ask(edge, `/ipfs/${roots['open']}?format=car`)).text, /for everybody/)
      const hidden = Object.values(roots).filter(root => root !== roots['open'])
      const files = [`${roots['closed']}/plan.html`, `${roots['ruled']}/_redirects`]
      for (const target of [...hidden, ...files, ...markedBlocks, cidOf('a guess')])
        for (const format of ['raw', 'car']) {
          const headers = { 'inxt-root': roots['open']! }
          assert.equal((await ask(edge, `/ipfs/${target}?format=${format}`, { headers })).status, 403, target)
        }
      assert.doesNotMatch((await ask(edge, `/routing/v1/providers/${markedBlocks[0]}`)).text, /Addrs/)
    }
  })

  test('no host and no rewrite leads to a protected file or a preview', async () => {
    const hosts = Object.entries(roots).flatMap(([name, root]) => {
      const site = name === 'draft' ? 'open' : name
      return [site, `${root}.ipfs`, `${root.slice(-8)}--${site}.ipfs`, `next--${site}.ipfs`]
    })
    for (const host of new Set(hosts))
      for (const path of paths.flatMap(one => [one, `go/${one}`])) {
        const url = `http://${host}.${network.suffix}/${path}`
        assert.ok(!(await visit(url)).text.includes(marker), url)
      }
    const authorization = `Basic ${Buffer.from(':sesame').toString('base64')}`
    for (const path of ['staging/', 'go/', 'plan']) {
      const url = `http://closed.${network.suffix}/${path}`
      const { text, headers } = await visit(url, { authorization })
      assert.match(text, new RegExp(marker), url)
      assert.match(headers['cache-control']!, /^private/, url)
      assert.equal((await visit(url)).status, 401, url)
    }
    assert.equal((await visit(`http://${roots['open']}.ipfs.${network.suffix}/`)).text, 'for everybody')
    assert.equal((await visit(`http://${roots['ruled']}.ipfs.${network.suffix}/`)).text, 'beside rules')
  })

  test('an earlier version and its functions open only with its link, and its hashed files stay', async () => {
    const write = async (files: Record<string, string>): Promise<void> => {
      await rm(join(network.folder, 'fixed'), { recursive: true, force: true })
      for (const [path, text] of Object.entries(files))
        await writeWhole(join(network.folder, 'fixed', path), text)
    }
    const [removed, script] = [`removed ${marker}`, 'assets/app-3f9a1c7e.js']
    await write({
      'index.html': 'first',
      'removed.txt': removed,
      [script]: 'old script',
      '_functions.json': '{}',
      'functions/hole.js': `export const onRequest = () => new Response('hole ${marker}')`,
    })
    const guest = await network.json<Preview>('ada', 'publish fixed fixed --preview')
    await network.json('ada', `promote fixed ${guest.cid}`)
    await write({ 'index.html': 'second', _redirects: `/absent /?key=${marker} 302\n` })
    await network.json('ada', 'publish fixed fixed --yes')
    const [live, earlier] = await network.json<DescribedVersion[]>('ada', 'history fixed')
    const { origin, search } = new URL(earlier!.url!)
    const site = `http://fixed.${network.suffix}`
    for (const edge of network.edges) {
      const textAt = async (url: string) => (await visit(url, {}, edge)).text
      assert.equal(await textAt(live!.url!), 'second')
      assert.equal(await textAt(`${site}/${script}`), 'old script')
      assert.equal(await textAt(`${origin}/hole${search}`), `hole ${marker}`)
      assert.equal((await visit(`${origin}/hole${new URL(guest.url).search}`, {}, edge)).status, 403)
      for (const start of [site, origin, `http://${guest.cid}.ipfs.${network.suffix}`])
        for (const path of ['hole', 'removed.txt'])
          assert.ok(!(await textAt(`${start}/${path}`)).includes(marker), `${start}/${path}`)
      for (const target of [guest.cid, `${guest.cid}/removed.txt`, cidOf(removed)])
        for (const format of ['raw', 'car'])
          assert.equal((await ask(edge, `/ipfs/${target}?format=${format}`)).status, 403, target)
    }
    await network.json('ada', 'preview-link fixed --revoke')
    assert.equal((await visit(earlier!.url!)).status, 403)
    await network.json('ada', 'rollback fixed')
    assert.equal((await visit(`${site}/hole`)).text, `hole ${marker}`)
    await network.json('ada', 'unpublish fixed --yes')
  })

  test('commands and the dashboard show versions to a member, and not to an unauthenticated client', async () => {
    for (const line of ['history open', `diff open ${preview.cid}`]) {
      assert.match(JSON.stringify(await network.json('ada', line)), new RegExp(marker), line)
      const { stdout, stderr } = await network.run('eve', `${line} --network ${network.suffix}`)
      assert.doesNotMatch(stdout + stderr, new RegExp(marker))
      assert.match(stdout + stderr, line.startsWith('diff') ? /only to their team/ : /needs a key/)
    }
    assert.match((await network.run('ada', 'publish open closed --yes')).stderr, /^password .*\/staging/m)
    await network.json('ada', 'publish open closed --weaken-protection')
    assert.equal((await network.json<Publication>('ada', 'rollback closed')).root, roots['closed'])
    const { data } = network.edges[0]!
    const options = { data, config: join(data, 'edge.json'), set: [], preset: 'internet' }
    await using dashboard = dashboardOfEdge(options, (await edgeSettings(options)).settings, checkServer)
    const site = await createDashboardClient(dashboard).post('/do/site', { name: 'open' })
    assert.equal(JSON.parse(site.text).code, 'wallet/refused', site.text)
    assert.ok(!site.text.includes(marker))
  })

  test('the resolver of an unauthenticated client checks public sites, and passes the others to an edge', async () => {
    const latest = (label: string) => ({ site: { contentCid: roots[label], sequence: 1 } })
    const meter = createMeter()
    const { handler } = await openSiteGateway(
      {
        http: { address: '127.0.0.1', port: 0 },
        suffix: network.suffix,
        isPrivate: true,
        folder: join(network.folder, 'resolver'),
        bytesMax: 1e8,
        meter,
        log: silentLog,
        names: { latest, find: async () => ({}) } as unknown as RegistryNames,
        near: () => network.edges.map(edge => ({ edge: { ...edge, dnsPort: 0, httpsPort: 0 }, rttMs: 1 })),
        onMismatch: assert.fail,
      },
      stack,
    )
    const read = (site: string, path = '/') => answerOf(handler, `${site}.${network.suffix}`, path)
    assert.equal((await read('open')).text, 'for everybody')
    assert.equal((await read('ruled')).text, 'beside rules')
    assert.equal((await read('closed')).text, 'start page')
    assert.equal((await read('closed', '/go/')).status, 401)
  })

  test('a link opens one preview, for curl and for a browser, and no shared cache keeps it', async () => {
    const { origin, search } = new URL(preview.url)
    for (const edge of network.edges) {
      const { text, headers } = await visit(preview.url, {}, edge)
      assert.equal(text, folders.draft['index.html'])
      assert.deepEqual(
        [headers['cache-control'], headers['referrer-policy']],
        ['private, no-cache', 'no-referrer'],
      )
      assert.equal((await visit(`${origin}/`, {}, edge)).status, 403)
    }
    const first = await visit(`${origin}/a.css${search}&a=1`, { accept: 'text/html' })
    assert.deepEqual([first.status, first.headers.location], [303, `${origin}/a.css?a=1`])
    const [cookie, ...attributes] = first.headers['set-cookie']![0]!.split('; ')
    assert.ok(attributes.includes('HttpOnly'))
    const second = await visit(first.headers.location!, { cookie: `other=1; ${cookie}` })
    assert.deepEqual(
      [second.text, second.headers['cache-control']],
      [folders.draft['a.css'], 'private, no-cache'],
    )
    const [branch] = preview.branchUrls as [string]
    assert.equal((await visit(branch)).status, 200)
    assert.equal((await visit(new URL(branch).origin + search)).status, 403)
  })

  test('a member of another site gets no protected content by its CID, and can publish the same files', async () => {
    const invite = `network invite publisher --site shop --data ${network.edges[0]!.data}`
    const { invitation } = await network.json<{ invitation: string }>('server', invite)
    await network.json('gus', `network join ${invitation} --as gus`)
    const own = await network.json<Publication>('gus', 'publish open shop')
    assert.equal(own.uploadedBlocks, 0)
    const closedRoot = roots['closed']!
    for (const [line, refusal] of [
      [`name set shop --content ${closedRoot} --force --yes`, /not a version of your sites/],
      [`name set shop --zone ${closedRoot} --yes`, /not a version of your sites/],
      [`promote shop ${preview.cid}`, /withholds those of other sites/],
      [`diff ${own.root} ${roots['hosted']}`, /only to their team/],
      ['history closed', /gus has no right to closed/],
    ] as const)
      assert.match((await network.run('gus', line)).stderr, refusal, line)

    await using chain = await openChainFor({ data: network.edges[0]!.data })
    const channel = await PrivateEdges.open(chain)
    const key = JSON.parse(await readFile(globSync(join(network.folder, 'gus/inxt/members/*'))[0]!, 'utf8'))
    const wallet = await createWallet({ rpc: chain.rpc, chainId: chain.addresses.chainId, key })
    const { root: linking, blocks } = await buildFixture({ 'index.html': folders.closed['plan.html'] })
    const [root, plan] = [formatCid(linking), cidOf(folders.closed['plan.html'])]
    const grant = (name: string, purpose: string) =>
      signedGrant(wallet, { name, root: purpose, untilAt: Date.now() + 600_000, holder: channel.holder })
    const authorization = await grant('shop', root)
    const car = await buffer(writeCar([linking], [blocks.get(root)!]))
    const versions = [{ root }]
    for (const edge of network.edges.map(one => channel.encrypted(one))) {
      const answer = await callEdge(edge, publisherApi.missing, { authorization, body: { cids: [plan] } })
      assert.deepEqual(answer.missing, [plan])
      await callEdge(edge, publisherApi.blocks, { authorization, body: car })
      await assert.rejects(callEdge(edge, publisherApi.complete, { authorization }), /was not uploaded/)
      const trial = { params: { root }, authorization: await grant('shop', smokeTestRoot + root) }
      await assert.rejects(callEdge(edge, publisherApi.migrateVersion, trial), /not a version of your sites/)
      const note = { at: Date.now(), isPreview: true, versions }
      const signature = await wallet.sign(noteText(channel.holder.network, 'shop', note))
      const keep = { params: { name: 'shop' }, body: { ...note, signature } }
      await assert.rejects(callEdge(edge, publisherApi.keepVersions, keep), /not a version of your sites/)
      const code = { root: closedRoot, days: [Math.floor(Date.now() / dayMs)] }
      const list = { ...note, isPreview: false, versions: [withCode({ root: own.root }, code)] }
      const body = { ...list, signature: await wallet.sign(noteText(channel.holder.network, 'shop', list)) }
      await callEdge(edge, publisherApi.keepVersions, { ...keep, body })
      const way = { connect: edge.connect, headers: { authorization: await grant(allSites, versionsRoot) } }
      for (const cid of [...markedBlocks, closedRoot])
        for (const format of ['raw', 'car'])
          assert.equal((await ask(edge, `/ipfs/${cid}?format=${format}`, way)).status, 403, cid)
    }
    const names = new NameTransactions({ wallet, addresses: chain.addresses })
    await assert.rejects(names.setContenthash('shop', contenthashOf(linking)), /not a version of your sites/)

    await mkdir(join(network.folder, 'copy'))
    await writeFile(join(network.folder, 'copy/index.html'), 'start page')
    assert.equal((await network.json<Publication>('gus', 'publish copy shop')).uploadedBlocks, 2)
    for (const edge of network.edges)
      assert.equal((await visit(`http://shop.${network.suffix}/`, {}, edge)).text, 'start page')
    assert.equal((await network.json<Publication>('gus', 'rollback shop')).root, own.root)
  })

  test('a member of one site finds no other site or domain, in any command or answer of an edge', async () => {
    const [site, domain] = [marker, `${marker}.test`]
    await writeFile(join(network.folder, 'copy/index.html'), 'of another site')
    const { root } = await network.json<Publication>('ada', `publish copy ${site}`)
    await network.json('ada', `domain claim ${domain} ${site} --cname --yes`)
    await network.json('ada', `key new ${marker} --site ${site} --yes`)
    await network.json('ada', `key new both --site ${site} --site shop --yes`)
    await network.json('server', `network invite viewer --site ${site} --data ${network.edges[0]!.data}`)
    await network.json('gus', 'domain claim shop.test shop --cname --yes')
    await network.json('gus', 'domain dns add shop.test a TXT own')
    assert.ok(
      (await network.json<{ tsig?: object }>('gus', 'key new dns --site shop --scope dns --yes')).tsig,
    )

    await using chain = await openChainFor({ data: network.edges[0]!.data })
    const { contracts, suffixNode, builtIn } = chain.addresses
    const [node, hash] = [childNode(suffixNode, site), domainHash(domain)!]
    const hashes = [node, hash, contenthashOf(parseCid(root))].map(one => one.slice(2))
    const foreign = new RegExp([marker, Buffer.from(marker).toString('hex'), root, ...hashes].join('|'))
    assert.match(JSON.stringify(await network.json('ada', 'network history')), foreign)
    for (const [line, own] of [
      ['network history --limit 1000', /published shop.*registered shop/],
      ['network history ada', /made the key both for shop,/],
      ['network history shop.test', /changed the records of shop\.test/],
      ['network members', /"ada"/],
      ['sites', /shop\.test/],
      ['domain list', /shop\.test/],
      ['key list', /"both"/],
      ['status', /"holds":\["baf/],
    ] as const) {
      const output = JSON.stringify(await network.json('gus', line))
      assert.match(output, own, line)
      assert.doesNotMatch(output, foreign, line)
    }
    for (const line of [`domain dns list ${domain}`, `domain release ${domain} --yes`])
      assert.match((await network.run('gus', line)).stderr, /gus has no right to marker/, line)

    const key = JSON.parse(await readFile(globSync(join(network.folder, 'gus/inxt/members/*'))[0]!, 'utf8'))
    const wallet = await createWallet({ rpc: chain.rpc, chainId: chain.addresses.chainId, key })
    const headers = { [proofField]: await wallet.sign(proofText(keyText(processKey()))) }
    const askAsGus = (path: string, body?: object) =>
      until(`${path} is within its rate`, 30_000, async () => {
        const sent = body ? { method: 'POST' as const, body: JSON.stringify(body) } : {}
        const options = { ...sent, headers, bytesMax: 1e8, totalMs: 30_000 }
        const answer = await requestEdge(parseEdgeUrls(chain.rpc.url)[0]!, path, options)
        return answer.status === 429 ? undefined : { status: answer.status, text: `${answer.body}` }
      })
    const call = ([method, ...params]: readonly unknown[]) =>
      askAsGus('/inxt/chain/rpc', { id: 1, method, params })
    const height = Number(await chain.rpc.call('eth_blockNumber', []))
    const members = (await readTeam(chain.rpc, chain.addresses))!.people.members()
    const newest = { senders: [], subjects: [], before: height + 1, count: 100 }
    const answers: string[] = []
    for (const request of [
      ['inxt_teamEvents', 'latest'],
      ['eth_getLogs', { fromBlock: '0x0' }],
      ['eth_getLogs', { fromBlock: '0x0', topics: [null, [node, hash]] }],
      ['inxt_newestTransactions', newest],
      ['inxt_newestTransactions', { ...newest, senders: members.map(({ account }) => account) }],
      ['inxt_newestTransactions', { ...newest, subjects: [node, hash] }],
      ['eth_call', { to: builtIn!.members, data: selector('members()') }],
      ...Array.from({ length: height + 1 }, (_, i) => [
        'eth_getBlockByNumber',
        `0x${i.toString(16)}`,
        i % 2 > 0,
      ]),
    ]) {
      const { status, text } = await call(request)
      assert.equal(status, 200, text)
      answers.push(text)
    }
    const transactions = answers.join().matchAll(/(?:"transactionHash":|"transactions":\[)"(0x\w{64})"/g)
    for (const transaction of new Set(Array.from(transactions, match => match[1])))
      for (const method of ['eth_getTransactionByHash', 'eth_getTransactionReceipt'])
        answers.push((await call([method, transaction])).text)
    for (const { method, path } of (await apiTables()).flatMap(table => table.routes))
      if (method === 'GET' && !path.includes('<')) answers.push((await askAsGus(path)).text)
    for (const answer of answers) assert.doesNotMatch(answer, foreign)
    assert.match(answers.join(), /"blockNumber":"0x0"/)
    const lastTwo = await call(['inxt_newestTransactions', { ...newest, count: 2 }])
    assert.equal(JSON.parse(lastTwo.text).result.length, 2)

    const { NameRegistry: names, DomainClaims: claims } = contracts
    const { account: owner } = members.find(({ name }) => name === 'ada')!
    for (const refused of [
      call(['eth_getLogs', { fromBlock: '0x0', topics: [null, node] }]),
      call(['eth_getProof', names.address, ['0x0'], 'latest']),
      call(['eth_call', { to: names.address, data: selector('record(bytes32)') + node.slice(2) }, '0x1']),
      call(['eth_call', { to: claims.address, data: '0x' }]),
      call(['inxt_latestLogs', claims.address, [hash]]),
      askAsGus(`/inxt/domains/${domain}/read`, { owner, known: [] }),
      askAsGus(`/inxt/domains/${domain}`),
      askAsGus(`/inxt/names/${site}/changes`),
      askAsGus('/inxt/registry'),
    ])
      assert.match((await refused).text, /gus has no right to/)

    // The dashboard at the address of the team has the key of its edge.
    const options = { data: network.edges[0]!.data, isTeamAddress: true }
    const server = await startDashboard({ address: '127.0.0.1', port: 0 }, () => findEdges(options), options)
    stack.defer(() => server.close(0))
    const page = async (path: string, token: string, body?: object): Promise<string> => {
      const answer = await fetch(`http://127.0.0.1:${server.port}${path}`, {
        headers: { authorization: `Bearer ${token}` },
        signal: AbortSignal.timeout(60_000),
        ...(body && { method: 'POST', body: JSON.stringify(body) }),
      })
      return answer.text()
    }
    const { nonce, text } = JSON.parse(await page('/sign-in/text', '', { address: wallet.address }))
    const { token } = JSON.parse(await page('/sign-in', '', { nonce, signature: await wallet.sign(text) }))
    for (const [path, own, body] of [
      [`/site-page?owner=${owner}`, /"shop"/],
      ['/do/site', /"versions":\[\{/, { name: 'shop' }],
      ['/visitor', /the key both/],
      ['/network', /"edges"/],
      ['/do/operation', /"gus"/, { name: 'member.list', input: {} }],
    ] as const) {
      const shown = await page(path, token, body)
      assert.match(shown, own, path)
      assert.doesNotMatch(shown, foreign, path)
    }
  })

  test('a key for previews sees its own previews, and neither those of others nor the members', async () => {
    const line = 'key new ci --site open --scope publish-previews --yes'
    const { token } = await network.json<{ token: string }>('ada', line)
    const options = {
      home: join(network.folder, 'ci'),
      cwd: network.folder,
      inside: ['env', `INXT_KEY=${token}`],
    }
    const run = (words: string) => runInxt(words.split(' '), options)
    await mkdir(join(network.folder, 'proposed'))
    await writeFile(join(network.folder, 'proposed/index.html'), 'proposed')
    const own: Preview = JSON.parse(outputOf(await run('publish proposed open --preview --json'), 'preview'))
    for (const edge of network.edges) assert.equal((await visit(own.url, {}, edge)).text, 'proposed')
    const listed: SitePreview[] = JSON.parse(outputOf(await run('preview-link open --json'), 'links'))
    assert.deepEqual(
      listed.map(({ cid }) => cid),
      [own.cid],
    )
    assert.match((await run(`diff open ${preview.cid}`)).stderr, /only to their team/)
    assert.doesNotMatch(outputOf(await run('history open --json'), 'history'), /"ada"/)
    for (const words of ['network members', 'network history'])
      assert.match((await run(words)).stderr, /a key for previews may not read/, words)

    await using chain = await openChainFor({ data: network.edges[0]!.data })
    const key = { privateKey: readKeyToken(token)!.privateKey }
    const wallet = await createWallet({ rpc: chain.rpc, chainId: chain.addresses.chainId, key })
    const [link] = await withLinkTokens(chain, wallet, 'open', [`${new URL(preview.url).origin}/`])
    assert.equal((await visit(link!)).status, 403)
    outputOf(await run('key revoke ci --yes'), 'revocation')
  })

  test('links end by a command, and with the rights of their maker', async () => {
    await network.json('ada', 'preview-link open --revoke')
    for (const edge of network.edges) assert.equal((await visit(preview.url, {}, edge)).status, 403)
    const [ofAda] = await network.json<SitePreview[]>('ada', 'preview-link open')
    assert.equal((await visit(ofAda!.url!)).status, 200)
    await network.json('bob', `network join ${network.invitation} --as bob`)
    await using chain = await openChainFor({ data: network.edges[0]!.data })
    const members = (await readTeam(chain.rpc, chain.addresses))!.people.members()
    const { account } = members.find(({ name }) => name === 'bob')!
    await network.change({ kind: 'role', account, role: 'viewer', sites: ['open'] })
    const [ofBob] = await network.json<SitePreview[]>('bob', 'preview-link open')
    await until(
      'the link of a viewer',
      10_000,
      async () => (await visit(ofBob!.url!)).status === 200 || undefined,
    )
    assert.match(JSON.stringify(await network.json('bob', `diff open ${preview.cid}`)), new RegExp(marker))
    assert.match((await network.run('bob', `diff open ${roots['closed']}`)).stderr, /only to their team/)
    await network.change({ kind: 'role', account, role: 'viewer', sites: ['closed'] })
    await until('its end', 10_000, async () => (await visit(ofBob!.url!)).status === 403 || undefined)
    assert.match((await network.run('bob', 'publish open readable')).stderr, /^error: bob (is a|has no)/m)
    assert.equal((await visit(ofAda!.url!)).status, 200)
    assert.equal((await network.json<Publication>('ada', `promote ${ofAda!.url}`)).root, preview.cid)
    assert.equal((await visit(`${new URL(preview.url).origin}/`)).status, 200)
  })
})
