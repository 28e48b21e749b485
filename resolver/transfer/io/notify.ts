// NOTIFY (RFC 1996): announces a new zone version to a secondary over UDP until the secondary confirms.
//
// Notifications and accepted confirmations are signed; otherwise a forged confirmation could keep a secondary
// outdated. Retry intervals double (RFC 1996 §3.6) and end after a minute. A secondary that missed all of them
// notices the change at its next SOA refresh.

import { randomInt } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { isIPv6 } from 'node:net'
import { isFault } from '../../../base/fault.ts'
import type { Log } from '../../../base/io/log.ts'
import { classes, opcodes, types } from '../../wire/codes.ts'
import { flagBits, opcodeBits, opcodeOf } from '../../wire/header.ts'
import { encodeMessage } from '../../wire/message.ts'
import { nameText } from '../../wire/name.ts'
import type { ResourceRecord } from '../../wire/record.ts'
import { readSigned, signMessage, type TsigKey, verify } from '../tsig.ts'

export interface Notification {
  readonly to: { readonly address: string; readonly port: number }
  /** Address by which the secondary knows this server. */
  readonly from: string
  readonly soa: ResourceRecord
  readonly key: TsigKey
}

export const defaultWaitsMs: readonly number[] = [2000, 4000, 8000, 16_000, 32_000]

/** Uses the wall clock, because the secondary compares the time with its own (RFC 8945 §5.2.3). */
const seconds = (): number => Math.floor(Date.now() / 1000)

/**
 * Sends one notification per wait. Resolves to true if confirmed, and to false after the last wait or if `stop`
 * aborts. Never rejects.
 */
export async function notify(
  notification: Notification,
  stop: AbortSignal,
  log: Log,
  waitsMs: readonly number[] = defaultWaitsMs,
): Promise<boolean> {
  const { to, from, soa, key } = notification
  const fields = { zone: nameText(soa.name), secondary: to.address }
  const { promise, resolve } = Promise.withResolvers<boolean>()
  const socket = createSocket(isIPv6(to.address) ? 'udp6' : 'udp4')
  const id = randomInt(0x1_0000)
  const macs: Uint8Array[] = []
  let timer: NodeJS.Timeout | undefined
  const send = (attempt: number): void => {
    const waitMs = waitsMs[attempt]
    if (waitMs === undefined) {
      resolve(false)
      return
    }
    const { packet, mac } = signMessage(encodeNotify(id, soa), key, { timeS: seconds() })
    macs.push(mac)
    // Send errors are ignored: the next attempt follows anyway.
    socket.send(packet, () => {})
    timer = setTimeout(send, waitMs, attempt + 1)
  }
  const stopped = (): void => resolve(false)
  stop.addEventListener('abort', stopped)
  if (stop.aborted) stopped()
  let isConnected = false
  socket.on('error', error => {
    log.debug({ ...fields, err: error }, 'sending a NOTIFY failed')
    if (!isConnected) resolve(false)
  })
  socket.on('message', packet => {
    if (isConfirmation(packet, id, key, macs)) resolve(true)
  })
  socket.once('connect', () => {
    isConnected = true
    send(0)
  })
  socket.bind({ address: from, port: 0, exclusive: true }, () => socket.connect(to.port, to.address))
  const isConfirmed = await promise
  stop.removeEventListener('abort', stopped)
  clearTimeout(timer)
  socket.close()
  if (isConfirmed) log.info(fields, 'a secondary was notified')
  else if (!stop.aborted) log.warn(fields, 'a secondary does not answer NOTIFY')
  return isConfirmed
}

function encodeNotify(id: number, soa: ResourceRecord): Uint8Array {
  return encodeMessage({
    id,
    flags: opcodeBits(opcodes.NOTIFY) | flagBits.AA,
    questions: [{ name: soa.name, type: types.SOA, class: classes.IN }],
    answers: [soa],
    authorities: [],
    additionals: [],
  })
}

/** Returns whether `packet` is a signed answer to this NOTIFY, with any rcode. */
function isConfirmation(packet: Uint8Array, id: number, key: TsigKey, macs: readonly Uint8Array[]): boolean {
  try {
    const signed = readSigned(packet)
    if (signed === undefined) return false
    const flags = (packet[2]! << 8) | packet[3]!
    const fits = ((packet[0]! << 8) | packet[1]!) === id && (flags & flagBits.QR) !== 0
    if (!fits || opcodeOf(flags) !== opcodes.NOTIFY) return false
    return macs.some(prior => verify(signed, [key], seconds(), { prior }).kind === 'good')
  } catch (error) {
    if (isFault(error, 'bytes/malformed')) return false
    throw error
  }
}
