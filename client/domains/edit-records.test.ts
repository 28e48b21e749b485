import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { Draft } from '../../resolver/changes/draft.ts'
import { edited, logWith } from '../../resolver/changes/testing-changes.ts'
import { undoChange } from './edit-records.ts'

const replace = (log: ChangeLog, removed: string, added: string): Promise<ChangeLog> =>
  edited(log, draft => {
    draft.remove('a', 'A', `192.0.2.${removed}`)
    draft.add('a', 'A', { ttlS: 60, data: `192.0.2.${added}` })
  })

test('an edit is undone beside later records, but not after it was edited again', async () => {
  const log = await replace(await logWith('a A 192.0.2.71'), '71', '72')
  const undone = (later: ChangeLog): string[] => {
    const draft = new Draft(later)
    undoChange(draft, log.changes.at(-1)!)
    return draft.entriesOf('a', 'A').map(({ data }) => data)
  }
  assert.deepEqual(undone(await replace(log, '0', '73')).sort(), ['192.0.2.71', '192.0.2.73'])
  const again = await replace(log, '72', '73')
  assert.throws(() => undone(again), { code: 'dns/conflict' })
})
