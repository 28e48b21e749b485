// The HTTP interface of the local resolver: its page, and the routes of base/resolver-api.ts.
//
// Clients that may use the resolver can read its state. Changes, and the names that others have looked up, need the
// password or the local secret. This machine is trusted by its address only while there is no password. Requests from
// other web pages are rejected.

import type { QueryOf, ResponseOf, RouteDefinition } from '../base/api/route.ts'
import { fromUtf8 } from '../base/bytes.ts'
import { Fault, isFault } from '../base/fault.ts'
import { isUrl } from '../base/io/download-lists.ts'
import { secretField } from '../base/io/local-secret.ts'
import { type Explanation, type ResolverStatus, resolverApi } from '../base/resolver-api.ts'
import { type Infer, parse, parseJson, type Schema } from '../base/schema.ts'
import { isFromOtherPage } from '../edge/cross-origin-check.ts'
import { errorJson, faultJson, json } from '../edge/json-response.ts'
import { collect } from '../edge/semantics/body.ts'
import {
  fieldValue,
  type Handler,
  type IngressRequest,
  type IngressResponse,
} from '../edge/semantics/message.ts'
import { isThisMachine } from '../resolver/recursive/io/allowed-clients.ts'
import { ownRecords } from '../resolver/recursive/local-answers.ts'
import { verdictOf } from '../resolver/recursive/statistics.ts'
import { parseType, rcodeText, types, typeText } from '../resolver/wire/codes.ts'
import { type Name, nameText } from '../resolver/wire/name.ts'
import { dataText } from '../resolver/wire/presentation.ts'
import type { LocalResolver } from './io/local-resolver.ts'
import { isClientAddress } from './io/name-policy.ts'
import { hashPassword, PageSignIn } from './page-sign-in.ts'
import { domainOf, type GivenSettings, mergeSettings } from './resolver-settings.ts'

/** Returns undefined if the page has no file at this path. */
type PageFile = (path: string) => Promise<IngressResponse | undefined>

type Routes = typeof resolverApi

interface Call<R> {
  readonly query: QueryOf<R>
  readonly body: R extends { body: infer S extends Schema } ? Infer<S> : undefined
  readonly client: string
  readonly token: string
  readonly isAdmitted: boolean
  readonly now: number
}

type Handlers = {
  readonly [Key in keyof Routes]: (
    call: Call<Routes[Key]>,
  ) => ResponseOf<Routes[Key]> | Promise<ResponseOf<Routes[Key]>>
}

const openRoutes: readonly string[] = [
  'status',
  'why',
  'history',
  'signIn',
  'signOut',
] satisfies (keyof Routes)[]

