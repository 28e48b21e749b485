// Chooses the content coding of a file (RFC 9110 §8.4, §12.5.3).
//
// A compressed variant that exists is sent. A missing one is scheduled, and this client gets a quick compression if
// that saves time, or if it refuses `identity`. Ranges refer to the uncompressed file, so that parts from different
// edges fit together, unless If-Range names a variant.

import type { Content } from '../dependencies.ts'
import { errorPage } from '../error-page.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import { collect } from '../semantics/body.ts'
import {
  type Answer,
  fieldValue,
  hasField,
  type IngressResponse,
  type Representation,
  type Source,
} from '../semantics/message.ts'
import { acceptedCodings, type Coding } from '../sites/accept-encoding.ts'
import { codingOfTag, type SourceFile, sourceFileOf, type Variants } from '../sites/compressed-variants.ts'
import type { SiteFile } from '../sites/site-file.ts'
import { failedCondition } from './preconditions.ts'

type Send = (representation: Representation, variant?: Uint8Array) => Answer

/** A smaller file fits into the first flight of TCP. A larger one is a download, which should begin at once. */
const quickBytes = { min: 14 * 1024, max: 2 * 1024 * 1024 }
/** Estimates the time that compression saves on a mobile link: a round trip, and half of the bytes at 8 Mbit/s. */
const savedMs = (sizeBytes: number): number => 100 + sizeBytes / 2000

export function chooseCompression(
  content: Pick<Content, 'read'>,
  variants: Variants | undefined,
): IngressStep {
  const original = ({ site, cid, sizeBytes }: SiteFile): SourceFile =>
    sourceFileOf(content, { root: site.root, cid, sizeBytes })
  const sendQuick = async (context: RequestContext, coding: Coding, send: Send): Promise<IngressResponse> => {
    const file = required(context, 'file')
    const { client, signal } = context.request
    // The response names the source of the file, not that of the variant.
    let source: Source | undefined
    const first = content.read(
      file.site.root,
      file.cid,
      { start: 0, end: 1 },
      signal,
      one => (source ??= one),
    )
    await collect(first, 1)
    // The scheduled compression reports failures. This client can do without one.
    const made = await variants!
      .compressNow(original(file), coding, client, savedMs(file.sizeBytes))
      .catch(() => undefined)
    const response = await (made && made.bytes.length < file.sizeBytes
      ? send(file.negotiated(coding, { tag: made.tag, sizeBytes: made.bytes.length }), made.bytes)
      : send(file.negotiated('identity')))
    return { ...response, source: () => source }
  }
  return (context, next) => {
    const file = required(context, 'file')
    const send: Send = (representation, variant) => next({ ...context, representation, variant })
    if (file.isEncoded) return send(file.plain)
    const accepted = acceptedCodings(fieldValue(context.request.fields, 'accept-encoding'))
    const isWorthIt = variants !== undefined && file.isCompressible
    if (!isWorthIt && accepted.includes('identity')) return send(file.plain)
    if (variants === undefined) return notAcceptable()
    let wanted: Coding | undefined
    for (const coding of codingsToTry(context, file, accepted)) {
      if (coding === 'identity')
        return wanted && isWorthWaiting(context, file)
          ? sendQuick(context, wanted, send)
          : send(file.negotiated(coding))
      const variant = variants.get(file.cid, coding)
      if (typeof variant === 'object') {
        const representation = file.negotiated(coding, variant)
        // A revalidation needs no copy of the bytes.
        const failed = failedCondition(context.request.fields, representation)
        if (failed !== undefined) return failed
        // Several ranges read the bytes several times.
        const bytes = variant.read(hasField(context.request.fields, 'range') ? 'get' : 'lend')
        if (bytes !== undefined) return send(representation, bytes)
      }
      if (variant !== 'worthless' && isWorthIt && wanted === undefined) {
        variants.schedule(original(file), coding)
        wanted = coding
      }
    }
    const [first] = accepted
    if (first === undefined || first === 'identity') return notAcceptable()
    return variants
      .compressNow(original(file), first, context.request.client)
      .then(made =>
        made === undefined
          ? notAcceptable()
          : send(file.negotiated(first, { tag: made.tag, sizeBytes: made.bytes.length }), made.bytes),
      )
  }
}

function isWorthWaiting({ request: { method, fields } }: RequestContext, file: SiteFile): boolean {
  if (method !== 'GET' || file.sizeBytes < quickBytes.min || file.sizeBytes > quickBytes.max) return false
  if (hasField(fields, 'range') || hasField(fields, 'if-match')) return false
  return failedCondition(fields, file.negotiated('identity')) === undefined
}

/** The codings in the order to try them. */
function codingsToTry(
  { request: { fields } }: RequestContext,
  { cid }: SiteFile,
  accepted: readonly (Coding | 'identity')[],
): readonly (Coding | 'identity')[] {
  if (!hasField(fields, 'range')) return accepted
  const begun = codingOfTag(fieldValue(fields, 'if-range')?.trim() ?? '', cid) ?? 'identity'
  return accepted.includes(begun) ? [begun, ...accepted] : accepted
}

function notAcceptable(): IngressResponse {
  const text = {
    status: 406,
    title: 'No acceptable encoding',
    what: 'The request refuses the uncompressed file and accepts none of the available encodings.',
    meaning: 'The edge sends files uncompressed, or compressed with br, zstd or gzip where that saves space.',
    hint: 'Remove "identity;q=0" from Accept-Encoding.',
  }
  return errorPage(text, [['Vary', 'Accept-Encoding']])
}
