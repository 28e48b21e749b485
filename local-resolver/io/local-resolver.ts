// The process behind `inxt resolver`: connects the recursor, the names of a network, the user's lists, and the servers.
//
// Changed settings replace only the parts that depend on them. If a part cannot be opened, all stay as they were.

import { join } from 'node:path'
import { createKeyedMutex } from '../../base/concurrency/keyed-mutex.ts'
import { Fault, faultCodes, isFault, withoutFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { type FileWatch, watchFiles } from '../../base/io/file-watcher.ts'
import { startInterval } from '../../base/io/interval.ts'
import { LastSettings, type StartAttempt } from '../../base/io/last-settings.ts'
import type { Log } from '../../base/io/log.ts'
import { createMeter } from '../../base/meter.ts'
import type { Settings } from '../../config/all-settings.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import { clientFilter } from '../../resolver/io/allowed-clients.ts'
import { isWithin, type Name } from '../../resolver/wire/name.ts'
import type { ResolverStatus } from '../api/status.ts'
import type { ClientFilter } from '../filter/client-filter.ts'
import { ineffectiveSettings } from '../ineffective-settings.ts'
import type { NetworkRecursor } from '../recursive/io/network-recursor.ts'
import type { RepeatedTable } from '../recursive/io/repeated-answers.ts'
import type { NetworkSource } from '../recursive/local-domains.ts'
import type { Resolution } from '../recursive/recursor.ts'
import type { LocalResponder } from '../recursive/responder.ts'
import { RejectedClients } from '../rejected-clients.ts'
import { type GivenSettings, mergeSettings, type ResolverSettings } from '../resolver-settings.ts'
import type { Configuration } from '../rule-edits.ts'
import {
  digestOf,
  parseConfiguration,
  readConfiguration,
  saveConfiguration,
  withAccessHint,
  withFullPaths,
  writeConfiguration,
} from './configuration-file.ts'
import { CurrentFilters } from './current-filters.ts'
import { Devices } from './devices.ts'
import type { EnsNames } from './ens-names.ts'
import { KeptRecursor, type RecursionBase, recursionKey } from './kept-recursor.ts'
import { resolveListHost } from './list-hosts.ts'
import type { LocalGateway } from './local-gateway.ts'
import { NamePolicy } from './name-policy.ts'
import type { GatewayOptions, NetworkNames, ResolverNetwork } from './network-names.ts'
import { openResponder } from './open-responder.ts'
import { answerFor } from './other-devices.ts'
import { PageSecret } from './page-secret.ts'
import { QueryHistory } from './query-history.ts'
import { ResolverListeners, type Trust } from './resolver-listeners.ts'
import { systemNetwork } from './system-network.ts'

/** `folder` also keeps the zones of owners, lists from the web, and the log. */
export interface LocalResolverOptions extends RecursionBase {
  /** Settings from the command line. */
  readonly given: GivenSettings
  /** The file need not exist. */
  readonly configurationFile: string
  readonly network: ResolverNetwork | undefined
  /**
   * The gateway serves the sites of the network and of ENS on this machine. Without it, answers name edges. Its
   * `settings` say where ENS and IPFS are reached.
   */
  readonly gateway: (GatewayOptions & { readonly settings: Settings }) | undefined
  readonly pageOf: (resolver: LocalResolver) => Handler
  /** Folder in which commands look for the local secret. */
  readonly secretFolder: string
  /** Defaults to this machine's network. */
  readonly system?: NetworkSource
  readonly log: Log
}

interface Unapplied {
  readonly text: string | undefined
  readonly problem: string
  readonly since: number
  readonly retryAt: number
}

const upstreamsShown = 12
const checkedEveryMs = 5000
/** An attempt may read lists, so the pauses grow with the age of the problem. */
const retryPause = { shareOfAge: 0.25, maxMs: 60_000 }

export class LocalResolver implements AsyncDisposable {
  /** Effective settings. */
  settings!: ResolverSettings
  /** Settings as written in the configuration file. */
  fileSettings: GivenSettings = {}
  hasFile = false
  policy!: NamePolicy
  history!: QueryHistory
  isAllowed = clientFilter([])
  names: NetworkNames | undefined
  gateway: LocalGateway | undefined
  readonly filters = new CurrentFilters(() => this.#responder.clear())
  readonly rejected = new RejectedClients()
  readonly devices: Devices
  readonly listeners: ResolverListeners
  readonly pageSecret: PageSecret
  readonly log: Log
  readonly #options: LocalResolverOptions
  readonly #last: LastSettings
  readonly #stack = new AsyncDisposableStack()
  readonly #inTurn = createKeyedMutex()
  readonly #meter = createMeter()
  readonly #repeated: RepeatedTable | undefined
  readonly #responder: LocalResponder
  readonly #startedAt = Date.now()
  #ens: EnsNames | undefined
  #kept!: KeptRecursor
  #watch: FileWatch | undefined
  /** Set while the file is not in effect. `text` is undefined if it cannot be read. */
  #unapplied: Unapplied | undefined
  #digest = ''

  /** Faults: input/invalid, net/port-taken, config/*. */
  static start(options: LocalResolverOptions): Promise<LocalResolver> {
    const last = new LastSettings(options.configurationFile, join(options.folder, 'last-settings.yaml'))
    return last.start(async attempt => {
      await using stack = new AsyncDisposableStack()
      const resolver = stack.use(new LocalResolver(options, last))
      await resolver.#start(attempt)
      stack.move()
      return resolver
    })
  }

  private constructor(options: LocalResolverOptions, last: LastSettings) {
    const { log } = options
    this.log = log
    this.#options = options
    this.#last = last
    const { responder, repeated } = openResponder(this, log)
    this.#responder = responder
    this.#repeated = repeated
    const serving = { respond: this.#responder.respond, repeated, meter: this.#meter, log }
    this.devices = this.#stack.use(new Devices(this, options.serverPort, log))
    this.pageSecret = new PageSecret(options.secretFolder, log)
    this.listeners = new ResolverListeners(serving, options.pageOf(this), this.pageSecret)
  }

  get recursor(): NetworkRecursor {
    return this.#kept.recursor
  }

  /** Why the configuration file is not in effect. */
  get fileProblem(): string | undefined {
    return this.#unapplied?.problem
  }

  status(): Omit<ResolverStatus, 'access'> {
    const { configurationFile: file, given } = this.#options
    return {
      addresses: this.listeners.addresses,
      startedAt: this.#startedAt,
      statistics: this.history.totals(),
      cache: this.recursor.store.usage(),
      upstreams: this.recursor.lastServers(upstreamsShown),
      network: this.names?.status() ?? null,
      lists: [...this.policy.lists.files(), ...this.policy.services.files()],
      ...this.recursor.status(),
      clientProblems: [
        ...this.#mistakesIn(this.settings, this.policy),
        ...this.rejected.problems(realClock.now(), this.isAllowed, client => this.devices.describe(client)),
      ],
      ...this.filters.status(),
      configuration: {
        file,
        problem: this.fileProblem ?? null,
        addressProblems: [...this.listeners.problems],
        isPending: this.#watch?.isPending(file),
        digest: this.#digest,
        queryLog: this.settings.queryLog,
        isLogFixed: given.queryLog !== undefined,
      },
    }
  }

  /** Returns the checks of `inxt doctor`. */
  async check() {
    const { checkResolver } = await import('./check-resolver.ts')
    return checkResolver(this.recursor, this.status(), this.#options.network, this.#options.gateway?.settings)
  }

  /** Returns what the client would get now. */
  resolve(name: Name, type: number, client: string): Promise<Resolution> {
    return this.#responder.resolve(name, type, client)
  }

  /** Answers the names of the network and of ENS. The user may have named another server for .eth. */
  provedAnswer(name: Name, type: number, client: string): Promise<Resolution> | undefined {
    const ens = this.#ens === undefined || this.policy.isPrivate(name) ? undefined : this.#ens
    const found = this.names?.answer(name, type, client) ?? ens?.answer(name, type, client)
    // Without `allow`, all clients are on this machine, and can share their answers.
    return found && this.settings.allow.length > 0
      ? found.then(resolution => answerFor(client, resolution))
      : found
  }

  filterOf(client: string): ClientFilter {
    return this.filters.filterOf(client)
  }

  /** Returns the number of removed entries. */
  flush(name: Name): number {
    this.#responder.clear()
    return this.recursor.flush(other => isWithin(other, name))
  }

  /** Applies changes to the settings of the file, and saves them. After a Fault, nothing has changed. */
  change(changesOf: (before: GivenSettings) => GivenSettings): Promise<void> {
    const { configurationFile: file } = this.#options
    return this.#inTurn('', async () => {
      const before = await parseConfiguration((await this.#last.read()) ?? '', file)
      const changes = changesOf(before)
      await this.#apply({ ...before, ...changes }, async policy => {
        this.#requireEffective(changes, policy)
        await this.#last.keep(await writeConfiguration(file, changes), this.log)
      })
      this.hasFile = true
    })
  }

  /** Like `change`, for an edit of the file's text. `check` may refuse the rules that would result, with a Fault. */
  editFile(
    edit: (before: Configuration) => string,
    check?: (policy: NamePolicy) => Promise<void>,
  ): Promise<void> {
    const { configurationFile: file } = this.#options
    return this.#inTurn('', async () => {
      const before = (await this.#last.read()) ?? ''
      const text = edit({ text: before, settings: await parseConfiguration(before, file) })
      await this.#apply(await parseConfiguration(text, file), async policy => {
        await check?.(policy)
        if (text !== before) await saveConfiguration(file, text)
        await this.#last.keep(text, this.log)
      })
      this.hasFile = true
    })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#inTurn('', () => this.#stack.disposeAsync())
  }

  async #start({ source, isProven, hasFallback, fault }: StartAttempt): Promise<void> {
    const { network, gateway, folder, configurationFile: file, log } = this.#options
    const stack = this.#stack
    this.history = await QueryHistory.open({ folder, collect: () => this.#repeated?.reportSent(), log })
    const context = { meter: this.#meter, log, stack }
    const sitesAt = gateway && { ...gateway, httpsPort: () => this.gateway?.https?.port ?? 0 }
    if (network !== undefined) {
      const { openNetworkNames } = await import('./network-names.ts')
      this.names = await openNetworkNames(network, sitesAt, folder, context)
    }
    if (gateway !== undefined) {
      const [{ EnsNames }, { openLocalGateway }] = await Promise.all([
        import('./ens-names.ts'),
        import('./local-gateway.ts'),
      ])
      const recursor = { resolve: (name: Name, type: number) => this.recursor.resolve(name, type) }
      const { settings, folder, http } = gateway
      this.#ens = new EnsNames({ ...context, settings, folder }, http.address, recursor)
      this.gateway = await openLocalGateway(
        gateway,
        [this.names?.sites ?? [], this.#ens.sites].flat(),
        context,
      )
    }
    stack.defer(async () => {
      await this.listeners[Symbol.asyncDispose]()
      this.filters[Symbol.dispose]()
      this.policy?.[Symbol.dispose]()
      await this.history[Symbol.asyncDispose]()
      await this.#kept?.[Symbol.asyncDispose]()
    })
    const logBug = (err: unknown): void => log.error({ err }, 'applying the settings failed because of a bug')
    const reload = (): void => void this.#reload().catch(logBug)
    this.#watch = stack.use(await watchFiles([file], reload, log))
    await this.#inTurn('', async () => {
      const read = await readConfiguration(source, what => this.#warnOfLine(what))
      this.hasFile = read !== undefined
      await this.#apply(read ?? {}, undefined, isProven ? 'proven' : hasFallback ? 'doubtful' : 'new')
      if (fault !== undefined) this.#report(fault, await this.#last.read().catch(withoutFault))
    })
    const check = async (): Promise<void> => {
      const { text, retryAt = 0 } = this.#unapplied ?? {}
      if (text !== undefined && realClock.now() >= retryAt) await this.#reload(text)
      await this.#inTurn('', async () => stack.disposed || this.listeners.update(this.settings, 'proven'))
      await this.policy.neighbours?.refresh()
    }
    stack.defer(startInterval(checkedEveryMs, check, error => isFault(error) || logBug(error)))
  }

  /** A retry applies only the text that has failed, because only the watcher knows when another one is complete. */
  #reload(retried?: string): Promise<void> {
    const { configurationFile: file, log } = this.#options
    return this.#inTurn('', async () => {
      if (this.#stack.disposed) return
      let text: string | undefined
      try {
        text = await this.#last.read()
        if (retried !== undefined && text !== retried) return
        if (text === undefined && this.hasFile)
          throw new Fault('config/unreadable', `${file}: the file is gone`)
        this.hasFile = text !== undefined
        const onDoubt = retried === undefined ? (what: string) => this.#warnOfLine(what) : undefined
        const read = await parseConfiguration(text ?? '', file, onDoubt)
        if (digestOf(read) !== this.#digest) await this.#apply(read)
        await this.#last.keep(text, log)
        this.#unapplied = undefined
      } catch (error) {
        if (!isFault(error)) throw error
        if (retried === undefined || text === retried) this.#report(error, text)
      }
    })
  }

  #mistakesIn(settings: GivenSettings, policy: NamePolicy): string[] {
    return ineffectiveSettings(settings, policy, this.listeners.addresses)
  }

  /** The mistakes that are in effect already must not block other changes. */
  #requireEffective(changes: GivenSettings, policy: NamePolicy): void {
    const known = new Set(this.#mistakesIn(this.settings, this.policy))
    const mistake = this.#mistakesIn(changes, policy).find(text => !known.has(text))
    if (mistake !== undefined) throw new Fault('input/invalid', mistake)
  }

  #warnOfLine(what: string): void {
    this.#options.log.warn({ what }, 'a line of the settings seems to be mistyped')
  }

  #report(fault: Fault, text: string | undefined): void {
    const { message: what, hint, code } = withAccessHint(fault, this.#options.configurationFile)
    // The general hint of a code speaks of commands, and adds nothing here.
    const problem = hint === faultCodes[code][1] ? what : `${what} (${hint})`
    const now = realClock.now()
    const before = this.#unapplied?.text === text ? this.#unapplied : undefined
    const since = before?.since ?? now
    const retryAt = now + Math.min(retryPause.maxMs, retryPause.shareOfAge * (now - since))
    this.#unapplied = { text, problem, since, retryAt }
    if (problem !== before?.problem)
      this.log.warn({ what: problem }, 'the configuration file is not applied, and the last settings stay')
  }

  /**
   * `save` is called when all parts are open, so that no failure follows it. Settings that have worked before
   * (`proven`) apply without the lists and certificates that have become unusable since.
   */
  async #apply(
    fileSettings: GivenSettings,
    save?: (policy: NamePolicy) => Promise<void>,
    trust: Trust = 'new',
  ): Promise<void> {
    const { given, configurationFile, folder, log, system = systemNetwork() } = this.#options
    const settings = mergeSettings(given, withFullPaths(fileSettings, configurationFile))
    const before = {
      settings: this.settings as ResolverSettings | undefined,
      policy: this.policy,
      kept: this.#kept,
    }
    const onChange = this.#responder.clear
    const onLimited = (client: string): void => this.rejected.add(client, 'limited', realClock.now())
    const isAllowed = clientFilter(settings.allow)
    await using opened = new AsyncDisposableStack()
    let { kept } = before
    if (before.settings === undefined || recursionKey(settings) !== recursionKey(before.settings))
      kept = opened.use(new KeptRecursor(settings, this.#options, { system, log, onChange, onLimited }))
    const lists = {
      folder: join(folder, 'lists'),
      log,
      resolveHost: (host: string) => resolveListHost(host, kept.recursor),
      onChange: () => this.filters.update(),
      isProven: trust === 'proven',
    }
    const policy = opened.use(
      await NamePolicy.open(settings, lists, before.policy).catch(error => {
        throw isFault(error) ? withAccessHint(error, configurationFile) : error
      }),
    )
    // If `save` fails, the periodic check returns the listeners to the settings in effect.
    if (before.settings !== undefined) await this.listeners.update(settings, trust)
    if (kept !== before.kept) {
      await before.kept?.save()
      await kept.start()
    }
    await save?.(policy)
    opened.move()
    this.settings = settings
    this.fileSettings = fileSettings
    this.#digest = digestOf(fileSettings)
    this.policy = policy
    this.isAllowed = isAllowed
    this.#kept = kept
    this.filters.use(policy)
    before.policy?.[Symbol.dispose]()
    if (kept !== before.kept) await before.kept?.[Symbol.asyncDispose]()
    // At the start, all parts must be there before the first query. The log waits for the ports, which show that no
    // other resolver uses this folder.
    if (before.settings === undefined) await this.listeners.update(settings, trust)
    await this.history.apply(settings)
  }
}
