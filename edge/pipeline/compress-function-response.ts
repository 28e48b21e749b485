// Compresses what functions answer, as their authors expect of a host. Only responses of a known, moderate size: each
// is compressed for one client, and an endless one would take a core from all others.

import { promisify } from 'node:util'
import { brotliCompress, constants, gzip } from 'node:zlib'
import { chunksOf, collect } from '../semantics/body.ts'
import {
  type Answer,
  type Field,
  fieldValue,
  type IngressRequest,
  type IngressResponse,
} from '../semantics/message.ts'
import { acceptedCodings, isCompressible } from '../sites/accept-encoding.ts'

/** `isCompressible` has the same minimum. This check comes first, because it needs no field. */
const sizeBytesMin = 1024
const sizeBytesMax = 1024 * 1024
/** This level compresses some 100 MB a second, to a quarter more bytes than the best one. */
const quality = 4
const compressors = {
  br: (bytes: Uint8Array) =>
    promisify(brotliCompress)(bytes, { params: { [constants.BROTLI_PARAM_QUALITY]: quality } }),
  gzip: (bytes: Uint8Array) => promisify(gzip)(bytes, { level: quality }),
}

export function compressAnswer(request: IngressRequest, response: IngressResponse): Answer {
  const { sizeBytes = 0, fields, body } = response
  if (sizeBytes < sizeBytesMin || sizeBytes > sizeBytesMax || response.status !== 200) return response
  const mayChange =
    fieldValue(fields, 'content-encoding') === undefined &&
    !/no-transform/i.test(fieldValue(fields, 'cache-control') ?? '')
  if (!mayChange || !isCompressible(fieldValue(fields, 'content-type') ?? '', sizeBytes)) return response
  const varying: IngressResponse = { ...response, fields: [...fields, ['Vary', 'Accept-Encoding']] }
  const coding = acceptedCodings(fieldValue(request.fields, 'accept-encoding')).find(one => one !== 'zstd')
  if (coding === undefined || coding === 'identity') return varying
  // The size that a GET would have is unknown for HEAD.
  if (body === undefined) return { ...varying, sizeBytes: undefined }
  return collect(chunksOf(body), sizeBytesMax)
    .then(compressors[coding])
    .then(bytes => {
      const head = varying.fields.map(([name, value]): Field => {
        // The compressed bytes are others (RFC 9110 §8.8.1).
        return /^etag$/i.test(name) && value.startsWith('"') ? [name, `W/${value}`] : [name, value]
      })
      const coded: Field = ['Content-Encoding', coding]
      return { ...varying, fields: [...head, coded], body: bytes, sizeBytes: bytes.length }
    })
}
