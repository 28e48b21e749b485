// Compares a request with the conditions of one rule. Fails closed: in an ambiguous case, a rule that refuses applies,
// and one that admits does not. Countries are compared last and separately, because their database may have to be read
// first.

import { destinationOf, isCopyOrMove } from '../proxy/webdav-destination.ts'
import { type RequestContext, required } from '../request-context.ts'
import { fieldLines, fieldValue, type IngressRequest } from '../semantics/message.ts'
import { hasAddress } from './address-set.ts'
import { type Conditions, type Effect, effectTraits, type PackedRule } from './packed-rules.ts'
import { mayHaveParameter, type NamedValue, Query, surelyHasParameter, valueTest } from './query-matcher.ts'
import { namesOfFile, RulePaths, readingsOf, type Segments } from './rule-paths.ts'
import { hasHost } from './site-rule.ts'

const agentLengthMax = 512

/** A request as rules see it. With `file`, the published file that answers it takes the place of its path. */
export class Visit {
  readonly context: RequestContext
  readonly request: IngressRequest
  readonly host: string
  readonly file: Segments | undefined
  /** COPY and MOVE read, write and delete whole folders at two URLs. */
  readonly isTransfer: boolean
  /** Whether the request may reach or list what is below its path. */
  readonly isRecursive: boolean
  #readings: readonly Segments[] | undefined
  #agent: string | undefined
  #query: Query | undefined

  constructor(context: RequestContext, file?: Segments) {
    this.context = context
    this.request = context.request
    this.host = required(context, 'authority').host
    this.file = file
    this.isTransfer = isCopyOrMove(context.request.method)
    this.isRecursive = context.request.method !== 'GET' && (this.isTransfer || isRecursive(context.request))
  }

  get readings(): readonly Segments[] {
    const { segments } = required(this.context, 'target')
    return (this.#readings ??= this.file ? namesOfFile(this.file) : readingsOf(segments))
  }

  get query(): Query {
    return (this.#query ??= new Query(required(this.context, 'target').query))
  }

  get agent(): string {
    return (this.#agent ??= lowerCase(
      (fieldValue(this.request.fields, 'user-agent') ?? '').slice(0, agentLengthMax),
    ))
  }
}

/** RFC 4918 §9.1, §9.6.1, §9.10.3; RFC 3253 §3.6; RFC 5323. Origins never get a field that Connection names. */
function isRecursive({ method, fields }: IngressRequest): boolean {
  if (!/^PROPFIND$/i.test(method)) return /^(DELETE|LOCK|REPORT|SEARCH)$/i.test(method)
  return fieldValue(fields, 'depth') !== '0' || /depth/i.test(fieldValue(fields, 'connection') ?? '')
}

const lowerCase = (text: string): string => text.toLowerCase()

type Test = (visit: Visit) => boolean
type ComparedSeparately = 'hosts' | 'paths' | 'methods' | 'countries'

export class RuleMatcher {
  readonly id: string
  /** Position in the order of evaluation. */
  readonly rank: number
  readonly effect: Effect
  readonly when: Conditions
  readonly unless: Conditions
  readonly paths: RulePaths | undefined
  readonly keepsOut: boolean
  /** Whether `when` names no visitors, but only pages. */
  readonly isForEverybody: boolean
  readonly #visitorTests: readonly Test[]
  readonly #exemptions: readonly Test[]
  /** Previews and earlier versions have the pages of all hosts. A rule that only closes a host spares them. */
  readonly #coversVersions: boolean

  constructor({ id, effect, when, unless }: PackedRule, rank: number) {
    this.rank = rank
    this.id = id
    this.effect = effect
    this.when = when
    this.unless = unless
    this.keepsOut = effectTraits[effect.action].keepsOut
    this.paths = (when.paths ?? unless.paths) && new RulePaths(when.paths, unless.paths, this.keepsOut)
    this.#visitorTests = visitorTests(when, effect.action === 'allow')
    this.isForEverybody = this.#visitorTests.length === 0 && when.countries === undefined
    this.#exemptions = visitorTests(unless, effect.action !== 'allow')
    const conditions = [...Object.values(when), ...Object.values(unless)].filter(Boolean)
    this.#coversVersions = this.keepsOut && (effect.action !== 'block' || conditions.length > 1)
  }

