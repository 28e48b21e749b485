// Lets the page of a private preview load its web manifest, and finds the host that the page was built for.
//
// Browsers request a manifest without cookies, unless its link has crossorigin=use-credentials. Serving the manifest
// without a token would disclose it, so the edge adds that attribute.

import { chunksOf } from '../semantics/body.ts'
import {
  fieldValue,
  hasField,
  type IngressRequest,
  type IngressResponse,
  isNamed,
  withChanges,
} from '../semantics/message.ts'

export interface PreviewPage {
  readonly response: IngressResponse
  /** Start of the HTML, one character per byte. Empty for other responses. */
  readonly start: string
}

const startBytesMax = 256 * 1024
const headEnd = /<\/head|<body/i
/** Comments and scripts match too, so that the tags in them stay as they are. */
const linkTags = /<!--.*?(?:-->|$)|<script\b.*?(?:<\/script|$)|<link\s[^<>]*>/gis
const fieldsOfBytes = /^(etag|accept-ranges|content-length|content-digest|repr-digest)$/i

/** Returns a request whose response `preparePage` can read. */
export function forPlainBytes(request: IngressRequest): IngressRequest {
  const fields = request.fields.filter(([name]) => !isNamed(name, 'accept-encoding'))
  return withChanges(request, { fields: [...fields, ['Accept-Encoding', 'identity']], acceptsFiles: false })
}

export async function preparePage(response: IngressResponse, pageUrl: string): Promise<PreviewPage> {
  if (!isPlainHtml(response)) return { response, start: '' }
  const { fields, sizeBytes } = response
  const chunks = chunksOf(response.body)
  const start = await readStart(chunks, sizeBytes === undefined)
  const changed = start.replace(linkTags, tag =>
    isOwnManifest(tag, pageUrl) ? tag.replace(/^<link/i, '$& crossorigin=use-credentials') : tag,
  )
  return {
    start,
    response: {
      ...response,
      fields: changed === start ? fields : fields.filter(([name]) => !fieldsOfBytes.test(name)),
      body: prepend(Buffer.from(changed, 'latin1'), chunks),
      sizeBytes: sizeBytes === undefined ? undefined : sizeBytes + changed.length - start.length,
      bodyId: undefined,
    },
  }
}

function isPlainHtml({ status, fields, body }: IngressResponse): boolean {
  if (body === undefined || status === 206 || hasField(fields, 'content-encoding')) return false
  return /^text\/html\b/i.test(fieldValue(fields, 'content-type') ?? '')
}

/** Holds back only the head of a streamed page. */
async function readStart(chunks: AsyncIterator<Uint8Array>, isStreamed: boolean): Promise<string> {
  let start = ''
  let recent = ''
  while (start.length < startBytesMax && !(isStreamed && headEnd.test(recent))) {
    const { done, value } = await chunks.next()
    if (done) break
    const text = Buffer.from(value).toString('latin1')
    recent = recent.slice(-'</head'.length) + text
    start += text
  }
  return start
}

/** Another host would have to allow credentials. */
function isOwnManifest(tag: string, pageUrl: string): boolean {
  if (!/^<link/i.test(tag) || !/\srel\s*=\s*["']?manifest["'\s/>]/i.test(tag)) return false
  const href = /\shref\s*=\s*["']?([^"'\s>]+)/i.exec(tag)?.[1]
  return href !== undefined && URL.parse(href, pageUrl)?.origin === URL.parse(pageUrl)?.origin
}

/** Closes `rest` even if nothing was read, which a generator would not do. */
function prepend(first: Uint8Array, rest: AsyncGenerator<Uint8Array>): AsyncIterable<Uint8Array> {
  let isFirstSent = first.length === 0
  const next = async (): Promise<IteratorResult<Uint8Array>> => {
    if (isFirstSent) return rest.next()
    isFirstSent = true
    return { done: false, value: first }
  }
  return { [Symbol.asyncIterator]: () => ({ next, return: () => rest.return(undefined) }) }
}
