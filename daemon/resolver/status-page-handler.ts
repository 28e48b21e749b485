// The HTTP interface of the local resolver, on loopback:
//
//   GET /                      the page
//   GET /status                the state as JSON
//   GET /why?name=&type=       how a name is answered now, and why
//   POST /flush?name=          removes a name and those below from the cache; without a name, everything
//   POST /login?minutes=       queries the servers of the network for so long, for its log-in page; 0 ends that
//
// It has no authentication, so requests from web pages are rejected, except those of its own page.

import { isFault } from '../../base/fault.ts'
import { isFromOtherPage } from '../../edge/cross-origin-check.ts'
import { errorJson, faultJson, json } from '../../edge/json-response.ts'
import { bytesResponse, type Handler, type IngressResponse } from '../../edge/semantics/message.ts'
import type { Resolution } from '../../resolver/recursive/recursor.ts'
import { type StatisticsReport, verdictOf } from '../../resolver/recursive/statistics.ts'
import { parseType, rcodeText, typeText } from '../../resolver/wire/codes.ts'
import { foldCase, type Name, nameText, parseName } from '../../resolver/wire/name.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import type { CaptivePortal, CaptivePortalState } from './captive-portal.ts'
import { pageFields, pageText } from './status-page.ts'

export interface ResolverStatus {
  readonly addresses: readonly string[]
  /** Ms since the epoch. */
  readonly startedAt: number
  readonly statistics: StatisticsReport
  readonly cache: { readonly entries: number; readonly bytes: number }
  /** The servers and forwarders that were queried last. */
  readonly upstreams: readonly {
    readonly server: string
    /** Null if it has never answered. */
    readonly ms: number | null
    readonly failures: number
  }[]
  /** The files of the user, with the number of names and of lines that are no rules. */
  readonly lists: readonly {
    readonly file: string
    readonly kind: string
    readonly names: number
    readonly ignored: number
    readonly firstIgnored?: { readonly line: number; readonly text: string } | undefined
  }[]
  /** While the servers of the network are asked for its log-in page. */
  readonly logIn: CaptivePortalState | null
  /** Why other names cannot be looked up at the moment, and what helps. */
  readonly problem: string | null
  /** Null without a network. */
  readonly network: {
    readonly suffix: string
    readonly names: readonly {
      readonly name: string
      readonly isRegistered: boolean
      /** The block whose state proves it. */
      readonly block: number
      readonly source: string
      readonly provedAt: number
      readonly edge: { readonly address: string; readonly rttMs: number } | null
    }[]
    readonly edges: readonly {
      readonly address: string
      readonly rttMs: number | null
      readonly isLiar: boolean
    }[]
  } | null
}

export interface Explanation {
  readonly name: string
  readonly type: string
  readonly rcode: string
  /** `secure`, `insecure` or `bogus` by DNSSEC; `proved` by the chain; `blocked`; `indeterminate` without an answer. */
  readonly security: string
  readonly answers: readonly string[]
  readonly source: string
  readonly isCached: boolean
  readonly isStale: boolean
  readonly ttlS: number
  /** Why it failed, was blocked or is insecure; empty if there is nothing to say. */
  readonly reason: string
}

/** How many names a file gives, and what was ignored. */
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
