// The IPFS "Trustless Gateway": `/ipfs/<cid>[/path]` as a raw block or a CAR, for clients that verify hashes.
//
// Only locally stored blocks are served (`dags.ts` gives the reason). The path is resolved before the status is sent; a
// block found missing later ends the stream abnormally, and the server cuts the connection. Web pages are not served at
// this address, where all sites would share one origin and could read each other's storage; `cid-subdomains.ts` gives
// each CID its own host. The content is public and verifiable, so scripts of any origin may read it.

import { Fault, isFault } from '../../base/fault.ts'
import type { Content } from '../dependencies.ts'
import { faultJson } from '../json-response.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import { allowsRange, matchesWeakly } from '../semantics/entity-tag.ts'
import {
  bytesResponse,
  emptyResponse,
  type Field,
  fieldLines,
  fieldValue,
  type IngressResponse,
  withFields,
} from '../semantics/message.ts'
import { contentRange, parseRange } from '../semantics/parse-range.ts'
import { formatPath } from '../semantics/request-target.ts'
import { canonicalCid } from './cid-host-names.ts'
import { redirectIpfsUri, redirectToCidHost } from './cid-subdomains.ts'
import { type CarShape, type Dags, type GatewayOptions, immutableForever, type Terminus } from './dags.ts'
import * as refusal from './errors.ts'
import { carType, type RequestedFormat, rawType, requestedFormat } from './response-format.ts'

/** Any page may read verifiable content (path gateway specification, "CORS"). */
const corsFields: readonly Field[] = [
  ['Access-Control-Allow-Origin', '*'],
  [
    'Access-Control-Expose-Headers',
    'Content-Length, Content-Range, Content-Location, X-Ipfs-Path, X-Ipfs-Roots',
  ],
]

type GatewayRequest = { readonly context: RequestContext; readonly root: string; readonly path: string }

export function gateway(
  content: Pick<Content, 'block'>,
  suffix: string,
  options: GatewayOptions = {},
): IngressStep {
  return async (context, next) => {
    const { segments, query } = required(context, 'target')
    if (segments[0] !== 'ipfs') return next(context)
    const { method, fields } = context.request
    if (method !== 'GET' && method !== 'HEAD') return withFields(refusal.methodNotAllowed(method), corsFields)
    if (segments.length === 1 && query.includes('uri=')) return redirectIpfsUri(query)
    const root = canonicalCid(segments[1] ?? '')
    if (root === undefined) return refusal.invalidCid()
    const format = requestedFormat(fields, query)
    if (format.form === 'page' || format.form === 'silence') {
      return options.isServed ? redirectToCidHost(context, root, suffix) : refusal.pagesNotServed(format.form)
    }
    if (format.form === 'refused') return refusal.unsupportedFormat(format)
    const requested = { context, root, path: segments.slice(2).join('/') }
    const sources = { ...options, content, ...options.limitedFor?.(context.request) }
    return withFields(await answer(requested, format, sources), corsFields)
  }
}

type GatewayContext = GatewayOptions & { readonly content: Pick<Content, 'block'> }

type Form = Extract<RequestedFormat, { form: 'raw' | 'car' }>

async function answer(
  requested: GatewayRequest,
  format: Form,
  { content, dags, denied, sign }: GatewayContext,
): Promise<IngressResponse> {
  const { context, root, path } = requested
  const isForbidden = (cids: readonly string[]): IngressResponse | undefined => {
    const why = cids.map(cid => denied?.(cid)).find(found => found !== undefined)
    return why && refusal.denied(why)
  }
  const why = denied?.(root, path)
  if (why !== undefined) return refusal.denied(why)
  if (dags === undefined && (format.form === 'car' || path !== '')) return refusal.blocksOnly()
  try {
    const isBlock = format.form === 'raw' && path === ''
    const terminus = isBlock ? { roots: [root], sizeBytes: undefined } : await dags!.find(root, path)
    if (terminus === undefined) return refusal.pathNotFound()
    const deniedPath = isForbidden(terminus.roots)
    if (deniedPath !== undefined) return deniedPath
    const head = headOf(requested, format, terminus)
    if (format.form === 'car') return carAnswer(requested, format.shape, terminus, head, dags!)
    const cid = terminus.roots.at(-1)!
    const { request } = context
    const block = await content.block(cid, fieldValue(request.fields, 'inxt-root'), request)
    if (block === undefined) return refusal.notHeld(cid, context.request.fields)
    const response = rawAnswer(context, cid, block, head)
    const isSigned = response.status === 200 && fieldValue(request.fields, 'inxt-sign') !== undefined
    const statement = isSigned ? await sign?.(cid, block) : undefined
    return statement === undefined ? response : withFields(response, [['Inxt-Statement', statement]])
  } catch (error) {
    if (isFault(error, 'content/missing')) return refusal.notHeld(root, context.request.fields)
    if (isFault(error, 'access/denied')) return faultJson(error)
    if (isFault(error, 'content/unsupported')) return refusal.unsupported(error)
    if (isFault(error, 'bytes/malformed')) return refusal.malformedNode(error)
    throw error
  }
}

