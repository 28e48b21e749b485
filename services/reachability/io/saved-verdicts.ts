// Keeps the verdicts over a restart. They are checked again within seconds, so the file needs no expiry.

import { join } from 'node:path'
import * as v from 'valibot'
import { openStateFile } from '../../../base/io/state-file.ts'
import type { Infer } from '../../../base/schema.ts'
import { pathCheckSchema } from '../../../overlay/health/failing-paths.ts'
import { savedReportsSchema } from '../../../overlay/health/fault-reports.ts'
import type { StorageContext } from '../../edge-context.ts'

const schema = v.object({
  checks: v.optional(v.array(pathCheckSchema), []),
  ipv4: savedReportsSchema,
  ipv6: savedReportsSchema,
})
type SavedVerdicts = Infer<typeof schema>

const noReports = { own: [], verdicts: [] }

export async function openSavedVerdicts({
  folder,
  log,
  stack,
  damage,
}: Pick<StorageContext, 'folder' | 'log' | 'stack' | 'damage'>) {
  let text = ''
  const parse = (json: unknown): SavedVerdicts[] | undefined =>
    v.is(schema, json) ? [v.parse(schema, json)] : undefined
  const file = await openStateFile(
    join(folder, 'verdicts.json'),
    { parse, text: () => text, mode: 0o600, damage },
    log,
  )
  const restored = file.restored[0] ?? { checks: [], ipv4: noReports, ipv6: noReports }
  text = JSON.stringify(restored)
  stack.defer(() => file.close())
  return {
    restored,
    save(state: SavedVerdicts): void {
      const before = text
      text = JSON.stringify(state)
      if (text !== before) file.write()
    },
  }
}
