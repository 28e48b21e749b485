// Runs the functions of sites for the HTTP pipeline: finds their code, starts their processes, and passes requests on.

import { LRUCache } from 'lru-cache'
import { Fault, isFault } from '../../../base/fault.ts'
import { delay, oncePerTurn, realClock } from '../../../base/io/clock.ts'
import type { Log } from '../../../base/io/log.ts'
import type { Meter } from '../../../base/meter.ts'
import type { Settings } from '../../../config/all-settings.ts'
import type { SiteFunctions } from '../../../edge/dependencies.ts'
import { createOrigin, loadClient } from '../../../edge/io/origin/origin-client.ts'
import type { OriginRules } from '../../../edge/io/origin/origin-rules.ts'
import type { OriginAnswer, OriginFailure, OriginRequest } from '../../../edge/proxy/origin-messages.ts'
import { discard } from '../../../edge/semantics/body.ts'
import { type Field, fieldValue } from '../../../edge/semantics/message.ts'
import { spaceOf } from '../../cache/value-spaces.ts'
import type { SiteFiles } from '../../site-files.ts'
import type { Binding } from '../binding-messages.ts'
import { cacheBinding, createResponseCache } from '../cache-api.ts'
import { runSchedules } from '../cron-schedule.ts'
import { type KeyValues, keysBelow, keyValueBinding } from '../key-value-binding.ts'
import { loadProgram, ProgramTable, startCpuMs, withSecretValues } from '../load-program.ts'
import type { SecretValues } from '../options-file.ts'
import { createOutbound } from '../outbound-fetch.ts'
import { type FunctionSite, type Lease, ProcessPool } from '../process-pool.ts'
import type { RouteMatch } from '../route-requests.ts'
import { errorField, keysBinding, routeField } from '../runtime-config.ts'
import type { ScheduleStore } from '../schedule-store.ts'
import { assetsOf, type Pipeline } from '../site-assets.ts'
import type { SiteSecrets } from '../site-secrets.ts'
import type { OtherEdges } from './forward-to-edge.ts'
import { type FunctionProcess, removeLeftovers, startProcess } from './function-process.ts'
import { createRuntimeClient, type RuntimeClient } from './runtime-client.ts'
import { openSandbox, type Sandbox } from './sandbox.ts'
import { stripTypes } from './strip-types.ts'

export interface FunctionSources {
  readonly settings: Settings
  readonly meter: Meter
  readonly log: Log
  readonly stack: AsyncDisposableStack
  readonly files: SiteFiles
  readonly ownerOf: (label: string) => string
  /** Values that functions read in `env`, beside those in their files. */
  readonly secretsOf: SiteSecrets['of']
  /** The keys of a site. */
  readonly keysOf: (label: string) => KeyValues
  /** The current version of a site. */
  readonly rootOf: (label: string) => string | undefined
  readonly schedules: ScheduleStore
  readonly rules: OriginRules
  readonly use: (usage: FunctionUsage) => void
  /** Another edge answers, if this one runs no functions; undefined if none does. */
  readonly elsewhere?: OtherEdges['request']
  /** Called with each request that the functions of a site send, to their store or to others. */
  readonly onSent?: (label: string) => void
  /** Whether visitors may see the errors of functions, because they are their author. */
  readonly showsErrors?: boolean
  /** A line that the functions of a site printed. */
  readonly onLog: (label: string, line: { level: string; text: string }) => void
}

export interface FunctionUsage {
  readonly site: string
  /** As in base/usage.ts. */
  readonly unit: 'requests' | 'cpu-ms' | 'byte-hours' | 'errors'
  readonly amount: number
}

type Process = FunctionProcess & { readonly client: RuntimeClient }

/** What a site of functions takes in memory, and how many sites are known to have none. */
const programBytesMax = 64 * 1024 * 1024
const sitesMax = 20_000
const cachedBytesMax = 32 * 1024 * 1024
/** Between the end of a connection and that of its process. */
const endedMs = 1000
/** CPU time that a site can use at once, in requests. */
const reserveRequests = 20
/** Resident memory of workerd without any code: 61 MB. */
const runtimeBytes = 96 * 1024 * 1024

