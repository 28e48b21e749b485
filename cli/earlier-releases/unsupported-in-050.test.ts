import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import type { SiteRule } from '../../base/api/rules.ts'
import { utf8 } from '../../base/bytes.ts'
import { runToEnd } from '../../base/work-in-steps.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { toStoredRule } from '../../edge/rules/stored-rule.ts'
import { openIdentity } from '../../overlay/io/identity.ts'
import { sealBox } from '../../overlay/io/sealed-box.ts'
import { Team } from '../../registry-contract/names/team.ts'
import type { TeamChange } from '../../registry-contract/names/team-change.ts'
import { signerOfText, signText } from '../../registry-contract/signed/signed-text.ts'
import { secretsPurpose, secretText } from '../../registry-contract/signed/site-secret.ts'
import { ChangeLog } from '../../resolver/changes/change-log.ts'
import { adding, changeOf } from '../../resolver/changes/testing-changes.ts'
import { LogFile } from '../../services/domains/io/log-file.ts'
import { secretsKey } from '../../services/functions/site-secrets.ts'
import { openSqliteStore } from '../../services/key-value/io/sqlite-store.ts'
import { spaceOf } from '../../services/key-value/value-spaces.ts'
import { savedFile } from '../backups/unpacked-backup.ts'
import { findUnsupported, type Unsupported, unsupportedIn } from './unsupported-in-050.ts'

const suffix = 'cdn.example.org'
const settings = { ...settingsFrom([]), 'edge.suffix': suffix }
const accountOf = (key: string): string => signerOfText('', signText(key, ''))!
const adaKey = `0x${'1'.repeat(64)}`
const phoneKey = `0x${'2'.repeat(64)}`
const ada = accountOf(adaKey)
const phone = accountOf(phoneKey)
const namesIn = (found: readonly Unsupported[]) => found.map(({ names }) => names)

async function folderWith(t: TestContext, files: Record<string, unknown>): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-unsupported-'))
  t.after(() => rm(folder, { recursive: true }))
  for (const [name, json] of Object.entries(files)) {
    await mkdir(dirname(join(folder, name)), { recursive: true })
    await writeFile(join(folder, name), JSON.stringify(json))
  }
  return folder
}

function served(domain: string, host: string, more = {}) {
  return { domain, owner: ada, clearAt: 0, ttlS: 60, hosts: [{ name: `${host}.`, addresses: [] }], ...more }
}

const awaited = { isWithoutToken: true, pending: { kind: 'elsewhere', hosts: [] } }

function rulesFile(...rules: readonly SiteRule[]) {
  const change = { at: 1, summary: 'a rule', by: ada, signature: signText(adaKey, '') }
  const statements = rules.map((rule, i) => [
    'shop',
    { ...change, id: `${i}`.repeat(8), rule: toStoredRule(rule) },
  ])
  return { version: 1, statements }
}

test('only the domains and rules that release 0.5.0 does not serve are named', async t => {
  const limit = { action: 'limit', count: 1, periodS: 60 } as const
  const domains = [
    served('token.example', 'ns1.token.token.example'),
    served('cname.example', `a.ns.${suffix}`, awaited),
    served('shared.example', `token.a.ns.${suffix}`),
  ]
  const rules = rulesFile(
    limit,
    { ...limit, banS: 60 },
    { ...limit, banS: 60, expiresAt: 1 },
    { action: 'block', when: { queries: [{ name: 'do' }] } },
    { action: 'password', secret: 'USERS', form: true },
  )
  const data = await folderWith(t, {
    'domains.json': { version: 1, domains },
    'statements/rules.json': rules,
  })
  assert.deepEqual(namesIn(await findUnsupported(data, settings)), [
    ['shared.example'],
    ['11111111 of shop', '33333333 of shop'],
  ])
  assert.deepEqual(await findUnsupported(await folderWith(t, {}), settings), [])
})

test('partnerships of both directions are named, but no ended one and no open invitation', async t => {
  const owned = { type: 'owner', version: 1, seed: '1'.repeat(64), edges: [], domains: [] }
  const quota = { diskBytes: 1, trafficBytes: 1 }
  const hosted = { type: 'host', version: 1, quota, invitationKey: 'key', expiresAt: 1 }
  const statements = [
    ['*', { ...owned, id: '1', name: 'host.example' }],
    ['*', { ...owned, id: '2', name: 'former.example', endedBy: 'host' }],
    ['*', { ...hosted, id: '3', name: 'owner.example', ownerKey: 'key' }],
    ['*', { ...hosted, id: '4', name: '' }],
    ['*sent 1', { type: 'sent', id: '1', version: 1, item: 'site shop', content: 'root' }],
  ]
  const data = await folderWith(t, { 'statements/partners.json': { version: 1, statements } })
  assert.deepEqual(namesIn(await findUnsupported(data, settings)), [['host.example', 'owner.example']])
})

