// `env.ASSETS`: the files of a site for its own functions, as visitors would get them, with redirects and headers.

import { endToEnd } from '../../edge/proxy/origin-messages.ts'
import { chunksOf, noBody } from '../../edge/semantics/body.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import { type Binding, textResponse } from './binding-messages.ts'

export interface Pipeline {
  /** It is set before the first request. */
  handler: Handler | undefined
}

/** Always the site at `host`, whatever host a function names. */
export function assetsOf(pipeline: Pipeline, host: string, now: () => number): Binding {
  return async ({ method, url, fields, signal }) => {
    if (method !== 'GET' && method !== 'HEAD') return textResponse(405, 'Files are only read.')
    const own = /^(host|content-length)$/i
    const response = await pipeline.handler!({
      method,
      target: url,
      version: '1.1',
      secure: false,
      client: '',
      body: noBody,
      receivedAt: now(),
      fields: [['Host', host], ...endToEnd(fields).filter(([name]) => !own.test(name))],
      signal,
      isForFiles: true,
    })
    return {
      status: response.status,
      fields: endToEnd(response.fields),
      ...(response.body !== undefined && { body: chunksOf(response.body) }),
    }
  }
}