export function runFunctions(sources: FunctionSources): SiteFunctions {
  const { stack, files } = sources
  const tables = new LRUCache<string, ProgramTable | 'none'>({ max: sitesMax, maxSize: programBytesMax })
  const load = async (root: string, signal: AbortSignal): Promise<ProgramTable | undefined> => {
    const program = await loadProgram(files, stripTypes, root, signal).catch(error => {
      if (isFault(error, 'config/invalid') || isFault(error, 'bytes/too-large')) return error
      throw error
    })
    const table = program && new ProgramTable(program)
    // The visitor of a page will soon ask its functions.
    if (table?.program !== undefined) Promise.all([sandbox(), loadClient()]).catch(() => {})
    tables.set(root, table ?? 'none', { size: 100 + (table?.bytes ?? 0) })
    return table
  }
  const tableOf = (root: string, request: { readonly signal: AbortSignal }) => {
    const known = tables.get(root)
    return known === undefined ? load(root, request.signal) : known === 'none' ? undefined : known
  }
  const pipeline: Pipeline = { handler: undefined }
  const sandbox = sandboxOf(sources)
  const pool = openPool(sources, {
    pipeline,
    sandbox,
    programOf: async root => (await tableOf(root, new AbortController()))?.program,
  })
  stack.defer(() => pool.close())
  const { schedules } = sources
  const register = async (label: string, table: ProgramTable | undefined): Promise<void> => {
    if (table?.program?.options.crons.length) await schedules.register(label)
  }
  const stop = runSchedules({
    clock: realClock,
    date: Date.now,
    sites: schedules.sites,
    claim: schedules.claim,
    async cronsOf(label) {
      const root = sources.rootOf(label)
      const program = root && (await tableOf(root, new AbortController()))?.program
      if (!program || program.options.crons.length === 0) return []
      // An edge without a sandbox leaves the run to the next one.
      await sandbox()
      return program.options.crons
    },
    run: (label, cron, at) => runScheduled(sources, pool, label, { cron, at }),
    onError(label, error) {
      if (!isFault(error))
        sources.log.error({ err: error, site: label }, 'a schedule failed because of a bug')
      else if (error.code !== 'function/unavailable')
        sources.onLog(label, { level: 'error', text: error.message })
    },
  })
  stack.defer(async () => stop())
  return {
    connect: handler => void (pipeline.handler = handler),
    find(site, request) {
      const found = tableOf(site.root, request)
      // Callers that wait for the functions get the error of reading them. The next edge tries to register again.
      if (found instanceof Promise) found.then(table => register(site.label, table)).catch(() => {})
      return found instanceof Promise
        ? found.then(table => table && routesOf(table))
        : found && routesOf(found)
    },
    request(site, route, request) {
      const go = (table: ProgramTable | undefined): Promise<OriginAnswer> =>
        table?.problem === undefined
          ? answer(sources, pool, site, route, request)
          : Promise.reject(new Fault('function/failed', table.problem.message))
      const found = tableOf(site.root, request)
      return found instanceof Promise ? found.then(go) : go(found)
    },
  }
}

/** Faults function/*. */
async function answer(
  sources: FunctionSources,
  pool: ProcessPool<Process>,
  site: { readonly label: string; readonly root: string },
  route: string,
  request: OriginRequest,
): Promise<OriginAnswer> {
  const { meter, use, elsewhere } = sources
  const { label } = site
  meter.count('functions.requests')
  use({ site: label, unit: 'requests', amount: 1 })
  // Visitors cannot choose these themselves.
  const own: Field[] = [
    [clientField, request.client],
    [routeField, route],
  ]
  try {
    return withoutError(await send(sources, pool, site, request, own), label, sources.showsErrors === true)
  } catch (error) {
    const other = isFault(error, 'function/unavailable') && (await elsewhere?.(label, request))
    if (other) return other
    if (isFault(error)) {
      meter.count('functions.failed')
      use({ site: label, unit: 'errors', amount: 1 })
    }
    throw error
  }
}

