// Lets `visitPage` (base/pages/) use an HTTP client as its transport.

import { PassThrough } from 'node:stream'
import type { PageResponse } from '../pages/visit-page.ts'
import type { HttpRequestOptions, HttpResponse } from './http-client.ts'

type Receiver = Pick<HttpRequestOptions, 'bytesMax' | 'onHead' | 'onChunk'>

/** A response that announces more has an empty body. */
const bytesMax = 1024 * 1024

/** `request` must pass on these options, and the signal of the visit. Resolves when the head has arrived. */
export function receivePage(request: (receiver: Receiver) => Promise<HttpResponse>): Promise<PageResponse> {
  const { promise, resolve, reject } = Promise.withResolvers<PageResponse>()
  // The visit does not read every body.
  const body = new PassThrough().on('error', () => {})
  request({
    bytesMax,
    onHead: (status, headers) => resolve({ status, headers, body }),
    onChunk: chunk => void body.write(chunk),
  }).then(
    response => body.end(response.body),
    error => {
      reject(error)
      body.destroy(error)
    },
  )
  return promise
}
