// Misuse of the overlay: frames with false signatures, silent connections, and a peer that publishes false names.

import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLog } from '../../../base/io/log.ts'
import { createMeter } from '../../../base/meter.ts'
import { settingsFrom } from '../../../config/merge-settings.ts'
import { openOverlay } from '../../../daemon/overlay/overlay.ts'
import { encodeFrame } from '../../../overlay/membership/frame-format.ts'
import { testKey } from '../../../overlay/testing-peers.ts'
import { encodeHeader } from '../../../registry-contract/proofs/block-header.ts'
import { encodeProof } from '../../../registry-contract/proofs/proof-codec.ts'
import { removeFolder } from '../../remove-folder.ts'
import { hold } from './misuse-http.ts'
import { edgeFor, type Misuse } from './network.ts'
import { openUdpClient } from './udp-client.ts'
import { atRate } from './visitors.ts'

const framesPerS = 5000
const connectionsPerS = 50
const recordsPerS = 10
const recordTtlMs = 3_600_000

export async function sendJunkFrames({ target, address, signal, count }: Misuse): Promise<void> {
  const socket = await openUdpClient(address)
  const from = { host: address, port: socket.address().port }
  const falseSignature = new Uint8Array(64).fill(1)
  const frames = target.network.edges.map(edge =>
    encodeFrame(
      {
        kind: 'ping',
        sequence: 1,
        stamp: Date.now(),
        updates: [],
        accusations: [],
        coordinate: new Uint8Array(0),
        sender: { id: testKey(99).id, ...from, incarnation: 1, status: 'alive', signature: falseSignature },
        to: { host: edge.address, port: edge.overlayPort },
      },
      () => falseSignature,
    ),
  )
  await atRate(framesPerS * target.rate, signal, number => {
    const edge = edgeFor(target.network.edges, number)
    socket.send(frames[number % frames.length]!, edge.overlayPort, edge.address)
    count()
  })
  socket.close()
}

export function holdConnections(misuse: Misuse): Promise<void> {
  return hold(misuse, { perS: connectionsPerS, portOf: edge => edge.overlayPort, text: '' })
}

export const falseName = (number: number): string => `name/inxt/false-${number}`

/** An unregistered peer that accepts its own records and publishes them. */
export async function publishFalseNames({ target, address, signal, count }: Misuse): Promise<void> {
  await using stack = new AsyncDisposableStack()
  const folder = await mkdtemp(join(tmpdir(), 'inxt-stranger-'))
  stack.defer(() => removeFolder(folder))
  const [first] = target.network.edges
  const values = {
    'edge.address': address,
    'overlay.port': 4001,
    'overlay.bootstrap': `${first!.address}:${first!.overlayPort}`,
  }
  const settings = settingsFrom([{ source: 'this test', values }])
  const context = { settings, folder, log: silentLog, meter: createMeter(), stack, onReload() {} }
  const { records } = await openOverlay(context, () => {}, {
    checkProof: () => ({ height: 1, owner: 'nobody' }),
  })
  await atRate(recordsPerS * target.rate, signal, number => {
    void records.publish(falseName(number), futureProof(1_000_000 + number), recordTtlMs).catch(() => {})
    count()
  })
}

function futureProof(blockNumber: number): Uint8Array {
  const word = `0x${'01'.repeat(32)}`
  const header = encodeHeader({
    parentHash: word,
    sha3Uncles: word,
    miner: `0x${'00'.repeat(20)}`,
    stateRoot: word,
    transactionsRoot: word,
    receiptsRoot: word,
    logsBloom: `0x${'00'.repeat(256)}`,
    difficulty: '0x0',
    number: `0x${blockNumber.toString(16)}`,
    gasLimit: '0x1',
    gasUsed: '0x0',
    extraData: '0x',
    timestamp: '0x1',
    mixHash: word,
    nonce: '0x0000000000000000',
  })
  return encodeProof({ header, account: [], storage: [] })
}