  /** Leaves out countries, and the visitors whom `unless` names. */
  matches(visit: Visit): boolean {
    if (!this.isForHost(visit) || !this.#isForMethod(visit)) return false
    for (const test of this.#visitorTests) if (!test(visit)) return false
    return this.#isForPath(visit)
  }

  exempts(visit: Visit): boolean {
    return this.#exemptions.some(test => test(visit))
  }

  isForHost({ host, context }: Visit): boolean {
    const { when, unless } = this
    if (unless.hosts !== undefined && hasHost(unless.hosts, host)) return false
    if (when.hosts === undefined || (context.isVersionHost && this.#coversVersions)) return true
    return hasHost(when.hosts, host)
  }

  #isForMethod({ request: { method }, isTransfer }: Visit): boolean {
    const { when, unless } = this
    if (unless.methods !== undefined && hasMethod(unless.methods, method)) return false
    if (when.methods === undefined || hasMethod(when.methods, method)) return true
    return (
      isTransfer && this.effect.action !== 'allow' && when.methods.some(one => /^(GET|PUT|DELETE)$/.test(one))
    )
  }

  #isForPath(visit: Visit): boolean {
    const { paths } = this
    if (paths === undefined) return true
    if (visit.file !== undefined) return paths.coversFile(visit.readings)
    const { readings, isRecursive, isTransfer } = visit
    const isDeletion = isRecursive && /^DELETE$/i.test(visit.request.method)
    if (this.effect.action === 'allow')
      return !isTransfer && (isRecursive ? paths.coversTree(readings, isDeletion) : paths.coversAll(readings))
    if (isRecursive && !isTransfer && this.keepsOut) return paths.coversWithin(readings, isDeletion)
    if (!isTransfer || this.effect.action === 'redirect') return paths.coversAny(readings)
    // A destination that is unknown may be any.
    const destination = readingsOf(destinationOf(visit.context)?.segments ?? [])
    return paths.coversWithin(readings) || paths.coversWithin(destination)
  }
}

export function skips({ effect: allow }: RuleMatcher, { effect }: RuleMatcher): boolean {
  const action = effect.action === 'ban' ? 'limit' : effect.action
  return (
    allow.action === 'allow' && (allow.skips?.some(one => one === action) ?? effectTraits[action].isSkippable)
  )
}

/** Takes the rules that match a request. Returns one that keeps visitors out, even if it admits this one. */
export function guardAmong(matching: readonly RuleMatcher[]): RuleMatcher | undefined {
  return matching.find(rule => rule.keepsOut && !matching.some(one => one.isForEverybody && skips(one, rule)))
}

/** Some frameworks take "post" for POST. */
export const hasMethod = (methods: readonly string[], method: string): boolean =>
  methods.includes(method.toUpperCase()) || (method.toUpperCase() === 'HEAD' && methods.includes('GET'))

/** `admits` says whether a match lets a request pass. */
function visitorTests({ addresses, agents, headers, queries }: Conditions, admits: boolean): Test[] {
  const parameters = queries?.map(admits ? surelyHasParameter : mayHaveParameter)
  const parts = agents?.map(lowerCase)
  const fields = headers?.map(fieldTest)
  const tests: Record<Exclude<keyof Conditions, ComparedSeparately>, Test | undefined> = {
    addresses: addresses && (({ request }) => hasAddress(addresses, request.client)),
    agents: parts && (({ agent }) => parts.some(part => agent.includes(part))),
    headers: fields && (visit => fields.some(test => test(visit))),
    queries: parameters && (({ query }) => parameters.some(test => test(query))),
  }
  return Object.values(tests).filter(test => test !== undefined)
}

function fieldTest({ name, value = '*' }: NamedValue): Test {
  const key = lowerCase(name)
  const matches = valueTest(value)
  return ({ request }) => fieldLines(request.fields, key).some(matches)
}
