// Compresses what functions answer, as their authors expect of a host. Only responses of a known, moderate size: each
// is compressed for one client, and an endless one would take a core from all others.

import { chunksOf, collect } from '../semantics/body.ts'
import type { Answer, IngressRequest, IngressResponse } from '../semantics/message.ts'
import { codingFor, compressBytes, mayCompress, withCoding } from '../sites/compress-response.ts'
import { isHarmlessToCompress } from '../sites/harmless-compression.ts'

const sizeBytesMax = 1024 * 1024

export function compressAnswer(request: IngressRequest, response: IngressResponse): Answer {
  const { sizeBytes, body } = response
  if (sizeBytes === undefined || sizeBytes > sizeBytesMax || response.status !== 200) return response
  if (!mayCompress(response) || !isHarmlessToCompress(request, response)) return response
  const coding = codingFor(request)
  if (coding === undefined || body === undefined) return withCoding(response, coding, undefined)
  return collect(chunksOf(body), sizeBytesMax)
    .then(bytes => compressBytes(bytes, coding))
    .then(bytes => withCoding(response, coding, bytes))
}
