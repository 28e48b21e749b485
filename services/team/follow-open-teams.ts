// Keeps the teams of an open network (registry-contract/names/open-teams.ts) at the block of the registry.
//
// The registry's request for logs also shows whether a team has changed, so an idle chain costs almost no further
// request. The changes themselves come from the contract's storage, and have a file of their own. A deployment can
// therefore get the contract later.

import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import type { Log } from '../../base/io/log.ts'
import { openStateFile, type StateFile } from '../../base/io/state-file.ts'
import {
  type Position,
  readAllChanges,
  startPosition,
  type TeamSource,
} from '../../registry-contract/io/read-open-teams.ts'
import { changeKinds, OpenTeams, type StoredChange } from '../../registry-contract/names/open-teams.ts'
import type { Changes } from '../../registry-contract/names/registry.ts'
import { keyScopes, teamRoles } from '../../registry-contract/names/team-change.ts'
import type { BlockRef } from '../../registry-contract/names/undo-log.ts'

const texts = v.array(v.string())
const savedSchema = v.object({
  version: v.literal(1),
  contract: v.string(),
  position: v.object({ count: v.pipe(v.number(), v.safeInteger(), v.minValue(0)), digest: v.string() }),
  changes: v.array(
    v.object({
      team: v.string(),
      kind: v.picklist(changeKinds),
      role: v.picklist(teamRoles),
      at: v.number(),
      untilAt: v.number(),
      block: v.number(),
      by: v.string(),
      account: v.string(),
      name: v.string(),
      sites: v.union([v.literal('all'), texts]),
      domains: texts,
      scopes: v.array(v.picklist(keyScopes)),
    }),
  ),
})
type Saved = v.InferOutput<typeof savedSchema>

/** Time within which an event log omitted by the endpoints is noticed. */
const recheckMs = 600_000

export interface OpenTeamOptions extends TeamSource {
  readonly file: string
  readonly log: Log
  readonly onChange: () => void
}

export class OpenTeamFollower {
  /** Replaced after a chain reorganisation. */
  teams = new OpenTeams()
  /** Every change up to this block is in force. */
  height = -1
  readonly #options: OpenTeamOptions
  #file!: StateFile<Saved>
  #position: Position = startPosition
  #readAt = Number.NEGATIVE_INFINITY

  private constructor(options: OpenTeamOptions) {
    this.#options = options
  }

  static async open(options: OpenTeamOptions): Promise<OpenTeamFollower> {
    const { contract, file, log } = options
    const follower = new OpenTeamFollower(options)
    const parse = (json: unknown): Saved[] | undefined => (v.is(savedSchema, json) ? [json] : undefined)
    const text = (): string =>
      JSON.stringify({ version: 1, contract, position: follower.#position, changes: follower.teams.stored() })
    follower.#file = await openStateFile(file, { parse, text }, log)
    const [saved] = follower.#file.restored
    if (saved?.contract === contract) {
      follower.teams = new OpenTeams(saved.changes)
      follower.#position = saved.position
    }
    return follower
  }

  /** Call it with every change of the registry. */
  note({ teams }: Changes): void {
    if (teams) this.#readAt = Number.NEGATIVE_INFINITY
  }

  /** Call it when the registry has the newest block. After a Fault of the chain, the teams are as before. */
  async catchUp(head: BlockRef): Promise<void> {
    if (realClock.now() - this.#readAt >= recheckMs) {
      await this.#read(head.hash)
      this.#readAt = realClock.now()
    }
    this.height = head.number
  }

  close(): Promise<void> {
    return this.#file.close()
  }

  async #read(blockHash: string): Promise<void> {
    const { log, onChange } = this.#options
    const isFirst = this.#position.count === 0
    const added: StoredChange[] = []
    let position = isFirst
      ? undefined
      : await readAllChanges(this.#options, this.#position, blockHash, change => added.push(change))
    if (position === undefined) {
      const teams = new OpenTeams()
      position = await readAllChanges(this.#options, startPosition, blockHash, change => teams.add(change))
      if (position === undefined)
        throw new Fault('bytes/malformed', 'The changes of teams do not have the digest of the contract.')
      this.teams = teams
    } else for (const change of added) this.teams.add(change)
    if (position.digest === this.#position.digest) return
    this.#position = position
    if (this.teams.isFull) log.warn('the table of teams is full: a team that changes loses its rights here')
    this.#file.write()
    onChange()
  }
}
