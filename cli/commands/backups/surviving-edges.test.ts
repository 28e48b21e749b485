import assert from 'node:assert/strict'
import { generateKeyPairSync, type KeyObject } from 'node:crypto'
import { once } from 'node:events'
import { cp, mkdtemp, writeFile } from 'node:fs/promises'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { type TestContext, test } from 'node:test'
import type { EdgeStatus } from '../../../base/api/edge.ts'
import { createPinnedServer } from '../../../base/io/pinned/testing-server.ts'
import { profileName, writeProfile } from '../../../client/network/network-profile.ts'
import type { ChainEdge } from '../../../registry-contract/built-in/blocks.ts'
import {
  newPrivateKey,
  TestEdge,
  TestNetwork,
} from '../../../registry-contract/built-in/io/testing-network.ts'
import { addressOfKey } from '../../../registry-contract/signed/account-address.ts'
import type { AccessList } from '../../../services/partners/backups/access-list.ts'
import type { ConsentOptions } from '../../cost-confirmation.ts'
import { keyFileIn } from '../edge/server-files.ts'
import { closePrivateSites } from './close-private-sites.ts'
import { findSurvivors } from './surviving-edges.ts'

/** Height of the chain when the partner last heard of the network. */
const lastHeight = 100

const statusAt = (height: number): EdgeStatus => ({
  peer: '',
  address: '',
  ipv6: '',
  version: '0.7.0',
  startedAt: 0,
  chain: { height, healthy: true, behindMs: 0, endpoints: [] },
  names: 0,
  refused: [],
  members: [],
  stretch: 1,
  coordinate: { error: 1, cluster: '', refused: { malformed: 0, stale: 0, rtt: 0 } },
  grid: {
    path: '',
    references: [],
    replicas: 0,
    records: { records: 0, bytes: 0, bytesMax: 0 },
    copies: 0,
    shunned: 0,
  },
  frames: { sentPerS: 0, receivedPerS: 0 },
  serving: [],
  content: { blocks: 0, bytes: 0, bytesMax: 0, holds: [] },
  domains: { served: 0, problems: [] },
  zones: { served: 0, problems: [] },
  certificates: { held: 0, letters: [], problems: [] },
  memoryBytes: 0,
  counts: {},
})

/** Starts a server that proves its key. Without a height, its status is invalid. */
async function startEdge(t: TestContext, height?: number, key?: KeyObject): Promise<ChainEdge> {
  const status = JSON.stringify(height === undefined ? {} : statusAt(height))
  const server = createPinnedServer((_, response) => response.end(status), key).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => server.close().closeAllConnections())
  const { address, port } = server.address() as AddressInfo
  return { address, httpPort: port, peerKey: server.peerKey, account: addressOfKey(newPrivateKey()) }
}

function listOf(members: readonly ChainEdge[], edges = members, height = lastHeight): AccessList {
  return {
    sites: new Map(),
    edges,
    deny: { own: '', others: [] },
    rights: { height, members, grants: [], generations: [] },
    dnsRevocations: [],
    statements: [],
  } as unknown as AccessList
}

test('an edge of the backup is current if it has the last block that the partner knows', async t => {
  const behind = await startEdge(t, lastHeight - 1)
  for (const height of [lastHeight, lastHeight + 1]) {
    const saved = [behind, await startEdge(t, height)]
    assert.equal(await findSurvivors(saved, listOf(saved)), 'current')
    assert.equal(await findSurvivors(saved, listOf(saved, [behind])), 'current', 'beyond the listed edges')
  }
})

test('a survivor is uncertain if the restored edge may not get the last changes from it', async t => {
  for (const edge of [await startEdge(t, lastHeight - 1), await startEdge(t)])
    assert.equal(await findSurvivors([edge], listOf([edge])), 'uncertain')
  const edge = await startEdge(t, lastHeight)
  assert.equal(await findSurvivors([], listOf([edge])), 'uncertain', 'joined later')
  assert.equal(await findSurvivors([{ ...edge, address: '127.0.0.2' }], listOf([edge])), 'uncertain', 'moved')
  assert.equal(await findSurvivors([edge], undefined), 'uncertain', 'no list')
})

test('a lost server, a removed one, and another key at the same address are no survivors', async t => {
  const removed = await startEdge(t, lastHeight)
  const lost = { ...(await startEdge(t, lastHeight)), address: '127.0.0.2' }
  const replaced = { ...(await startEdge(t, lastHeight)), peerKey: lost.peerKey }
  assert.equal(await findSurvivors([removed, lost, replaced], listOf([lost, replaced])), 'none')
})

/** Backs up the first of two edges. The second one survives with the last block. */
async function backUp(t: TestContext, network: TestNetwork) {
  const first = network.edges[0]!
  const keys = { key: generateKeyPairSync('ed25519').privateKey, privateKey: newPrivateKey() }
  const { address, httpPort } = await startEdge(t, lastHeight, keys.key)
  const second = Object.assign(new TestEdge(network, 2, keys), { address, httpPort })
  const wallet = await first.wallet(keys.privateKey)
  await network.members(wallet).join(wallet, network.invitations.edge, 'edge', 'second')
  network.edges.push(second)
  await second.start()
  await network.register(second, first)
  const survivor = first.copy.tip.edges.find(edge => edge.peerKey === second.peerKey)!
  await Promise.all([first.stop(), second.stop()])

  const data = await mkdtemp(join(network.folder, 'backup-'))
  await cp(first.folder, join(data, 'chain'), { recursive: true })
  await writeFile(join(data, 'identity.pem'), first.key.export({ type: 'pkcs8', format: 'pem' }))
  await writeFile(keyFileIn(data), JSON.stringify({ privateKey: first.privateKey }))
  await writeProfile(join(data, profileName), { rpc: first.rpc.url, addresses: network.addresses, edges: [] })
  return { data, survivor }
}

test('a restore that cannot repeat the withdrawals needs consent, which --yes does not give', async t => {
  await using network = await TestNetwork.found()
  const { data, survivor } = await backUp(t, network)
  let printed = ''
  t.mock.method(process.stderr, 'write', (text: string) => Boolean((printed += text)))
  let input: Readable
  t.mock.getter(process, 'stdin', () => input)
  const restore = (lists: AccessList[], consent: ConsentOptions, typed?: string) => {
    printed = ''
    input = Object.assign(Readable.from(`${typed}\n`), { isTTY: typed !== undefined })
    return closePrivateSites(data, lists, [], consent)
  }
  const declined = { code: 'input/declined', message: 'Nothing was restored.', hint: /--weaken-protection/ }

  assert.deepEqual(await restore([listOf([survivor])], {}), [])
  assert.equal(printed, '', 'a current survivor has the withdrawals')

  const outdated = listOf([], [], 0)
  await assert.rejects(restore([outdated], {}, ''), declined)
  assert.match(printed, /partner does not know.*may come back.*Continue\? \[y\/N\]/s)

  const withUnknownEdge = listOf([await startEdge(t, lastHeight)])
  assert.deepEqual(await restore([withUnknownEdge], { weakenProtection: true }), [])
  assert.match(printed, /does not know its address.*may come back/s)

  await assert.rejects(restore([listOf([])], { yes: true }), declined)
  assert.match(printed, /you removed the server that made this backup.*may come back/s)
})
