// Random requests for the sites of the transcripts, to compare two handlers.

import * as fc from 'fast-check'
import { collect } from '../semantics/body.ts'
import type { Answer, Field } from '../semantics/message.ts'
import { request } from './testing-sites.ts'

/** `br` is the only coding, because its variant of /long.txt exists from the start. */
const otherFields: Field[] = [
  ['Host', 'welcome.inxt'],
  ['If-None-Match', '"cid-letters"'],
  ['If-None-Match', '"cid-long"'],
  ['If-None-Match', '*'],
  ['If-Match', '"cid-letters"'],
  ['Accept-Encoding', 'br'],
  ['Accept-Encoding', 'br;q=0'],
  ['Range', 'bytes=0-1'],
  ['Cookie', 'a=b'],
]
const targets = [
  '/',
  '/letters.txt',
  '/letters.txt?a',
  '/letters.txt?#',
  '/long.txt',
  '/empty.txt',
  '//',
  '/old',
]

const anyRequest = fc
  .record({
    method: fc.constantFrom('GET', 'GET', 'HEAD', 'POST'),
    target: fc.constantFrom(...targets),
    secure: fc.boolean(),
    host: fc.constantFrom('welcome.inxt', 'WELCOME.inxt.:80', 'ruled.inxt', 'https welcome.inxt'),
    fields: fc.array(fc.constantFrom(...otherFields), { maxLength: 2 }),
  })
  .map(({ host, fields, ...parts }) => request({ ...parts, fields: [['Host', host], ...fields] }))

export const anyRequests = fc.array(anyRequest, { minLength: 10, maxLength: 30 })

/** Returns what a client receives, without the fields that name the source of the bytes. */
export async function sent(answer: Answer): Promise<unknown> {
  const { status, fields, sizeBytes, body = new Uint8Array(0) } = await answer
  return {
    status,
    sizeBytes,
    fields: fields.filter(([name]) => name !== 'Cache-Status' && name !== 'Server-Timing'),
    body: Buffer.from(body instanceof Uint8Array ? body : await collect(body, 1_000_000)).toString('latin1'),
  }
}
