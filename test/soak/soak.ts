// What actions and faults use: the network, the team, the dice, and commands whose results are judged.

import type { FaultCode } from '../../base/fault.ts'
import { delay } from '../../base/io/clock.ts'
import { integerBelow, type Random, sample } from '../../base/random.ts'
import { until } from '../harness/processes.ts'
import { Browser } from '../harness/visitor.ts'
import { judgeCommand, type Outcome } from './commands.ts'
import { EndedKeys } from './ended-keys.ts'
import type { Host } from './host.ts'
import { KeptBlocks } from './kept-blocks.ts'
import type { Messages } from './messages.ts'
import { type Fact, Violation } from './model.ts'
import { requireNamedServers } from './name-servers.ts'
import type { Network } from './network.ts'
import type { Origin } from './origin.ts'
import { type Actor, isKey, type Member, mayChange } from './people.ts'
import { Resources } from './resources.ts'
import { requireHealth, requireServed } from './served.ts'
import { hostOf, type Site, Team } from './team.ts'
import { Troubles } from './troubles.ts'
import { Visitor } from './visitor.ts'

/** A row of the tables in actions.ts and faults.ts. It returns `impossible` if it cannot happen now. */
export interface Step {
  readonly weight: number
  run(soak: Soak): Promise<unknown>
}
export type Steps = Readonly<Record<string, Step>>
export const impossible = Symbol('impossible')

export interface SoakSetup {
  readonly network: Network
  readonly origin: Origin
  readonly messages: Messages
  readonly random: Random
  readonly actions: Steps
  readonly faults: Steps
  writeLog(line: string): void
  /** Takes a violation after which the model still holds. It may throw it. */
  report(violation: Violation): void
}

/** A second fault strikes during this share of the work. */
const secondFaultShare = 0.2
/** Unchanged facts that each check covers besides the changed ones. */
const untouchedChecked = 24
/** Most commands take less than this time. */
const commandMs = 2500
const retryMs = 5000
const triesMax = 12

export class Soak {
  readonly network: Network
  readonly origin: Origin
  readonly messages: Messages
  readonly browser: Browser
  readonly team: Team
  readonly reader: Visitor
  readonly endedKeys: EndedKeys
  readonly troubles = new Troubles()
  readonly resources = new Resources()
  readonly log: (line: string) => void
  readonly report: SoakSetup['report']
  /** The number of each step, and of each result of a command. */
  readonly counts = new Map<string, number>()
  /** The newest archive of each server, as a path on the machines. */
  readonly backups = new Map<Host, string>()
  /** Rules that only some runs have. */
  readonly furtherChecks: (() => Promise<void>)[] = []
  readonly #keptBlocks = new KeptBlocks()
  readonly #setup: SoakSetup
  readonly #unfinished: { readonly work: () => Promise<void>; readonly problem: string | undefined }[] = []
  #serial = 0
  #depth = 0

  constructor(setup: SoakSetup) {
    this.#setup = setup
    this.network = setup.network
    this.origin = setup.origin
    this.messages = setup.messages
    this.log = setup.writeLog
    this.report = setup.report
    this.browser = new Browser(setup.network.world.issuer)
    this.team = new Team(this.browser)
    this.reader = new Visitor(this.network, this.troubles, this.browser, setup.report)
    this.endedKeys = new EndedKeys(this.network, this.troubles, setup.report)
  }

  /** Returns a text that no earlier call returned. */
  unique(prefix: string): string {
    return `${prefix}${++this.#serial}`
  }

  chance(share: number): boolean {
    return this.#setup.random.next() < share
  }

