// What a data folder knows of its own epoch. Commands use the file too, whether the edge runs or not.

import { join } from 'node:path'
import * as v from 'valibot'
import { Fault, isFault } from '../../../base/fault.ts'
import { writeWhole } from '../../../base/io/file.ts'
import { checkState } from '../../../base/io/state-file.ts'
import { type Infer, wholeNumber } from '../../../base/schema.ts'
import { type Epoch, epoch } from '../api.ts'

const schema = v.object({
  /** Set by a restore, until the edge has signed its epoch. */
  isDue: v.optional(v.boolean()),
  /** The date of the restored data, by partnership. The edge moves it to its table of partners. */
  restoredFrom: v.optional(v.record(v.string(), wholeNumber)),
  own: v.optional(epoch),
  /** The number of the highest epoch in the team. */
  team: v.optional(wholeNumber),
  /** The epoch that has stopped this edge. */
  successor: v.optional(epoch),
  /** The servers that this edge has replaced, the latest first. */
  predecessors: v.optional(v.array(v.object({ address: v.string(), httpPort: wholeNumber }))),
})
type EpochState = Infer<typeof schema>

const predecessorsMax = 8

const fileIn = (folder: string): string => join(folder, 'epoch.json')

/** A damaged file counts as missing. */
export async function readEpochState(folder: string): Promise<EpochState> {
  const found = await checkState(fileIn(folder), json => (v.is(schema, json) ? json : undefined))
  return found === undefined || isFault(found) ? {} : found.state
}

export function writeEpochState(folder: string, state: EpochState): Promise<void> {
  return writeWhole(fileIn(folder), JSON.stringify(state), { forOtherUser: true })
}

/** Makes the edge raise its epoch as soon as it runs and is no test restore. */
export async function requestEpoch(
  folder: string,
  more?: Pick<EpochState, 'restoredFrom' | 'predecessors'>,
): Promise<void> {
  const state = await readEpochState(folder)
  const predecessors = [more?.predecessors ?? [], state.predecessors ?? []]
    .flat()
    .filter((one, i, all) => all.findIndex(({ address }) => address === one.address) === i)
    .map(({ address, httpPort }) => ({ address, httpPort }))
    .slice(0, predecessorsMax)
  await writeEpochState(folder, { ...state, ...more, predecessors, isDue: true })
}

/** Returns the epoch that keeps the edge of a folder from starting. */
export async function readSuccessor(folder: string): Promise<Epoch | undefined> {
  const { isDue, successor } = await readEpochState(folder)
  return isDue ? undefined : successor
}

export function replacedBy({ address }: Epoch, folder: string): Fault {
  return new Fault('state/replaced', `this server was replaced by a restore at ${address}`, {
    meaning: `Only one of them can act for the team, so this edge does not run. Its data stays in ${folder}.`,
    hint:
      'Leave it off. To rescue what it accepted after the backup, run `sudo inxt edge backup` with a new file ' +
      'that has "copy" in its name, ' +
      'and then `inxt edge contents` and `inxt edge extract`. ' +
      `To return to this server and lose the changes made at ${address}, stop the edge there, ` +
      `run \`sudo inxt edge restore --original-is-gone --data ${folder}\` here, and start this edge.`,
  })
}
