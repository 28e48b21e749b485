// JSON responses of the edge's own interface. Errors contain three lines, like those of a command.
//
// `code` comes from a closed list, so scripts can rely on it while the text may change.

import { utf8 } from '../base/bytes.ts'
import { type Fault, type FaultCode, faultCodes } from '../base/fault.ts'
import { bytesResponse, type Field, type IngressResponse } from './semantics/message.ts'

/** `code` is a Fault code, or 'http/<status>' for errors that HTTP itself defines. */
export interface Problem {
  readonly code: FaultCode | `http/${number}`
  readonly what: string
  readonly meaning: string
  readonly hint: string
  readonly details?: Fault['details']
}

export function json(status: number, value: unknown, fields: readonly Field[] = []): IngressResponse {
  return jsonBytes(status, encodeJson(value), fields)
}

export function encodeJson(value: unknown): Uint8Array {
  return utf8(`${JSON.stringify(value ?? null)}\n`)
}

/** `bytes` are JSON that is already encoded. */
export function jsonBytes(status: number, bytes: Uint8Array, fields: readonly Field[] = []): IngressResponse {
  const head: Field[] = [
    ['Content-Type', 'application/json'],
    ['Cache-Control', 'no-store'],
    ['X-Content-Type-Options', 'nosniff'],
  ]
  return bytesResponse(status, [...head, ...fields], bytes)
}

export function errorJson(
  status: number,
  text: Omit<Problem, 'code'>,
  fields: readonly Field[] = [],
): IngressResponse {
  return json(status, { code: `http/${status}`, ...text } satisfies Problem, fields)
}

/** Converts the Fault of a route: 4xx if the client can fix the request, 5xx if it can only retry. */
export function faultJson(fault: Fault): IngressResponse {
  const [what, meaning, hint] = fault.responseLines()
  const { code, details } = fault
  return json(statusOfFault[code], { code, what, meaning, hint, details } satisfies Problem)
}

export const statusOfFault: Record<FaultCode, number> = {
  ...(Object.fromEntries(Object.keys(faultCodes).map(code => [code, 500])) as Record<FaultCode, number>),
  'input/invalid': 400,
  'input/declined': 409,
  'bytes/malformed': 400,
  'bytes/too-large': 413,
  'net/unreachable': 504,
  'net/limited': 429,
  'store/full': 507,
  'content/denied': 451,
  'content/missing': 404,
  'content/mismatch': 422,
  'content/unsupported': 422,
  'certificate/refused': 503,
  'chain/unreachable': 503,
  'chain/reverted': 409,
  'dns/conflict': 409,
  'name/invalid': 400,
  'name/taken': 409,
  'wallet/refused': 403,
  'access/denied': 403,
  'payment/refused': 403,
  'secret/refused': 403,
  'service/refused': 403,
  'publish/refused': 403,
  'publish/timeout': 504,
}