/** Fault function/failed for the response to a request whose function threw an error. */
function withoutError(answer: OriginAnswer, label: string, showsErrors: boolean): OriginAnswer {
  const text = answer.status === 500 ? fieldValue(answer.fields, errorField) : undefined
  if (text === undefined) return answer
  discard(answer.body)
  if (showsErrors) {
    throw new Fault('function/failed', `the function threw ${decodeURIComponent(text)}`, {
      hint: 'The log shows the line of the code.',
    })
  }
  throw new Fault('function/failed', `a function of ${label} threw an error`, {
    hint: `Its owner finds the error in the log: inxt logs ${label}`,
  })
}

/** The field in which programs for Cloudflare look for the address of the visitor. */
const clientField = 'cf-connecting-ip'

/** Faults function/*. */
async function runScheduled(
  sources: FunctionSources,
  pool: ProcessPool<Process>,
  label: string,
  schedule: { readonly cron: string; readonly at: number },
): Promise<void> {
  const root = sources.rootOf(label)
  if (root === undefined) return
  sources.meter.count('functions.scheduled')
  sources.use({ site: label, unit: 'requests', amount: 1 })
  const fields: Field[] = [['Host', `${label}.${sources.settings['edge.suffix']}`]]
  const answer = await send(
    sources,
    pool,
    { label, root },
    {
      method: 'GET',
      path: '/',
      body: undefined,
      upgrade: undefined,
      client: '127.0.0.1',
      fields,
      signal: new AbortController().signal,
    },
    [[routeField, JSON.stringify({ schedule })]],
  )
  discard(answer.body)
  if (answer.status >= 400)
    throw new Fault('function/failed', `the schedule "${schedule.cron}" ended with status ${answer.status}`)
}

/** Faults function/*. Each promise takes time, so the usual request has few of them. */
function send(
  { settings, ownerOf, secretsOf }: FunctionSources,
  pool: ProcessPool<Process>,
  { label, root }: { readonly label: string; readonly root: string },
  request: OriginRequest,
  own: readonly Field[],
): Promise<OriginAnswer> {
  const ask = (lease: Lease<Process>): Promise<OriginAnswer> =>
    lease.running.client.request(request, own).then(
      outcome => {
        if ('failure' in outcome) return failed(lease, outcome, settings['functions.answerMs'])
        if (outcome.whole === undefined) void outcome.ended.then(lease.release)
        else lease.release()
        return outcome
      },
      (error: unknown) => {
        lease.release()
        throw error
      },
    )
  const acquire = (secrets: SecretValues): Promise<OriginAnswer> => {
    const lease = pool.acquire({ label, root, owner: ownerOf(label), secrets }, request.client)
    return lease instanceof Promise ? lease.then(ask) : ask(lease)
  }
  const secrets = secretsOf(label)
  return secrets instanceof Promise ? secrets.then(acquire) : acquire(secrets)
}

async function failed(
  lease: Lease<Process>,
  outcome: OriginFailure,
  answerMs: number,
): Promise<OriginAnswer> {
  lease.release()
  if (outcome.failure === 'silent') throw new Fault('function/limited', `no response within ${answerMs} ms`)
  // The connection ends a moment before the process does.
  const unknown = delay(endedMs).then(() => new Fault('function/failed', outcome.what))
  throw await Promise.race([lease.failure(), unknown])
}

/** Parameters may have any character, and header fields may not. */
function routeText(match: RouteMatch): string {
  if (match.route === undefined && match.middleware === undefined) return '{}'
  for (const _ in match.params) return asciiJson(match)
  return match.middleware === undefined ? `{"route":${match.route},"params":{}}` : asciiJson(match)
}

