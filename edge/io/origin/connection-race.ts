// Connects to the first of several addresses that accepts (Happy Eyeballs, RFC 8305 §5).
//
// Attempts overlap. Node's own autoSelectFamily ends each attempt when it starts the next, so it never reaches a server
// that is more than 250 ms away if the last address is unreachable.

import type { Socket } from 'node:net'

const attemptDelayMs = 250

/** `addresses` is not empty. Rejects with the error of the first address, or with the reason of `signal`. */
export function raceConnections(
  addresses: readonly string[],
  connect: (address: string) => Socket,
  signal: AbortSignal,
): Promise<{ readonly socket: Socket; readonly address: string }> {
  return new Promise((resolve, reject) => {
    const sockets: Socket[] = []
    const errors: unknown[] = []
    let failures = 0
    let isOver = false
    let timer: NodeJS.Timeout | undefined
    const end = (winner?: Socket): void => {
      isOver = true
      clearTimeout(timer)
      for (const socket of sockets) if (socket !== winner) socket.destroy()
    }
    const fail = (error: unknown): void => {
      if (!isOver) end()
      reject(error)
    }
    const attempt = (): void => {
      clearTimeout(timer)
      const index = sockets.length
      const address = addresses[index]
      if (isOver || address === undefined) return
      const socket = connect(address)
      sockets.push(socket)
      socket.once('connect', () => {
        end(socket)
        resolve({ socket, address })
      })
      socket.on('error', error => {
        errors[index] = error
        if (++failures === addresses.length) fail(errors[0])
        else attempt()
      })
      if (sockets.length < addresses.length) timer = setTimeout(attempt, attemptDelayMs)
    }
    signal.addEventListener('abort', () => fail(signal.reason))
    attempt()
  })
}
