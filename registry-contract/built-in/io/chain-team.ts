// The team of the built-in chain as its ledger sees it: the events for others, and the rights for new transactions.

import type { TeamEvents } from '../../io/read-team.ts'
import { Team, type TeamEvent } from '../../names/team.ts'
import { admitCall } from '../admit-call.ts'
import { addressAt, selector, tailAt, textAt } from '../call-data.ts'
import { type ChainRules, type Evm, type MessageCall, Nodes } from '../evm.ts'
import { teamEventsOf, teamTopics } from '../team-calls.ts'
import { teamAddress } from '../team-changes.ts'
import type { StateDatabase } from './state-database.ts'

export class ChainTeam {
  readonly #rules: ChainRules
  readonly #evm: Evm
  readonly #database: StateDatabase
  #creator: TeamEvent | undefined
  /** Events up to the block `#hash`. */
  #events: TeamEvent[] = []
  #hash: string | undefined
  #team = new Team()

  constructor({ chainId, members, edgeRegistry }: ChainRules, evm: Evm, database: StateDatabase) {
    this.#rules = { chainId, members, edgeRegistry }
    this.#evm = evm
    this.#database = database
  }

  /** Returns the events after the block with the hash `known`, or all if that was replaced, up to the block `to`. */
  async eventsAfter(known: string | undefined, to: number): Promise<TeamEvents> {
    await this.#readCreator()
    this.#update()
    const from = this.#after(known)
    const first = this.#events.findLastIndex(({ block }) => block < from) + 1
    const events = this.#events.slice(first).filter(({ block }) => block <= to)
    return { from, hash: this.#database.header(to)?.hash, events }
  }

  /** Works like `admitCall`, after the last block. */
  async actorOf(call: MessageCall): Promise<string | undefined> {
    await this.#readCreator()
    this.#update()
    const sequencer = this.#database.header(this.#database.height())!.miner
    return admitCall({ ...this.#rules, team: this.#team, sequencer, now: Date.now() }, call)
  }

  #after(hash: string | undefined): number {
    return ((hash === undefined ? undefined : this.#database.numberOf(hash)) ?? -1) + 1
  }

  #update(): void {
    const database = this.#database
    const [from, to] = [this.#after(this.#hash), database.height()]
    if (from > to) return
    if (from === 0) [this.#events, this.#team] = [[], new Team()]
    const calls = database.transactionsTo([this.#rules.members, teamAddress], from, to)
    const logs = database.logs({ from, to, addresses: [], topics: [teamTopics] }, Number.MAX_SAFE_INTEGER)
    const events = teamEventsOf(this.#rules.chainId, calls, logs, hash => database.transaction(hash)!.from)
    for (const event of from === 0 && this.#creator ? [this.#creator, ...events] : events) {
      const dated = { ...event, at: 1000 * Number(database.header(event.block)!.timestamp) }
      this.#events.push(dated)
      this.#team.apply(dated)
    }
    this.#hash = database.header(to)!.hash
  }

  /** The constructor of Members adds the first member, so no call names it. */
  async #readCreator(): Promise<void> {
    const header = this.#creator === undefined && this.#database.header(0)
    if (!header) return
    const call = { from: header.miner, to: this.#rules.members, data: selector('members()') }
    const { data } = await this.#evm.call(new Nodes(this.#database.node), header, call)
    const member = tailAt(tailAt(data.slice(2), 0).slice(64), 0)
    this.#creator = {
      block: 0,
      kind: 'joined',
      account: addressAt(member, 0),
      name: textAt(member, 4),
      isEdge: true,
    }
    this.#hash = undefined
  }
}
