// Rule 17: the state of each origin and checked record is true. Its failure and its end each send one message.

import type { TargetHealth } from '../../services/health/api/health.ts'
import { until } from '../harness/processes.ts'
import { lookUp } from '../harness/visitor.ts'
import type { Incident } from './messages.ts'
import { type Fact, Violation } from './model.ts'
import { suffix, watchedPorts } from './network.ts'
import { Nginx, type Outage, outages } from './nginx.ts'
import { panelName } from './panel-site.ts'
import { requireServed } from './served.ts'
import { impossible, type Soak, type Steps } from './soak.ts'
import { alone } from './suffer.ts'
import { hostOf } from './team.ts'

export interface Target {
  readonly kind: 'origin' | 'record'
  /** The site of an origin, or the host of a record. */
  readonly name: string
  readonly nginx: Nginx
  /** What visitors get: the page of the origin, or the address of the record. */
  readonly fact: Fact
  isDown: boolean
  /** The message that has not arrived yet. */
  awaited: 'began' | 'ended' | undefined
  failures: number
  /** The last recovery, from `performance.now`, and whether the failure before it followed another one closely. */
  last: { readonly endedAt: number; readonly hasRecurred: boolean } | undefined
}

const promisedMs = { state: 60_000, message: 90_000 }
/** The limit while another fault interferes. */
const patienceMs = 300_000
/** From its third failure within such intervals, a target counts as flapping, and its end is reported late. */
const recurrenceMs = 16 * 60_000
const backupAddress = '198.51.100.7'

const isRecent = ({ last }: Target): boolean =>
  last !== undefined && performance.now() - last.endedAt < recurrenceMs
const isListedAs = ({ kind, name }: Target, listed: TargetHealth): boolean =>
  listed.kind === kind && (kind === 'origin' ? listed.site : listed.name) === name
const violation = (what: string): Violation => new Violation(17, what)

export class WatchedTargets {
  readonly all: Target[] = []
  readonly #stack: AsyncDisposableStack

  constructor(stack: AsyncDisposableStack) {
    this.#stack = stack
  }

  readonly faults: Steps = {
    'an origin fails': alone(3, soak => this.#strike(soak, 'origin')),
    'the target of a record fails': alone(3, soak => this.#strike(soak, 'record')),
  }

  /** Adds origins without a health path, and checked records. One of each fails, so that no run misses the rule. */
  async start(soak: Soak): Promise<void> {
    for (const [i, port] of watchedPorts.entries()) {
      const nginx = await Nginx.open(soak.network.bed, port, this.#stack)
      const made = await (i % 2 === 0 ? addOrigin(soak, nginx) : addRecord(soak, nginx))
      this.all.push({ ...made, nginx, isDown: false, awaited: undefined, failures: 0, last: undefined })
    }
    await requireServed(
      soak.network.edges,
      this.all.map(({ fact }) => fact),
    )
    await this.#requireStates(soak)
    soak.messages.onIncident = (phase, incident) => this.#take(soak, phase, incident)
    soak.furtherChecks.push(() => this.#requireStates(soak))
    await soak.check('some')
    const [origin, record] = this.all as [Target, Target]
    await this.#failAndRecover(
      soak,
      new Map([
        [origin, 'is killed'],
        [record, 'hangs'],
      ]),
    )
  }

  async #strike(soak: Soak, kind: Target['kind']): Promise<unknown> {
    const target = soak.pick(
      this.all.filter(one => one.kind === kind && !(isRecent(one) && one.last!.hasRecurred)),
    )
    if (target === undefined) return impossible
    return this.#failAndRecover(soak, new Map([[target, soak.pick(outages)!]]))
  }

  async #failAndRecover(soak: Soak, chosen: ReadonlyMap<Target, Outage>): Promise<void> {
    const targets = [...chosen.keys()]
    const recurring = targets.filter(isRecent)
    for (const [target, outage] of chosen) {
      soak.log(`the nginx of the ${target.kind} ${target.name} ${outage}`)
      Object.assign(target, { isDown: true, awaited: 'began', failures: target.failures + 1 })
      await target.nginx.fail(outage)
      await expectAnswer(soak, target)
    }
    await Promise.all([this.#requireMessages(soak, targets), soak.work()])
    await this.#requireStates(soak)
    await this.#requireAnswers(soak, targets)
    for (const target of targets) {
      soak.log(`the nginx of the ${target.kind} ${target.name} is back`)
      Object.assign(target, { isDown: false, awaited: 'ended' })
      await target.nginx.recover()
      await expectAnswer(soak, target)
    }
    await this.#requireMessages(soak, targets)
    await this.#requireAnswers(soak, targets)
    for (const target of targets)
      target.last = { endedAt: performance.now(), hasRecurred: recurring.includes(target) }
  }

  async #requireMessages(soak: Soak, targets: readonly Target[]): Promise<void> {
    const startedAt = performance.now()
    const awaitOne = async (target: Target): Promise<void> => {
      const what = `the ${target.isDown ? 'failure' : 'recovery'} of the ${target.kind} ${target.name} is reported`
      await until(what, patienceMs, async () => target.awaited === undefined || undefined).catch(
        ({ message }: Error) => Promise.reject(violation(message)),
      )
      const tookMs = performance.now() - startedAt
      const text = `${what} after ${Math.round(tookMs / 1000)} s`
      soak.log(text)
      soak.count('messages about targets')
      if (tookMs > promisedMs.message && soak.troubles.isCalm) soak.report(violation(text))
    }
    await Promise.all(targets.map(awaitOne))
  }

  /** DNS gives the backup exactly while the server of a record is down. */
  async #requireAnswers(soak: Soak, targets: readonly Target[]): Promise<void> {
    const records = targets.filter(({ kind }) => kind === 'record')
    await requireServed(
      soak.network.edges,
      records.map(({ fact }) => fact),
    )
  }

  #take(soak: Soak, phase: 'began' | 'ended', { kind, what }: Incident): void {
    if (kind !== 'origin' && kind !== 'record') return
    const target = this.all.find(
      one => one.kind === kind && what.includes(kind === 'origin' ? one.nginx.url : one.name),
    )
    if (target?.awaited === phase) target.awaited = undefined
    else soak.report(violation(`a message is false, repeated or names no target: ${phase}, ${what}`))
  }

