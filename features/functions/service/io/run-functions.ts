// Runs the functions of sites on the main thread: finds their code, and starts their processes with their bindings.

import { randomUUID } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import { Fault, isFault } from '../../../../base/fault.ts'
import { oncePerTurn, realClock } from '../../../../base/io/clock.ts'
import { SharedCounts } from '../../../../base/io/threads/joint-counts.ts'
import type { FunctionVersion } from '../../../../edge/dependencies.ts'
import type { OtherEdges } from '../../../../edge/io/origin/forward-to-edge.ts'
import type { OriginRules } from '../../../../edge/io/origin/origin-rules.ts'
import type { Origin, OriginAnswer } from '../../../../edge/proxy/origin-messages.ts'
import { discard } from '../../../../edge/semantics/body.ts'
import type { Field } from '../../../../edge/semantics/message.ts'
import {
  loadProgram,
  type Program,
  ProgramTable,
  withValues,
} from '../../../../services/function-files/load-program.ts'
import type { Host } from '../../../../services/host.ts'
import type { DatabaseOptions } from '../../../../services/key-value/api/database-options.ts'
import { applyMigrations } from '../../../../services/key-value/apply-migrations.ts'
import { spaceOf } from '../../../../services/key-value/value-spaces.ts'
import { type PrivateVersions, privateRootOf } from '../../../../services/secrets/private-versions.ts'
import type { CachedSecrets } from '../../../../services/secrets/site-secrets.ts'
import type { SiteFiles } from '../../../../services/site-files.ts'
import type { LogLine } from '../../../../services/site-logs.ts'
import { Bucket, type ObjectSpace } from '../../../stores/service/objects/bucket.ts'
import type { KeyValues } from '../../../stores/service/site-keys.ts'
import type { DatabasesOf } from '../../../stores/service/sql/site-databases.ts'
import type { Binding } from '../binding-messages.ts'
import { bucketBinding } from '../bucket-binding.ts'
import { cacheBinding, createResponseCache } from '../cache-api.ts'
import { runSchedules } from '../cron-schedule.ts'
import { databaseBindings } from '../d1-binding.ts'
import { timeDistantCalls } from '../distant-calls.ts'
import type { FunctionSite } from '../function-site.ts'
import { serversWithTls } from '../hyperdrive.ts'
import { openNamespaces } from '../key-namespaces.ts'
import { keyValueBinding } from '../key-value-binding.ts'
import { watchLargeReads } from '../large-reads.ts'
import type { LiveMigrations } from '../live-migrations.ts'
import { runawayFactor } from '../memory-limit.ts'
import { createOutbound, outboundHostOf, outboundRulesOf } from '../outbound-fetch.ts'
import { poolLimits, startLimitMs } from '../pool-limits.ts'
import { ProcessPool } from '../process-pool.ts'
import type { PooledProcess, SupervisedLease } from '../process-supervisor.ts'
import { keysBinding, linkBinding } from '../runtime-config.ts'
import { routeField } from '../runtime-fields.ts'
import type { ScheduleStore } from '../schedule-store.ts'
import { assetsOf, type Pipeline, withOwnSite } from '../site-assets.ts'
import { type CallOptions, SiteCalls } from '../site-calls.ts'
import { AssetServers } from './asset-servers.ts'
import { probeProcess } from './background-work.ts'
import { type FunctionProcess, removeLeftovers, startProcess } from './function-process.ts'
import {
  FunctionRequests,
  type FunctionUsage,
  isDevnet,
  openProcessClient,
  type RequestSources,
} from './function-requests.ts'
import { installRuntime, openSandbox, openSandboxIfPossible, type Sandbox } from './sandbox.ts'
import { stripTypes } from './strip-types.ts'
import { TcpTunnels } from './tcp-tunnels.ts'

