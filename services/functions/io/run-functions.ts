// Runs the functions of sites for the HTTP pipeline: finds their code, starts their processes, and passes requests on.

import { randomUUID } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import { within } from '../../../base/concurrency/within.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { oncePerTurn, realClock } from '../../../base/io/clock.ts'
import type { Content, FunctionVersion, SiteFunctions } from '../../../edge/dependencies.ts'
import { createOrigin } from '../../../edge/io/origin/origin-client.ts'
import type { OriginRules } from '../../../edge/io/origin/origin-rules.ts'
import type {
  Origin,
  OriginAnswer,
  OriginFailure,
  OriginRequest,
} from '../../../edge/proxy/origin-messages.ts'
import { discard } from '../../../edge/semantics/body.ts'
import { type Field, fieldValue, type Handler, withChanges } from '../../../edge/semantics/message.ts'
import type { Host } from '../../host.ts'
import type { KeyValues } from '../../key-value/site-keys.ts'
import type { DatabasesOf } from '../../key-value/sql/site-databases.ts'
import { spaceOf } from '../../key-value/value-spaces.ts'
import type { SiteFiles } from '../../site-files.ts'
import type { Binding } from '../binding-messages.ts'
import { cacheBinding, createResponseCache } from '../cache-api.ts'
import { runSchedules } from '../cron-schedule.ts'
import { databaseBindings } from '../d1-binding.ts'
import { errorField } from '../entry-module.ts'
import type { FunctionSite } from '../function-site.ts'
import { keysBelow, keyValueBinding } from '../key-value-binding.ts'
import { loadProgram, type Program, ProgramTable, startCpuMs, withValues } from '../load-program.ts'
import { runawayFactor } from '../memory-limit.ts'
import { Bucket, type ObjectSpace } from '../objects/bucket.ts'
import { bucketBinding } from '../objects/bucket-binding.ts'
import type { SecretValues } from '../options-file.ts'
import { createOutbound } from '../outbound-fetch.ts'
import { poolLimits } from '../pool-limits.ts'
import { PrivateVersions, privateRootOf } from '../private-versions.ts'
import { ProcessPool } from '../process-pool.ts'
import type { PooledProcess } from '../process-supervisor.ts'
import { requestProperties } from '../request-properties.ts'
import { keysBinding, linkBinding, routeField } from '../runtime-config.ts'
import type { ScheduleStore } from '../schedule-store.ts'
import { assetsOf, type Pipeline, withOwnSite } from '../site-assets.ts'
import { type CallOptions, callField, depthField, SiteCalls, withCallFields } from '../site-calls.ts'
import { probeProcess } from './background-work.ts'
import type { OtherEdges } from './forward-to-edge.ts'
import { type LogLine, removeLeftovers, startProcess } from './function-process.ts'
import { installRuntime, openSandbox, openSandboxIfPossible, type Sandbox } from './sandbox.ts'
import { stripTypes } from './strip-types.ts'
import { TcpTunnels } from './tcp-tunnels.ts'

export interface FunctionSources
  extends Pick<Host, 'settings' | 'meter' | 'log' | 'stack' | 'memory' | 'limits' | 'isPrivateNetwork'> {
  readonly files: SiteFiles
  readonly ownerOf: (label: string) => string
  /** Returns the key of the present owner's data (services/tenures.ts). */
  readonly tenureOf: (label: string) => string
  /** Returns the values that functions read in `env`, beside those in their files. */
  readonly secretsOf: (label: string, isPreview?: boolean) => SecretValues | Promise<SecretValues>
  /** Returns the key of the private files of a version. Faults: function/*. */
  readonly codeKeyOf: (tenure: string, keyId: string) => Promise<Uint8Array>
  /** Returns the site of a host. Without it, functions reach their own site as any other server. */
  readonly labelOf?: (host: string) => string | undefined
  readonly refusesCall: CallOptions['refusal']
  readonly countryOf?: (client: string) => string | undefined
  /** Opens a space of the key-value store. */
  readonly keysOf: (space: string) => KeyValues
  readonly objectsOf: (space: string) => ObjectSpace | Promise<ObjectSpace>
  readonly databasesOf: DatabasesOf
  /** Returns the current version of a site. */
  readonly rootOf: (label: string) => string | undefined
  readonly schedules: ScheduleStore
  readonly rules: OriginRules
  readonly use: (usage: FunctionUsage) => void
  /** Passes a request to another edge if this one cannot run functions. */
  readonly elsewhere?: OtherEdges['request']
  /** Called with each request that the functions of a site send, to their store or to other servers. */
  readonly onSent?: (label: string) => void
  /** Whether visitors see the errors of functions. It is true on the author's own machine. */
  readonly showsErrors?: boolean
  /** Called with each line that the functions of a site print. */
  readonly onLog: (tenure: string, line: LogLine) => void
  /** Called with each line about work that the shutdown of the edge cuts off. */
  readonly onShutdownLog?: (tenure: string, text: string) => void
}

