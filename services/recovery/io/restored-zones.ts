// The zones in a data folder of a private network, while its edge does not run.

import { lchown, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { withoutFault } from '../../../base/fault.ts'
import { runInSlices } from '../../../base/io/yield.ts'
import { readChange } from '../../../resolver/changes/change.ts'
import type { Author } from '../../../resolver/changes/change-key.ts'
import type { ChangeLog } from '../../../resolver/changes/change-log.ts'
import { Draft } from '../../../resolver/changes/draft.ts'
import { LogFile, logFilesIn } from '../../domains/io/log-file.ts'

/** A serial may rise by less than 2^31 at once (RFC 1982), which the seconds since then stay below until 2094. */
const secondsFrom = Date.UTC(2026, 0)

/** Leaves out a damaged log, which the edge reports. */
async function* zonesIn(data: string, network: string): AsyncGenerator<[ChangeLog, LogFile, string]> {
  for (const path of await logFilesIn(join(data, 'domains'))) {
    const file = new LogFile(path)
    const log = await file.read(network).catch(withoutFault)
    if (log?.hasZone) yield [log, file, path]
  }
}

/**
 * Secondaries ignore a serial below one that they have seen. A serial includes the count of its zone's changes, so an
 * empty change sets that count to the seconds since 2026. This passes the count of any lost state and of any earlier
 * restore, reaches every edge, and conflicts with no other change. A zone that follows a primary has that one's serial.
 */
export async function raiseSerials(data: string, network: string, at: number, author: Author) {
  for await (const [log, file, path] of zonesIn(data, network)) {
    if (log.settings.primary) continue
    const sequence = Math.max(log.count + 1, Math.floor((at - secondsFrom) / 1000))
    const terms = { sequence, at, by: author.by, note: 'restored from a backup' }
    const signed = await new Draft(log).signBody(JSON.stringify({ version: 1, ...terms, writes: [] }), author)
    const { uid, gid } = await stat(path)
    await file.write(log, await runInSlices(log.withVerified([readChange(signed)])))
    // Root may have replaced a file that the service's user must read.
    await lchown(path, uid, gid)
  }
}

/** Returns the records that contain one of the `addresses`, as domain, name, type and data. */
export async function recordsWith(data: string, network: string, addresses: readonly string[]) {
  // In TXT records, such as those of SPF, an address stands between other words.
  const isNamed = (text: string): boolean =>
    text.split(/\bip[46]:|[^\w.:]/i).some(word => addresses.includes(word.toLowerCase()))
  const found: string[] = []
  for await (const [log] of zonesIn(data, network))
    for (const { name, type, entries } of log.recordSets())
      for (const entry of entries)
        if (isNamed(entry.data)) found.push(`${log.id.domain} ${name} ${type} ${entry.data}`)
  return found.sort()
}
