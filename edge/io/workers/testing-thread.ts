// A worker for tests. It serves the sites of the transcripts, and passes on requests with the field X-Main.

import { topic } from '../../../base/io/threads/link.ts'
import { collect } from '../../semantics/body.ts'
import { hasField, type IngressResponse } from '../../semantics/message.ts'
import { createTestIngress, type RequestParts, request } from '../../transcripts/testing-sites.ts'
import { HttpThread } from './http-thread.ts'

/** A request without a socket, since the server would refuse some of the transcripts before the pipeline. */
export type Exchange = typeof exchange
const exchange = topic<{ sent: RequestParts; isForMain: boolean }, IngressResponse>('test.exchange')

const thread = new HttpThread()
const own = createTestIngress(thread.context.meter)
let responses = 0
thread.serve({
  ingress: asked => (hasField(asked.fields, 'x-main') ? thread.askMain : own)(asked),
  onResponse(_host, _response, _bytes, _client, _path, _request, trace) {
    responses++
    if (trace?.departure !== undefined) thread.context.meter.count('test.departures')
  },
})
thread.context.link.handle(topic<undefined, number>('test.threadCount'), thread.context.threadCount)
thread.context.link.handle(topic<undefined, number>('test.responses'), () => responses)
// A thread that is blocked counts as busy, and needs no CPU time.
thread.context.link.handle(
  topic<number>('test.work'),
  ms => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms),
)
thread.context.link.handle(exchange, async ({ sent, isForMain }) => {
  const { status, fields, sizeBytes, body } = await (isForMain ? thread.askMain : createTestIngress())(
    request(sent),
  )
  const isWhole = body === undefined || body instanceof Uint8Array
  return { status, fields, sizeBytes, body: isWhole ? body : await collect(body, 1024 * 1024) }
})
