import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { Wallet } from 'ethers/wallet'
import { serve } from '../../edge/serve-route.ts'
import { callRoute } from '../../edge/testing-routes.ts'
import { hostingApi } from '../../features/containers/api.ts'
import { commandRoute } from '../../features/containers/service/command-route.ts'
import {
  commandRoot,
  decodeGrant,
  encodeGrant,
  type GrantHolder,
  grantText,
  smokeTestRoot,
  statisticsRoot,
} from '../../registry-contract/signed/upload-grant.ts'
import { createGrantCheck } from '../../services/access/check-grant.ts'
import { accessFor } from '../../services/access/io/testing-access.ts'
import { publisherApi } from '../../services/publish/api/publisher.ts'
import { smokeTestApi } from '../../services/publish/api/smoke-test.ts'
import { createVisitsRoutes } from '../../services/usage/visits-routes.ts'

const [owner, stranger] = ['1', '2'].map(digit => new Wallet(`0x${digit.repeat(64)}`)) as [Wallet, Wallet]
const body = JSON.stringify({ machine: 'self', service: 'db', command: ['ls', '-l'] })
const now = 1_800_000_000_000

const holder = { network: '1:0xaa', key: 'the command' }

async function grantOf(signer: Wallet, root: string, holder?: GrantHolder): Promise<string> {
  const terms = { name: 'myapp', root, untilAt: now + 1000, holder }
  return encodeGrant({ ...terms, signature: await signer.signMessage(grantText(terms)) })
}

function setUp() {
  const commands: string[] = []
  const routes = commandRoute({
    self: 'self',
    publishers: createGrantCheck(
      {
        access: accessFor(name => [name === 'myapp' ? owner : stranger]),
        now: () => now,
      },
      { countSignature() {} },
    ),
    async execute(name, service, command) {
      commands.push(`${name} ${service} ${command.join(' ')}`)
      return { code: 0, stdout: 'x', stderr: '' }
    },
  })
  const send = async (text: string, signer = owner, signed = text, name = 'myapp'): Promise<unknown> => {
    const root = commandRoot + createHash('sha256').update(signed).digest('hex')
    const terms = { name, root, untilAt: now + 1000 }
    const authorization = encodeGrant({ ...terms, signature: await signer.signMessage(grantText(terms)) })
    return callRoute(routes, hostingApi.command, { params: { name }, authorization, body: text })
  }
  return { send, commands }
}

test('the owner runs a command once', async () => {
  const { send, commands } = setUp()
  assert.deepEqual(await send(body), { code: 0, stdout: 'x', stderr: '' })
  await assert.rejects(send(body), { code: 'access/denied' })
  assert.deepEqual(commands, ['myapp db ls -l'])
})

test('nobody else runs one, and a grant is for one command at one machine', async () => {
  const { send, commands } = setUp()
  const refused = { code: 'access/denied' }
  await assert.rejects(send(body, stranger), refused)
  await assert.rejects(send(body.replace('ls', 'rm'), owner, body), refused)
  await assert.rejects(send(body, owner, body, 'other'), refused)
  await assert.rejects(send(body.replace('self', 'else')), refused)
  for (const text of ['null', '{', body.replace('["ls","-l"]', '[]'), body.replace('"-l"', '5')])
    await assert.rejects(send(text), { code: 'bytes/malformed' })
  assert.deepEqual(commands, [])
})

