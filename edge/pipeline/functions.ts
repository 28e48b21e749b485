// Requests that a function of the site answers: a program in the published folder, which another process runs.
//
// A function of a path precedes the files of the site, as at Cloudflare Pages. A program for the whole site answers
// what no file and no rule does. The files of functions are not sent to visitors, and `_headers` does not apply to what
// functions answer.

import { andThen } from '../../base/concurrency/maybe-promise.ts'
import { type Fault, isFault } from '../../base/fault.ts'
import type { FunctionTable, SiteFunctions } from '../dependencies.ts'
import { errorPage } from '../error-page.ts'
import { withoutEdgeFields } from '../proxy/edge-fields.ts'
import { failureField, loops, type OriginAnswer, type Visit } from '../proxy/origin-messages.ts'
import { type IngressStep, type RequestContext, required } from '../request-context.ts'
import { discard } from '../semantics/body.ts'
import { formatAuthority } from '../semantics/host-and-port.ts'
import {
  type Answer,
  type Field,
  fieldValue,
  type IngressResponse,
  withChanges,
} from '../semantics/message.ts'
import { withClientTag, withOriginTags } from '../sites/coded-tags.ts'
import { compressAnswer } from './compress-function-response.ts'
import { loopDetected, originRequest, responseFrom } from './forward-to-origin.ts'
import type { FindRules } from './site-rules.ts'

/** Name of the edge in CDN-Loop. */
const proxyName = 'inxt'
const sentAs = { name: proxyName, passesHost: true } as const

/** `isByHash` is true for hosts that name content by its CID: only sites with a name have functions. */
export function functions(
  service: SiteFunctions | undefined,
  isByHash: (host: string) => boolean,
  suffixes: readonly string[],
  findRules: FindRules,
): IngressStep {
  if (service === undefined) return (context, next) => next(context)
  const answer = answerByFunction(service, suffixes, findRules)
  return (context, next) => {
    if (context.request.isForFiles || context.isInert) return next(context)
    const site = required(context, 'site')
    const go = (table: FunctionTable | undefined): Answer => {
      if (table === undefined || isByHash(required(context, 'authority').host)) return next(context)
      const { segments, directory } = required(context, 'target')
      const match = table.match(segments, directory)
      if (match === 'source') return notPublic()
      if (match !== undefined) return answer(context, match.route)
      if (!table.answersRest) return next(context)
      // Files are only read; other methods go to the program at once.
      if (!/^(GET|HEAD)$/.test(context.request.method)) return answer(context, '{}')
      return andThen(next(context), response => {
        const isUnfit = response.status === 400 && !response.isRelayed && context.target?.unfit !== undefined
        if (response.status !== 404 && !isUnfit) return response
        discard(response.body)
        return answer(context, '{}')
      })
    }
    const found = service.find(site, context.request)
    return found instanceof Promise ? found.then(go) : go(found)
  }
}

const source = () => ({ from: 'function' }) as const

export function answerByFunction(
  service: SiteFunctions,
  suffixes: readonly string[],
  findRules?: FindRules,
): (context: RequestContext, route: string) => Answer {
  return (context, route) => {
    const { request, password, passwordCookies } = context
    if (loops(request.fields, proxyName)) return loopDetected()
    const site = required(context, 'site')
    const { host } = required(context, 'authority')
    const responseOf = (answer: OriginAnswer): IngressResponse => ({
      ...withoutEdgeFields(responseFrom(request, answer, 'function'), host, suffixes),
      source,
      failure: answer.status >= 500 ? failureBehind(answer) : undefined,
    })
    const set = request.filesOf ? undefined : findRules?.(context)
    const protectsFiles = typeof set === 'object' && set.dependsOnPaths
    const visit = protectsFiles || context.rules?.redirects.origins.length ? visitOf(context) : undefined
    return Promise.resolve(
      andThen(originRequest({ ...context, request: withOriginTags(request) }, sentAs), sent =>
        service.request(
          site,
          route,
          (password ?? passwordCookies ?? visit) === undefined
            ? sent
            : withChanges(sent, { password, passwordCookies, visit }),
        ),
      ),
    ).then(
      answer => compressAnswer(request, withClientTag(request, responseOf(answer))),
      error => {
        if (isFault(error) && error.code.startsWith('function/')) return functionFailed(error)
        throw error
      },
    )
  }
}

function visitOf(context: RequestContext): Visit {
  const { client, secure, version, addedFields = [] } = context.request
  const host = formatAuthority(required(context, 'authority'))
  const addedNames = addedFields.map(([name]) => name.toLowerCase())
  const { logins, sessions, isVersionHost } = context
  const admission = context.request.filesOf ? undefined : { logins, sessions, isVersionHost }
  return { client, secure, version, host, addedNames, admission }
}

function failureBehind({ fields }: OriginAnswer): string | undefined {
  const text = fieldValue(fields, failureField)
  return text && Buffer.from(text.slice(0, 600), 'base64').toString()
}

const retryAfterS = 5

export function functionFailed(fault: Fault): IngressResponse {
  const [what, meaning, hint] = fault.responseLines()
  const isBusy = fault.code !== 'function/failed'
  const retry: Field[] = isBusy ? [['Retry-After', `${retryAfterS}`]] : []
  // Another edge that passed the request on tries the next one.
  if (fault.code === 'function/unavailable') retry.push(['Inxt-Functions', 'none'])
  const title = isBusy ? 'The function cannot answer at the moment' : 'The function does not work'
  return errorPage({ status: isBusy ? 503 : 500, title, what, meaning, hint }, retry)
}

function notPublic(): IngressResponse {
  return errorPage({
    status: 404,
    title: 'Page not found',
    what: 'This path belongs to the functions of the site.',
    meaning: 'Their files are not sent to visitors.',
    hint: 'Check the link, or open the start page of the site.',
  })
}
