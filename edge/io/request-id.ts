// The id that a request has in its response, in the request log and in the output of a function.

import { randomUUID } from 'node:crypto'
import { requestIdLength } from '../error-page.ts'
import type { RequestTrace } from '../semantics/message.ts'

export const requestIdOf = (trace: RequestTrace): string =>
  (trace.id ??= randomUUID().replaceAll('-', '').slice(-requestIdLength))