export interface FunctionSources
  extends Pick<Host, 'settings' | 'meter' | 'log' | 'stack' | 'memory' | 'limits' | 'isPrivateNetwork'> {
  readonly files: SiteFiles
  readonly ownerOf: (label: string) => string
  /** Returns the key of the present owner's data (services/tenures.ts). */
  readonly tenureOf: (label: string) => string
  /** Values that functions read in `env`, beside those in their files. */
  readonly secrets: CachedSecrets
  readonly privateVersions: Pick<PrivateVersions, 'codeOf' | 'optionsOf'>
  /** Returns the site of a host. Without it, functions reach their own site as any other server. */
  readonly labelOf?: (host: string) => string | undefined
  readonly refusesCall: CallOptions['refusal']
  readonly countryOf?: (client: string) => string | undefined
  /** Awaited before a process starts, and so before the next three are called. */
  readonly openStores?: () => Promise<unknown>
  /** Opens a space of the key-value store. */
  readonly keysOf: (space: string) => KeyValues
  readonly objectsOf: (space: string) => ObjectSpace | Promise<ObjectSpace>
  readonly databasesOf: DatabasesOf
  /** With `always`, each version migrates at its first query, as previews do. That suits only local databases. */
  readonly migrations: Pick<LiveMigrations, 'beforeQuery'> | 'always'
  /** Returns the current version of a site. */
  readonly rootOf: (label: string) => string | undefined
  readonly schedules: ScheduleStore
  readonly rules: OriginRules
  readonly isIsolated?: Host['sites']['isIsolated']
  readonly use: (usage: FunctionUsage) => void
  /** Passes a request to another edge if this one cannot run functions. */
  readonly elsewhere?: OtherEdges['request']
  readonly shieldOf?: RequestSources['shieldOf']
  /** Returns the round trip to the edge that leads the stores of a site. */
  readonly storeRttMs?: (label: string) => number | undefined
  /** Whether visitors see the errors of functions, as in local development. */
  readonly showsErrors?: boolean
  /** Called with each line that the functions of a site print. */
  readonly onLog: (tenure: string, line: LogLine) => void
  /** Called with each line about work that the shutdown of the edge cuts off. */
  readonly onShutdownLog?: (tenure: string, text: string) => void
}

export type Process = PooledProcess & Pick<FunctionProcess, 'origin'> & { readonly client: Origin }

/** Limits for the memory of the loaded programs. */
const programBytesMin = 64 * 1024 * 1024
const programMemoryShare = 0.1
/** Charged for every version, with or without functions, which bounds their number. */
const versionBytes = 3000
const cachedBytesMax = 32 * 1024 * 1024
/** Niceness of a process that fills a core, relative to the edge. */
const busyNiceness = { team: 3, strangers: 15 }
const neverAborted = { signal: new AbortController().signal }

export class FunctionRunner {
  readonly counts = new SharedCounts()
  readonly visitKey = crypto.getRandomValues(new Uint8Array(32))
  readonly sources: FunctionSources
  readonly #tables: LRUCache<string, ProgramTable | 'none'>
  readonly #responses = createResponseCache(cachedBytesMax)
  readonly pipeline: Pipeline = { handler: undefined, now: Date.now }
  readonly #requests: FunctionRequests
  readonly assets = new AssetServers()
  readonly #calls: SiteCalls
  readonly #pool: ProcessPool<Process>
  #sandbox: Promise<Sandbox | undefined> | undefined
  #hasWarned = false

