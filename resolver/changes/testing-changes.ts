// A test helper: change logs of `example.com`. The owner's signature is the hash of the signed text.

import { runToEnd } from '../../base/work-in-steps.ts'
import { type Change, idOf } from './change.ts'
import type { Author } from './change-key.ts'
import { ChangeLog } from './change-log.ts'
import { Draft } from './draft.ts'
import { typedData } from './record-sets.ts'

export const date = 1_800_000_000_000
const id = { network: 'test', domain: 'example.com', owner: '0xowner' }
export const owner: Author = { by: 'owner', sign: async text => idOf(text) }

export function withChanges(log: ChangeLog, ...changes: readonly Pick<Change, 'signed'>[]): ChangeLog {
  const signerOf = (text: string, signature: string) => (idOf(text) === signature ? id.owner : undefined)
  return runToEnd(
    log.add(
      changes.map(({ signed }) => signed),
      signerOf,
      date,
    ),
  )
}

export async function changeOf(
  log: ChangeLog,
  edit: (draft: Draft) => void,
  author = owner,
): Promise<Change> {
  const draft = new Draft(log)
  edit(draft)
  return (await draft.sign({ author, note: 'test', date }))!
}

export async function edited(
  log: ChangeLog,
  edit: (draft: Draft) => void,
  author = owner,
): Promise<ChangeLog> {
  return withChanges(log, await changeOf(log, edit, author))
}

/** Takes lines of name, type and data. */
export function adding(...lines: readonly string[]): (draft: Draft) => void {
  return draft => {
    for (const line of lines) {
      const [name, type, ...words] = line.split(' ')
      draft.add(name!, type!, { ttlS: 60, data: typedData(type!, words.join(' '), draft.log.apex) })
    }
  }
}

export function logWith(...lines: readonly string[]): Promise<ChangeLog> {
  return edited(new ChangeLog(id), draft => {
    draft.add('@', 'SOA', { ttlS: 60, data: 'example.com. hostmaster.example.com. 0 60 60 60 60' })
    adding(...lines)(draft)
  })
}

export function dataAt(log: ChangeLog, name: string, type: string): string[] {
  return log
    .entriesOf(name, type)
    .map(({ data }) => data)
    .sort()
}
