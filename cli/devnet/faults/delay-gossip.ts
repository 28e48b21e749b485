// Holds back the gossip packets that this edge sends, which lengthens round trips in both directions.

import { Socket } from 'node:dgram'
import type { GossipDelay } from '../ipc-message.ts'

export function delayGossip({ delayMs, port, except }: GossipDelay): () => void {
  const { send } = Socket.prototype
  Socket.prototype.send = function (this: Socket, ...input: unknown[]): void {
    const [, toPort, toAddress] = input
    const sendNow = (): void => Reflect.apply(send, this, input)
    if (toPort === port && toAddress !== except) setTimeout(sendNow, delayMs)
    else sendNow()
  }
  return () => {
    Socket.prototype.send = send
  }
}
