// Requests a zone from its primary over TCP.

import { randomInt } from 'node:crypto'
import { connect } from 'node:net'
import { setImmediate } from 'node:timers/promises'
import { Fault, isFault } from '../../../base/fault.ts'
import type { ListenAddress } from '../../../base/io/listen.ts'
import { runInSlices } from '../../../base/io/yield.ts'
import type { ResourceRecord } from '../../wire/record.ts'
import { createFramer, frame } from '../../wire/stream-frame.ts'
import { IncomingTransfer, type TransferRequest } from '../receive-transfer.ts'

const idleMs = 5000
const totalMs = 60_000
const nowS = (): number => Math.floor(Date.now() / 1000)

/** Returns `request.known` itself if nothing has changed. Faults: net/unreachable, access/denied, bytes/*. */
export async function requestTransfer(
  { address, port }: ListenAddress,
  request: TransferRequest,
): Promise<readonly ResourceRecord[]> {
  const transfer = new IncomingTransfer(request, randomInt(0x1_0000), nowS())
  const socket = connect({ host: address, port, timeout: idleMs, signal: AbortSignal.timeout(totalMs) })
  const framer = createFramer()
  socket.once('timeout', () => socket.destroy(new Error('no answer in time')))
  socket.write(frame(transfer.query))
  try {
    for await (const chunk of socket) {
      framer.push(chunk)
      for (let packet = framer.next(); packet !== undefined; packet = framer.next()) {
        const records = await runInSlices(transfer.receive(Uint8Array.from(packet), nowS()))
        if (records !== undefined) return records
        await setImmediate()
      }
    }
    throw new Error('the connection ended before the zone did')
  } catch (cause) {
    if (isFault(cause)) throw cause
    throw new Fault('net/unreachable', `the transfer from ${address} failed: ${(cause as Error).message}`, {
      cause,
    })
  } finally {
    socket.destroy()
  }
}
