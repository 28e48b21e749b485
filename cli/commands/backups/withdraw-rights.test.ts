import assert from 'node:assert/strict'
import { mkdir, mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { addDeviceCall } from '../../../registry-contract/built-in/add-device.ts'
import { invitationKey } from '../../../registry-contract/built-in/invitation.ts'
import { resultOf } from '../../../registry-contract/built-in/io/edge-rpc.ts'
import { newPrivateKey, TestNetwork } from '../../../registry-contract/built-in/io/testing-network.ts'
import { teamCall } from '../../../registry-contract/built-in/team-changes.ts'
import type { Rpc } from '../../../registry-contract/io/json-rpc.ts'
import { readTeam } from '../../../registry-contract/io/read-team.ts'
import { privateKeySigner } from '../../../registry-contract/io/wallet/key-signer.ts'
import { followedContracts } from '../../../registry-contract/names/event-signatures.ts'
import { createRegistry } from '../../../registry-contract/names/registry.ts'
import type { TeamChange } from '../../../registry-contract/names/team-change.ts'
import { generationKey } from '../../../registry-contract/signed/access-rules.ts'
import { addressOfKey } from '../../../registry-contract/signed/account-address.ts'
import { type ChainRights, readChainRights } from '../../../services/partners/backups/chain-rights.ts'
import { readStatements, writeStatements } from './saved-statements.ts'
import { repeatStatements, withdrawRights } from './withdraw-rights.ts'

/** Ada publishes one site, and Eve has made the key `ci`. */
async function teamOn(network: TestNetwork, edge = network.edges[0]!) {
  const { addresses } = network
  const server = await network.edges[0]!.wallet()
  const change = (fields: TeamChange, by = server) => by.send(teamCall(fields))
  const admit = async (name: string) => {
    const wallet = await network.edges[0]!.wallet(newPrivateKey())
    await network.members(wallet).join(wallet, network.invitations.publisher, 'publisher', name)
    return wallet
  }
  const [ada, eve] = [await admit('ada'), await admit('eve')]
  await change({ kind: 'founded', administrators: [eve.address] })
  await change({ kind: 'role', account: ada.address, role: 'publisher', sites: ['shop'] })
  const ci = `0x${'c'.repeat(40)}`
  await change({ kind: 'key', account: ci, name: 'ci', sites: 'all', domains: [], scopes: ['publish'] }, eve)
  const open = async () => {
    const { ledger, folder, peerKey } = edge
    const tip = (await ledger.tip())!
    const request: Rpc['request'] = (method, params) => ledger.query(method, params, tip.number)
    const call: Rpc['call'] = async (method, params) => resultOf(await request(method, params), method)
    const rpc = { ...edge.rpc, request, call }
    const registry = createRegistry(followedContracts(addresses))
    return {
      ledger,
      folder,
      peerKey,
      tip,
      rpc,
      addresses,
      registry,
      team: (await readTeam(rpc, addresses))!,
      height: tip.number,
      confirmed: tip.number,
    }
  }
  const key = { signer: privateKeySigner(edge.privateKey), network: '' }
  const withdraw = async (chain: Awaited<ReturnType<typeof open>>, last: ChainRights, yes = false) =>
    withdrawRights(chain as unknown as Parameters<typeof withdrawRights>[0], last, new Map(), key, yes)
  const removeEve = () => network.members(server).remove(server, eve.address)
  return { edge, ada: ada.address, ci, change, admit, open, withdraw, removeEve }
}

test('with three servers, the chain stays as it is without the consent to take over', async t => {
  await using network = await TestNetwork.withEdges(3)
  const { edge, ada, change, open, withdraw, removeEve } = await teamOn(network)
  const backup = await open()
  await change({ kind: 'granted', account: ada, sites: ['blog'], domains: [] })
  const wider = await readChainRights(await open())
  await removeEve()
  const narrower = await readChainRights(await open())
  const seal = t.mock.method(backup.ledger, 'seal')
  const write = t.mock.method(process.stderr, 'write', () => true)
  assert.equal(await withdraw(backup, wider), true)
  await assert.rejects(withdraw(backup, narrower), { code: 'input/declined' })
  assert.match(`${write.mock.calls[0]!.arguments[0]}`, /take over without [\d.]+, [\d.]+ Continue only/)
  const unconfirmed = { ...(await open()), confirmed: backup.height }
  await assert.rejects(withdraw(unconfirmed, narrower), { code: 'input/declined' })
  const members = wider.members.filter(({ account }) => account !== addressOfKey(edge.privateKey))
  assert.equal(await withdraw(backup, { ...wider, members }), false)
  assert.match(`${write.mock.calls.at(-1)!.arguments[0]}`, /you removed the server that made this backup/)
  assert.equal(seal.mock.callCount(), 0)
})

for (const [at, role] of ['sequencer', 'witness'].entries())
  test(`a restored ${role} shows the withdrawals from its start, although the other servers are lost`, async t => {
    await using network = await TestNetwork.withEdges(2)
    const { edge, ada, change, open, withdraw, removeEve } = await teamOn(network, network.edges[at])
    const other = network.edges[1 - at]!
    const restore = await edge.snapshot()
    await change({ kind: 'role', account: ada, role: 'viewer', sites: 'all' })
    await removeEve()
    const last = await readChainRights(await open())
    await other.stop()
    await restore()
    edge.ledger = await edge.openLedger()
    t.mock.method(process.stderr, 'write', () => true)
    assert.equal(await withdraw(await open(), last, true).finally(() => edge.ledger.close()), true)
    await edge.start()
    const served = { rpc: edge.rpc, team: (await readTeam(edge.rpc, network.addresses))! }
    assert.deepEqual(await readChainRights({ ...(await open()), ...served, height: last.height }), last)
    await edge.replica!.takeOver([other.address])
    const server = await edge.wallet()
    await network.members(server).remove(server, addressOfKey(other.privateKey))
    assert.equal((await open()).tip.edges.length, 1)
  })

test('a warning says which device and which kind of passwords to revoke', async t => {
  await using network = await TestNetwork.found()
  const { edge, ada, change, open, withdraw } = await teamOn(network)
  const last = await readChainRights(await open())
  const link = { secret: new Uint8Array(16).fill(1) }
  await change({ kind: 'deviceLinkCreated', key: addressOfKey(invitationKey(link)), member: ada })
  const phone = await edge.wallet(newPrivateKey())
  await phone.send(addDeviceCall(link, phone.address, 'phone'))
  const backup = await open()
  t.mock.method(backup.ledger, 'seal', async () => ({ refusal: { code: 3, message: 'reverted' } }))
  t.mock.method(backup.team, 'nodeOf', () => `0x${'1'.repeat(64)}`)
  const write = t.mock.method(process.stderr, 'write', () => true)
  assert.equal(await withdraw(backup, { ...last, generations: [['shop', generationKey, 1]] }), false)
  assert.match(
    write.mock.calls.map(call => call.arguments[0]).join(),
    /the device phone of ada \([0-9a-f]{8}\)\..*the Redis passwords of shop\./s,
  )
})

test('an adopted key outlasts its maker, and a publisher keeps more sites than one change holds', async () => {
  await using network = await TestNetwork.found()
  const { edge, ada, ci, change, open, withdraw, removeEve } = await teamOn(network)
  const restore = await edge.snapshot()
  const sites = Array.from({ length: 100 }, (_, i) => `site-${i}`)
  await change({ kind: 'granted', account: ada, sites, domains: ['shop.example'] })
  await change({ kind: 'adopted', account: ci })
  await change({ kind: 'keysRequired' })
  await removeEve()
  const last = await readChainRights(await open())
  await restore()
  edge.ledger = await edge.openLedger()
  try {
    assert.equal(await withdraw(await open(), last), true)
    assert.deepEqual({ ...(await readChainRights(await open())), height: last.height }, last)
  } finally {
    await edge.ledger.close()
  }
})

test('an order in the backup gives way only to a later one for the same version', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-saved-orders-'))
  await mkdir(join(folder.path, 'statements'))
  const lastAfter = async (root: string, at: number) => {
    await writeStatements(folder.path, 'orders', [['shop', { root: 'first', at: 2 }]])
    const listed = [{ kind: 'orders', label: 'shop', statement: { root, at } }]
    await repeatStatements(folder.path, listed, new Map([['shop', 'first']]))
    return (await readStatements(folder.path, 'orders')).at(-1)![1]
  }
  assert.deepEqual(await lastAfter('first', 1), { root: 'first', at: 2 })
  assert.deepEqual(await lastAfter('second', 3), { root: 'first', at: 2 })
  assert.deepEqual(await lastAfter('first', 3), { root: 'first', at: 3 })
})
