// A test fixture: a handler as a thread of the HTTP server has it, with every message copied as between threads.

import type { Handler, IngressResponse } from '../../semantics/message.ts'
import { KnownFiles } from './known-files.ts'
import { RequestHost } from './main-thread-requests.ts'
import { fromBatches, inBatches } from './message-batches.ts'
import type { FromThread, Post, ToThread } from './messages.ts'
import { RemoteHandler } from './remote-handler.ts'

export interface Link {
  readonly handler: Handler
  readonly remote: RemoteHandler
  /** Responses that did not need the other side. */
  readonly answeredAlone: readonly IngressResponse[]
  changed(): void
}

export function linkTo(ingress: Handler): Link {
  const version = new Int32Array(new SharedArrayBuffer(4))
  const answeredAlone: IngressResponse[] = []
  const remote = new RemoteHandler(
    new KnownFiles(version, 'edge-1'),
    postTo(message => receive(message)),
  )
  const host = new RequestHost(
    ingress,
    () => version[0]!,
    postTo(message => remote.receive(message)),
  )
  const receive = (message: FromThread): void => {
    if (message.kind === 'request') void host.begin(message)
    else if (message.kind === 'abort') host.abort(message)
    else if (message.kind === 'tunnel') host.tunnel(message.id)
    else if ('id' in message && message.kind !== 'certificate') host.receive(message)
  }
  const handler = remote.handlerOf(response => answeredAlone.push(response))
  return { handler, remote, answeredAlone, changed: () => void version[0]!++ }
}

function postTo<Message extends FromThread | ToThread>(receive: (message: Message) => void): Post<Message> {
  return inBatches((message, transfer = []) => {
    const copy = structuredClone(message, { transfer: [...transfer] })
    queueMicrotask(() => fromBatches(receive)(copy))
  })
}