test('a smoke test and a migration need their own grant, of a key that still has the right', async () => {
  const [cid, other] = ['a', 'b'].map(letter => `bafkrei${letter.repeat(51)}a`) as [string, string]
  let revokes = false
  let delegate = stranger
  const confirm = async (): Promise<void> => {
    if (revokes) delegate = owner
  }
  const access = accessFor(() => [owner, delegate], {
    current: { caughtUp: async () => {}, confirm, holds: () => true },
  })
  const check = createGrantCheck({ access, now: () => now }, { countSignature() {} })
  const { checkStores, migrateVersion } = publisherApi
  const migrated = { appliedMigrations: [], missingMigrations: [] }
  const routes = {
    ...serve(checkStores, check, async () => ({ renamedStores: [] })),
    ...serve(migrateVersion, check, async () => migrated),
  }
  const send = async (route: typeof checkStores | typeof migrateVersion, root: string): Promise<unknown> => {
    const authorization = await grantOf(stranger, root, holder)
    return callRoute(routes, route, { params: { root: cid }, authorization, peer: holder.key })
  }
  assert.deepEqual(await send(checkStores, smokeTestRoot + cid), { renamedStores: [] })
  assert.deepEqual(await send(migrateVersion, smokeTestRoot + cid), migrated)
  revokes = true
  for (const route of [checkStores, migrateVersion]) {
    delegate = stranger
    for (const root of [cid, smokeTestRoot + other])
      await assert.rejects(send(route, root), /another name or purpose/)
    await assert.rejects(send(route, smokeTestRoot + cid), /myapp belongs to/)
  }
})

const version = `bafkrei${'a'.repeat(52)}`

/** Returns a function that lists the routes of a smoke test that a grant opens for `peer`. */
function smokeTestRoutes() {
  const check = createGrantCheck(
    { access: accessFor(() => [owner]), now: () => now },
    { countSignature() {} },
  )
  const { tryPage, migrateVersion, checkStores } = publisherApi
  const visits = {
    access: accessFor(() => [owner]),
    now: () => now,
    sites: { find: () => 'unknown' },
    trafficDetails: { read: () => [] },
  }
  const routes = {
    ...serve(tryPage, check, async () => ({ status: 200 })),
    ...serve(migrateVersion, check, async () => ({ appliedMigrations: [], missingMigrations: [] })),
    ...serve(checkStores, check, async () => ({ renamedStores: [] })),
    ...createVisitsRoutes(visits as never, check),
  }
  const rows = { tryPage, migrateVersion, checkStores, visits: smokeTestApi.visitsOfSite }
  const params = { name: 'myapp', root: version }
  const body = JSON.stringify({ version: 'live', host: 'myapp.inxt', path: '/report' })
  return async (authorization: string, peer?: string): Promise<string[]> => {
    const opened: string[] = []
    for (const [name, row] of Object.entries(rows))
      await callRoute(routes, row, { params, body, authorization, ...(peer && { peer }) }).then(
        () => opened.push(name),
        error => assert.match(error.code, /^(access\/denied|publish\/refused)$/),
      )
    return opened
  }
}

test('the grant of a smoke test is useless to an edge that has received it', async () => {
  const openedBy = smokeTestRoutes()
  const grant = await grantOf(owner, smokeTestRoot + version, holder)
  assert.deepEqual(await openedBy(grant, holder.key), ['tryPage', 'migrateVersion', 'checkStores', 'visits'])
  assert.deepEqual(await openedBy(grant, 'an edge'), [])
  assert.deepEqual(await openedBy(grant), [])
  for (const forged of [undefined, { ...holder, key: 'an edge' }])
    assert.deepEqual(
      await openedBy(encodeGrant({ ...decodeGrant(grant, now), holder: forged }), 'an edge'),
      [],
    )
  const elsewhere = await grantOf(owner, smokeTestRoot + version, { ...holder, network: '1:0xbb' })
  assert.deepEqual(await openedBy(elsewhere, holder.key), [])
})

test('a grant without a holder opens no smoke test', async () => {
  const openedBy = smokeTestRoutes()
  for (const peer of [undefined, holder.key]) {
    for (const root of [smokeTestRoot + version, version, statisticsRoot])
      assert.deepEqual(await openedBy(await grantOf(owner, root), peer), [])
  }
  assert.deepEqual(await openedBy(await grantOf(owner, statisticsRoot, holder), holder.key), ['visits'])
})
