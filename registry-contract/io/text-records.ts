// Reads and writes the text records of names (ENSIP-5). Edges never load ethers, so the calls are encoded here.

import { keccak_256 } from '@noble/hashes/sha3.js'
import { toHex, utf8 } from '../../base/bytes.ts'
import { type Addresses, outdatedContracts } from '../deployment/contract-addresses.ts'
import { decodeTuple, encodeTuple, formOf } from '../names/abi.ts'
import { childNode } from '../names/label.ts'
import { parseData } from '../sync/parse-answers.ts'
import type { Rpc } from './json-rpc.ts'
import type { Call } from './wallet/contract-reader.ts'

/** Faults of the methods: chain/unreachable, bytes/malformed. */
export interface TextRecords {
  /** Returns an empty text if there is no record. */
  read(label: string, key: string): Promise<string>
  /** Returns a text that changes whenever any record changes. */
  version(): Promise<string>
}

const answerBytesMax = 4096

/** The first deployment of the contracts has no text records, so all of them are empty there. */
export function textRecordsAt(rpc: Pick<Rpc, 'call'>, { contracts, suffixNode }: Addresses): TextRecords {
  const to = contracts.NameResolver?.address
  const view = async (data: string): Promise<string> =>
    parseData(await rpc.call('eth_call', [{ to, data }, 'latest']), 'text record', {
      bytesMax: answerBytesMax,
    })
  if (to === undefined) return { read: async () => '', version: async () => '' }
  return {
    async read(label, key) {
      const answer = await view(callData('text', ['bytes32', 'string'], [childNode(suffixNode, label), key]))
      return `${decodeTuple([formOf('string')], answer)[0]}`
    },
    version: () => view(callData('sequence', [], [])),
  }
}

/** Returns the transaction by which the owner sets a record. Fault input/invalid in the first deployment. */
export function setTextCall(
  { contracts, suffixNode }: Addresses,
  label: string,
  key: string,
  text: string,
): Call {
  const to = contracts.NameResolver?.address
  if (to === undefined) throw outdatedContracts('access rules')
  return {
    to,
    data: callData('setText', ['bytes32', 'string', 'string'], [childNode(suffixNode, label), key, text]),
  }
}

function callData(name: string, types: readonly string[], values: readonly string[]): string {
  const selector = keccak_256(utf8(`${name}(${types.join()})`)).subarray(0, 4)
  return `0x${toHex(selector)}${toHex(encodeTuple(types.map(formOf), values))}`
}
