// Sends one message with a TSIG over TCP, and verifies the response (RFC 8945 §5.4).

import { randomInt } from 'node:crypto'
import { connect } from 'node:net'
import { Fault } from '../../../base/fault.ts'
import { type ListenAddress, listenAddressText } from '../../../base/io/listen.ts'
import { rcodes } from '../../wire/codes.ts'
import { decodeMessage, encodeMessage, type Message, rcodeOf } from '../../wire/message.ts'
import { nameText } from '../../wire/name.ts'
import { createFramer, frame } from '../../wire/stream-frame.ts'
import { readSigned, signMessage, type TsigKey, tsigErrors, verify } from '../tsig.ts'

const timeoutMs = 15_000
const nowS = (): number => Math.floor(Date.now() / 1000)

/** Returns the response, whatever its rcode. Faults: net/unreachable, access/denied, bytes/malformed. */
export async function exchangeSigned(
  server: ListenAddress,
  key: TsigKey,
  message: Omit<Message, 'id'>,
): Promise<Message> {
  const request = signMessage(encodeMessage({ ...message, id: randomInt(0x1_0000) }), key, { timeS: nowS() })
  const packet = await exchange(server, request.packet)
  const response = decodeMessage(packet)
  const signed = readSigned(packet)
  const isValid = signed && verify(signed, [key], nowS(), { prior: request.mac }).kind === 'good'
  // Servers do not sign every refusal.
  const isRefusal = signed === undefined && rcodeOf(response) === rcodes.REFUSED
  if (isRefusal || (isValid && signed.tsig.error === 0)) return response
  const error = Object.entries(tsigErrors).find(([, code]) => code === signed?.tsig.error)?.[0]
  const what = error === undefined ? 'did not sign its answer with' : `answered ${error} for`
  throw new Fault('access/denied', `${listenAddressText(server)} ${what} the key ${nameText(key.name)}`, {
    meaning: 'The server does not accept this key for this request.',
    hint: 'Compare the key and the clock with those of the server, and check what the key may change there.',
  })
}

async function exchange(server: ListenAddress, packet: Uint8Array): Promise<Uint8Array> {
  const socket = connect({ host: server.address, port: server.port, signal: AbortSignal.timeout(timeoutMs) })
  const framer = createFramer()
  socket.write(frame(packet))
  try {
    for await (const chunk of socket) {
      framer.push(chunk)
      const response = framer.next()
      if (response !== undefined) return Uint8Array.from(response)
    }
    throw new Error('the connection was closed')
  } catch (cause) {
    const why = (cause as Error).name === 'AbortError' ? 'timeout' : (cause as Error).message
    throw new Fault(
      'net/unreachable',
      `the name server ${listenAddressText(server)} did not answer: ${why}`,
      {
        hint: 'Check that it runs, and that this machine can reach it over TCP.',
        cause,
      },
    )
  } finally {
    socket.destroy()
  }
}
