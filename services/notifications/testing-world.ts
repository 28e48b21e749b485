// Notifiers on a virtual clock, with the real table of statements between them.

import type { EdgeProblem } from '../../base/api/edge.ts'
import type { TargetHealth } from '../health/api/health.ts'
import { TestNetwork } from '../testing-host.ts'
import { type Failure, Notifier, roundMs } from './io/notifier.ts'
import { Notices, noticeKind } from './notices.ts'
import type { Message } from './webhook-request.ts'

export const addressOf = (edge: number): string => `192.0.2.${edge}`
const edges = [1, 2, 3].map(edge => ({ peer: TestNetwork.peerOf(edge), address: addressOf(edge) }))
const edgeOf = (edge: number) => edges[edge - 1]!
export const problem = (kind: string, subjects?: string[]): EdgeProblem => ({
  kind,
  what: kind,
  hint: '',
  isFailing: true,
  subjects,
})
export const away: Failure = { why: 'no answer', isAnswered: false }

export class World {
  readonly #network = new TestNetwork()
  readonly #running = new Map<number, { notifier: Notifier; notices: Notices }>()
  readonly registered = new Set<number>()
  readonly problems = new Map<number, EdgeProblem[]>()
  readonly attempts: { edge: number; at: number; message: Message; isTaken: boolean }[] = []
  readonly beats: number[] = []
  answer: (edge: number) => Failure | undefined = () => undefined
  targets: readonly TargetHealth[] = []
  serves = true
  cutOff: number | undefined

  static async of(count: number): Promise<World> {
    const world = new World()
    for (let edge = 1; edge <= count; edge++) await world.start(edge)
    await world.setWebhook('http://receiver.test/a')
    await world.pass(2)
    return world
  }

  async setWebhook(url: string): Promise<void> {
    await [...this.#running.values()][0]!.notices.put([
      { type: 'webhook', target: { url, format: 'json' } },
      { type: 'heartbeat', target: { url } },
    ])
  }

  /** `saved` is the health that the edge restores from its last run. */
  async start(edge: number, saved: readonly TargetHealth[] = []): Promise<void> {
    const host = this.#network.start(edge)
    const { now } = host.clock
    const startedAt = now()
    this.registered.add(edge)
    const notices = new Notices(await host.statements.open(noticeKind), now)
    const others = () => [...this.registered].filter(one => one !== edge)
    const reaches = (one: number) => this.#running.has(one) && this.cutOff !== one && this.cutOff !== edge
    const notifier = new Notifier({
      self: edgeOf(edge),
      notices,
      others: () => others().map(edgeOf),
      ask: async ({ address }) => {
        const other = Number(address.split('.')[3])
        if (!reaches(other)) return undefined
        return this.#running.get(other)!.notifier.report()
      },
      state: () => {
        const gone = others().flatMap(one => (reaches(one) ? [] : addressOf(one)))
        const problems = [...(this.problems.get(edge) ?? []), problem('edge', gone)]
        return { problems, isRunning: this.registered.has(edge), serves: this.serves }
      },
      // A new process needs some time to learn the targets.
      targets: () => (now() - startedAt < 25_000 ? saved : this.targets),
      send: async (_, message) => {
        const failure = this.cutOff === edge ? away : this.answer(edge)
        this.attempts.push({ edge, at: now(), message, isTaken: failure === undefined })
        return failure
      },
      beat: async () => void this.beats.push(edge),
      onWaiting() {},
      now,
      date: now,
    })
    this.#running.set(edge, { notifier, notices })
    host.every(roundMs, 'notifying', () => notifier.round())
  }

  async stop(edge: number): Promise<void> {
    this.#running.delete(edge)
    await this.#network.stop(edge)
  }

  snapshotOfFiles(): () => void {
    return this.#network.snapshotOfFiles()
  }

  pass(minutes: number): Promise<void> {
    return this.#network.pass(minutes * 60_000, roundMs)
  }

  noticesOf(edge: number): Notices {
    return this.#running.get(edge)!.notices
  }

  setAll(...problems: EdgeProblem[]): void {
    for (const edge of this.registered) this.problems.set(edge, problems)
  }

  /** One line per message, with + for a new incident and - for a resolved one. */
  get taken(): string[] {
    const words = (sign: string, facts: Message['began']) =>
      facts.map(({ kind, edge = '', target, subjects }) =>
        `${sign}${kind} ${target ? subjects : edge}`.trim(),
      )
    return this.attempts.flatMap(({ message, isTaken }) =>
      isTaken ? [...words('+', message.began), ...words('-', message.ended)].join(', ') : [],
    )
  }
}
