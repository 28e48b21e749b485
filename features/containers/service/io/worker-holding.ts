// Lets a worker hold the responses of an application with volumes (hold-responses.ts). The main thread only
// tells it when a copy is safe, and carries none of the bytes.

import type { Duplex } from 'node:stream'
import { Fault } from '../../../../base/fault.ts'
import { type Link, topic } from '../../../../base/io/threads/link.ts'
import { connectHeld, type Holding, holdingAt } from './hold-responses.ts'

const openTopic = topic<string, { id: number; target: string; when: Holding['when'] }>('holding.open')
const barrierTopic = topic<number>('holding.barrier')
const closeTopic = topic<number>('holding.close')

export function shareBarriers(link: Link): void {
  // A connection keeps its barrier, because that of a later instance would confirm writes to replaced volumes.
  const barriers = new Map<number, Holding['barrier']>()
  let lastId = 0
  link.handle(openTopic, path => {
    const holding = holdingAt(path)
    if (holding === undefined) throw new Fault('app/failed', 'the application accepts no connections')
    barriers.set(++lastId, holding.barrier)
    return { id: lastId, target: holding.target, when: holding.when }
  })
  link.handle(barrierTopic, id => barriers.get(id)!())
  link.handle(closeTopic, id => void barriers.delete(id))
}

/** Returns the equivalent of a connection to a socket of `holdResponses`. Fault app/failed if that is closed. */
export async function connectHeldInThread(link: Link, path: string): Promise<Duplex> {
  const { id, target, when } = await link.call(openTopic, path)
  const held = connectHeld(target, { when, barrier: () => link.call(barrierTopic, id) })
  return held.once('close', () => link.send(closeTopic, id))
}