  pick<T>(items: readonly T[]): T | undefined {
    return sample(this.#setup.random, items, 1)[0]
  }

  /** Returns a member or a key that may change the site. */
  actorFor({ name }: Pick<Site, 'name'>): Actor {
    return this.pick(this.team.actors.filter(actor => mayChange(actor, name)))!
  }

  actorForAllSites(): Actor {
    return this.actorFor({ name: '*' })
  }

  memberFor({ name }: Site): Member {
    return this.pick(this.team.members.filter(member => mayChange(member, name)))!
  }

  /** Edges without a current fault. */
  get spared(): Host[] {
    return this.network.edges.filter(edge => !this.troubles.strikes(edge))
  }

  /** Runs a line of the shell that prints JSON. `expected` excuses a failure without a fault. */
  async shell<T>(host: Host, line: string, expected?: readonly FaultCode[]): Promise<Outcome<T>> {
    const [startedAt, { boots }] = [performance.now(), host]
    const shown = line
      .replace(
        /inxt1_\S+|(INXT_KEY|NODE_EXTRA_CA_CERTS)=\S+ |0x[0-9a-f]{64}| --set \S+| --json|XDG_CONFIG_HOME=~./g,
        '',
      )
      .slice(0, 150)
    const ran = await host.run(line).catch(({ message }: Error) => {
      if (host.isOn && host.boots === boots) throw new Violation(3, `\`${shown}\` did not end: ${message}`)
      return undefined
    })
    const explained = [...this.troubles.recent.flatMap(({ codes }) => codes), ...(expected ?? [])]
    const outcome = judgeCommand<T>(shown, ran, explained, this.#setup.report)
    const seconds = ((performance.now() - startedAt) / 1000).toFixed(1)
    this.log(
      `  ${host}: ${shown} → ${outcome.result} in ${seconds} s ${outcome.error.replaceAll('\n', ' ')}`.trimEnd(),
    )
    this.count(`commands ${outcome.result}`)
    return outcome
  }

  /** Runs a command of the member or the key on the laptop. */
  as<T>(actor: Actor, words: string, { input = '', expected }: CommandOptions = {}): Promise<Outcome<T>> {
    const home = `XDG_CONFIG_HOME=~/${actor.name}`
    // A token whose edges are all gone finds the network at https://SUFFIX/.
    const key = isKey(actor)
      ? ` NODE_EXTRA_CA_CERTS=/usr/local/issuer.pem INXT_KEY=${actor.token} KEY=${actor.name}`
      : ''
    const line = `${input && `printf "${input}" | `}${home}${key} inxt ${words} --json`
    return this.shell(this.network.laptop, line, expected)
  }

  /** Runs a command as root on a server. */
  on<T>(server: Host, words: string, expected?: readonly FaultCode[]): Promise<Outcome<T>> {
    return this.shell(server, `inxt ${words} --json`, expected)
  }

  /** Repeats a command, as its errors advise, until it succeeds. Use it only while no fault prevents that. */
  async insist<T>(command: () => Promise<Outcome<T>>): Promise<T> {
    for (let tries = 1; ; tries++) {
      const { result, json, error } = await command()
      if (result === 'confirmed') return json
      if (tries === triesMax) throw new Violation(3, `a command failed ${tries} times: ${error}`)
      await delay(retryMs)
    }
  }

  /** Somebody finishes this when the network is healthy again. Until then, edges may report the kind `problem`. */
  later(work: () => Promise<void>, problem?: string): void {
    this.#unfinished.push({ work, problem })
  }

  /** People do a few things. */
  async work(): Promise<void> {
    if (this.#depth === 1 && this.chance(secondFaultShare)) await this.strike()
    // Without any edge, each command only waits for its time limit.
    const countMax = this.spared.length === 0 ? 1 : 3
    for (let left = 1 + integerBelow(this.#setup.random, countMax); left > 0; left--) await this.act()
  }

  /** One of the actions happens, or the named one. */
  act(...names: string[]): Promise<void> {
    return this.#draw(this.#setup.actions, names)
  }

  get faultNames(): string[] {
    return Object.keys(this.#setup.faults)
  }

  /** One of the faults happens and ends, or the named one. */
  async strike(...names: string[]): Promise<void> {
    this.#depth++
    await this.#draw(this.#setup.faults, names).finally(() => this.#depth--)
  }

  /** Whether nothing is wrong, and no fault strikes before the present action ends. */
  get isBetweenFaults(): boolean {
    return this.#depth === 0
  }

  /** Whether the present fault happens during another one. */
  get isSecondFault(): boolean {
    return this.#depth > 1
  }

  /** Lets something happen in the middle of a command, or at the moment of its success. */
  async amid(command: () => Promise<unknown>, event: () => Promise<unknown>): Promise<void> {
    const afterMs = this.chance(0.5) ? integerBelow(this.#setup.random, commandMs) : undefined
    const running = command()
    const due = afterMs === undefined ? running : Promise.race([running, delay(afterMs)])
    await Promise.all([running, due.then(event)])
  }

  async untilAnswering(edges: readonly Host[]): Promise<void> {
    await Promise.all(edges.map(edge => until(`the edge of ${edge} answers`, 120_000, () => edge.status())))
  }

  /** Waits until the network is healthy, and finishes what a fault has interrupted. */
  async settle(): Promise<void> {
    const excused = this.#unfinished.flatMap(({ problem }) => problem ?? [])
    await requireHealth(this.network.edges, excused)
    await this.network.findSequencer(this.network.edges[0]!)
    for (const { work } of this.#unfinished.splice(0)) await work()
    if (excused.length > 0) await requireHealth(this.network.edges)
  }

  /** Checks rules 1, 4, 9 and 38. Call it while no fault is in force. */
  async check(which: 'some' | 'all'): Promise<void> {
    const { team, network } = this
    const startedAt = performance.now()
    await this.settle()
    const healedAt = performance.now()
    const { touched = [], others = [] } = Object.groupBy(team.facts.values(), (fact: Fact) =>
      fact.isTouched ? 'touched' : 'others',
    )
    const facts = [
      ...touched,
      ...(which === 'all' ? others : sample(this.#setup.random, others, untouchedChecked)),
    ]
    await requireServed(network.edges, facts)
    await this.#keptBlocks.require(network.edges, team)
    await requireNamedServers(this)
    this.messages.requireNoneRepeated()
    for (const check of this.furtherChecks) await check()
    this.troubles.forget()
    for (const site of team.sites) if (site.versions.length > 0) this.reader.hosts.set(hostOf(site), site)
    for (const { name, site } of team.domains) this.reader.hosts.set(name, site)
    const changes = [...team.facts.values()].reduce((sum, fact) => sum + fact.everPossible.size, 0)
    await this.resources.requireLevel(network.edges, changes, team.contentBytes)
    const [healing, checking] = [healedAt - startedAt, performance.now() - healedAt].map(ms =>
      (ms / 1000).toFixed(1),
    )
    this.log(`check: healthy after ${healing} s; ${facts.length} facts served after ${checking} s`)
  }

  count(name: string, by = 1): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + by)
  }

  async #draw(steps: Steps, names: readonly string[]): Promise<void> {
    const left = Object.entries(steps).filter(([name]) => names.length === 0 || names.includes(name))
    while (left.length > 0) {
      let point = this.#setup.random.next() * left.reduce((sum, [, { weight }]) => sum + weight, 0)
      const index = left.findIndex(([, { weight }]) => {
        point -= weight
        return point < 0
      })
      const [name, step] = left.splice(index, 1)[0]!
      if ((await step.run(this)) !== impossible) return this.count(name)
    }
  }
}

interface CommandOptions {
  /** One word for standard input. */
  readonly input?: string
  readonly expected?: readonly FaultCode[]
}
