import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { Wallet } from 'ethers/wallet'
import { hostingApi } from '../../base/api/hosting.ts'
import { publisherApi } from '../../base/api/publisher.ts'
import { serve } from '../../edge/serve-route.ts'
import { callRoute } from '../../edge/testing-routes.ts'
import {
  commandRoot,
  encodeGrant,
  grantText,
  trialRoot,
} from '../../registry-contract/signed/upload-grant.ts'
import { commandRoute } from '../../services/hosting/command-route.ts'
import { accessFor } from '../chain/testing-access.ts'
import { createGrantCheck } from './check-grant.ts'

const [owner, stranger] = ['1', '2'].map(digit => new Wallet(`0x${digit.repeat(64)}`)) as [Wallet, Wallet]
const body = JSON.stringify({ machine: 'self', service: 'db', command: ['ls', '-l'] })
const now = 1_800_000_000_000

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

test('a trial and a migration need their own grant, of a key that still has the right', async () => {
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
  const { tryVersion, migrateVersion } = publisherApi
  const migrated = { appliedMigrations: [], missingMigrations: [] }
  const routes = {
    ...serve(tryVersion, check, async () => ({ tried: { status: 200 } })),
    ...serve(migrateVersion, check, async () => migrated),
  }
  const send = async (route: typeof tryVersion | typeof migrateVersion, root: string): Promise<unknown> => {
    const terms = { name: 'myapp', root, untilAt: now + 1000 }
    const authorization = encodeGrant({ ...terms, signature: await stranger.signMessage(grantText(terms)) })
    return callRoute(routes, route, { params: { root: cid }, authorization })
  }
  assert.deepEqual(await send(tryVersion, trialRoot + cid), { tried: { status: 200 } })
  assert.deepEqual(await send(migrateVersion, trialRoot + cid), migrated)
  revokes = true
  for (const route of [tryVersion, migrateVersion]) {
    delegate = stranger
    for (const root of [cid, trialRoot + other])
      await assert.rejects(send(route, root), /another name or purpose/)
    await assert.rejects(send(route, trialRoot + cid), /myapp belongs to/)
  }
})
