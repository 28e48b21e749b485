// Lets `visitPage` (base/pages/) use the pipeline, a function or an origin as its transport.

import type { PageResponse } from '../../base/pages/visit-page.ts'
import type { IngressResponse } from './message.ts'

/** The request must not have had `acceptsFiles`. */
export function pageResponseOf({
  status,
  fields,
  body,
}: Pick<IngressResponse, 'status' | 'fields' | 'body'>): PageResponse {
  const headers = Object.fromEntries(fields.map(([name, value]) => [name.toLowerCase(), value]))
  return { status, headers, body: body as PageResponse['body'] }
}
