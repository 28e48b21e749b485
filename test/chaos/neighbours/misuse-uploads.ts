// A publisher who fills the stores: random blocks under ever new roots of one name.

import { randomBytes } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { Agent } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { delay } from '../../../base/io/clock.ts'
import { signGrant } from '../../../client/publish/upload-missing-blocks.ts'
import { blockOf } from '../../../content/dag/block.ts'
import { writeCar } from '../../../content/dag/car.ts'
import { formatCid, rawCodec } from '../../../content/dag/cid.ts'
import { devnetChainId } from '../../../registry-contract/deployment/known-chains.ts'
import { createRpc } from '../../../registry-contract/io/json-rpc.ts'
import { createWallet, type WalletKey } from '../../../registry-contract/io/wallet/wallet.ts'
import { publisherApi } from '../../../services/publish/api/publisher.ts'
import { send } from './misuse-http.ts'
import { edgeFor, greedyName, type Misuse } from './network.ts'

const blockBytes = 1_000_000
const pauseMs = 500

export async function uploadGarbage({ target, address, signal, count }: Misuse): Promise<void> {
  const rpc = createRpc({ url: target.network.rpc })
  const key = JSON.parse(await readFile(target.greedyWallet, 'utf8')) as WalletKey
  const wallet = await createWallet({ rpc, chainId: devnetChainId, key })
  const agent = new Agent({ keepAlive: true })
  for (let number = 0; !signal.aborted; number++) {
    const block = blockOf(rawCodec, randomBytes(blockBytes))
    const authorization = await signGrant(wallet, greedyName, formatCid(block.cid))
    const edge = edgeFor(target.network.edges, number)
    const body = await buffer(writeCar([block.cid], [block]))
    await send(address, agent, { edge, path: publisherApi.blocks.path, headers: { authorization }, body })
    await send(address, agent, {
      edge,
      path: publisherApi.complete.path,
      headers: { authorization },
      body: Buffer.from('{}'),
    })
    count()
    await delay(pauseMs, signal)
  }
  agent.destroy()
  await rpc.close()
}