  constructor(sources: FunctionSources) {
    const { settings, stack, schedules, log, use, onLog, tenureOf } = sources
    this.sources = sources
    const teamBytes = sources.isPrivateNetwork
      ? Math.round(programMemoryShare * sources.memory.usableBytes)
      : 0
    this.#tables = new LRUCache({ maxSize: Math.max(programBytesMin, teamBytes) })
    this.#calls = new SiteCalls({
      pipeline: this.pipeline,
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
      counts: this.counts,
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
    this.#requests = new FunctionRequests({
      ...sources,
      find: ({ root }, request) => this.#tableOf(root, request),
      acquire: (site, client) => this.acquire(site, client),
      storeDelays: () => sources.memory.storeDelays,
      calls: this.#calls,
      visitKey: this.visitKey,
    })
    stack.defer(() => this.drain())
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

  drain(): Promise<void> {
    return this.#pool.close()
  }

  find(site: FunctionVersion, request: { readonly signal: AbortSignal }) {
    const found = this.#tableOf(site.root, request)
    if (!(found instanceof Promise)) return found
    return found.then(table => {
      // If the registration fails, the next edge that loads this version repeats it.
      if (table?.program?.options.crons.length) this.sources.schedules.register(site.label).catch(() => {})
      return table
    })
  }

  async programOf({ label, root }: FunctionVersion): Promise<Program> {
    return (await this.#programOf({ label, root, tenure: this.sources.tenureOf(label) })).program
  }

  /** Returns the databases of a version that have migrations. Faults: function/*, and those of `readOptions`. */
  async migrationsOf(version: FunctionVersion): Promise<DatabaseOptions[]> {
    const options = await this.sources.privateVersions.optionsOf(
      this.sources.tenureOf(version.label),
      version.root,
    )
    return Object.values(options?.databases ?? {}).filter(({ migrations }) => migrations !== undefined)
  }

  request(...request: Parameters<FunctionRequests['answer']>): Promise<OriginAnswer> {
    return this.#requests.answer(...request)
  }

  #ownHost(site: FunctionSite, hostname: string): string | undefined {
    const { settings, labelOf } = this.sources
    const suffix = settings['edge.suffix']
    const host = isDevnet(settings) ? hostname.replace(/\.localhost$/, `.${suffix}`) : hostname
    if (labelOf?.(host) !== site.label) return undefined
    return outboundHostOf(site, host, { ...this.sources, suffix })
  }

  /** The signal is read only if the version must be loaded, because a request creates it on first use. */
  #tableOf(root: string, request: { readonly signal: AbortSignal }) {
    const known = this.#tables.get(root)
    if (known === undefined) return this.#load(root, request.signal)
    return known === 'none' ? undefined : known
  }

  async #load(root: string, signal: AbortSignal): Promise<ProgramTable | undefined> {
    const program = await loadProgram(this.sources.files, stripTypes, root, signal).catch(error => {
      if (isFault(error, 'config/invalid') || isFault(error, 'bytes/too-large')) return error
      throw error
    })
    const table = program && new ProgramTable(program)
    // The visitor of a page will soon call its functions.
    if (table?.program !== undefined) this.#openSandbox().catch(() => {})
    this.#tables.set(root, table ?? 'none', { size: versionBytes + (table?.bytes ?? 0) })
    return table
  }

  /** Waits for the process of a version, and for a slot. Faults: function/*. */
  async acquire(
    { label, root, isPreview }: FunctionVersion,
    client: string,
  ): Promise<SupervisedLease<Process>> {
    const { ownerOf, tenureOf, rootOf } = this.sources
    const secrets = this.sources.secrets.of(label, isPreview)
    const site = {
      label,
      root,
      owner: ownerOf(label),
      tenure: tenureOf(label),
      secrets: secrets instanceof Promise ? await secrets : secrets,
      isPreview,
      isBeside: isPreview === true || root !== rootOf(label),
    }
    return this.#pool.acquire(site, client)
  }

  async #cronsOf(label: string): Promise<readonly string[]> {
    const root = this.sources.rootOf(label)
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
    const { settings, meter, use, rootOf } = this.sources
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
    const { status, body } = await this.#requests.send({ label, root }, { ...request, fields, signal })
    discard(body)
    if (status >= 400)
      throw new Fault('function/failed', `the schedule "${schedule.cron}" ended with status ${status}`)
  }

  /** Tests the sandbox once, and logs once why there is none. Fault function/unavailable. */
  async #openSandbox(): Promise<Sandbox | undefined> {
    const { settings, log } = this.sources
    if (settings['functions.run'] === 'off')
      throw new Fault('function/unavailable', 'the operator switched functions off')
    // Leftovers that cannot be removed belong to another user, and do no harm.
    if (this.#sandbox === undefined) void removeLeftovers().catch(() => {})
    const open = settings['functions.sandbox'] === 'required' ? openSandbox : openSandboxIfPossible
    this.#sandbox ??= open().catch((error: Fault) => {
      const warn = ({ message: what, hint }: Fault): void =>
        log.warn({ what, hint }, 'this edge does not run functions')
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
    const code = this.sources.privateVersions.codeOf(version)
    const opened = await loadProgram(code, stripTypes, root, neverAborted.signal).catch(error => {
      const isOfAuthor = isFault(error, 'config/invalid') || isFault(error, 'bytes/too-large')
      throw isOfAuthor ? new Fault('function/failed', error.message) : error
    })
    if (opened === undefined) throw new Fault('function/failed', `${label} has no functions`)
    return { program: { ...opened, routes: known.routes }, filesRoot: privateRootOf(version) }
  }

  async #start(site: FunctionSite): Promise<Process> {
    const { label, tenure, root, isPreview } = site
    const { settings, meter, log, keysOf, onLog, migrations, storeRttMs, use } = this.sources
    const rules = outboundRulesOf(site, this.sources)
    const [sandbox] = await Promise.all([this.#openSandbox(), this.sources.openStores?.()])
    const { program, filesRoot } = await this.#programOf(site)
    const access = this.sources.databasesOf(tenure, isPreview === true)
    const logLine = (line: LogLine): void =>
      onLog(tenure, isPreview ? { ...line, text: `[preview] ${line.text}` } : line)
    const databases = databaseBindings(program.options.databases, {
      access,
      async prepare(database) {
        if (!isPreview && migrations !== 'always') return migrations.beforeQuery({ label, root }, database)
        await applyMigrations(database, 'always', { access, onLog: logLine })
        return true
      },
    })
    const onLimit = (): void => this.sources.limits.refused({ name: 'functions.requestsMax', site: label })
    const internet = createOutbound(settings, rules, onLimit)
    const namespaceOf = openNamespaces(
      keysOf(spaceOf(tenure, isPreview ? 'previews' : undefined)),
      program.options.kv,
      text => onLog(tenure, { level: 'warn', text }),
    )
    const responses = spaceOf(tenure, isPreview ? 'preview-responses' : 'responses')
    const impaired = Promise.withResolvers<void>()
    const watched = watchLargeReads(impaired.resolve)
    const timed = timeDistantCalls(
      realClock.now,
      () => storeRttMs?.(label) ?? 0,
      (unit, amount) => use({ site: label, unit, amount }),
    )
    const keysFor = (name?: string): Binding => timed(keyValueBinding(watched(namespaceOf(name)), Date.now))
    const callTo = this.#calls.bindingsOf({ label, root, isPreview })
    const links = Object.entries(program.options.services ?? {}).map(
      ([name, to]) => [name, callTo(to)] as const,
    )
    for (const [name, bucket] of Object.entries(program.options.buckets ?? {})) {
      const objects = await this.sources.objectsOf(spaceOf(tenure, isPreview ? 'preview-objects' : 'objects'))
      links.push([name, timed(bucketBinding(new Bucket(objects, bucket)))])
    }
    const onFailure = (text: string): void =>
      onLog(tenure, { level: 'error', text: isPreview ? `[preview] ${text}` : text })
    const filesOf = { label, root, filesRoot, isPreview }
    const notStarted = new Fault('function/failed', `the functions of ${label} failed at startup`, {
      hint: `The site's owner can find the error in the log: inxt logs ${label}`,
    })
    const valued = withValues(program, site)
    const process = await startProcess({
      publicFault: this.sources.showsErrors ? undefined : notStarted,
      serveAssets: listener => this.assets.open(listener, filesOf, impaired.resolve),
      tunnels: new TcpTunnels({
        settings,
        rules,
        onFailure,
        onLimit,
        serversWithTls: serversWithTls(valued.options),
      }),
      program: valued,
      sandbox,
      startCpuMs: startLimitMs(settings),
      heapMb: Math.round((runawayFactor * settings['functions.memoryBytesMax']) / 1024 ** 2),
      bindings: {
        ...Object.fromEntries(program.options.kv.map(name => [keysBinding(name), keysFor(name)])),
        ...Object.fromEntries(links.map(([name, link]) => [linkBinding(name), link])),
        kv: keysFor(),
        ...Object.fromEntries(databases.map(([name, database]) => [name, timed(database)])),
        cache: cacheBinding(this.#responses, keysOf(responses), responses, Date.now),
        assets: assetsOf(this.pipeline, `${label}.${settings['edge.suffix']}`, filesOf, this.visitKey),
        internet: withOwnSite(internet, this.pipeline, hostname => this.#ownHost(site, hostname), filesOf),
      },
      onLog: logLine,
      onBug: err => log.error({ err, site: label }, 'a binding of a function failed because of a bug'),
    })
    meter.count('functions.started')
    const client = openProcessClient(process.origin, settings)
    void process.ended.then(async () => {
      internet.close()
      await client.close()
    })
    const niceness = busyNiceness[this.sources.isPrivateNetwork ? 'team' : 'strangers']
    return {
      ...process,
      client,
      impaired: impaired.promise,
      probe: () => probeProcess(client, routeField),
      setBusy: isBusy => process.setNiceness(isBusy ? niceness : 0),
    }
  }
}
