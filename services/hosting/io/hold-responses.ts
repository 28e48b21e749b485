// Holds back what an application sends to its clients until a second machine has what it wrote before.
//
// A machine that is cut off looks dead to the others, so they go on with their newest copy. No client must have seen
// a confirmation of anything later. This is the output commit of Remus (Cully et al., NSDI 2008).

import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import type { WaitForCopy } from '../application.ts'
import { write } from './write-stream.ts'

export interface Holding {
  readonly when: Exclude<WaitForCopy, 'never'>
  /** Resolves when everything that was written before the call is safe. */
  readonly barrier: () => Promise<void>
}

/** This much of a response can share one wait. */
const heldBytesMax = 1024 * 1024
/** These methods change nothing (RFC 9110 §9.2.1). */
const safeRequest = /^(GET|HEAD|OPTIONS) /

/** Passes the connections of the socket `path` on to `target`. The returned function lets those that are open end. */
export async function holdResponses(path: string, target: string, holding: Holding): Promise<() => void> {
  const server = createServer({ allowHalfOpen: true }, client =>
    relay(client, connect({ path: target, allowHalfOpen: true }), holding),
  )
  await once(server.listen(path), 'listening')
  return () => void server.close()
}

function relay(client: Socket, application: Socket, { when, barrier }: Holding): void {
  // Edges send a request only after the last response, so its first bytes follow bytes of the application.
  let [isHeld, isRequestNext] = [true, true]
  if (when === 'unsafe-methods')
    client.on('data', (chunk: Buffer) => {
      if (isRequestNext) isHeld = !safeRequest.test(chunk.toString('latin1', 0, 8))
      isRequestNext = false
    })
  let passed: Promise<unknown> = Promise.resolve()
  let heldBytes = 0
  // The wait of each part begins when it arrives, so a body does not wait once more after its head.
  application.on('data', (bytes: Buffer) => {
    heldBytes += bytes.length
    if (heldBytes > heldBytesMax) application.pause()
    passed = Promise.all([passed, isHeld && barrier()]).then(async () => {
      isRequestNext = true
      await write(client, bytes)
      heldBytes -= bytes.length
      if (heldBytes <= heldBytesMax) application.resume()
    })
    passed.catch(() => client.destroy())
  })
  /** What has arrived is still passed on. */
  const afterAll = (action: () => void) => () => void passed.then(action, () => {})
  application
    .on('error', () => {})
    .on(
      'end',
      afterAll(() => client.end()),
    )
  application.on(
    'close',
    afterAll(() => client.destroySoon()),
  )
  client.pipe(application)
  client.on('error', () => {}).on('close', () => application.destroy())
}
