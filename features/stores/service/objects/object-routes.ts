// The routes by which the owner of a site lists, reads, writes and deletes its objects.

import { Fault } from '../../../../base/fault.ts'
import { parseJson } from '../../../../base/schema.ts'
import type { Routes } from '../../../../edge/dependencies.ts'
import { collect } from '../../../../edge/semantics/body.ts'
import { requireValid, serve } from '../../../../edge/serve-route.ts'
import type { Host } from '../../../../services/host.ts'
import { spaceOf } from '../../../../services/key-value/value-spaces.ts'
import { objectHead, objectsApi, readBytesMax } from '../../api/objects.ts'
import { Bucket, bucketNames, type ObjectSpace } from './bucket.ts'
import { withHead } from './request-head.ts'

export function objectRoutes(
  { publishers, tenures }: Host,
  objectsOf: (space: string) => ObjectSpace,
  boundBy: (label: string) => Promise<string[]>,
): Routes {
  const spaceFor = (label: string, isPreview: boolean): ObjectSpace =>
    objectsOf(spaceOf(tenures.keyOf(label), isPreview ? 'preview-objects' : 'objects'))
  const open = (label: string, { bucket, isPreview }: { bucket: string; isPreview: boolean }): Bucket =>
    new Bucket(spaceFor(label, isPreview), bucket)
  const isUnused = async (label: string, { isPreview }: { isPreview: boolean }): Promise<boolean> =>
    (await spaceFor(label, isPreview).keys.exists()) === false
  return {
    ...serve(objectsApi.buckets, publishers, async ({ params: { name }, body }) => {
      const buckets = (await isUnused(name, body)) ? [] : await bucketNames(spaceFor(name, body.isPreview))
      const bound = body.isPreview ? [] : await boundBy(name)
      return { buckets, ...(bound.length > 0 && { bound }) }
    }),
    ...serve(objectsApi.list, publishers, async ({ params, body }) => {
      if (await isUnused(params.name, body)) return { objects: [] }
      const { objects, next } = await open(params.name, body).list({ ...body, delimiter: '' })
      return {
        objects: objects.map(({ name, size, uploaded }) => ({
          key: name,
          sizeBytes: size,
          uploadedAt: uploaded,
        })),
        next,
      }
    }),
    ...serve(objectsApi.read, publishers, async ({ params, body, signal }) => {
      const bucket = open(params.name, body)
      const found = (await isUnused(params.name, body)) ? undefined : await bucket.head(body.key)
      if (found === undefined)
        throw new Fault('input/invalid', `${body.bucket} has no object with this key`, {
          meaning: 'It was never stored, or it has been deleted.',
          hint: 'List the objects to check its spelling.',
        })
      const range = { start: body.offset, end: body.offset + readBytesMax }
      const bytes = await collect(bucket.read(found, range, signal), readBytesMax)
      return { version: found.version, sizeBytes: found.size, bytes: Buffer.from(bytes).toString('base64') }
    }),
    ...serve(objectsApi.put, publishers, ({ params, query, body, caller }) =>
      withHead(body, query.headBytes, query.sizeBytes, async (text, { size, chunks }) => {
        const head = parseJson(objectHead, text, 'bytes/malformed', 'the start of the request')
        async function* whileValid(): AsyncGenerator<Uint8Array> {
          yield* chunks
          requireValid(caller)
        }
        const httpFields = { contentType: head.contentType, ...head.httpFields }
        const { customFields } = head
        await open(params.name, head).put(
          head.key,
          { size, chunks: whileValid() },
          { httpFields, customFields },
        )
        return {}
      }),
    ),
    ...serve(objectsApi.delete, publishers, async ({ params, body, caller }) => {
      await open(params.name, body).delete([body.key])
      const bucket = `${body.isPreview ? 'preview ' : ''}bucket ${body.bucket}`
      await caller.record('deletion', `deleted objects in the ${bucket} of ${params.name}`)
      return {}
    }),
  }
}
