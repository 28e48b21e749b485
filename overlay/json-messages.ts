// JSON as the bytes of a message between edges. A service with JSON in both directions uses io/json-requests.ts.

import { fromUtf8, utf8 } from '../base/bytes.ts'
import { type Infer, parseJson, type Schema } from '../base/schema.ts'

export function jsonMessage(value: unknown): Uint8Array {
  return utf8(JSON.stringify(value))
}

/** Fault bytes/malformed, which names `subject`. */
export function readJsonMessage<S extends Schema>(schema: S, bytes: Uint8Array, subject: string): Infer<S> {
  return parseJson(schema, fromUtf8(bytes) ?? '', 'bytes/malformed', subject)
}
