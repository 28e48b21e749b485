// Adds what all responses have in common: Content-Length, Date, Via and the source of the bytes; removes the body for
// HEAD.
//
// `Cache-Status` (RFC 9211) and `Server-Timing` give the same information to programs and to browser tools. The shared
// cache of an origin writes its own. This step runs outside the steps that respond, so it also covers error pages.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import type { IngressStep } from '../request-context.ts'
import {
  type Field,
  type IngressRequest,
  type IngressResponse,
  isNamed,
  preparedPart,
  type Source,
} from '../semantics/message.ts'

/** `edgeName` is sent as `X-Inxt-Edge`. */
export function finishResponse(edgeName: string | undefined): IngressStep {
  const finish = finisher(edgeName)
  return (context, next) => andThen(next(context), response => finish(context.request, response))
}

export function finisher(
  edgeName: string | undefined,
): (request: IngressRequest, response: IngressResponse) => IngressResponse {
  const edge: Field | undefined = edgeName === undefined ? undefined : ['X-Inxt-Edge', edgeName]
  const via: Field = ['Via', `1.1 ${edgeName ?? 'inxt'}`]
  return ({ method, receivedAt }, response) => {
    const { status, sizeBytes, fields: own } = response
    const fields = own.slice()
    const has = commonFieldsOf(response)
    if (!(has & bits.date)) fields.push(dateField(receivedAt))
    if (edge !== undefined && !(has & bits.edge)) fields.push(edge)
    const source = response.isRelayed ? undefined : response.source?.()
    if (source !== undefined) {
      const [cacheStatus, timing] = provenanceOf(source)
      if (!(has & bits.cacheStatus)) fields.push(cacheStatus)
      if (!(has & bits.timing)) fields.push(timing)
    }
    // RFC 9110 §8.6: no Content-Length in 1xx and 204; in a 304 it would have to be the length of the 200.
    const hasNoContent = status < 200 || status === 204 || status === 304
    if (!hasNoContent && sizeBytes !== undefined && !(has & bits.length))
      fields.push(['Content-Length', String(sizeBytes)])
    // Via lists earlier proxies first.
    fields.push(via)
    return { ...response, fields, body: hasNoContent || method === 'HEAD' ? undefined : response.body }
  }
}

const bits = { date: 1, edge: 2, cacheStatus: 4, timing: 8, length: 16 } as const

/** Returns the bits of the fields that the response has already. */
function commonFieldsOf(response: IngressResponse): number {
  const prepared = preparedPart(response)
  if (prepared === undefined) return bitsOf(response.fields, 0)
  prepared.derived.common ??= bitsOf(prepared.fields, 0)
  return prepared.derived.common | bitsOf(response.fields, prepared.fields.length)
}

function bitsOf(fields: readonly Field[], skipped: number): number {
  let found = 0
  for (let i = skipped; i < fields.length; i++) {
    const name = fields[i]![0]
    if (isNamed(name, 'date')) found |= bits.date
    else if (isNamed(name, 'x-inxt-edge')) found |= bits.edge
    else if (isNamed(name, 'cache-status')) found |= bits.cacheStatus
    else if (isNamed(name, 'server-timing')) found |= bits.timing
    else if (isNamed(name, 'content-length')) found |= bits.length
  }
  return found
}

let latest: { readonly second: number; readonly field: Field } | undefined

/** Formats a date once per second. */
function dateField(at: number): Field {
  const second = Math.floor(at / 1000)
  if (latest?.second !== second) latest = { second, field: ['Date', new Date(at).toUTCString()] }
  return latest.field
}

const unnamed = {
  memory: provenance({ from: 'memory' }),
  disk: provenance({ from: 'disk' }),
  peer: provenance({ from: 'peer' }),
  origin: provenance({ from: 'origin' }),
  function: provenance({ from: 'function' }),
}
let lastNamed: { readonly source: Source; readonly fields: ReturnType<typeof provenance> } | undefined

/** Returns the same objects for the same source, so that the servers need not validate and encode them again. */
function provenanceOf(source: Source): ReturnType<typeof provenance> {
  if (source.which === undefined) return unnamed[source.from]
  if (lastNamed?.source.which !== source.which || lastNamed.source.from !== source.from)
    lastNamed = { source, fields: provenance(source) }
  return lastNamed.fields
}

function provenance(source: Source): readonly [cacheStatus: Field, timing: Field] {
  const detail = formatSource(source)
  const isLocal = source.from === 'memory' || source.from === 'disk'
  return [
    ['Cache-Status', isLocal ? `INXT; hit; detail=${detail}` : `INXT; fwd=miss; detail=${detail}`],
    ['Server-Timing', `source;desc=${detail}`],
  ]
}

/** A token or a quoted string, which structured fields (RFC 8941 §3.3) and Server-Timing write alike. */
function formatSource({ from, which }: Source): string {
  return which === undefined ? from : `"${from} ${which.replace(/[^ !#-[\]-~]/g, '')}"`
}
