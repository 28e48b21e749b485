import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { type TestContext, test } from 'node:test'
import { Wallet } from 'ethers/wallet'
import { callEdge, type EdgeEndpoint } from '../base/io/edge-client.ts'
import { silentLog } from '../base/io/log.ts'
import { keyText } from '../base/io/pinned/key-certificate.ts'
import { createMeter } from '../base/meter.ts'
import { PrivateEdges } from '../client/io/private-edges.ts'
import { openFunctionLog } from '../client/request-log/function-log.ts'
import { createLogRoute } from '../daemon/http/log-route.ts'
import type { Content } from '../edge/dependencies.ts'
import { createIngress } from '../edge/ingress.ts'
import { serveHttp } from '../edge/io/server.ts'
import { identityOf } from '../overlay/io/identity.ts'
import {
  encodeGrant,
  type GrantHolder,
  grantText,
  logsRoot,
} from '../registry-contract/signed/upload-grant.ts'
import { createGrantCheck } from '../services/access/check-grant.ts'
import { accessFor } from '../services/access/io/testing-access.ts'
import { publisherApi } from '../services/publish/api/publisher.ts'

const [owner, deployKey] = ['1', '2'].map(digit => new Wallet(`0x${digit.repeat(64)}`)) as [Wallet, Wallet]
const network = '1:0xaa'
const denied = { code: 'access/denied' }

function createNetwork(t: TestContext, scopes = '') {
  const records = { read: async () => scopes, version: async () => '' }
  const access = accessFor(() => [owner, deployKey], { records })
  const plainRequests: string[] = []
  const registered: { address: string; httpPort: number; peerKey: string }[] = []
  const add = async ({ hasTls = true } = {}) => {
    const { privateKey } = generateKeyPairSync('ed25519')
    const address = `127.0.0.${registered.length + 2}`
    const granted = createGrantCheck({ access, now: Date.now }, { countSignature() {} })
    const routes = createLogRoute(
      { functionLog: () => [{ id: 1, at: 1, level: 'log', text: 'private' }] },
      granted,
    )
    const meter = createMeter()
    const sites = { find: () => 'unknown' as const }
    const ingress = createIngress({
      suffixes: ['inxt'],
      ownHosts: [address],
      routes,
      meter,
      sites,
      content: {} as Content,
    })
    const plain: typeof ingress = request => {
      if (request.peer === undefined && request.target.includes('shop')) plainRequests.push(address)
      return ingress(request)
    }
    const server = await serveHttp({
      address,
      port: 0,
      ingress: plain,
      log: silentLog,
      meter,
      identity: hasTls ? privateKey : undefined,
    })
    t.after(() => server.close(0))
    const edge = { address, httpPort: server.port }
    registered.push({ ...edge, peerKey: keyText(privateKey) })
    return edge
  }
  const connect = () => new PrivateEdges(network, registered)
  const readLogs = async (asked: readonly EdgeEndpoint[]) => {
    const warnings: string[] = []
    const way = connect().wayTo(asked)
    const wallet = { sign: (text: string) => owner.signMessage(text) }
    const onMissing = ({ message }: Error) => warnings.push(message)
    const lines = await openFunctionLog({ ...way, wallet, name: 'shop', now: Date.now, onMissing })()
    return { from: lines.map(({ edge }) => edge), warnings }
  }
  return { add, connect, readLogs, plainRequests, registered }
}

function askLogs(edge: EdgeEndpoint, holder: GrantHolder | undefined, signer = owner, sent = holder) {
  const terms = { name: 'shop', root: logsRoot, untilAt: Date.now() + 60_000, holder }
  const authorization = encodeGrant({
    ...terms,
    holder: sent,
    signature: signer.signMessageSync(grantText(terms)),
  })
  return callEdge(edge, publisherApi.logs, { params: { name: 'shop' }, authorization })
}

test('logs travel encrypted, and an edge without TLS is named instead of asked', async t => {
  const { add, readLogs, plainRequests } = createNetwork(t)
  const [edge, blocked] = [await add(), await add({ hasTls: false })]
  const { from, warnings } = await readLogs([blocked, edge])
  assert.deepEqual([from, plainRequests], [[edge.address], []])
  assert.ok(warnings.join().includes(blocked.address))
})

test('logs travel encrypted if several keys claim the address of an edge', async t => {
  const { add, readLogs, plainRequests, registered } = createNetwork(t)
  const edge = await add()
  registered.unshift({ ...edge, peerKey: keyText(generateKeyPairSync('ed25519').privateKey) })
  assert.deepEqual([(await readLogs([edge])).from, plainRequests], [[edge.address], []])
})

test('nothing is sent to an address where the registered key does not answer', async t => {
  const { add, readLogs, plainRequests, registered } = createNetwork(t)
  const [other] = [await add(), await add({ hasTls: false })]
  await assert.rejects(askLogs(registered[1]!, undefined), { code: 'net/unreachable' })
  registered[0]!.peerKey = registered[1]!.peerKey
  await assert.rejects(readLogs([other]), { code: 'net/unreachable' })
  assert.deepEqual(plainRequests, [])
})

test('a grant works only for its holder and in its network', async t => {
  const { add, connect } = createNetwork(t)
  const edge = await add()
  const command = connect()
  const thief = identityOf(generateKeyPairSync('ed25519').privateKey)
  const asThief = { ...command.encrypted(edge), ownKey: thief.key }
  const { holder } = command
  await askLogs(command.encrypted(edge), holder)
  await assert.rejects(askLogs(asThief, holder), denied)
  await assert.rejects(askLogs(edge, holder), denied)
  await assert.rejects(
    askLogs(asThief, holder, owner, { network, key: thief.id }),
    /shop belongs to 0x\w+, and not to/,
  )
  await assert.rejects(askLogs(command.encrypted(edge), { ...holder, network: '5:0xaa' }), denied)
})

test('a deploy key reads logs only with that scope, or if it is older than scopes', async t => {
  for (const scopes of ['', 'publish logs'])
    await askLogs(await createNetwork(t, scopes).add(), undefined, deployKey)
  const edge = await createNetwork(t, 'publish statistics').add()
  await assert.rejects(askLogs(edge, undefined, deployKey), /lacks the scope "logs"/)
  await askLogs(edge, undefined)
})
