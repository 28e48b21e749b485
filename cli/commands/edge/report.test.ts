// From a wrong response to the lost stake: an edge signs what it serves, its auditor keeps the statement, and the
// command sends it to the contract.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { pino } from 'pino'
import { fromHex, toHex, utf8 } from '../../../base/bytes.ts'
import { realRandom } from '../../../base/io/secure-random.ts'
import { createMeter } from '../../../base/meter.ts'
import { settingsFrom } from '../../../config/merge-settings.ts'
import { cidOf, formatCid, rawCodec } from '../../../content/dag/cid.ts'
import { createGateway } from '../../../content/io/edge-gateway-client.ts'
import { devnetMnemonic } from '../../../registry-contract/io/deployment/anvil.ts'
import { startDevchain } from '../../../registry-contract/io/deployment/testing-chain.ts'
import { entryOf } from '../../../registry-contract/io/edge-entry.ts'
import { createEdgeTransactions } from '../../../registry-contract/io/wallet/edge-transactions.ts'
import { privateKeyOf } from '../../../registry-contract/io/wallet/private-key.ts'
import { createEdgeKey } from '../../../registry-contract/names/testing-edge-keys.ts'
import { servedRoot, signStatement } from '../../../registry-contract/proofs/served-block-statement.ts'
import { withPeer } from '../../../services/live-edges.ts'
import { createAuditor } from '../../../services/reputation/audit-edge.ts'
import { createBlockSigner } from '../../../services/reputation/block-signer.ts'
import { createEvidenceFolder, type KeepEvidence } from '../../../services/reputation/io/evidence-folder.ts'
import { writeStatement } from '../../../services/reputation/statement-header.ts'
import { edgeReport } from './report.ts'

const log = pino({ level: 'silent' })
const block = utf8('The block that was requested.')
const cid = cidOf(rawCodec, block)
const digest = `0x${toHex(cid.multihash.digest)}`

test('an edge that signs wrong data loses its stake, and an honest one cannot be reported', async t => {
  const chain = await startDevchain()
  t.after(() => chain.stop())
  const { addresses, folder, rpc } = chain
  const walletFile = async (account: number): Promise<string> => {
    const file = join(folder, `wallet-${account}.json`)
    await writeFile(file, JSON.stringify({ mnemonic: devnetMnemonic, account }))
    return file
  }
  const operator = createEdgeTransactions({ wallet: await chain.wallet(5), addresses })
  const { peerKey, sign } = createEdgeKey(0xe5)
  const place = { peerKey, address: '127.0.0.1', dnsPort: 53, httpPort: 80, overlayPort: 4001 }
  await operator.registerEdge(place, bytes => fromHex(sign(bytes))!)

  const settings = settingsFrom([{ source: 'test', values: { 'chain.wallet': await walletFile(5) } }])
  const context = { settings, folder, log, meter: createMeter() }
  const signBlock = createBlockSigner(
    context,
    { addresses, endpoints: [rpc] },
    peerKey,
    () => operator.address,
  )
  const domain = { chainId: addresses.chainId, policy: addresses.contracts.SlashPolicy.address }
  const key = await privateKeyOf({ mnemonic: devnetMnemonic, account: 5 })
  const entry = await entryOf(rpc, addresses, peerKey, operator.address)
  const signAnything = (bytes: Uint8Array): string => {
    const { root } = servedRoot(bytes)
    const statement = { peerKey, entry, digest, length: bytes.length, root, servedAt: 1_700_000_000 }
    return writeStatement({ ...statement, signature: signStatement(statement, domain, key) })
  }
  const wrong = utf8('Something else.')
  assert.equal(await signBlock(formatCid(cid), wrong), undefined, 'an honest edge signs no wrong bytes')

  let statement: string | undefined
  const server = createServer((request, response) => {
    assert.equal(request.headers['inxt-sign'], 'yes')
    response.writeHead(200, statement === undefined ? {} : { 'inxt-statement': statement }).end(wrong)
  }).listen(0, '127.0.0.1')
  t.after(() => server.close())
  await once(server, 'listening')
  const gateway = createGateway({ connectMs: 2000, idleMs: 2000, connectionsMax: 1 })
  t.after(() => gateway.close())
  const edge = withPeer({
    ...place,
    httpPort: (server.address() as AddressInfo).port,
    httpsPort: 0,
    ipv6: '',
    owner: operator.address,
    operatorKey: operator.address,
    stakeWei: 1n,
    withdrawableAt: 0,
  })
  const files: (string | undefined)[] = []
  const keepEvidence: KeepEvidence = async (...evidence) => {
    files.push(await createEvidenceFolder(context, { addresses })(...evidence))
    return files.at(-1)
  }
  const audit = createAuditor({
    random: realRandom,
    meter: context.meter,
    gateway,
    rttMs: () => 1,
    keepEvidence,
    signal: AbortSignal.timeout(20_000),
    reputation: { observe: (_, kind) => assert.equal(kind, 'wrong-data') },
  })
  const statements = [undefined, 'nonsense', signAnything(block), signAnything(wrong)]
  for (statement of statements)
    await audit({ edge, root: cid, bytes: 1e6, requests: 1, concurrency: 1, isSigned: true })
  assert.deepEqual(files.slice(0, 2), [undefined, undefined])

  const options = { rpc: chain.anvil.url, addresses: join(folder, 'addresses.json'), yes: true, json: true }
  const reporter = { ...options, wallet: await walletFile(6) }
  const honest = await keepEvidence(edge, cid, block, (await signBlock(formatCid(cid), block))!)
  await assert.rejects(edgeReport(honest!, reporter), /proves nothing/)
  await edgeReport(files[2]!, reporter)
  assert.equal((await operator.edgeState(peerKey)).stake, 0n)
  await assert.rejects(edgeReport(files[2]!, reporter), /EvidenceUsed/)
})
