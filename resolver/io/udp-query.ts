// One query to another server over UDP. It has a socket of its own, so that its port is random (RFC 5452 §9.2), and
// only that server reaches the socket.
//
// The add-on opens and reads the sockets where it exists, which takes a fifth of the CPU time of `node:dgram`.

import { createSocket } from 'node:dgram'
import { isIPv6 } from 'node:net'
import { type NativeUdp, nativeUdp } from './native-udp.ts'

/** Gets a datagram, which is only valid until it returns; undefined if the server cannot be reached. */
export type OnDatagram = (datagram: Uint8Array | undefined) => void

type SendQuery = (
  server: string,
  port: number,
  packet: Uint8Array,
  onDatagram: OnDatagram,
) => (() => void) | undefined

/** Returns the function that closes the socket, or undefined if the system refused to send. */
export const sendQuery: SendQuery = (...args) => {
  send ??= chooseSender()
  return send(...args)
}

let send: SendQuery | undefined

function chooseSender(): SendQuery {
  const native = nativeUdp()
  return native === undefined ? sendByNode : senderOf(native)
}

/** Sizes as in native/upstream.h. */
const inputBytes = 2 * 65_536
const answersMax = 64

function senderOf(native: NativeUdp): SendQuery {
  const waiting = new Map<number, OnDatagram>()
  const input = Buffer.alloc(inputBytes)
  const answers = new Float64Array(3 * answersMax)
  const onAnswers = (count: number): void => {
    for (let at = 0; at < 3 * count; at += 3) {
      const start = answers[at + 1]!
      const size = answers[at + 2]!
      waiting.get(answers[at]!)?.(size < 0 ? undefined : input.subarray(start, start + size))
    }
  }
  const upstream = native.openUpstream(onAnswers, input, answers)
  return (server, port, packet, onDatagram) => {
    const query = native.ask(upstream, server, port, packet)
    if (query < 0) return undefined
    waiting.set(query, onDatagram)
    return () => {
      if (waiting.delete(query)) native.endQuery(upstream, query)
    }
  }
}

const sendByNode: SendQuery = (server, port, packet, onDatagram) => {
  const socket = createSocket(isIPv6(server) ? 'udp6' : 'udp4')
  let isEnded = false
  const receive: OnDatagram = datagram => {
    if (!isEnded) onDatagram(datagram)
  }
  // Receives ICMP errors, and the error for an address family that this machine lacks.
  socket.on('error', () => receive(undefined))
  socket.on('message', receive)
  socket.once('connect', () => isEnded || socket.send(packet, error => error && receive(undefined)))
  socket.connect(port, server)
  return () => {
    if (!isEnded) socket.close()
    isEnded = true
  }
}