export interface FunctionUsage {
  readonly site: string
  /** base/usage.ts explains the units. */
  readonly unit: 'requests' | 'cpu-ms' | 'byte-hours' | 'errors'
  readonly amount: number
}

type Process = PooledProcess & { readonly client: Origin }

/** Limits for the loaded programs: their memory, and the number of versions, with or without functions. */
const programBytesMin = 64 * 1024 * 1024
const programMemoryShare = 0.1
const versionsMax = 20_000
const cachedBytesMax = 32 * 1024 * 1024
/** A process ends within this time after its connection has broken. */
const endedMs = 1000
/** Niceness of a process that fills a core, relative to the edge. */
const busyNiceness = { team: 3, strangers: 15 }
/** Programs written for Cloudflare read the visitor's address from this field. */
const clientField = 'cf-connecting-ip'
const countryField = 'cf-ipcountry'
/** A devnet names the host at which the browser has opened a site in this field (cli/devnet/localhost.ts). */
export const localHostField = 'inxt-local-host'
const anywhere = { isOnlyHere: false }
const neverAborted = { signal: new AbortController().signal }

export class FunctionRunner implements SiteFunctions {
  readonly #sources: FunctionSources
  readonly #tables: LRUCache<string, ProgramTable | 'none'>
  readonly #responses = createResponseCache(cachedBytesMax)
  readonly #pipeline: Pipeline = { handler: undefined, now: Date.now }
  readonly #private: PrivateVersions
  readonly #calls: SiteCalls
  readonly #pool: ProcessPool<Process>
  #sandbox: Promise<Sandbox | undefined> | undefined
  #hasWarned = false

