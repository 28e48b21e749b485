// Puts a response into the store while its body arrives: a large one in a file, others in memory.

import type { IngressResponse } from '../semantics/message.ts'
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
