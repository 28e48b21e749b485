// Both ends of a link in one thread, over a real channel.

import type { TestContext } from 'node:test'
import { MessageChannel } from 'node:worker_threads'
import { Link } from './link.ts'

/** `close` acts like the end of the thread. It is also called after the test. */
export function linkPair(t: Pick<TestContext, 'after'>): { main: Link; thread: Link; close: () => void } {
  const { port1, port2 } = new MessageChannel()
  const close = (): void => port1.close()
  t.after(close)
  return { main: new Link(port1), thread: new Link(port2), close }
}
