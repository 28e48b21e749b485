// Last step of a site: the bytes of the file, exactly as many as announced, or an error.
//
// A file in memory, or a small one on the disk, needs no promise, so its response leaves in the turn of the event loop
// that brought the request. Other bodies are lazy streams, so HEAD and disconnected clients cause no fetch.

import { endLoan } from '../../base/buffer-pool.ts'
import type { BodyPart } from '../../base/file-part.ts'
import type { Content } from '../dependencies.ts'
import { type RequestContext, required } from '../request-context.ts'
import { exactly } from '../semantics/body.ts'
import type { Body, IngressResponse, Representation, Source } from '../semantics/message.ts'
import type { ByteRange } from '../semantics/parse-range.ts'

/**
 * Returns the request's file, or one range of it; nothing is fetched before the first read. `acceptsFiles` is that of
 * the request by default.
 */
export type ReadPart = (
  context: RequestContext,
  part?: ByteRange,
  acceptsFiles?: boolean,
) => { readonly body: Body; readonly source: () => Source | undefined }

/** Files up to this size are read as blocks, which brings them into memory. Larger ones are sent from the disk. */
export const smallFileBytesMax = 256 * 1024

export function readPart(content: Pick<Content, 'read' | 'readParts' | 'inMemory' | 'fromDisk'>): ReadPart {
  return (context, part, acceptsFiles = context.request.acceptsFiles) => {
    const { cid, sizeBytes, site } = required(context, 'file')
    const wholeBytes = required(context, 'representation').sizeBytes
    const cached = context.variant ?? content.inMemory?.(cid)
    const bytes =
      cached ?? (context.request.method === 'HEAD' ? undefined : content.fromDisk?.(site.root, cid))
    if (bytes?.length === wholeBytes) {
      const body = part === undefined ? bytes : rangeOf(bytes, part)
      return { body, source: cached === undefined ? fromDisk : fromMemory }
    }
    const range = part ?? { start: 0, end: wholeBytes }
    const read = (acceptsFiles && sizeBytes > smallFileBytesMax && content.readParts) || content.read
    let source: Source | undefined
    const onSource = (found: Source): void => {
      source ??= found
    }
    async function* stream(): AsyncGenerator<BodyPart> {
      yield* exactly<BodyPart>(
        read(site.root, cid, range, context.request.signal, onSource),
        range.end - range.start,
      )
    }
    return { body: stream(), source: () => source }
  }
}

/** A view of a lent body would keep all of it for a slow client, who is charged for the range only. */
function rangeOf(bytes: Uint8Array, { start, end }: ByteRange): Uint8Array {
  const view = bytes.subarray(start, end)
  if (bytes.length > smallFileBytesMax) return view
  const copy = new Uint8Array(view)
  endLoan(bytes)
  return copy
}

const memory: Source = { from: 'memory' }
export const fromMemory = (): Source => memory
const disk: Source = { from: 'disk' }
const fromDisk = (): Source => disk
const noBytes = { body: new Uint8Array(0), source: () => undefined }

export function sendFile(read: ReadPart): (context: RequestContext) => IngressResponse {
  return context => {
    const representation = required(context, 'representation')
    const { sizeBytes } = representation
    return fileResponse(representation, sizeBytes === 0 ? noBytes : read(context))
  }
}

export function fileResponse(
  representation: Representation,
  { body, source }: { readonly body: Body | undefined; readonly source: () => Source | undefined },
): IngressResponse {
  const { status, fields, sizeBytes } = representation
  return { status, fields, body, sizeBytes, source, representation }
}
