// The id that a request has in its response, in the request log and in the output of a function.

import { randomBytes } from 'node:crypto'
import { requestIdLength } from '../error-page.ts'
import { detachedString } from '../semantics/detached-string.ts'
import type { RequestTrace } from '../semantics/message.ts'

/** Random digits are made for many ids at once. */
const batchBytes = 1024
let digits = ''
let at = 0

function newId(): string {
  if (at === digits.length) [digits, at] = [randomBytes(batchBytes).toString('hex'), 0]
  return detachedString(digits.slice(at, (at += requestIdLength)))
}

export const requestIdOf = (trace: RequestTrace): string => (trace.id ??= newId())
