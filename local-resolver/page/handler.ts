// The HTTP interface of the local resolver: its page, and the routes of local-resolver/api/.
//
// Clients that may use the resolver can read its state. Changes, and the names that others have looked up, need the
// password or the local secret. This machine is trusted by its address only while there is no password, and never
// under a host name. Requests from other web pages are rejected.

import { hostname } from 'node:os'
import type { RouteDefinition } from '../../base/api/route.ts'
import { fromUtf8 } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { secretField } from '../../base/io/local-secret.ts'
import { parse, parseJson } from '../../base/schema.ts'
import { isFromOtherPage } from '../../edge/cross-origin-check.ts'
import { errorJson, faultJson, json } from '../../edge/json-response.ts'
import { collect } from '../../edge/semantics/body.ts'
import {
  fieldValue,
  type Handler,
  type IngressRequest,
  type IngressResponse,
  withLength,
} from '../../edge/semantics/message.ts'
import { isThisMachine } from '../../resolver/io/allowed-clients.ts'
import { resolverApi } from '../api/routes.ts'
import type { LocalResolver } from '../io/local-resolver.ts'
import { accessHandlers } from './access.ts'
import type { Handlers } from './call.ts'
import { historyHandlers } from './history.ts'
import { listHandlers } from './lists.ts'
import { foreignName, pageNamesOf } from './page-names.ts'
import { ruleChangeHandlers } from './rule-changes.ts'
import { ruleHandlers } from './rules.ts'
import { settingsHandlers } from './settings.ts'
import { PageSignIn } from './sign-in.ts'
import { statusHandlers } from './status.ts'

/** Returns undefined if the page has no file at this path. */
type PageFile = (path: string) => Promise<IngressResponse | undefined>

type Routes = typeof resolverApi

const openRoutes: readonly string[] = [
  'status',
  'why',
  'history',
  'signIn',
  'signOut',
] satisfies (keyof Routes)[]

export function createPageHandler(resolver: LocalResolver, pageFile: PageFile): Handler {
  const signIn = new PageSignIn()
  const handlers: Handlers<Routes> = {
    ...statusHandlers(resolver),
    ...ruleHandlers(resolver),
    ...ruleChangeHandlers(resolver),
    ...historyHandlers(resolver),
    ...listHandlers(resolver),
    ...settingsHandlers(resolver),
    ...accessHandlers(resolver, signIn),
  }
  const handle = async (request: IngressRequest): Promise<IngressResponse> => {
    const { fields, client, receivedAt: now } = request
    if (!resolver.isAllowed(client)) return problem(403, `${client} is not in any network of --allow`)
    const name = foreignName(fields, pageNamesOf(resolver.settings, hostname()))
    if (name !== undefined) return unknownName(name)
    const method = request.method === 'HEAD' ? 'GET' : request.method
    const [path, search = ''] = request.target.split(/\?(.*)/s) as [string, string?]
    const rows = Object.entries<RouteDefinition>(resolverApi).filter(([, route]) => route.path === path)
    const [key, route] = rows.find(([, route]) => route.method === method) ?? []
    if (key === undefined || route === undefined) {
      if (rows.length > 0 || method !== 'GET') return problem(405, `use ${rows[0]?.[1].method ?? 'GET'}`)
      if (path === '/metrics') return (await import('./metrics.ts')).metricsResponse(resolver)
      return (await pageFile(path)) ?? problem(404, 'there is nothing at this path')
    }
    const token = fieldValue(fields, 'authorization')?.replace(/^Bearer /, '') ?? ''
    const { passwordHash } = resolver.settings
    const isAdmitted =
      resolver.pageSecret.isIn(fieldValue(fields, secretField)) ||
      (passwordHash === '' ? isDirectlyFromHere(request) : signIn.isSignedIn(token, passwordHash, now))
    if (!isAdmitted && !openRoutes.includes(key)) return signInNeeded(passwordHash !== '')
    const parameters = Object.fromEntries(new URLSearchParams(search))
    const query = route.query && parse(route.query, parameters, 'input/invalid', 'the query')
    const text =
      typeof route.body === 'object' ? fromUtf8(await collect(request.body, route.bytesMax)) : undefined
    const body =
      typeof route.body === 'object'
        ? parseJson(route.body, text ?? '', 'input/invalid', 'the request')
        : undefined
    return json(
      200,
      await handlers[key as keyof Routes]({ query, body, client, token, isAdmitted, now } as never),
    )
  }
  return async request => {
    const response = await handle(request).catch(error => {
      if (!isFault(error)) throw error
      // The settings that the client has sent are invalid.
      return { ...faultJson(error), ...(error.code === 'config/invalid' && { status: 400 }) }
    })
    return withLength(response)
  }
}

const proxyFields = [
  'forwarded',
  'via',
  'x-forwarded-for',
  'x-forwarded-host',
  'x-forwarded-proto',
  'x-real-ip',
]

/** Recognises the usual proxies, but not all. nginx adds no field by default, and forwards with HTTP/1.0. */
function isDirectlyFromHere({ client, fields, version }: IngressRequest): boolean {
  const isProxied = version === '1.0' || proxyFields.some(name => fieldValue(fields, name) !== undefined)
  return !isProxied && !isFromOtherPage(fields) && isThisMachine(client)
}

function unknownName(name: string): IngressResponse {
  const shown = name.slice(0, 253)
  return errorJson(403, {
    what: `"${shown}" is not in the setting pageNames of the resolver`,
    meaning: 'The request was refused, because it could come from another web page.',
    hint: `If this is your name for the page, add "pageNames: [${shown}]" to resolver.yaml. Or use the IP address.`,
  })
}

function problem(status: number, what: string): IngressResponse {
  return errorJson(status, {
    what,
    meaning: 'The request was not carried out.',
    hint: 'See docs/resolver.md.',
  })
}

function signInNeeded(hasPassword: boolean): IngressResponse {
  const hint = hasPassword
    ? 'Sign in at the page. Run a command on the machine of the resolver, as its user, or with sudo for the service.'
    : 'Set a password with `inxt resolver password` on the machine of the resolver.'
  const fault = new Fault('access/denied', 'this request needs the password of the resolver', {
    hint,
    meaning: 'The request was not carried out.',
  })
  return { ...faultJson(fault), status: 401 }
}
