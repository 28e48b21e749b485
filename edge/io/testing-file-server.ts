// Test fixture: an origin that serves files as nginx does, behind the cache.

import { createTestCache, readResponse, respond } from '../cache/testing-cache.ts'
import {
  type Field,
  fieldValue,
  hasField,
  type IngressRequest,
  type IngressResponse,
} from '../semantics/message.ts'

export interface TestFile {
  readonly text: string
  readonly tag?: string
  readonly fields: readonly Field[]
  /** A program makes the response, so it has no date. */
  readonly isGenerated?: boolean
}

export const week: Field = ['Cache-Control', 'max-age=604800']
export const dated: Field = ['Last-Modified', 'Mon, 01 Jan 2024 00:00:00 GMT']
export const session = (user: string): Field => ['Cookie', `sid=${user}`]
export const typed = (type: string): Field => ['Content-Type', type]

const userOf = (fields: readonly Field[]) => /sid=(\w+)/.exec(fieldValue(fields, 'cookie') ?? '')?.[1]

/** `fileFor` returns a status to refuse the request. */
export function fileServer(fileFor: (request: IngressRequest, user?: string) => TestFile | number) {
  const sent: IngressResponse[] = []
  const answer = (request: IngressRequest): IngressResponse => {
    const file = fileFor(request, userOf(request.fields))
    if (typeof file === 'number') return { ...respond('refused'), status: file }
    const { text, tag = `"${text.slice(0, 20)}"` } = file
    const fields: Field[] = [...file.fields, ['ETag', tag], ['Accept-Ranges', 'bytes']]
    if (!file.isGenerated && !hasField(fields, 'last-modified')) fields.push(dated)
    if (fieldValue(request.fields, 'if-none-match') === tag)
      return { status: 304, fields, body: undefined, sizeBytes: undefined }
    const [, start, last] = /^bytes=(\d+)-(\d*)$/.exec(fieldValue(request.fields, 'range') ?? '') ?? []
    if (start === undefined) return respond(text, ...fields)
    const end = Math.min(text.length, Number(last || text.length) + 1)
    const range: Field = ['Content-Range', `bytes ${start}-${end - 1}/${text.length}`]
    return { ...respond(text.slice(Number(start), end), ...fields, range), status: 206 }
  }
  const cache = createTestCache(request => sent[sent.push(answer(request)) - 1]!)
  /** Each user has her own address. Lets the work in the background finish. */
  const visit = async (path: string, ...fields: Field[]) => {
    const client = `192.0.2.${userOf(fields)?.charCodeAt(0) ?? 1}`
    const response = await cache.send(path, { fields, client }).then(readResponse)
    await new Promise(setImmediate)
    return { ...response, isHit: /; hit/.test(response.how!) }
  }
  return { ...cache, visit, statuses: () => sent.map(({ status }) => status) }
}