test('data that cannot be read does not count as empty', async t => {
  const damaged = await folderWith(t, { 'statements/rules.json': 'damaged' })
  await assert.rejects(findUnsupported(damaged, settings), /rules\.json is damaged/)
  const chain = await folderWith(t, { 'chain/blocks': {} })
  const lost = { ...settings, 'chain.addresses': join(chain, 'contracts.json') }
  await assert.rejects(findUnsupported(chain, lost), /contracts\.json does not exist/)
})

async function writeSecrets(folder: string, secrets: readonly (readonly [string, string | null, string])[]) {
  const signed = secrets.map(([key, value, signer]) => {
    const secret = { key, value, at: 1, network: 'test' }
    return { ...secret, signature: signText(signer, secretText('shop', secret)) }
  })
  const { publicKey } = await openIdentity(join(folder, 'identity.pem'))
  const value = sealBox(utf8(JSON.stringify(signed)), publicKey, secretsPurpose)
  const values = await openSqliteStore({
    ...savedFile(folder, 'values.sqlite'),
    siteBytesMax: 1e6,
    now: Date.now,
  })
  await values.put(spaceOf('shop', 'secrets'), secretsKey, {
    value,
    metadata: undefined,
    expiresAt: undefined,
    version: 1,
  })
  await values.close()
}

async function writeZone(folder: string, domain: string, signer: string): Promise<void> {
  const empty = new ChangeLog({ network: 'test', domain, owner: ada })
  const change = await changeOf(empty, adding('@ SOA ns.example. mail.example. 0 60 60 60 60'), {
    by: 'owner',
    sign: async text => signText(signer, text),
  })
  await mkdir(join(folder, 'domains'), { recursive: true })
  await new LogFile(join(folder, 'domains', `${domain}.json`)).write(
    empty,
    runToEnd(empty.withVerified([change])),
  )
}

test('what a device signed is named, also after its revocation', async t => {
  const team = new Team([{ kind: 'joined', block: 0, account: ada, name: 'ada' }])
  const apply = (by: string, change: TeamChange) => team.apply({ kind: 'changed', block: 1, by, change })
  const addToken = (by: string, name: string) =>
    apply(by, { kind: 'key', account: name, name, sites: 'all', domains: [], scopes: ['publish'] })
  apply(ada, { kind: 'founded', administrators: [ada] })
  apply(ada, { kind: 'domainsAdded', domains: ['ada.example', 'phone.example'] })
  apply(ada, { kind: 'deviceLinkCreated', key: 'link', member: ada })
  apply(phone, { kind: 'deviceAdded', account: phone, key: 'link', name: 'phone', signature: '' })
  addToken(ada, 'from-ada')
  addToken(phone, 'from-phone')
  const notes = [
    ['shop', { by: phone, note: { isPreview: true } }],
    ['blog', { by: phone, note: { isPreview: false } }],
    ['wiki', { by: ada, note: { isPreview: true } }],
  ]
  const copy = await folderWith(t, {
    'domains.json': { version: 1, domains: [served('ada.example', `a.ns.${suffix}`, awaited)] },
    'statements/versions.json': { version: 1, statements: notes },
  })
  await writeSecrets(copy, [
    ['FROM_ADA', 'a', adaKey],
    ['FROM_PHONE', 'b', phoneKey],
    ['REMOVED', null, phoneKey],
  ])
  await writeZone(copy, 'ada.example', adaKey)
  await writeZone(copy, 'phone.example', phoneKey)
  await writeZone(copy, 'released.example', phoneKey)
  const network = { id: 'test', team, registry: { lookup: () => undefined } }
  assert.deepEqual(namesIn(await unsupportedIn(copy, suffix, network)), [
    ['ada.example'],
    ['phone of ada'],
    ['from-phone'],
    ['FROM_PHONE of shop'],
    ['shop'],
    ['phone.example'],
  ])
  apply(ada, { kind: 'deviceRevoked', account: phone })
  assert.deepEqual(namesIn(await unsupportedIn(copy, suffix, network)), [
    ['ada.example'],
    ['FROM_PHONE of shop'],
    ['phone.example'],
  ])
})
