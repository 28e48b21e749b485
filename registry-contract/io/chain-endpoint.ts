// The requests to one endpoint for following a chain.

import { keccak_256 } from '@noble/hashes/sha3.js'
import { backoffDelayMs } from '../../base/backoff.ts'
import { fromHex, toHex } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { delay } from '../../base/io/clock.ts'
import { teamTopic, topics } from '../names/event-signatures.ts'
import type { Chain } from '../sync/endpoint-quorum.ts'
import { type MinedLog, parseData, parseHeader, parseLogs, parseQuantity } from '../sync/parse-answers.ts'
import type { Rpc } from './json-rpc.ts'
import { createLogReader, quantity } from './log-reader.ts'

export { quantity }

/** EIP-170 bounds code at 24,576 bytes; some chains allow more. */
const codeBytesMax = 256 * 1024
const logsMax = 100_000
const followed = [[...topics, teamTopic]]

/** Behind one URL are many nodes, and the next one may lack the block that the last one named (go-ethereum#27353). */
const unknownBlock =
  /(unknown|missing|not found|no such).*(block|header)|(block|header).*(unknown|missing|not found)/i
const unknownBlockTries = 5
const unknownBlockPauseMs = 150

export function createChain(rpc: Rpc): Chain {
  const reader = createLogReader(rpc)
  const logsOf = async (filter: object): Promise<MinedLog[]> => {
    for (let tries = 1; ; tries++) {
      const answer = await rpc.request('eth_getLogs', [filter])
      if ('result' in answer) return parseLogs(answer.result, logsMax)
      const { message } = answer.refusal
      if (!unknownBlock.test(message) || tries === unknownBlockTries)
        throw new Fault('chain/unreachable', `${rpc.host} refused eth_getLogs: ${message}.`)
      await delay(backoffDelayMs(unknownBlockPauseMs, tries, Infinity))
    }
  }
  return {
    host: rpc.host,
    chainId: async () => parseQuantity(await rpc.call('eth_chainId', []), 'chain id'),
    async codeHash(address) {
      const answer = await rpc.call('eth_getCode', [address, 'latest'])
      const code = parseData(answer, 'code', { bytesMax: codeBytesMax })
      return code === '0x' ? undefined : `0x${toHex(keccak_256(fromHex(code)!))}`
    },
    async block(number) {
      const wanted = number === 'latest' ? number : quantity(number)
      return parseHeader(await rpc.call('eth_getBlockByNumber', [wanted, false]))
    },
    logsOf: (blockHash, address) => logsOf({ blockHash, address, topics: followed }),
    logsBetween: (from, to, address, requestsMax) =>
      reader.read({ filter: { address, topics: followed }, from, to, logsMax, requestsMax }),
    async hasLogs(number, address) {
      const block = quantity(number)
      return (await logsOf({ fromBlock: block, toBlock: block, address })).length > 0
    },
  }
}
