// Holds back what an application sends to its clients until a second machine has what it wrote before.
//
// A machine that is cut off looks dead to the others, so they go on with their newest copy. No client must have seen
// a confirmation of anything later. This is the output commit of Remus (Cully et al., NSDI 2008).

import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { Duplex } from 'node:stream'
import type { WaitForCopy } from '../application.ts'

export interface Holding {
  readonly when: Exclude<WaitForCopy, 'never'>
  /** Resolves when everything that was written before the call is safe. */
  readonly barrier: () => Promise<void>
}

/** Response bytes that can share one wait. */
const heldBytesMax = 1024 * 1024
/** Safe methods (RFC 9110 §9.2.1). */
const safeRequest = /^(GET|HEAD|OPTIONS) /

/** The sockets of this process at which responses wait, by path. */
const heldSockets = new Map<string, Holding & { readonly target: string }>()

/** Returns what a worker needs to hold the responses of the socket `path` itself. */
export const holdingAt = (path: string) => heldSockets.get(path)

/** Passes the connections of the socket `path` on to `target`. The returned function lets those that are open end. */
export async function holdResponses(path: string, target: string, holding: Holding): Promise<() => void> {
  const server = createServer({ allowHalfOpen: true }, client => {
    const held = connectHeld(target, holding)
    client.pipe(held).pipe(client)
    held.on('error', () => client.destroy()).on('close', () => client.destroySoon())
    client.on('error', () => {}).on('close', () => held.destroy())
  })
  await once(server.listen(path), 'listening')
  heldSockets.set(path, { ...holding, target })
  return () => {
    heldSockets.delete(path)
    server.close()
  }
}

/** Connects to an application. The stream fails with the error of a barrier, and omits all that waited for it. */
export function connectHeld(path: string, { when, barrier }: Holding): Duplex {
  const application = connect({ path, allowHalfOpen: true })
  // Edges send a request only after the last response, so its first bytes follow bytes of the application.
  let isHeld = true
  let isRequestNext = true
  let passed: Promise<unknown> = Promise.resolve()
  let heldBytes = 0
  const resume = (): void => {
    if (heldBytes <= heldBytesMax) application.resume()
  }
  const held = new Duplex({
    read: resume,
    write(chunk: Buffer, _, done) {
      if (when === 'unsafe-methods' && isRequestNext)
        isHeld = !safeRequest.test(chunk.toString('latin1', 0, 8))
      isRequestNext = false
      // An application that stops reading may have sent a response, which is still waiting.
      application.write(chunk, () => done())
    },
    final: done => void application.end(() => done()),
    destroy(error, done) {
      application.destroy()
      done(error)
    },
  })
  // The wait of each part begins when it arrives, so a body does not wait once more after its head.
  application.on('data', (bytes: Buffer) => {
    heldBytes += bytes.length
    if (heldBytes + held.readableLength > heldBytesMax) application.pause()
    passed = Promise.all([passed, isHeld && barrier()]).then(() => {
      isRequestNext = true
      heldBytes -= bytes.length
      if (!held.destroyed && held.push(bytes)) resume()
    })
    passed.catch(error => held.destroy(error))
  })
  const endAfterAll = (): void => void passed.then(() => held.push(null)).catch(() => {})
  application.on('error', () => {}).on('end', endAfterAll)
  application.on('close', () => {
    endAfterAll()
    if (held.readableEnded) held.destroy()
    else held.on('end', () => held.destroy())
  })
  return held
}
