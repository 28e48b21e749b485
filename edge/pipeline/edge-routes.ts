// Dispatches the edge's own HTTP interface: a table of routes, JSON responses, errors as the three lines of a Fault.
//
// The table comes from the daemon. This step enforces body limits, methods and the origin of requests. Browsers send
// simple cross-origin POSTs without preflight, so any web page could upload to an edge on the visitor's machine:
// requests with a foreign Origin are refused.

import { utf8 } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import type { Route, Routes } from '../dependencies.ts'
import { errorJson, faultJson, json, jsonBytes } from '../json-response.ts'
import { type IngressStep, required } from '../request-context.ts'
import { atMost, tooLarge } from '../semantics/body.ts'
import { parseAuthority } from '../semantics/host-and-port.ts'
import {
  bytesResponse,
  emptyResponse,
  type Field,
  fieldValue,
  type IngressRequest,
  type IngressResponse,
  type Tunnel,
} from '../semantics/message.ts'
import type { Target } from '../semantics/request-target.ts'
import type { Hosts } from './edge-host.ts'

interface Compiled {
  readonly method: string
  readonly pattern: readonly string[]
  readonly route: Route
  readonly isPublic: boolean
}

const everyOrigin: Field = ['Access-Control-Allow-Origin', '*']

/** Paths that are not in the table go to the next step. */
export function edgeRoutes(table: Routes, ownHosts: Hosts): IngressStep {
  const compiled = Object.values(table).map(compile)
  return async (context, next) => {
    const target = required(context, 'target')
    const matching = compiled.filter(({ pattern }) => paramsOf(pattern, target) !== undefined)
    if (matching.length === 0) return next(context)
    const { request } = context
    const found = matching.find(
      ({ method }) => method === request.method || (method === 'GET' && request.method === 'HEAD'),
    )
    if (found === undefined) return methodNotAllowed(request.method, matching)
    if (request.method !== 'GET' && request.method !== 'HEAD' && !sameOrigin(request, ownHosts))
      return foreignOrigin()
    const response = await run(found, request, target)
    return found.isPublic ? { ...response, fields: [...response.fields, everyOrigin] } : response
  }
}

async function run(
  { pattern, route }: Compiled,
  request: IngressRequest,
  target: Target,
): Promise<IngressResponse> {
  const { fields, client, receivedAt, signal } = request
  const { bytesMax = 0 } = route.definition
  try {
    if (Number(fieldValue(fields, 'content-length') ?? 0) > bytesMax) throw tooLarge(bytesMax)
    const answer = await route.answer({
      params: paramsOf(pattern, target)!,
      query: new URLSearchParams(target.query),
      fields,
      body: atMost(request.body, bytesMax),
      client,
      secure: request.secure,
      peer: request.peer,
      receivedAt,
      signal,
    })
    const { status } = answer
    if ('tunnel' in answer) return upgraded(request, answer.protocol, answer.tunnel)
    if ('stream' in answer)
      return { status, fields: fieldsFor(answer.type), body: answer.stream, sizeBytes: undefined }
    if ('text' in answer)
      return bytesResponse(status, [...fieldsFor('text/plain'), ...(answer.fields ?? [])], utf8(answer.text))
    return 'encoded' in answer ? jsonBytes(status, answer.encoded) : json(status, answer.json)
  } catch (error) {
    if (isFault(error)) return faultJson(error)
    throw error
  }
}

function upgraded({ fields, version }: IngressRequest, protocol: string, tunnel: Tunnel): IngressResponse {
  const response = { body: undefined, sizeBytes: undefined }
  const isAsked = version === '1.1' && fieldValue(fields, 'upgrade')?.toLowerCase() === protocol
  // RFC 9110 §15.5.22
  return {
    ...response,
    status: isAsked ? 101 : 426,
    fields: [['Upgrade', protocol]],
    ...(isAsked ? { tunnel } : { sizeBytes: 0 }),
  }
}

function fieldsFor(type: string): Field[] {
  return [
    ['Content-Type', type],
    ['Cache-Control', 'no-store'],
    ['X-Content-Type-Options', 'nosniff'],
  ]
}

function compile(route: Route): Compiled {
  const { method, path, caller } = route.definition
  return { method, pattern: path.split('/').slice(1), route, isPublic: caller === 'page' }
}

function paramsOf(
  pattern: readonly string[],
  { segments, directory }: Target,
): Record<string, string> | undefined {
  if (directory || pattern.length !== segments.length) return undefined
  const params: [string, string][] = []
  for (const [i, part] of pattern.entries()) {
    const segment = segments[i]!
    const name = /^<(\w+)>$/.exec(part)?.[1]
    if (name === undefined ? part !== segment : segment === '') return undefined
    if (name !== undefined) params.push([name, segment])
  }
  return Object.fromEntries(params)
}

function methodNotAllowed(method: string, here: readonly Compiled[]): IngressResponse {
  const methods = new Set(here.flatMap(one => (one.method === 'GET' ? ['GET', 'HEAD'] : [one.method])))
  const allow: Field = ['Allow', [...methods, 'OPTIONS'].join(', ')]
  if (method === 'OPTIONS') return emptyResponse(204, [allow])
  const what = `This path does not support the method ${method.slice(0, 40)}.`
  const hint = `Use one of ${allow[1]}.`
  return errorJson(405, { what, meaning: 'The method is not allowed.', hint }, [allow])
}

/** Programs send no Origin; browsers send the page's origin, or 'null' if they hide it. */
function sameOrigin({ fields }: IngressRequest, ownHosts: Hosts): boolean {
  const origin = fieldValue(fields, 'origin')
  if (origin === undefined) return true
  try {
    return ownHosts.has(parseAuthority(/^https?:\/\/(.*)$/.exec(origin)?.[1] ?? '').host)
  } catch {
    return false
  }
}

function foreignOrigin(): IngressResponse {
  return errorJson(403, {
    what: 'A page of another origin sent this request.',
    meaning: 'Only programs and the edge’s own pages may use this method here.',
    hint: 'Use the command: inxt publish <folder> <name>',
  })
}
