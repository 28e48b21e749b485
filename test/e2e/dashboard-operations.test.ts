// The operations of the dashboard on a private network of one edge, while somebody else changes things too.

import assert from 'node:assert/strict'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { devNull } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { after, before, describe, test } from 'node:test'
import * as v from 'valibot'
import { callEdge } from '../../base/io/edge-client.ts'
import { lockOwner } from '../../base/io/folder-lock.ts'
import { openChainFor } from '../../cli/open-chain.ts'
import { addDenyRule } from '../../client/content/deny-rules.ts'
import { addRecord, removeRecord } from '../../client/domains/change-records.ts'
import { signerOf } from '../../client/domains/describe-signer.ts'
import { createDnsKey } from '../../client/domains/dns-key-requests.ts'
import { importDomain } from '../../client/domains/import-domain.ts'
import { releaseDomain } from '../../client/domains/release-domains.ts'
import { listClaims } from '../../client/edges/registry-from-edges.ts'
import { healthOfSite } from '../../client/health/site-state.ts'
import { findEdges } from '../../client/io/find-network.ts'
import type { Network } from '../../client/network/network-profile.ts'
import type { Question } from '../../client/operations/question.ts'
import { publishRuleFiles } from '../../client/proxy/publish-rule-files.ts'
import { contenthashOf } from '../../client/publish/point-name.ts'
import { removeRule } from '../../client/rules/site-rules.ts'
import { removeMember } from '../../client/team/removal-requests.ts'
import { setRole } from '../../client/team/team-requests.ts'
import { keepZoneFile, publishZoneFile } from '../../client/zone-files/publish-zone-file.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { networkOverview } from '../../dashboard/overviews/network-overview.ts'
import { zoneUploads } from '../../dashboard/overviews/zone-uploads.ts'
import { servingOf } from '../../dashboard/page/sites/serving-state.ts'
import type { ActionContext } from '../../dashboard/server/action-context.ts'
import {
  type OperationName,
  operations,
  type ResultOf,
} from '../../dashboard/server/operations/all-operations.ts'
import type { Operation } from '../../dashboard/server/operations/operation.ts'
import { runOperation } from '../../dashboard/server/run-operation.ts'
import { ReceivedFolders } from '../../dashboard/server/uploaded-folders.ts'
import { actions } from '../../dashboard/server/wallet-actions.ts'
import { applicationFile } from '../../edge/sites/applications.ts'
import { hostingApi } from '../../features/containers/api.ts'
import type { Application } from '../../features/containers/service/application.ts'
import { parseInvitation } from '../../registry-contract/built-in/invitation.ts'
import { Members } from '../../registry-contract/built-in/io/members.ts'
import { newPrivateKey } from '../../registry-contract/built-in/io/testing-network.ts'
import { teamCall } from '../../registry-contract/built-in/team-changes.ts'
import { NameTransactions } from '../../registry-contract/io/wallet/name-transactions.ts'
import { createWallet, type Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import { monitoringApi } from '../../services/monitoring/api.ts'
import { until } from '../harness/processes.ts'
import { describeLimitedDashboard } from './limited-dashboard.ts'
import { describeProtectedHosts } from './protected-hosts.ts'
import { describeStaleChanges, type TestInput } from './stale-changes.ts'
import { startTeamNetwork, type TeamNetwork, withCommandPool } from './team-network.ts'
import { describeTeamRecords } from './team-records.ts'
import { describeTeamKeys } from './team-zone-keys.ts'

describe('operations of the dashboard', () => {
  const stack = new AsyncDisposableStack()
  const domain = 'example.test'
  const declined = { code: 'input/declined' }
  const warnings: string[] = []
  const questions: Question[] = []
  let team: TeamNetwork
  let network: Network
  let [ada, ben, cleo, dora] = [] as unknown as [Wallet, Wallet, Wallet, Wallet]
  let admit: (name: string, invitation?: string) => Promise<Wallet>
  const asAda = () => ({ network, openWallet: async () => ada })

  /**
   * Ada uses the page unless another wallet is given, and answers each question with no. Without `shown`, her page is
   * up to date, and a dialog that adds something shows nothing.
   */
  async function perform<Name extends OperationName>(
    name: Name,
    given: TestInput<Name>,
    wallet = ada,
  ): Promise<ResultOf<Name>> {
    const { data } = team.edges[0]!
    const context = {
      network,
      options: { data },
      visitor: {
        address: wallet.address,
        openWallet: async () => wallet,
        isLocal: name === 'service.remove',
      },
      page: {
        emit: ({ warning }: { warning: string }) => warnings.push(warning),
        askWallet: async (_: string, [question]: [Question]) => void questions.push(question),
      },
    }
    const row = operations[name as OperationName]
    let input: object = given
    if (row.kind === 'replacement' && !('shown' in input)) {
      const request = { network, openWallet: async () => wallet }
      const parsed = v.parse(v.omit((row as Operation).input, ['shown']), given)
      const shown = 'question' in row ? null : await row.current(parsed as never, request as never)
      input = { ...input, shown: shown ?? null }
    }
    return runOperation(context as unknown as ActionContext, { name, input }) as Promise<ResultOf<Name>>
  }

  before(async () => {
    team = withCommandPool(await startTeamNetwork(1, stack), stack)
    const { data } = team.edges[0]!
    for (const kind of ['CONFIG', 'CACHE']) process.env[`XDG_${kind}_HOME`] = join(team.folder, 'ada')
    network = { ...(await findEdges({ data })), walletFile: devNull }
    const { rpc, addresses } = stack.use(await openChainFor({ data }))
    admit = async (name, invitation = team.invitation) => {
      const key = { privateKey: newPrivateKey() }
      const wallet = await createWallet({ rpc, chainId: addresses.chainId, key })
      await new Members(wallet, addresses).join(wallet, parseInvitation(invitation), 'publisher', name)
      return wallet
    }
    ;[ada, ben, cleo] = [await admit('ada'), await admit('ben'), await admit('cleo')]
    dora = await admit('dora')
    await team.change({ kind: 'role', account: ada.address, role: 'administrator', sites: 'all' })
    await team.change({ kind: 'role', account: ben.address, role: 'publisher', sites: 'all' })
    // The edge refuses an origin on loopback, so no request reaches it.
    await perform('origin.connect', { site: 'shop', origin: `http://${team.rootAddress}:8080` })
    await perform('domain.claim', { domain, site: 'shop' })
  })
  after(() => stack.disposeAsync())

  test('a reviewed change of records is made only as it was shown', async () => {
    const record = { domain, name: 'note', type: 'TXT' }
    const add = async (input: { data: string; ttlS?: number }) => {
      const { digest } = await perform('dns.add', { ...record, ...input, dryRun: true })
      return () => perform('dns.add', { ...record, ...input, shown: digest })
    }
    const { change } = await (await add({ data: 'first' }))()
    const undo = { domain, change: change! }
    const late = await add({ data: 'late' })
    const { digest } = await perform('dns.undo', { ...undo, dryRun: true })
    await (await add({ data: 'other', ttlS: 77 }))()
    await assert.rejects(late(), declined)
    await assert.rejects(perform('dns.undo', { ...undo, shown: digest }), declined)
    assert.equal((await perform('dns.list', { domain })).records.length, 2)
    const again = await perform('dns.undo', { ...undo, dryRun: true })
    assert.notEqual((await perform('dns.undo', { ...undo, shown: again.digest })).change, null)
  })

  const reverseZone = '0/26.2.0.192.in-addr.arpa'
  const upload = (name: string, text: string) => ({ name, base64: Buffer.from(text).toString('base64') })
  const mailZone = upload('mail-only.test.zone', '@ 60 MX 10 mx.example.net.\nnote 60 TXT first\n')
  const listed = async (wallet = ada) => (await perform('domain.list', {}, wallet)).domains
  const recordsOf = async (domain: string) =>
    (await perform('dns.list', { domain })).records.map(({ name, type, data }) => `${name} ${type} ${data}`)

  test('uploaded files become unsigned zones, and none makes the server read a file', async () => {
    const onDisk = join(team.folder, 'on-disk.test.zone')
    await writeFile(onDisk, 'note 60 TXT private\n')
    const files = [
      mailZone,
      upload('0_26.2.0.192.in-addr.arpa.zone', '1 60 PTR host.example.net.\n'),
      upload('included.test.zone', `@ 60 TXT own\n$INCLUDE ${onDisk}\n`),
      upload('generated.test.zone', '$GENERATE 1-60000 host$ 60 TXT many\n'),
      upload(onDisk, ''),
    ]
    const outcomes = async (dryRun: boolean) => (await perform('domain.addFiles', { files, dryRun })).domains
    const failed = ['failed', 'failed', 'failed']
    assert.deepEqual(
      (await outcomes(true)).map(({ status }) => status),
      ['ready', 'ready', ...failed],
    )
    assert.equal((await listed()).length, 1)
    const added = await outcomes(false)
    assert.deepEqual(
      added.map(({ status }) => status),
      ['added', 'added', ...failed],
    )
    assert.match(added[2]!.error!.message, /has \$INCLUDE, which an uploaded file cannot use/)
    assert.deepEqual(await recordsOf(reverseZone), ['1 PTR host.example.net.'])
    assert.deepEqual(
      (await listed()).map(({ domain, sites }) => [domain, ...sites]),
      [[reverseZone], [domain, 'shop'], ['mail-only.test']],
    )
    assert.equal((await perform('domain.registrar', { domain: 'mail-only.test' })).signer, undefined)
    const stored = await readdir(team.folder, { recursive: true })
    assert.deepEqual(
      stored.filter(path => path.endsWith('.private')),
      [],
    )
    const half = upload('large.test.zone', ';'.repeat(zoneUploads.bytesMax / 2 + 1))
    await assert.rejects(perform('domain.addFiles', { files: [half, half] }), { code: 'input/invalid' })
  })

  test('an upload replaces records only as it was shown', async () => {
    const domain = 'mail-only.test'
    const file = upload(mailZone.name, '@ 60 MX 10 mx.example.net.\nnote 60 TXT second\n')
    const [outcome] = (await perform('domain.addFiles', { files: [file] })).domains
    assert.match(outcome!.error!.message, /exists already/)
    const { difference, digest } = await perform('domain.import', { domain, file, dryRun: true })
    assert.deepEqual(difference, ['- note 60 TXT "first"', '+ note 60 TXT "second"'])
    await assert.rejects(perform('domain.import', { domain, file } as never), declined)
    const other = upload(file.name, '@ 60 MX 10 mx.example.net.\n')
    await assert.rejects(perform('domain.import', { domain, file: other, shown: digest }), declined)
    assert.ok((await recordsOf(domain)).includes('note TXT "first"'))
    await perform('domain.import', { domain, file, shown: digest })
    assert.ok((await recordsOf(domain)).includes('note TXT "second"'))
    assert.equal((await perform('domain.registrar', { domain })).signer, undefined)
  })

  test('viewers and limited members see and change only their domains', async () => {
    const denied = { code: 'access/denied' }
    const other = { domain: 'mail-only.test' }
    for (const role of ['viewer', 'publisher'] as const) {
      await team.change({ kind: 'role', account: dora.address, role, sites: ['shop'] })
      const own = (await listed(dora)).map(({ domain, mayChange }) => [domain, mayChange])
      assert.deepEqual(own, [[domain, role === 'publisher']])
      await assert.rejects(perform('domain.add', { domain: 'dora.test' }, dora), denied)
      await assert.rejects(perform('domain.import', { ...other, file: mailZone, dryRun: true }, dora), denied)
      await assert.rejects(perform('domain.registrar', other, dora), denied)
      await assert.rejects(perform('domain.queries', { ...other, days: 7 }, dora))
      await assert.rejects(
        perform('domain.release', { ...other, dropMx: true, shown: { sites: [] } }, dora),
        declined,
      )
      await assert.rejects(releaseDomain({ ...other, dropMx: true, network, openWallet: async () => dora }))
    }
    assert.equal((await perform('domain.queries', { domain, days: 7 }, dora)).days.length, 7)
    for (const domain of [other.domain, reverseZone])
      await perform('domain.release', { domain, dropMx: true })
    assert.equal((await listed()).length, 1)
  })

  test('a colleague undoes releases with records, history and sites, and a limited member gains nothing', async () => {
    const mail = { domain: 'mail-only.test' }
    const released = async () => (await perform('domain.list', {})).released.map(({ domain }) => domain)
    assert.deepEqual(await released(), [reverseZone, mail.domain])
    await assert.rejects(perform('domain.claim', { ...mail, site: 'shop' }, dora), /no right/)
    await assert.rejects(perform('domain.restore', mail, dora), /not a released domain|no right/)
    assert.equal((await perform('domain.add', mail, ben)).isRestored, true)
    assert.ok((await recordsOf(mail.domain)).includes('note TXT "second"'))

    const state = () => Promise.all([mail, { domain }].map(one => perform('dns.history', one)))
    const before = await state()
    await assert.rejects(perform('domain.releaseAll', { shown: [mail], dropMx: true }, ben), declined)
    await perform('domain.releaseAll', { shown: [mail, { domain }], dropMx: true }, ben)
    assert.deepEqual(await listed(), [])
    assert.deepEqual(await perform('domain.restore', {}, ben), { restored: 3 })
    assert.deepEqual([await state(), await released()], [before, []])
    assert.deepEqual(
      (await listed(dora)).map(({ domain }) => domain),
      [domain],
    )

    const file = upload('reverse.zone', `$ORIGIN ${reverseZone}.\n@ 60 SOA ns1 hostmaster 1 60 60 60 60\n`)
    await assert.rejects(perform('domain.import', { domain: reverseZone, file, dryRun: true }), /no records/)
    for (const domain of [mail.domain, reverseZone]) await perform('domain.release', { domain, dropMx: true })
  })

  test("a limited member's zone does not return unasked, and no empty zone stands in for a missing one", async () => {
    const future = { domain: 'future.test' }
    await perform('domain.claim', { ...future, site: 'shop' }, dora)
    const content = Buffer.from('@ 60 TXT squatted\n')
    await importDomain({ ...future, network, openWallet: async () => dora, file: 'zone', content })
    await perform('domain.release', future)
    await assert.rejects(perform('domain.add', future), /limited rights/)
    await perform('domain.addFiles', { files: [upload('future.test.zone', '@ 60 TXT real\n')] })
    assert.equal((await perform('dns.history', future)).changes.length, 1)
    await perform('domain.release', future)
    for (const kind of ['domainsAdded', 'domainsRemoved'] as const)
      await team.change({ kind, domains: ['gone.test'] })
    await assert.rejects(perform('domain.restore', { domain: 'gone.test' }), /have no records/)
  })

  test('an import gives its warnings although a later step fails', async () => {
    const file = join(team.folder, 'zone')
    await writeFile(file, `$ORIGIN ${domain}.\n@ 60 SOA ns1 hostmaster 1 60 60 60 60\nnote 60 TXT imported\n`)
    const request = { ...asAda(), domain, file, unsigned: true }
    await importDomain({ ...request, edges: 'all' })
    const given: string[] = []
    await writeFile(file, 'more 60 TXT imported\n', { flag: 'a' })
    const sign = () => Promise.reject(new Error('the wallet is gone'))
    const failing = importDomain({
      ...request,
      edges: team.edges[0]!.address,
      openWallet: async () => ({ ...ada, sign }),
      onWarning: text => given.push(text),
    })
    await assert.rejects(failing, /the wallet is gone/)
    assert.match(given.join('\n'), /no longer admitted know the current secrets/)
  })

  test('the rules of an origin do not replace newer ones unseen', async () => {
    const site = 'shop'
    const { digest: shown } = await perform('origin.read', { site })
    const rules = '{ }'
    await perform('origin.change', { site, rules, shown })
    await assert.rejects(perform('origin.change', { site, rules: '{}', shown }), declined)
    assert.equal((await perform('origin.read', { site })).rules, rules)
  })

  test('an edited value does not replace a newer one unseen', async () => {
    const stored = { site: 'shop', key: 'count' }
    await perform('value.put', { ...stored, value: '10' })
    const shown = await perform('value.get', stored)
    await perform('value.put', { ...stored, value: '50', shown })
    await assert.rejects(perform('value.put', { ...stored, value: '11', shown }), declined)
    assert.equal((await perform('value.get', stored)).text, '50')
    const { digest } = await perform('value.get', stored)
    const values = ['51', '52', '53', '54']
    const saves = values.map(value => perform('value.put', { ...stored, value, shown: { digest } }))
    const outcomes = await Promise.allSettled(saves)
    const isSaved = (_: unknown, at: number) => outcomes[at]!.status === 'fulfilled'
    assert.deepEqual(values.filter(isSaved), [(await perform('value.get', stored)).text])
    for (const [at, save] of saves.entries()) if (!isSaved(save, at)) await assert.rejects(save, declined)
  })

  test('adding a value or a secret asks before it replaces one', async () => {
    const stored = { site: 'shop', key: 'NOTE' }
    await perform('value.put', { ...stored, key: 'NOTES', value: 'other' })
    await perform('value.put', { ...stored, value: 'first' })
    await assert.rejects(perform('value.put', { ...stored, value: 'second' }), declined)
    assert.match(JSON.stringify(questions.pop()), /NOTE has a value/)
    assert.equal((await perform('value.get', stored)).text, 'first')
    const secret = { ...stored, value: 'text' }
    for (const isPreview of [true, false]) await perform('secret.set', { ...secret, isPreview })
    await assert.rejects(perform('secret.set', secret), declined)
    assert.match(JSON.stringify(questions.pop()), /NOTE exists/)
    const shown = (await perform('secret.list', { site: 'shop' })).find(
      one => one.key === 'NOTE' && !one.isPreview,
    )!
    await perform('secret.set', { ...secret, shown })
  })

  test('the secrets of a password rule are deleted only with the rule', async () => {
    const site = 'club'
    await publishRuleFiles(new Map([['index.html', 'club']]), { ...asAda(), name: site })
    const rule = { site, action: 'password', password: 'open sesame', skipTrial: true }
    const { id } = await perform('rule.add', { ...rule, options: { path: ['/staff/*'], form: true } })
    const secrets = await perform('secret.list', { site })
    assert.equal(secrets.length, 2)
    for (const { key } of secrets)
      await assert.rejects(perform('secret.delete', { site, key }), new RegExp(`rule ${id} needs ${key}`))
    await removeRule({ ...asAda(), site, id, skipTrial: true, ask: async () => true })
    assert.deepEqual(await perform('secret.list', { site }), [])
  })

  test('neither a folder nor a rollback replaces a version that was published after its review', async () => {
    await using folders = new ReceivedFolders()
    const publish = async (text: string, comparedWith: string | null) => {
      const key = { account: ada.address, id: await folders.begin(ada.address) }
      await folders.add(key, 'index.html', Readable.from([Buffer.from(text)]))
      const visitor = { address: ada.address, openWallet: async () => ada }
      const context = { network, folders, visitor, options: {}, page: { onProgress() {} } }
      const fields = { name: 'news', folder: key.id, comparedWith, shownCost: { rentWei: '0', gasWei: '0' } }
      return (await actions['publish']!(context as unknown as ActionContext, fields)) as { root: string }
    }
    const { root: version } = await publish('first', null)
    const first = contenthashOf(parseCid(version))
    const { root: second } = await publish('second', first)
    await assert.rejects(publish('third', first), /news has changed since this folder was compared/)
    const { root: newest } = await publish('fourth', contenthashOf(parseCid(second)))
    const stale = { site: 'news', version, shown: { cid: second } }
    for (const name of ['version.rollback', 'version.promote'] as const)
      await assert.rejects(perform(name, stale), /The live version of news has changed/)
    assert.equal((await perform('version.rollback', { ...stale, shown: { cid: newest } })).root, version)
    await perform('site.unpublish', { site: 'news', shown: { cid: version } })
    await assert.rejects(publish('a new site', null), /news has changed since this folder was compared/)
  })

  test('an upload asks before it creates a bucket that the live version does not bind', async () => {
    const files = {
      '_worker.js': 'export default { fetch: () => new Response() }',
      '_functions.json': '{ "buckets": { "UP": "uploads" } }',
    }
    await publishRuleFiles(new Map(Object.entries(files)), { ...asAda(), name: 'files' })
    const object = { site: 'files', key: 'a', base64: 'YQ==' }
    assert.deepEqual(await perform('bucket.list', { site: 'files' }), ['uploads'])
    await assert.rejects(
      perform('object.put', { ...object, bucket: 'upload' }),
      /its live version uses uploads/,
    )
    assert.match(JSON.stringify(questions.pop()), /Create the bucket upload/)
    await perform('object.put', { ...object, bucket: 'uploads' })
    assert.deepEqual(await perform('bucket.list', { site: 'files' }), ['uploads'])
  })

  test("a host keeps its server while another domain's mail needs it", async () => {
    const host = { ...asAda(), domain, name: 'relay', type: 'A', data: '192.0.2.25' }
    const mx = { ...asAda(), domain: 'post.test', name: '@', type: 'MX', data: `1 relay.${domain}.` }
    await perform('domain.claim', { domain: mx.domain, site: 'shop' })
    await addRecord(host)
    await addRecord(mx)
    await assert.rejects(removeRecord(host), /post.test would have no mail server/)
    const file = join(team.folder, 'without-relay.zone')
    const importing = async (text: string) => {
      await writeFile(file, `$ORIGIN ${domain}.\n@ 60 MX 10 mx.example.net.\n${text}`)
      return importDomain({ ...asAda(), domain, file, dryRun: true })
    }
    await assert.rejects(importing(''), /post.test would have no mail server/)
    await importing('relay 60 A 192.0.2.26\n')
    await removeRecord({ ...mx, dropMx: true })
    await removeRecord(host)
  })

  test('the last administrator cannot remove themselves', async () => {
    const request = { ...asAda(), member: 'ada', approve: async () => true }
    await assert.rejects(removeMember(request), /ada is the last administrator/)
  })

  test('a transfer asks again after a warning, and names an offer that stays', async () => {
    await team.json('server', `key pin shop --data ${team.edges[0]!.data}`)
    const input = { site: 'shop', to: ben.address, handsOver: true }
    await assert.rejects(perform('name.transfer', input), declined)
    assert.equal(questions.length, 1)
    assert.match(warnings.join('\n'), /shop follows .*\nThe offer of the data to 0x\w+ stays/)
  })

  async function signerText(): Promise<string> {
    await using chain = await openChainFor({ data: team.edges[0]!.data })
    const [claimed] = await listClaims(chain, domain)
    return (await signerOf(claimed!, chain, network))!.lines.join('\n')
  }

  test('the member who signs a domain with a key folder has its key', async () => {
    const file = join(team.folder, 'zone')
    await importDomain({
      network,
      openWallet: async () => ben,
      domain,
      file,
      edges: 'all',
      keys: join(team.folder, 'keys-of-ben'),
    })
    assert.match(await signerText(), /on the machine of ben\.\n/)
  })

  test('a removal does not end a key that was made after its preview', async () => {
    const member = ben.address
    const { digest } = await perform('member.previewRemoval', { member })
    const key = { account: `0x${'12'.repeat(20)}`, name: 'ci', sites: ['shop'], domains: [] }
    await ben.send(teamCall({ kind: 'key', ...key, scopes: ['publish'] }))
    for (const keepsKeys of [false, true])
      await assert.rejects(perform('member.remove', { member, keepsKeys, shown: digest }), declined)
    const now = await perform('member.previewRemoval', { member })
    assert.deepEqual(
      now.keys.map(({ name }) => name),
      ['ci'],
    )
    await perform('member.remove', { member, keepsKeys: true, shown: now.digest })
    assert.ok((await perform('member.list', {})).members.every(({ name }) => name !== 'ben'))
  })

  test('a removal names the keys that were made after its last check', async () => {
    await team.change({ kind: 'role', account: cleo.address, role: 'publisher', sites: 'all' })
    const asCleo = { network, openWallet: async () => cleo }
    const makeKeys = async (name: string, digits: string) => {
      const key = { account: `0x${digits.repeat(20)}`, name, sites: ['shop'], domains: [] }
      await cleo.send(teamCall({ kind: 'key', ...key, scopes: ['publish'] }))
      await createDnsKey({ ...asCleo, domain, name, file: join(team.folder, `${name}.key`) })
      return true
    }
    await makeKeys('early', '34')
    const removed = await removeMember({ ...asAda(), member: 'cleo', approve: () => makeKeys('late', '56') })
    assert.deepEqual(removed.lateKeys, {
      keys: [{ name: 'late', account: `0x${'56'.repeat(20)}` }],
      deployKeys: [],
      dnsKeys: [{ domain, name: 'late', servers: [] }],
    })
    assert.match(removed.warnings.join(), /were revoked too: the key late, the key late of example\.test\.$/)
  })

  test('the key of a removed member is to be replaced before its DS record is added', async () => {
    assert.match(await signerText(), /ben, who is no longer a member.*Replace the key first: .* --new-key/s)
  })

  describeTeamKeys(() => ({ team, network, administrator: ada, member: dora }), perform)

  test('a zone file that cannot be read is replaced only with --drop-mx, or repaired by keep', async () => {
    const { data } = team.edges[0]!
    await using chain = await openChainFor({ data })
    const names = new NameTransactions({ wallet: ada, addresses: chain.addresses })
    await names.register('mail')
    const lose = () => names.setZonehash('mail', `0xe30101701220${'11'.repeat(32)}`)
    await lose()
    const zone = '@ 60 SOA ns1.cdn.test. hostmaster 1 60 60 60 60\n@ 60 NS ns1.cdn.test.\n'
    await writeFile(join(team.folder, 'mail.zone'), zone)
    const line = `domain zone publish mail.zone mail --data ${data} --keys keys --wallet ${chain.walletFile}`
    assert.match((await team.run('server', line)).stderr, /no edge delivers the zone file.*--drop-mx/s)
    await team.json('server', `${line} --drop-mx`)
    await team.json('server', line)
    await lose()
    assert.equal((await team.json<{ done: boolean }>('server', line.replace('publish', 'keep'))).done, true)
  })

  test('keep drops no mail while the published file cannot be read', async () => {
    await using chain = await openChainFor({ data: team.edges[0]!.data })
    const file = join(team.folder, 'mail.zone')
    const request = { ...asAda(), site: 'mail', file, keys: join(team.folder, 'keys') }
    const withoutMail = await readFile(file, 'utf8')
    const other = { ...request, file: join(team.folder, 'colleague.zone') }
    await writeFile(other.file, `${withoutMail}@ 60 MX 10 mail.example.test.\n`)
    await publishZoneFile(other)
    assert.equal(await keepZoneFile(other), undefined)
    await new NameTransactions({ wallet: ada, addresses: chain.addresses }).setZonehash(
      'mail',
      `0xe30101701220${'11'.repeat(32)}`,
    )
    await assert.rejects(keepZoneFile(request), { code: 'content/missing' })
    await writeFile(other.file, withoutMail)
    await assert.rejects(keepZoneFile(other), { code: 'dns/drops-mail' })
    await assert.rejects(keepZoneFile(other), { code: 'dns/drops-mail' }, 'a failed run keeps its copy')
    assert.equal((await keepZoneFile({ ...other, dropMx: true }))?.edges.length, 1)
  })

  test("a zone file keeps the host that another domain's mail needs", async () => {
    const file = join(team.folder, 'mail.zone')
    const request = { ...asAda(), site: 'mail', file, keys: join(team.folder, 'keys') }
    const bare = await readFile(file, 'utf8')
    await writeFile(file, `${bare}relay 60 A 192.0.2.25\n`)
    await publishZoneFile(request)
    const mx = { ...asAda(), domain: 'post.test', name: '@', type: 'MX', data: '1 relay.mail.cdn.test.' }
    await addRecord(mx)
    await writeFile(file, bare)
    await assert.rejects(publishZoneFile(request), /post.test would have no mail server/)
    await removeRecord({ ...mx, dropMx: true })
    await publishZoneFile(request)
  })

  test('a zone file keeps its former mail host while resolvers may have the former MX record', async () => {
    const file = join(team.folder, 'mail.zone')
    const request = { ...asAda(), site: 'mail', file, keys: join(team.folder, 'keys') }
    const bare = await readFile(file, 'utf8')
    const publishWith = async (...lines: string[]) => {
      await writeFile(file, bare + lines.join('\n'))
      return publishZoneFile(request)
    }
    const [formerHost, newMx] = ['old 60 A 192.0.2.25', '@ 60 MX 10 mail.example.test.']
    await publishWith(formerHost, '@ 3600 MX 10 old')
    const toEdges = publishZoneFile({ ...request, hosts: ['@', 'old'] })
    await assert.rejects(toEdges, /old.mail.cdn.test would have the addresses of edges/)
    assert.equal(await keepZoneFile(request), undefined, 'a refusal leaves the signed file as it was')
    await assert.rejects(publishWith(newMx), /resolvers keep the present MX record/)
    await publishWith(formerHost, newMx)
    assert.equal(await keepZoneFile(request), undefined)
    await publishWith(formerHost, newMx, 'note 60 TXT between')
    const refusal = { code: 'dns/drops-mail', message: /former records until/ }
    await using chain = await openChainFor({ data: team.edges[0]!.data })
    const names = new NameTransactions({ wallet: ada, addresses: chain.addresses })
    await names.setZonehash('mail', `0xe30101701220${'11'.repeat(32)}`)
    assert.equal((await keepZoneFile(request))?.edges.length, 1, 'the own copy replaces a lost version')
    await assert.rejects(publishWith(newMx), refusal)
  })

  test('scaling publishes the new number, and fails if no machine runs the application', async () => {
    const [edge] = network.edges
    const application: Application = {
      version: 1,
      build: 'first',
      machines: [(await callEdge(edge!, monitoringApi.condition)).peer],
      count: 1,
      entrance: { port: 80, health: '' },
      services: [
        {
          ...{ name: 'web', image: 'oci:images/web', entrypoint: [], command: [], environment: {} },
          ...{ user: '', workingFolder: '', processors: 1, memoryBytes: 2 ** 25, temporary: [] },
        },
      ],
    }
    const files = new Map([[applicationFile, JSON.stringify(application)]])
    await publishRuleFiles(files, { ...asAda(), name: 'api' })
    await assert.rejects(perform('app.scale', { site: 'api', count: 0 }), { code: 'input/invalid' })
    await assert.rejects(perform('app.scale', { site: 'api', count: 2, shown: { count: 1 } }), {
      code: 'app/failed',
      message: /^0 of 2 machines run api/,
    })
    await assert.rejects(
      perform('app.scale', { site: 'api', count: 3, shown: { count: 1 } }),
      /machines of api has changed/,
    )
    assert.equal((await callEdge(edge!, hostingApi.application, { params: { name: 'api' } })).count, 2)
  })

  test('the library gives a role for all sites by default, and the page keeps the sites', async () => {
    const member = { member: 'dora', role: 'viewer' } as const
    await perform('member.setRole', { ...member, role: 'publisher', sites: ['shop'] })
    assert.deepEqual((await perform('member.setRole', member)).after.sites, ['shop'])
    const { after } = await perform('member.setRole', { ...member, sites: [], domains: [domain] })
    assert.deepEqual([after.sites, after.domains], [[], [domain]])
    await assert.rejects(setRole({ ...asAda(), ...member, domains: [] }), /empty list/)
    assert.equal((await setRole({ ...asAda(), ...member })).after.sites, 'all')
  })

  test('a site is not live if it is on the deny list, or if the edge refuses its origin', async () => {
    const stateOf = async (site: string) => {
      const health = healthOfSite((await perform('site.health', {})).sites, site)
      return servingOf(site, (await networkOverview(network)).edges, health).state
    }
    await perform('origin.connect', { site: 'guarded', origin: `http://${team.rootAddress}:8080` })
    await publishRuleFiles(new Map([['index.html', 'hello']]), { ...asAda(), name: 'plain' })
    assert.equal(await stateOf('plain'), 'Live')
    await addDenyRule({ data: team.edges[0]!.data, rule: 'api' })
    await until('api is refused', 60_000, async () => (await stateOf('api')) === 'Refused' || undefined)
    assert.equal(await stateOf('plain'), 'Live')
    await until(
      'guarded is judged',
      60_000,
      async () => (await stateOf('guarded')) === 'Not checked' || undefined,
    )
  })

  test('the check of an import shows the warnings that decide between the choices', async () => {
    const files = [
      upload('proxied.test.zone', 'www.proxied.test. 1 IN A 192.0.2.4 ; cf_tags=cf-proxied:true\n'),
    ]
    const { domains } = await perform('domain.addFiles', { files, proxied: 'origin-http', dryRun: true })
    const { status, warnings, changed } = domains[0]!
    assert.equal(status, 'ready')
    assert.match(warnings.join('\n'), /firewall and Access logins.*\n.*without TLS/)
    assert.ok(changed.includes('the new site proxied-test-… forwards www to http://192.0.2.4'), `${changed}`)
  })

  describeTeamRecords(() => team)
  describeProtectedHosts(() => team)
  describeLimitedDashboard(() => ({ team, administrator: ada, admit }))
  describeStaleChanges(() => ({ team, network, admit, administrator: ada }), perform)
})

test('the result of a removal says that the copies of a silent edge are lost', async () => {
  await using stack = new AsyncDisposableStack()
  const [first, second] = (await startTeamNetwork(2, stack)).edges
  const { walletFile } = stack.use(await openChainFor({ data: first!.data }))
  const network = { ...(await findEdges({ data: first!.data })), walletFile }
  process.kill((await lockOwner(second!.data))!, 'SIGKILL')
  const { warnings } = await removeMember({ network, member: second!.address })
  assert.match(warnings.join('\n'), /does not answer, so data stored only there is lost/)
})