export function createPageHandler(resolver: LocalResolver, pageFile: PageFile): Handler {
  const signIn = new PageSignIn()
  const handlers = handlersOf(resolver, signIn)
  const handle = async (request: IngressRequest): Promise<IngressResponse> => {
    const { fields, client, receivedAt: now } = request
    if (isFromOtherPage(fields))
      return problem(403, 'requests from web pages are not allowed: use the IP address')
    if (!resolver.isAllowed(client)) return problem(403, `${client} is not in any network of --allow`)
    const method = request.method === 'HEAD' ? 'GET' : request.method
    const [path, search = ''] = request.target.split(/\?(.*)/s) as [string, string?]
    const rows = Object.entries<RouteDefinition>(resolverApi).filter(([, route]) => route.path === path)
    const [key, route] = rows.find(([, route]) => route.method === method) ?? []
    if (key === undefined || route === undefined) {
      if (rows.length > 0 || method !== 'GET') return problem(405, `use ${rows[0]?.[1].method ?? 'GET'}`)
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
    return { ...response, fields: [...response.fields, ['Content-Length', String(response.sizeBytes)]] }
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
  return !isProxied && isThisMachine(client)
}

function handlersOf(resolver: LocalResolver, signIn: PageSignIn): Handlers {
  const settings = () => {
    const { block, unblock, rules, localRecords, clients, queryLog } = mergeSettings(
      {},
      resolver.fileSettings,
    )
    return { block, unblock, rules, localRecords, clients, queryLog }
  }
  return {
    status({ isAdmitted }) {
      const status = resolver.status()
      const access = { isAdmitted, hasPassword: resolver.settings.passwordHash !== '' }
      return { ...(isAdmitted ? status : withoutNames(status)), access }
    },
    why({ query, client, isAdmitted }) {
      const type = parseType(query.type)
      if (type === undefined) throw new Fault('input/invalid', `"${query.type}" is not a record type`)
      if (isAdmitted && query.client && !isClientAddress(query.client)) requireClient(resolver, query.client)
      return explain(resolver, hostIn(query.name), type, (isAdmitted && query.client) || client, isAdmitted)
    },
    flush: ({ query }) => ({ removed: resolver.flush(hostIn(query.name)) }),
    check: async () => ({ checks: await resolver.check() }),
    logIn: ({ query }) => ({ logIn: resolver.recursor.logIn(query.minutes) }),
    pause: ({ query }) => ({ pausedUntil: resolver.pause(query.minutes) }),
    async history({ query: { days }, isAdmitted }) {
      const log = isAdmitted ? resolver.savedQueries : undefined
      const top = async (kind: 'allowed' | 'blocked' | 'client') => (await log?.top(kind, days)) ?? []
      const [allowed, blocked] = [await top('allowed'), await top('blocked')]
      const clients = (await top('client')).map(one => ({
        ...one,
        label: resolver.policy.clientAt(one.name)?.name ?? '',
      }))
      return { days: resolver.days(), allowed, blocked, clients }
    },
    async queries({ query: { search, only, before } }) {
      const clients = resolver.settings.clients
        .filter(({ name }) => search !== '' && name.toLowerCase().includes(search.toLowerCase()))
        .flatMap(client => resolver.policy.addressesOf(client))
      const { queries = [], hasMore = false } =
        (await resolver.savedQueries?.search({ search, clients, only, before })) ?? {}
      return {
        queries: queries.map(one => ({ ...one, label: resolver.policy.clientAt(one.client)?.name ?? '' })),
        hasMore,
      }
    },
    settings,
    async changeSettings({ body }) {
      await resolver.change(before => {
        const changes = body as GivenSettings
        requireUrls(changes, before)
        return changes
      })
      return settings()
    },
    async setRule({ body: { name: typed, isBlocked, client = '' } }) {
      const name = hostIn(typed)
      const domain = nameText(name).slice(0, -1)
      if (!/^[\w.-]+$/.test(domain))
        throw new Fault('name/invalid', `"${typed.slice(0, 100)}" is not a host name`)
      const [wanted, opposite] = isBlocked
        ? [`||${domain}^`, `@@||${domain}^`]
        : [`@@||${domain}^`, `||${domain}^`]
      const changed = (rules: readonly string[]): string[] => [
        ...rules.filter(rule => ![wanted, opposite, `${wanted}$badfilter`].includes(rule)),
        wanted,
      ]
      const own = client === '' ? undefined : requireClient(resolver, client)
      await resolver.change(({ rules = [], clients = [] }) => {
        if (own === undefined) return { rules: changed(rules) }
        return {
          clients: clients.map(one => (one.name === own ? { ...one, rules: changed(one.rules) } : one)),
        }
      })
      const decision = resolver.decide(name, client)
      if (isBlocked && ownRecords(name, types.A, resolver.policy.hosts, resolver.policy.records)) {
        throw new Fault('input/invalid', `The rule ${wanted} is saved, but a local record overrides it.`, {
          hint: `Remove the record for ${domain}.`,
        })
      }
      if (decision?.isBlocked === isBlocked) {
        const exceptFor = (own === undefined ? resolver.settings.clients : [])
          .map(one => one.name)
          .filter(one => (resolver.decide(name, one)?.isBlocked ?? false) !== isBlocked)
        return { rule: wanted, client: own, exceptFor }
      }
      const other = decision
        ? await resolver.policy.lists.lineOf(decision.source, decision.line)
        : 'with $badfilter'
      throw new Fault('input/invalid', `The rule ${wanted} is saved, but your rule ${other} overrides it.`, {
        hint: 'Remove that rule.',
      })
    },
    async setPassword({ body }) {
      const passwordHash = await hashPassword(body.password)
      await resolver.change(() => ({ passwordHash }))
      return {}
    },
    signIn: async ({ body, client, now }) => ({
      token: await signIn.signIn(body.password, resolver.settings.passwordHash, client, now),
    }),
    signOut({ token }) {
      signIn.signOut(token)
      return {}
    },
  }
}

/** Returns the name of the entry in `clients`. A rule that is meant for one device must not become a rule for all. */
function requireClient({ policy, settings }: LocalResolver, text: string): string {
  const client = policy.clientAt(text)
  if (client !== undefined) return client.name
  const names = settings.clients.map(({ name }) => name).join(', ')
  throw new Fault('input/invalid', `No client has the name or address "${text.slice(0, 100)}".`, {
    hint: `Add it on the page, or to "clients" in the configuration file.${names && ` The clients are: ${names}.`}`,
  })
}

/** The resolver may read files that its users may not, and would show them a line of these. */
function requireUrls(changes: GivenSettings, before: GivenSettings): void {
  const listsOf = ({ block = [], unblock = [], clients = [] }: GivenSettings): string[] => [
    ...block,
    ...unblock,
    ...clients.flatMap(client => client.block),
  ]
  const known = listsOf(before)
  const wrong = listsOf(changes).find(list => !known.includes(list) && !(isUrl(list) && URL.canParse(list)))
  if (wrong === undefined) return
  throw new Fault('input/invalid', `"${wrong.slice(0, 100)}" is not the URL of a list.`, {
    hint: 'A URL begins with https://. Name a file in the configuration file instead.',
  })
}

function withoutNames<Status extends Omit<ResolverStatus, 'access'>>(status: Status): Status {
  const { statistics, network, configuration } = status
  return {
    ...status,
    statistics: { ...statistics, topBlocked: [], log: [] },
    upstreams: [],
    lists: [],
    configuration: configuration && { ...configuration, file: '', problem: null },
    network: network && { ...network, names: [] },
  }
}

/** People paste the URL of a page that does not open. */
function hostIn(text: string): Name {
  return domainOf((text.includes('://') && URL.parse(text)?.hostname) || text.trim())
}

async function explain(
  resolver: LocalResolver,
  name: Name,
  type: number,
  client: string,
  showsRule: boolean,
): Promise<Explanation> {
  const resolution = await resolver.resolve(name, type, client)
  const { rcode, answers, source, isCached, isStale, ttlS, reason } = resolution
  const decision = showsRule ? (resolution.rule ?? resolver.decide(name, client)) : undefined
  const text = decision && (await resolver.policy.lists.lineOf(decision.source, decision.line))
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
    rule: decision && { list: decision.source, line: decision.line, text: text! },
  }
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