  constructor(sources: FunctionSources) {
    const { settings, stack, schedules, log, use, onLog, tenureOf } = sources
    this.#sources = sources
    const teamBytes = sources.isPrivateNetwork
      ? Math.round(programMemoryShare * sources.memory.usableBytes)
      : 0
    this.#tables = new LRUCache({ max: versionsMax, maxSize: Math.max(programBytesMin, teamBytes) })
    this.#private = new PrivateVersions(sources.files, sources.codeKeyOf)
    this.#calls = new SiteCalls({
      pipeline: this.#pipeline,
      suffix: settings['edge.suffix'],
      callsMax: settings['functions.requestsMax'],
      onLimit: site => sources.limits.refused({ name: 'functions.requestsMax', site }),
      newToken: randomUUID,
      refusal: sources.refusesCall,
    })
    this.#pool = new ProcessPool({
      start: site => this.#start(site),
      clock: { ...realClock, now: oncePerTurn(realClock.now) },
      limits: poolLimits(settings, sources.isPrivateNetwork),
      memory: sources.memory,
      reports: sources.limits,
      onLog: ({ tenure, isPreview }, line) => {
        const text = isPreview ? `[preview] ${line}` : line
        onLog(tenure, { level: 'error', text })
        if (this.#pool.isClosed) sources.onShutdownLog?.(tenure, text)
      },
      onUsage(site, { cpuMs, byteHours }) {
        use({ site, unit: 'cpu-ms', amount: cpuMs })
        use({ site, unit: 'byte-hours', amount: byteHours })
      },
    })
    stack.defer(() => this.#pool.close())
    stack.defer(
      runSchedules({
        clock: realClock,
        date: Date.now,
        sites: schedules.sites,
        claim: schedules.claim,
        cronsOf: label => this.#cronsOf(label),
        run: (label, cron, at) => this.#runScheduled(label, { cron, at }),
        onError(label, error) {
          if (!isFault(error)) log.error({ err: error, site: label }, 'a schedule failed because of a bug')
          else if (error.code !== 'function/unavailable')
            onLog(tenureOf(label), { level: 'error', text: error.message })
        },
      }),
    )
  }

  readonly secretsOf: FunctionSources['secretsOf'] = label => this.#sources.secretsOf(label)

  connect(handler: Handler): void {
    this.#pipeline.handler = handler
  }

  withGuardedFiles(content: Content): Content {
    return this.#private.withGuardedFiles(content)
  }

  find(site: FunctionVersion, request: { readonly signal: AbortSignal }): ReturnType<SiteFunctions['find']> {
    const found = this.#tableOf(site.root, request)
    if (!(found instanceof Promise)) return found
    return found.then(table => {
      // If the registration fails, the next edge that loads this version repeats it.
      if (table?.program?.options.crons.length) this.#sources.schedules.register(site.label).catch(() => {})
      return table
    })
  }

  /** Returns the options of a version, including the private ones. Faults: function/*. */
  async optionsOf({ label, root }: FunctionVersion): Promise<Program['options']> {
    return (await this.#programOf({ label, root, tenure: this.#sources.tenureOf(label) })).program.options
  }

  /** Another edge would answer with the version that the host names. `isOnlyHere` prevents that. */
  async request(
    site: FunctionVersion,
    route: string,
    request: OriginRequest,
    { isOnlyHere } = anywhere,
  ): Promise<OriginAnswer> {
    const { meter, memory, use, elsewhere, showsErrors = false } = this.#sources
    const { label } = site
    const table = this.#tableOf(site.root, request)
    const problem = (table instanceof Promise ? await table : table)?.problem
    if (problem !== undefined) throw new Fault('function/failed', problem.message)
    meter.count('functions.requests')
    use({ site: label, unit: 'requests', amount: 1 })
    const call = this.#calls.find(label, request.fields)
    const own = this.#fieldsOf(request, route)
    const fields = call === undefined ? own : withCallFields(own, call)
    const { storeDelays } = memory
    try {
      const answer = await this.#send(site, withChanges(request, { fields }))
      return withoutError(answer, label, showsErrors, memory.storeDelays > storeDelays)
    } catch (error) {
      // Another edge would take the call of a preview for a visit of the live version.
      const mayMove = !isOnlyHere && !call?.isOwn && isFault(error, 'function/unavailable')
      const other = mayMove && (await elsewhere?.(label, request))
      if (other) return other
      if (isFault(error)) {
        meter.count('functions.failed')
        use({ site: label, unit: 'errors', amount: 1 })
      }
      throw error
    }
  }

  #fieldsOf({ fields: sent, client }: OriginRequest, route: string): Field[] {
    const address = this.#sources.settings['edge.address']
    const localHost = this.#isDevnet() ? fieldValue(sent, localHostField) : undefined
    // Visitors must not set the edge's own fields.
    const own = localHost === undefined ? ownFields : ownAndHostFields
    const fields = sent.filter(([name]) => !own.has(name.toLowerCase()))
    if (localHost !== undefined) fields.push(['Host', localHost], ['X-Forwarded-Host', localHost])
    const country = this.#sources.countryOf?.(client)
    if (country !== undefined) fields.push([countryField, country])
    fields.push([clientField, client], [routeField, requestProperties(route, country, address)])
    return fields
  }

  /** Only this machine can reach an edge that is registered at a loopback address. */
  #isDevnet(): boolean {
    return this.#sources.settings['edge.address'].startsWith('127.')
  }

  #ownHost(label: string, hostname: string): string | undefined {
    const { settings, labelOf } = this.#sources
    const host = this.#isDevnet() ? hostname.replace(/\.localhost$/, `.${settings['edge.suffix']}`) : hostname
    return labelOf?.(host) === label ? host : undefined
  }

  /** The signal is read only if the version must be loaded, because a request creates it on first use. */
  #tableOf(root: string, request: { readonly signal: AbortSignal }) {
    const known = this.#tables.get(root)
    if (known === undefined) return this.#load(root, request.signal)
    return known === 'none' ? undefined : known
  }

  async #load(root: string, signal: AbortSignal): Promise<ProgramTable | undefined> {
    const program = await loadProgram(this.#sources.files, stripTypes, root, signal).catch(error => {
      if (isFault(error, 'config/invalid') || isFault(error, 'bytes/too-large')) return error
      throw error
    })
    const table = program && new ProgramTable(program)
    // The visitor of a page will soon call its functions.
    if (table?.program !== undefined) this.#openSandbox().catch(() => {})
    this.#tables.set(root, table ?? 'none', { size: 100 + (table?.bytes ?? 0) })
    return table
  }

  /** Faults: function/*. */
  async #send({ label, root, isPreview }: FunctionVersion, request: OriginRequest): Promise<OriginAnswer> {
    const { settings, ownerOf, tenureOf, secretsOf, rootOf } = this.#sources
    const secrets = secretsOf(label, isPreview)
    const site = {
      label,
      root,
      owner: ownerOf(label),
      tenure: tenureOf(label),
      secrets: secrets instanceof Promise ? await secrets : secrets,
      isPreview,
      isBeside: isPreview === true || root !== rootOf(label),
    }
    const acquired = this.#pool.acquire(site, request.client)
    const lease = acquired instanceof Promise ? await acquired : acquired
    let outcome: OriginAnswer | OriginFailure
    try {
      outcome = await lease.running.client.request(request)
    } catch (error) {
      lease.release()
      throw error
    }
    if (!('failure' in outcome)) {
      lease.answered()
      if (outcome.whole === undefined) void outcome.ended.then(lease.release)
      else lease.release()
      return outcome
    }
    lease.release()
    if (outcome.failure === 'silent')
      throw new Fault('function/limited', `no response within ${settings['functions.answerMs']} ms`)
    throw (await within(realClock, endedMs, lease.failure())) ?? new Fault('function/failed', outcome.what)
  }

  async #cronsOf(label: string): Promise<readonly string[]> {
    const root = this.#sources.rootOf(label)
    const program = root && (await this.#tableOf(root, neverAborted))?.program
    if (!program || program.options.crons.length === 0) return []
    // An edge without a sandbox throws here, and so leaves the run to the next edge.
    await this.#openSandbox()
    return program.options.crons
  }

  /** Faults: function/*. */
  async #runScheduled(
    label: string,
    schedule: { readonly cron: string; readonly at: number },
  ): Promise<void> {
    const { settings, meter, use, rootOf } = this.#sources
    const root = rootOf(label)
    if (root === undefined) return
    meter.count('functions.scheduled')
    use({ site: label, unit: 'requests', amount: 1 })
    const fields: Field[] = [
      ['Host', `${label}.${settings['edge.suffix']}`],
      [routeField, JSON.stringify({ schedule })],
    ]
    const { signal } = new AbortController()
    const request = { method: 'GET', path: '/', body: undefined, upgrade: undefined, client: '127.0.0.1' }
    const { status, body } = await this.#send({ label, root }, { ...request, fields, signal })
    discard(body)
    if (status >= 400)
      throw new Fault('function/failed', `the schedule "${schedule.cron}" ended with status ${status}`)
  }

  /** Tests the sandbox once, and logs once why there is none. Fault function/unavailable. */
  async #openSandbox(): Promise<Sandbox | undefined> {
    const { settings, log } = this.#sources
    if (settings['functions.run'] === 'off')
      throw new Fault('function/unavailable', 'the operator switched functions off')
    // Leftovers that cannot be removed belong to another user, and do no harm.
    if (this.#sandbox === undefined) void removeLeftovers().catch(() => {})
    const open = settings['functions.sandbox'] === 'required' ? openSandbox : openSandboxIfPossible
    this.#sandbox ??= open().catch((error: Fault) => {
      const warn = ({ message: what, hint }: Fault): void =>
        log.warn({ what, hint }, 'this edge runs no functions')
      if (!this.#hasWarned) {
        warn(error)
        // An upgrade with npm may need another runtime than the one that the setup installed.
        installRuntime().catch(warn)
      }
      this.#hasWarned = true
      // The next attempt finds what was installed meanwhile.
      this.#sandbox = undefined
      throw error
    })
    return this.#sandbox
  }

  /** Returns the program with its code, and the root under which the pipeline finds all its files. */
  async #programOf({
    label,
    tenure,
    root,
  }: Pick<FunctionSite, 'label' | 'tenure' | 'root'>): Promise<{ program: Program; filesRoot: string }> {
    const known = (await this.#tableOf(root, neverAborted))?.program
    if (known === undefined) throw new Fault('function/failed', `${label} has no functions`)
    if (known.options.private === undefined) return { program: known, filesRoot: root }
    const version = { tenure, root, keyId: known.options.private.keyId }
    const code = this.#private.codeOf(version)
    const opened = await loadProgram(code, stripTypes, root, neverAborted.signal).catch(error => {
      const isOfAuthor = isFault(error, 'config/invalid') || isFault(error, 'bytes/too-large')
      throw isOfAuthor ? new Fault('function/failed', error.message) : error
    })
    if (opened === undefined) throw new Fault('function/failed', `${label} has no functions`)
    return { program: { ...opened, routes: known.routes }, filesRoot: privateRootOf(version) }
  }

  async #start(site: FunctionSite): Promise<Process> {
    const { label, tenure, root, isPreview } = site
    const { settings, meter, log, keysOf, rules, onLog, onSent } = this.#sources
    const sandbox = await this.#openSandbox()
    const { program, filesRoot } = await this.#programOf(site)
    const databases = databaseBindings(program.options.databases, {
      access: this.#sources.databasesOf(tenure, isPreview === true),
      isPreview: Boolean(isPreview || this.#sources.showsErrors),
      onLog: line => onLog(tenure, isPreview ? { ...line, text: `[preview] ${line.text}` } : line),
    })
    const onLimit = (): void => this.#sources.limits.refused({ name: 'functions.requestsMax', site: label })
    const internet = createOutbound(settings, rules, onLimit)
    const counted =
      (binding: Binding): Binding =>
      request => {
        onSent?.(label)
        return binding(request)
      }
    const keys = keysOf(spaceOf(tenure, isPreview ? 'previews' : undefined))
    const responses = spaceOf(tenure, isPreview ? 'preview-responses' : 'responses')
    const keysFor = (name?: string): Binding =>
      counted(keyValueBinding(name === undefined ? keys : keysBelow(keys, `${name}:`), Date.now))
    const callTo = this.#calls.bindingsOf({ label, root, isPreview })
    const links = Object.entries(program.options.services ?? {}).map(
      ([name, to]) => [name, callTo(to)] as const,
    )
    for (const [name, bucket] of Object.entries(program.options.buckets ?? {})) {
      const objects = await this.#sources.objectsOf(
        spaceOf(tenure, isPreview ? 'preview-objects' : 'objects'),
      )
      links.push([name, bucketBinding(new Bucket(objects, bucket))])
    }
    const onFailure = (text: string): void =>
      onLog(tenure, { level: 'error', text: isPreview ? `[preview] ${text}` : text })
    const process = await startProcess({
      tunnels: new TcpTunnels({ settings, rules, onOpen: () => onSent?.(label), onFailure, onLimit }),
      program: withValues(program, site),
      sandbox,
      startCpuMs,
      heapMb: Math.round((runawayFactor * settings['functions.memoryBytesMax']) / 1024 ** 2),
      bindings: {
        ...Object.fromEntries(program.options.kv.map(name => [keysBinding(name), keysFor(name)])),
        ...Object.fromEntries(links.map(([name, link]) => [linkBinding(name), counted(link)])),
        kv: keysFor(),
        ...Object.fromEntries(databases.map(([name, database]) => [name, counted(database)])),
        cache: counted(cacheBinding(this.#responses, keysOf(responses), responses, Date.now)),
        assets: counted(
          assetsOf(this.#pipeline, `${label}.${settings['edge.suffix']}`, {
            label,
            root,
            filesRoot,
            isPreview,
          }),
        ),
        internet: counted(
          withOwnSite(internet, this.#pipeline, hostname => this.#ownHost(label, hostname), isPreview),
        ),
      },
      onLog: line => onLog(tenure, isPreview ? { ...line, text: `[preview] ${line.text}` } : line),
      onBug: err => log.error({ err, site: label }, 'a binding of a function failed because of a bug'),
    })
    meter.count('functions.started')
    const client = createOrigin({
      ...process.origin,
      connectMs: 1000,
      headMs: settings['functions.answerMs'],
      idleMs: settings['origin.idleMs'],
    })
    void process.ended.then(async () => {
      internet.close()
      await client.close()
    })
    const niceness = busyNiceness[this.#sources.isPrivateNetwork ? 'team' : 'strangers']
    return {
      ...process,
      client,
      probe: () => probeProcess(client, routeField),
      setBusy: isBusy => process.setNiceness(isBusy ? niceness : 0),
    }
  }
}

const ownFields = new Set([clientField, countryField, routeField, localHostField, callField, depthField])
const ownAndHostFields = new Set([...ownFields, 'host', 'x-forwarded-host'])

/** Throws Fault function/failed or function/limited for the response of a function that threw an error. */
function withoutError(
  answer: OriginAnswer,
  label: string,
  showsErrors: boolean,
  lackedMemory: boolean,
): OriginAnswer {
  const text = answer.status === 500 ? fieldValue(answer.fields, errorField) : undefined
  if (text === undefined) return answer
  discard(answer.body)
  if (showsErrors) {
    throw new Fault('function/failed', `the function threw ${decodeURIComponent(text)}`, {
      hint: 'The log shows the line of the code.',
    })
  }
  if (lackedMemory) {
    throw new Fault('function/limited', `a function of ${label} failed while this server was out of memory`, {
      meaning: 'A database or store could not start. Stored data is not affected.',
      hint: `Try again later. The site's owner finds the error in the log: inxt logs ${label}`,
    })
  }
  throw new Fault('function/failed', `a function of ${label} threw an error`, {
    hint: `Its owner finds the error in the log: inxt logs ${label}`,
  })
}
