// The HTTP interface of the local resolver, on loopback: its page at `/`, and the routes of page-api.ts.
//
// It has no authentication, so requests from web pages are rejected, except those of its own page.

import { isFault } from '../../base/fault.ts'
import { isFromOtherPage } from '../../edge/cross-origin-check.ts'
import { errorJson, faultJson, json } from '../../edge/json-response.ts'
import { bytesResponse, type Handler, type IngressResponse } from '../../edge/semantics/message.ts'
import type { CaptivePortal } from '../../resolver/recursive/captive-portal.ts'
import type { Resolution } from '../../resolver/recursive/recursor.ts'
import { verdictOf } from '../../resolver/recursive/statistics.ts'
import { parseType, rcodeText, typeText } from '../../resolver/wire/codes.ts'
import { foldCase, type Name, nameText, parseName } from '../../resolver/wire/name.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import type { Explanation, ResolverStatus } from './page-api.ts'
import { pageFields, pageText } from './status-page.ts'

/** Says how many names a file gives, and what was ignored. */
export function listText({
  file,
  kind,
  names,
  ignored,
  firstIgnored,
}: ResolverStatus['lists'][number]): string {
  if (names + ignored === 0 && /^https?:/i.test(file)) return `--${kind} ${file}: is being downloaded`
  const count = `${names} ${kind === 'records' ? 'records' : 'names'}`
  const first = firstIgnored && `, first line ${firstIgnored.line}: ${firstIgnored.text}`
  return `--${kind} ${file}: ${count}${first ? `, ${ignored} lines ignored${first}` : ''}`
}

export interface PageOptions {
  readonly status: () => ResolverStatus
  readonly resolve: (name: Name, type: number) => Promise<Resolution>
  /** Returns the number of removed entries. */
  readonly flush: (name: Name) => number
  readonly logIn: Pick<CaptivePortal, 'read' | 'start' | 'end'>
}

const [logInMinutes, logInMinutesMax] = [10, 120]

export function createPageHandler({ status, resolve, flush, logIn }: PageOptions): Handler {
  const changeLogIn = async (text: string | null): Promise<IngressResponse> => {
    const minutes = text === null ? logInMinutes : Number(text)
    if (!(minutes >= 0 && minutes <= logInMinutesMax))
      return problem(400, `the minutes must be from 0 to ${logInMinutesMax}`)
    if (minutes === 0) logIn.end()
    else await logIn.start(minutes)
    return json(200, { logIn: logIn.read() })
  }
  const explain = async (parameters: URLSearchParams): Promise<IngressResponse> => {
    const name = parseName(parameters.get('name') ?? '.')
    const type = parseType(parameters.get('type') ?? 'A')
    if (type === undefined) return problem(400, `"${parameters.get('type')}" is not a record type`)
    return json(200, explanationOf(name, type, await resolve(name, type)))
  }
  const handle = async (method: string, target: string): Promise<IngressResponse> => {
    const [path, query = ''] = target.split('?', 2) as [string, string?]
    const parameters = new URLSearchParams(query)
    if (path === '/flush') {
      if (method !== 'POST') return problem(405, 'use POST')
      return json(200, { removed: flush(foldCase(parseName(parameters.get('name') ?? '.'))) })
    }
    if (path === '/login')
      return method === 'POST' ? changeLogIn(parameters.get('minutes')) : problem(405, 'use POST')
    if (method !== 'GET' && method !== 'HEAD') return problem(405, 'use GET')
    if (path === '/') return bytesResponse(200, pageFields, Buffer.from(pageText))
    if (path === '/status') return json(200, status())
    return path === '/why' ? explain(parameters) : problem(404, 'use /, /status, /why, /flush or /login')
  }
  return async ({ method, target, fields }) => {
    const isForeign = isFromOtherPage(fields)
    const response = isForeign
      ? problem(403, 'requests from web pages are not allowed')
      : await handle(method, target).catch(error => {
          if (isFault(error)) return faultJson(error)
          throw error
        })
    return { ...response, fields: [...response.fields, ['Content-Length', String(response.sizeBytes)]] }
  }
}

function problem(status: number, what: string): IngressResponse {
  return errorJson(status, {
    what,
    meaning: 'The request was not carried out.',
    hint: 'See docs/resolver.md.',
  })
}

function explanationOf(name: Name, type: number, resolution: Resolution): Explanation {
  const { rcode, answers, source, isCached, isStale, ttlS, reason } = resolution
  return {
    name: nameText(name),
    type: typeText(type),
    rcode: rcodeText(rcode),
    security: verdictOf(resolution),
    answers: answers.flatMap(set =>
      set.data.map(data => `${nameText(set.name)} ${typeText(set.type)} ${dataText(data, set.type)}`),
    ),
    source,
    isCached,
    isStale,
    ttlS,
    reason: reason?.text ?? '',
  }
}
