// The part of a private network's history that leaves no other trace: previews, SQL, deletions and commands.
//
// The edge that carries out a request notes it in the table of statements, so the entry outlasts that edge. Entries
// have no signature, because the edges of a private network trust each other.

import * as v from 'valibot'
import { isFault } from '../../base/fault.ts'
import type { Log } from '../../base/io/log.ts'
import { hex, type Infer, wholeNumber } from '../../base/schema.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import { activityRoot } from '../../registry-contract/signed/upload-grant.ts'
import { checkMember, type MemberCheckOptions } from '../access/check-member.ts'
import type { Network } from '../live-network.ts'
import type { ProblemHistory } from '../notifications/problem-history.ts'
import { publisherApi } from '../publish/api/publisher.ts'
import type { SharedStatements, StatementExchange } from '../statement-exchange.ts'

const whatLengthMax = 250
const entrySchema = v.object({
  at: wholeNumber,
  by: hex(20),
  kind: v.pipe(v.string(), v.maxLength(20)),
  what: v.pipe(v.string(), v.maxLength(whatLengthMax)),
})
type Entry = Infer<typeof entrySchema>

interface ActivityOptions extends MemberCheckOptions {
  readonly statements: Pick<StatementExchange, 'open'>
  readonly network: Pick<Network, 'may' | 'team'>
  readonly log: Pick<Log, 'warn'>
}

const siteEntriesMax = 300
/** Limit for one account and kind, so that a busy key displaces neither its other entries nor those of others. */
const groupEntriesMax = 30
/** Repetitions within this period share an entry. */
const periodMs = 600_000

const subjectOf = ({ at, by, what }: Entry): string => `${Math.floor(at / periodMs)} ${by} ${what}`
const newestFirst = (a: Entry, b: Entry): number => b.at - a.at || (subjectOf(a) < subjectOf(b) ? -1 : 1)

export class Activity {
  readonly #options: ActivityOptions
  readonly #entries: SharedStatements<Entry>

  static async open(options: ActivityOptions): Promise<Activity> {
    const entries: SharedStatements<Entry> = await options.statements.open<Entry>({
      name: 'activity',
      schema: entrySchema,
      subjectOf,
      judge: (_, { at }, known) => (known === undefined || at < known.at ? 'new' : 'old'),
      isNeeded: () => true,
      onAdded(label) {
        for (const entry of surplusOf(entries.of(label))) entries.delete(label, entry)
      },
    })
    return new Activity(options, entries)
  }

  private constructor(options: ActivityOptions, entries: SharedStatements<Entry>) {
    this.#options = options
    this.#entries = entries
  }

  routes(problems: Pick<ProblemHistory, 'list'>): Routes {
    return serve(publisherApi.activity, checkMember(this.#options, activityRoot), ({ caller, query }) => ({
      entries: this.list(caller, query.subject).slice(0, query.limit),
      problems: problems.list(caller, query.subject?.toLowerCase()).slice(0, query.limit),
    }))
  }

  /** Logs an entry that cannot be stored, because a full disk must not prevent the deletion that frees it. */
  async record(label: string, { by, kind, what }: Omit<Entry, 'at'>): Promise<void> {
    const entry = { at: Math.floor(this.#options.now()), by, kind, what: what.slice(0, whatLengthMax) }
    try {
      if (this.#entries.add(label, entry) !== 'new') return
      void this.#entries.spread(label, entry)
      await this.#entries.saved()
    } catch (error) {
      if (!isFault(error)) throw error
      this.#options.log.warn({ entry, what: error.message }, 'saving a history entry failed')
    }
  }

  /** Returns the entries of the sites whose logs `reader` may read. Fault net/unreachable if the file is damaged. */
  list(reader: string, subject?: string): Entry[] {
    const { network } = this.#options
    this.#entries.requireIntact()
    const accounts = new Set(subject === undefined ? [] : network.team().people.accountsOf(subject))
    const labels = this.#entries.labels().filter(label => network.may(reader, 'logs', label))
    const isWhole = (label: string): boolean => subject === undefined || subject.toLowerCase() === label
    return labels
      .flatMap(label => this.#entries.of(label).filter(({ by }) => isWhole(label) || accounts.has(by)))
      .sort(newestFirst)
  }
}

/** All edges keep the same entries, in whatever order these arrive. */
function surplusOf(entries: Entry[]): Entry[] {
  const groups = Map.groupBy(entries.sort(newestFirst), ({ by, kind }) => by + kind)
  const fitting = [...groups.values()].flatMap(group => group.slice(0, groupEntriesMax))
  const kept = new Set(fitting.sort(newestFirst).slice(0, siteEntriesMax))
  return entries.filter(entry => !kept.has(entry))
}