  async #requireStates(soak: Soak): Promise<void> {
    const line = `XDG_CONFIG_HOME=~/${soak.team.administrators[0]!.name} node /usr/local/soak/read-health.mjs ${suffix}`
    // Edges that have just started need a few checks for their first result.
    await until('the states are true', soak.troubles.isCalm ? promisedMs.state : patienceMs, async () => {
      const { code, stdout, stderr } = await soak.network.laptop.run(line)
      if (code !== 0) throw new Error(stderr)
      this.#judge(JSON.parse(stdout).targets)
      return true
    }).catch(({ message }: Error) => Promise.reject(violation(message)))
  }

  #judge(listed: readonly TargetHealth[]): void {
    for (const target of this.all) {
      const { kind, name, isDown } = target
      const found = listed.find(one => isListedAs(target, one))
      if (found?.state !== (isDown ? 'failing' : 'healthy') || (isDown && found.reason === ''))
        throw new Error(
          `the ${kind} ${name} is ${isDown ? 'down' : 'up'}, but listed as ${JSON.stringify(found)}`,
        )
    }
    // The panel restarts often, but never for long enough to cause a message.
    for (const one of listed.filter(({ kind, site }) => kind !== 'application' && site !== panelName)) {
      const { kind, name, changes } = one
      const failures = this.all.find(target => isListedAs(target, one))?.failures ?? 0
      if (changes.filter(({ state }) => state === 'failing').length > failures)
        throw new Error(
          `the ${kind} ${name} has failed ${failures} times, but lists ${JSON.stringify(changes)}`,
        )
    }
  }
}

/** Called at once, because other actions check the records of the zone during an outage. */
async function expectAnswer(soak: Soak, { kind, fact, isDown }: Target): Promise<void> {
  if (kind !== 'record') return
  await fact.change(isDown ? backupAddress : soak.network.bed.hub, async () => ({ result: 'confirmed' }))
}

async function addOrigin(soak: Soak, nginx: Nginx): Promise<Pick<Target, 'kind' | 'name' | 'fact'>> {
  const name = soak.unique('watched')
  const fact = soak.team.fact(name, address => soak.team.readHost(address, hostOf({ name }), 'proxy'))
  const connect = () => soak.as(soak.team.administrators[0]!, `proxy ${name} ${nginx.url}`)
  await soak.insist(() => fact.change(nginx.page, connect))
  return { kind: 'origin', name, fact }
}

async function addRecord(soak: Soak, nginx: Nginx): Promise<Pick<Target, 'kind' | 'name' | 'fact'>> {
  const [domain, label, { hub }] = [soak.team.domains[0]!, soak.unique('checked'), soak.network.bed]
  const name = `${label}.${domain.name}`
  const fact = soak.team.fact(`the record ${name}`, async address => `${await lookUp(address, name, 'A')}`)
  const add = (words: string) => () =>
    soak.as(soak.memberFor(domain.site), `domain dns add ${domain.name} ${label} A ${words}`)
  await soak.insist(() => fact.change(hub, add(`${hub} --check http:${nginx.port}/health`)))
  await soak.insist(add(`${backupAddress} --backup`))
  return { kind: 'record', name, fact }
}