function asciiJson(value: unknown): string {
  const escaped = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`
  return JSON.stringify(value).replace(/[^\x20-\x7e]/g, escaped)
}

function routesOf(table: ProgramTable) {
  return {
    answersRest: table.answersRest,
    match(segments: readonly string[]) {
      const match = table.match(segments)
      return typeof match === 'object' ? { route: routeText(match) } : match
    },
  }
}

/** The sandbox, tried out once; the operator learns why there is none. */
function sandboxOf({ settings, log }: FunctionSources): () => Promise<Sandbox> {
  let sandbox: Promise<Sandbox> | undefined
  let isReported = false
  return async () => {
    if (settings['functions.run'] === 'off')
      throw new Fault('function/unavailable', 'the operator switched functions off')
    // Leftovers that cannot be removed belong to another user, and do no harm.
    if (sandbox === undefined) void removeLeftovers().catch(() => {})
    sandbox ??= openSandbox().catch((error: Fault) => {
      if (!isReported) log.warn({ what: error.message, hint: error.hint }, 'this edge runs no functions')
      isReported = true
      // The next attempt finds what was installed meanwhile.
      sandbox = undefined
      throw error
    })
    return sandbox
  }
}

interface ProcessSources {
  readonly pipeline: Pipeline
  readonly sandbox: () => Promise<Sandbox>
  readonly programOf: (root: string) => Promise<ProgramTable['program']>
}

function openPool(
  { settings, meter, log, keysOf, rules, use, onLog, onSent }: FunctionSources,
  { pipeline, sandbox, programOf }: ProcessSources,
): ProcessPool<Process> {
  const responses = createResponseCache(cachedBytesMax)
  const heapBytes = settings['functions.memoryBytesMax']
  const start = async ({ label, root, secrets }: FunctionSite): Promise<Process> => {
    const [program, jail] = await Promise.all([programOf(root), sandbox(), loadClient()])
    if (program === undefined) throw new Fault('function/failed', `${label} has no functions`)
    const internet = createOutbound(settings, rules)
    const counted =
      (binding: Binding): Binding =>
      request => {
        onSent?.(label)
        return binding(request)
      }
    const keysFor = (name?: string): Binding => {
      const keys = keysOf(label)
      return counted(keyValueBinding(name === undefined ? keys : keysBelow(keys, `${name}:`), Date.now))
    }
    const process = await startProcess({
      program: withSecretValues(program, label, secrets),
      sandbox: jail,
      startCpuMs,
      heapMb: Math.round(heapBytes / 1024 ** 2),
      bindings: {
        ...Object.fromEntries(program.options.kv.map(name => [keysBinding(name), keysFor(name)])),
        kv: keysFor(),
        cache: counted(cacheBinding(responses, keysOf(spaceOf(label, 'responses')), label, Date.now)),
        assets: counted(assetsOf(pipeline, `${label}.${settings['edge.suffix']}`, Date.now)),
        internet: counted(internet),
      },
      onLog: line => onLog(label, line),
      onBug: error =>
        log.error({ err: error, site: label }, 'a binding of a function failed because of a bug'),
    })
    meter.count('functions.started')
    const limits = {
      connectMs: 1000,
      headMs: settings['functions.answerMs'],
      idleMs: settings['origin.idleMs'],
    }
    const { socket: socketPath } = process
    const other = createOrigin({ url: 'http://function', socketPath, ...limits })
    const client = createRuntimeClient({ socketPath, ...limits, ownNames: [clientField, routeField], other })
    void process.ended.then(async () => {
      internet.close()
      await client.close()
    })
    return { ...process, client }
  }
  return new ProcessPool({
    start,
    clock: { ...realClock, now: oncePerTurn(realClock.now) },
    limits: {
      processesMax: settings['functions.processesMax'],
      requestsMax: settings['functions.requestsMax'],
      idleMs: settings['functions.idleMs'],
      memoryBytesMax: heapBytes,
      runtimeBytes,
      requestMs: settings['functions.processorMs'],
      reserveMs: reserveRequests * settings['functions.processorMs'],
    },
    onLimit: (site, { message }) => onLog(site, { level: 'error', text: message }),
    onUsage(site, { cpuMs, byteHours }) {
      use({ site, unit: 'cpu-ms', amount: cpuMs })
      use({ site, unit: 'byte-hours', amount: byteHours })
    },
  })
}