/** Fields of both formats, for every status. */
function headOf({ context, root, path }: GatewayRequest, format: Form, { roots }: Terminus): Field[] {
  const { segments, directory, query } = required(context, 'target')
  const address = formatPath(segments, directory)
  const extension = format.form === 'car' ? 'car' : 'bin'
  const params = new URLSearchParams(query)
  const name =
    params.get('filename') || `${path === '' || format.form === 'car' ? root : roots.at(-1)}.${extension}`
  const fields: Field[] = [
    ['Cache-Control', immutableForever],
    ['X-Ipfs-Path', address],
    ['X-Ipfs-Roots', roots.join(',')],
    ['X-Content-Type-Options', 'nosniff'],
    ['Content-Disposition', contentDisposition(name)],
  ]
  if (format.form === 'car' || format.isNegotiated) fields.push(['Vary', 'Accept'])
  if (!format.isNegotiated) return fields
  params.set('format', format.form)
  if (format.form === 'car') params.set('car-dups', format.shape.duplicates ? 'y' : 'n')
  return [...fields, ['Content-Location', `${address}?${params}`]]
}

function rawAnswer(
  context: RequestContext,
  cid: string,
  block: Uint8Array,
  head: readonly Field[],
): IngressResponse {
  const { method, fields } = context.request
  const tag = `"${cid}.raw"`
  const all: Field[] = [['ETag', tag], ...head, ['Content-Type', rawType], ['Accept-Ranges', 'bytes']]
  const unchanged = notModified(context, tag, head)
  if (unchanged !== undefined) return unchanged
  const lines = fieldLines(fields, 'range')
  const ifRangeMatches = fieldLines(fields, 'if-range').every(one => allowsRange(one, tag))
  if (method !== 'GET' || lines.length !== 1 || !ifRangeMatches) return bytesResponse(200, all, block)
  const ranges = parseRange(lines[0]!, block.length)
  if (ranges === 'unsatisfiable') return refusal.rangeNotSatisfiable(block.length)
  // Blocks are small: for several ranges the whole block is sent, which RFC 9110 §14.2 allows.
  if (ranges === 'whole' || ranges.length > 1) return bytesResponse(200, all, block)
  const [{ start, end }] = ranges as [(typeof ranges)[number]]
  const part: Field = ['Content-Range', contentRange({ start, end }, block.length)]
  return bytesResponse(206, [...all, part], block.subarray(start, end))
}

function carAnswer(
  { context, root, path }: GatewayRequest,
  shape: CarShape,
  { roots, sizeBytes, isOpaque }: Terminus,
  head: readonly Field[],
  dags: Dags,
): IngressResponse {
  const { scope, bytes, duplicates } = shape
  // Without UnixFS an entity is the block itself (specification, `dag-scope`); 'all' would include its links.
  if (isOpaque && scope === 'all' && bytes === undefined) return refusal.unsupported(opaque)
  if (bytes !== undefined && sizeBytes !== undefined && isOutside(bytes, sizeBytes))
    return refusal.entityBytesOutside(sizeBytes)
  const dups = duplicates ? 'y' : 'n'
  const range = bytes === undefined ? '' : `.${bytes.first}:${bytes.last ?? '*'}`
  const tag = `"${scope}${range}.dfs.${dups}.${roots.at(-1)}.car"`
  const unchanged = notModified(context, tag, head)
  if (unchanged !== undefined) return unchanged
  const type = `${carType}; version=1; order=dfs; dups=${dups}`
  const fields: Field[] = [['ETag', tag], ...head, ['Content-Type', type], ['Accept-Ranges', 'none']]
  return { status: 200, fields, body: dags.car(root, path, shape), sizeBytes: undefined }
}

const opaque = new Fault('content/unsupported', 'the block is not UnixFS, so its links are unknown')

/** Whether the range misses the file. A range that ends before it begins is valid and empty. */
function isOutside({ first, last }: NonNullable<CarShape['bytes']>, sizeBytes: number): boolean {
  if (sizeBytes === 0) return false
  return first >= sizeBytes || (last !== undefined && last < 0 && sizeBytes + last < 0)
}

function notModified(
  context: RequestContext,
  tag: string,
  head: readonly Field[],
): IngressResponse | undefined {
  const condition = fieldValue(context.request.fields, 'if-none-match')
  if (condition === undefined || !matchesWeakly(condition, tag)) return undefined
  const kept = head.filter(([name]) => !/^(content-disposition|x-content-type-options)$/i.test(name))
  return emptyResponse(304, [['ETag', tag], ...kept])
}

/** RFC 6266: the name is repeated in extended form if it is not plain ASCII. */
function contentDisposition(name: string): string {
  const plain = name.replace(/[^\x20-\x7e]/gu, '_').replace(/["\\]/g, '_')
  const extended = encodeURIComponent(name.toWellFormed()).replace(
    /['()*]/g,
    one => `%${one.charCodeAt(0).toString(16)}`,
  )
  return `attachment; filename="${plain}"${plain === name ? '' : `; filename*=UTF-8''${extended}`}`
}
