// Puts a response into the store while its body arrives: a large one in a file, others in memory.

import { Fault } from '../../base/fault.ts'
import { chunksOf } from '../semantics/body.ts'
import { cancellationOf } from '../semantics/cancellation.ts'
import type { IngressRequest, IngressResponse } from '../semantics/message.ts'
import { fileBytesMin } from './store/body-files.ts'
import type { Arriving, OwnFlight } from './store/flights.ts'
import type { Head, Readable } from './stored-response.ts'
import { type StorageOptions, UnsizedBody } from './unsized-body.ts'

/** The response can be used at once. A string says why it is not stored. */
export function storeArriving(
  options: StorageOptions,
  flight: OwnFlight,
  { body: source, sizeBytes }: IngressResponse,
  head: Head,
): Arriving<Readable> | 'too long' | 'no memory' {
  const { bodyBytesMax, arriving } = options
  if (sizeBytes === undefined) {
    const body = UnsizedBody.open(source, options, (whole, bytes) =>
      flight.receive(head, whole, bytes, 'memory'),
    )
    if (body === undefined) return 'no memory'
    flight.announce(head)
    return { stored: { ...head, body, sizeBytes, bodyId: flight.id }, kept: body.kept }
  }
  const onDisk = sizeBytes >= fileBytesMin ? flight.receive(head, source, sizeBytes, 'disk') : undefined
  if (onDisk !== undefined) return onDisk
  if (sizeBytes > bodyBytesMax) return 'too long'
  if (!arriving.acquire(sizeBytes)) return 'no memory'
  const inMemory = flight.receive(head, source, sizeBytes, 'memory')
  if (inMemory === undefined) arriving.release(sizeBytes)
  else void inMemory.kept.then(() => arriving.release(sizeBytes))
  return inMemory ?? 'no memory'
}

/** Ends the body once its client has left. Otherwise a few bytes of a request would cost the origin a whole file. */
export function whileWanted(response: IngressResponse, request: IngressRequest): IngressResponse {
  const { body } = response
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunksOf(body)) {
      if (cancellationOf(request).reason !== undefined)
        throw new Fault('net/unreachable', 'The client has left.')
      yield chunk
    }
  }
  return body === undefined || body instanceof Uint8Array ? response : { ...response, body: chunks() }
}
