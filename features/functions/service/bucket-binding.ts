// The server side of workerd's `r2Bucket` binding.
//
// A request is JSON: in a header field for GET, and before the content for PUT. A response has JSON before its content.

import * as v from 'valibot'
import { utf8 } from '../../../base/bytes.ts'
import { isFault } from '../../../base/fault.ts'
import { type Infer, parseJson } from '../../../base/schema.ts'
import { chunksOf, exactly, withFirstChunk } from '../../../edge/semantics/body.ts'
import { type Field, fieldValue } from '../../../edge/semantics/message.ts'
import { objectMetadata } from '../../stores/api/objects.ts'
import { exceptionText } from '../../stores/api/storage-failure.ts'
import type { Bucket, Content } from '../../stores/service/objects/bucket.ts'
import { conditions, holds, integer, rangeIn, rangeOptions } from '../../stores/service/objects/conditions.ts'
import { BucketFault, type StoredObject } from '../../stores/service/objects/object-records.ts'
import { joined, withHead } from '../../stores/service/objects/request-head.ts'
import type { Binding, BindingResponse } from './binding-messages.ts'

const sizeField = 'cf-r2-metadata-size'
const withMetadataMax = 100

const object = v.string()
const text = v.optional(v.string())
const onlyIf = v.optional(conditions)
const metadata = objectMetadata.entries
/** Objects are encrypted anyway, but a program with a key of its own expects that reads need it. */
const ssec = v.optional(v.never('is not supported: encrypt the content in the function'))
const digests = { md5: text, sha1: text, sha256: text, sha384: text, sha512: text }
const upload = { object, uploadId: v.string() }
const partNumber = v.pipe(integer, v.minValue(1), v.maxValue(10_000))
const method = <Name extends string, Entries extends v.ObjectEntries>(name: Name, entries: Entries) =>
  v.object({ method: v.literal(name), ...entries })

const operation = v.variant('method', [
  method('head', { object }),
  method('get', { object, onlyIf, ssec, ...rangeOptions.entries }),
  method('put', { object, onlyIf, ssec, ...metadata, ...digests }),
  method('delete', { object: text, objects: v.optional(v.pipe(v.array(object), v.maxLength(1000))) }),
  method('list', {
    limit: v.optional(integer),
    prefix: text,
    cursor: text,
    delimiter: text,
    startAfter: text,
    include: v.optional(v.array(v.number())),
  }),
  method('createMultipartUpload', { object, ssec, ...metadata }),
  method('uploadPart', { ...upload, ssec, partNumber }),
  method('completeMultipartUpload', {
    ...upload,
    parts: v.optional(v.pipe(v.array(v.object({ part: partNumber, etag: v.string() })), v.maxLength(10_000))),
  }),
  method('abortMultipartUpload', upload),
])
type Operation = Infer<typeof operation>

export function bucketBinding(bucket: Bucket): Binding {
  return ({ fields, body, signal }) => {
    const headBytes = Number(fieldValue(fields, sizeField) ?? 0)
    const size = Number(fieldValue(fields, 'content-length') ?? 0) - headBytes
    return withHead(body, headBytes, size, (head, content) => {
      const json =
        headBytes > 0 ? head : Buffer.from(fieldValue(fields, 'cf-r2-request') ?? '', 'latin1').toString()
      return run(bucket, parseJson(operation, json, 'input/invalid', 'the request'), content, signal)
    }).catch(error => {
      if (!isFault(error)) throw error
      return error instanceof BucketFault
        ? failure(400, error.number, error.message)
        : failure(500, 10001, exceptionText(error))
    })
  }
}

async function run(bucket: Bucket, request: Operation, content: Content, signal: AbortSignal) {
  switch (request.method) {
    case 'head':
    case 'get':
      return read(bucket, request, signal)
    case 'put': {
      const md5 = request.md5 && Buffer.from(request.md5, 'base64').toString('hex')
      const stored = await bucket.put(request.object, content, { ...request, md5 })
      return stored === undefined ? notMet() : answer(described(request.object, stored))
    }
    case 'delete':
      await bucket.delete(request.object === undefined ? (request.objects ?? []) : [request.object])
      return answer({})
    case 'list':
      return list(bucket, request)
    case 'createMultipartUpload':
      return answer({ uploadId: await bucket.beginUpload(request.object, request) })
    case 'uploadPart':
      return answer({
        etag: await bucket.uploadPart(request.object, request.uploadId, request.partNumber, content),
      })
    case 'completeMultipartUpload': {
      const stored = await bucket.completeUpload(request.object, request.uploadId, request.parts ?? [])
      return answer(described(request.object, stored))
    }
    case 'abortMultipartUpload':
      await bucket.abortUpload(request.object, request.uploadId)
      return answer({})
  }
}

async function read(
  bucket: Bucket,
  request: Extract<Operation, { method: 'head' | 'get' }>,
  signal: AbortSignal,
) {
  const found = await bucket.head(request.object)
  if (found === undefined) return failure(404, 10007, 'The object does not exist.')
  const whole = { ...described(request.object, found), range: { offset: 0, length: found.size } }
  if (request.method === 'head') return answer(whole)
  if (!holds(request.onlyIf, found)) return notMet(whole)
  const range = rangeIn(found.size, request)
  const size = range.end - range.start
  const chunks = chunksOf(await withFirstChunk(exactly(bucket.read(found, range, signal), size)))
  return answer({ ...whole, range: { offset: range.start, length: size } }, { size, chunks })
}

async function list(bucket: Bucket, request: Extract<Operation, { method: 'list' }>) {
  const { prefix = '', delimiter = '', cursor = '', startAfter = '', include = [], limit = 1000 } = request
  const cursorKey = Buffer.from(cursor, 'base64')
  const startKey = Buffer.from(startAfter)
  const after = cursorKey.compare(startKey) > 0 ? cursorKey : startKey
  const countMax = include.length > 0 && limit <= 1000 ? Math.min(limit, withMetadataMax) : limit
  const { objects, delimitedPrefixes, next } = await bucket.list({
    prefix,
    delimiter,
    after: `${after}`,
    countMax,
  })
  return answer({
    objects: objects.map(one => ({
      ...described(one.name, one),
      ...(!include.includes(0) && { httpFields: {} }),
      ...(!include.includes(1) && { customFields: [] }),
    })),
    delimitedPrefixes,
    truncated: next !== undefined,
    cursor: next === undefined ? undefined : Buffer.from(next).toString('base64'),
  })
}

/** Functions never see the parts, which have the keys. */
const described = (name: string, { parts: _, ...rest }: StoredObject): object => ({ ...rest, name })

function answer(json: object, content?: Content): BindingResponse {
  const head = utf8(JSON.stringify(json))
  const fields: Field[] = [
    [sizeField, `${head.length}`],
    ['Content-Length', `${head.length + (content?.size ?? 0)}`],
  ]
  return { status: 200, fields, body: content === undefined ? head : joined(head, content.chunks) }
}

const notMet = (json?: object): BindingResponse => failure(412, 10031, 'A precondition failed.', json)

function failure(status: number, v4code: number, what: string, json: object = {}): BindingResponse {
  const response = answer(json)
  const error = JSON.stringify({ version: 1, v4code, message: what.slice(0, 500).replace(/[^ -~]/g, '?') })
  return { ...response, status, fields: [...response.fields, ['cf-r2-error', error]] }
}
