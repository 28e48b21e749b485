// The text by which a function learns that the edges have failed it. The edge recognises it in an uncaught exception.

import type { Fault, FaultCode } from '../../../base/fault.ts'
import { fullDiskError } from '../../../services/key-value/api/database-requests.ts'

export const storageFailure = 'the edges cannot provide the stored data'

const codesOfEdges: readonly FaultCode[] = [
  'net/unreachable',
  'edge/failed',
  'function/unavailable',
  'function/limited',
]

/** Returns the text of the exception for a Fault of a store, a database or a bucket. */
export function exceptionText({ code, message }: Fault): string {
  return codesOfEdges.includes(code) ? `${storageFailure}: ${message}` : message
}

/** `encoded` is a percent-encoded exception. A full disk keeps its own text, because commands compare it. */
export function isStorageFailure(encoded: string): boolean {
  return [storageFailure, fullDiskError].some(text => encoded.includes(encodeURIComponent(text)))
}
